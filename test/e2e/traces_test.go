package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/projectors/tracing"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	applicationTrace = "0af7651916cd43dd8448eb211c80319c"
	applicationSpan  = "b7ad6b7169203331"
	traceContext     = `lanternist.context('{"traceparent": "00-` + applicationTrace + "-" + applicationSpan + `-01"}');`
)

// receivedSpan is a span as a collector receives it.
type receivedSpan struct {
	TraceID, SpanID, ParentSpanID, Name string
	Attributes                          json.RawMessage
	Status                              struct{ Code int }
}

// spanCollector receives OTLP requests.
type spanCollector struct {
	t     *testing.T
	mu    sync.Mutex
	spans []receivedSpan
}

func (c *spanCollector) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var request struct {
		ResourceSpans [1]struct {
			ScopeSpans [1]struct{ Spans []receivedSpan }
		}
	}
	err := json.NewDecoder(r.Body).Decode(&request)
	if err != nil || r.URL.Path != "/v1/traces" || r.Header.Get("Authorization") != "Bearer key" || r.Header.Get("Content-Type") != "application/json" {
		c.t.Errorf("request to %s with %v: %v", r.URL, r.Header, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.spans = append(c.spans, request.ResourceSpans[0].ScopeSpans[0].Spans...)
}

// take waits for exactly n new spans, and returns them by name.
func (c *spanCollector) take(n int) map[string]receivedSpan {
	c.t.Helper()
	byName := map[string]receivedSpan{}
	devstack.Eventually(c.t, reachWithin, func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		if len(c.spans) != n {
			return fmt.Errorf("%d spans, want %d", len(c.spans), n)
		}
		for _, s := range c.spans {
			byName[s.Name] = s
		}
		c.spans = nil
		return nil
	})
	return byName
}

// startTraced starts a daemon with a view in Postgres and Redis that sends its spans to a handler.
func startTraced(t *testing.T, collector http.Handler) *daemon {
	t.Helper()
	in, redis, server := installStock(t, devstack.Postgres(t)), redisstack.Keys(t), httptest.NewServer(collector)
	t.Cleanup(server.Close)
	in.environment = append(in.environment, "REDIS_URL="+redis.URL(), "COLLECTOR_KEY=key")
	in.write("views/stock.yaml", []byte(stockView+"cache:\n"))
	in.write("lanternist.yaml", fmt.Appendf([]byte(in.configuration()), `redis: {url: "${REDIS_URL}", prefix: %q}
telemetry: {traces: {url: %q, headers: {Authorization: "Bearer ${COLLECTOR_KEY}"}}}
`, redis.Prefix(), server.URL))
	d := in.start()
	d.ready()
	return d
}

func TestTraceFromTransactionToDocuments(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	collector := &spanCollector{t: t}
	d := startTraced(t, collector)
	d.in.database.Exec(changeStock, "SELECT "+strings.Replace(traceContext, `-01"`, `-00"`, 1)+changeStock) // not traced
	for _, c := range []struct {
		sql, document string
		status        int
	}{{changeStock, "1", 0}, {breakStock, "2", 2}} {
		d.in.database.Exec("SELECT " + traceContext + c.sql)
		spans := collector.take(3)
		journal := spans["journal"]
		if journal.TraceID != applicationTrace || journal.ParentSpanID != applicationSpan {
			t.Errorf("span of the journal: %+v", journal)
		}
		for _, sink := range []string{"postgres", "cache"} {
			s := spans["project stock."+sink]
			if s.TraceID != applicationTrace || s.ParentSpanID != journal.SpanID || s.Status.Code != c.status {
				t.Errorf("span of %s after %q: %+v", sink, c.sql, s)
			}
			if !strings.Contains(string(s.Attributes), `[{"stringValue":"`+c.document+`"}]`) {
				t.Errorf("span of %s does not name document %s: %s", sink, c.document, s.Attributes)
			}
		}
	}
	d.in.awaitMetric("lanternist_spans_exported_total")
	d.stop()
	collector.take(0)
}

// TestTracesToHangingCollector causes three times as many spans as the queue holds. The collector never answers.
func TestTracesToHangingCollector(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	d := startTraced(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	}))
	d.in.database.Exec(fmt.Sprintf(`DO $$ BEGIN FOR i IN 1..%d LOOP
		SET LOCAL synchronous_commit = off; PERFORM %s %s; COMMIT;
	END LOOP; END $$`, tracing.MaxQueued, traceContext, changeStock), "UPDATE stock SET items = -1")
	d.reach()
	if document := string(d.in.postgresDocuments("stock")["1"]); !strings.Contains(document, "-1") {
		t.Errorf("document: %s", document)
	}
	d.in.awaitMetric("lanternist_spans_dropped_total")
	d.stop()
}
