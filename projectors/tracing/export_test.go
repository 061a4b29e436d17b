package tracing

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// transport answers requests without a network, so that tests run in virtual time.
type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func newTracer(answer transport) (*Tracer, *bytes.Buffer) {
	var log bytes.Buffer
	cfg := Config{URL: "http://collector.invalid/v1/traces?key=hunter2", Service: "shop", Version: "1.2.3", Journal: "j"}
	tracer := New(cfg, slog.New(slog.NewTextHandler(&log, nil)))
	tracer.client.Transport = answer
	return tracer, &log
}

func response(status int, body string) *http.Response {
	return &http.Response{
		StatusCode: status, Status: http.StatusText(status), Body: io.NopCloser(strings.NewReader(body)),
		Header: http.Header{"Location": {"/elsewhere"}, "Retry-After": {"5"}},
	}
}

func recordSpans(tracer *Tracer, n int) {
	for range n {
		tracer.Journaled(transaction("00-"+testIDs+"-01"), 1)
	}
}

func wantCounts(t *testing.T, tracer *Tracer, exported, dropped int) {
	t.Helper()
	registry := prometheus.NewRegistry()
	if err := Register(registry, tracer); err != nil {
		t.Fatal(err)
	}
	families, err := registry.Gather() // sorted by name
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []int{dropped, exported} {
		if got := families[i].GetMetric()[0].GetCounter().GetValue(); got != float64(want) {
			t.Errorf("%s is %v, want %d", families[i].GetName(), got, want)
		}
	}
}

// TestRequest compares a request with one that the parser of the OpenTelemetry Collector (pdata) reads without loss.
func TestRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracer, _ := newTracer(nil)
		tx := transaction("00-" + testIDs + "-01")
		tx.CommitTime = time.Now().Add(time.Hour) // the source's clock is ahead
		tracer.Journaled(tx, 812)
		tracer.Projected(&Projection{
			Parent: Parent{testTrace, testSpan}, CommitLSN: tx.CommitLSN, Appended: time.Now().Add(-time.Second),
			View: "order", Sink: "search", Generation: 2,
			Documents: []string{"42", "", `"a"`, strings.Repeat("€", 100)}, Parked: []string{"42"},
		})
		spans := []span{<-tracer.queue, <-tracer.queue}
		spans[1].ID = "0123456789abcdef" // is random
		got, encodeErr := encodeRequest(tracer.cfg, spans)
		stored, readErr := os.ReadFile("testdata/request.json")
		var want bytes.Buffer
		if err := errors.Join(encodeErr, readErr, json.Compact(&want, stored)); err != nil || want.String() != string(got) {
			t.Errorf("request differs from testdata/request.json (%v):\n%s", err, got)
		}
	})
}

func TestAnswersOfTheCollector(t *testing.T) {
	for name, c := range map[string]struct {
		statuses []int // of the expected requests; 0 is no answer
		body     string
		exported int
		logged   string
	}{
		"accepted":    {[]int{200}, `{"partialSuccess": {}}`, 3, ""},
		"empty body":  {[]int{202}, "", 3, ""},
		"in part":     {[]int{200}, `{"partialSuccess": {"rejectedSpans": "2", "errorMessage": "too old"}}`, 1, "too old"},
		"busy":        {[]int{429, 503, 200}, "{}", 3, ""},
		"refused":     {[]int{401}, "", 0, "Unauthorized"},
		"with reason": {[]int{400}, `{"code": 3, "message": "key hunter2 has expired"}`, 0, "key **** has expired"},
		"redirected":  {[]int{307}, "", 0, "Redirect"},
		"unreachable": {[]int{0, 0, 0, 0, 0}, "", 0, "unexpected EOF"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				requests := 0
				tracer, log := newTracer(func(*http.Request) (*http.Response, error) {
					if requests++; requests > len(c.statuses) || c.statuses[requests-1] == 0 {
						return nil, io.ErrUnexpectedEOF
					}
					return response(c.statuses[requests-1], c.body), nil
				})
				recordSpans(tracer, 3)
				tracer.flush(t.Context())
				wantCounts(t, tracer, c.exported, 3-c.exported)
				if requests != len(c.statuses) || !strings.Contains(log.String(), c.logged) || strings.Contains(log.String(), "hunter2") {
					t.Errorf("%d requests, log: %s", requests, log)
				}
			})
		})
	}
}

// TestRetriesBackOff runs in virtual time.
func TestRetriesBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var times []time.Time
		tracer, _ := newTracer(func(*http.Request) (*http.Response, error) {
			times = append(times, time.Now())
			return response(http.StatusServiceUnavailable, ""), nil
		})
		recordSpans(tracer, 1)
		tracer.flush(t.Context())
		waits := map[time.Duration]bool{}
		for i := 1; i < len(times); i++ {
			wait, bound := times[i].Sub(times[i-1])-5*time.Second, retryDelay<<(i-1) // Retry-After comes first
			if waits[wait] = true; wait < bound/10 || wait > bound {
				t.Errorf("wait %d is %v, want a part of %v", i, wait, bound)
			}
		}
		if len(waits) != requestAttempts-1 {
			t.Errorf("waits: %v", waits)
		}
	})
}

func TestHangingCollectorBlocksNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracer, log := newTracer(func(r *http.Request) (*http.Response, error) {
			<-r.Context().Done()
			return nil, r.Context().Err()
		})
		ctx, stop := context.WithCancel(t.Context())
		recordSpans(tracer, requestSpans)
		go func() {
			defer stop()
			synctest.Wait() // the first request hangs
			recordSpans(tracer, MaxQueued+7)
			wantCounts(t, tracer, 0, 7)
		}()
		tracer.Run(ctx)
		wantCounts(t, tracer, 0, requestSpans+MaxQueued+7)
		if strings.Count(log.String(), "\n") != 1 {
			t.Errorf("want one warning: %s", log)
		}
	})
}

func TestStopSendsQueuedSpans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracer, _ := newTracer(func(r *http.Request) (*http.Response, error) {
			return response(http.StatusOK, "{}"), r.Context().Err()
		})
		recordSpans(tracer, requestSpans+1)
		ctx, stop := context.WithCancel(t.Context())
		stop()
		tracer.Run(ctx)
		wantCounts(t, tracer, requestSpans+1, 0)
	})
}
