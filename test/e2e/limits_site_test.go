package e2e

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// limitSite is a daemon with a spool, an event store, and all tables of the schema public.
type limitSite struct {
	*sagas
	daemon *daemon
}

const (
	limitToken = "the-token-of-the-tests-of-limits-0123456789"
	// refusalBytesMax bounds the messages about one input.
	refusalBytesMax = 32 << 10
)

func startLimitSite(t *testing.T, setup func(*limitSite)) *limitSite {
	s := &limitSite{sagas: installSagas(t, devstack.Postgres(t))}
	s.Exec("CREATE TABLE t (id int PRIMARY KEY, parent int, body text, attrs jsonb, tags text[], code character(16384), at timestamptz, price numeric)")
	s.credential, s.environment = limitToken, append(s.environment, "TOKEN="+limitToken)
	s.edit("[lanternist.events]", "[lanternist.events, public.*]", "http: {", `http: {token: "${TOKEN}", read_timeout: 60s, `)
	s.edit("source: {", "source: {"+withSpool+", ")
	setup(s)
	s.daemon = s.start()
	s.daemon.ready()
	return s
}

// addItems adds one row, two views and a queue.
func (s *limitSite) addItems() {
	s.Exec("INSERT INTO t (id, body) VALUES (1, 'lamp')")
	s.put("v", "{view: v, from: t, search: {}, contains: [word], fields: [id, body, attrs, code, at, price, {word: {column: body, as: keyword}}, "+
		numberedList(17, "{f#: {column: id}}", ", ")+"]}")
	s.write("views/padded.yaml", []byte("view: padded\nfrom: t\nsearch: {mappings: {code: {type: keyword, normalizer: lowercase}}}\nfields: [code]\n"))
	s.edit("events: {", "events: {consumers: {q: {queue: {}}}, ")
}

func (s *limitSite) addElasticsearch() {
	cluster := devstack.Elasticsearch(s.t)
	s.edit("views: [", fmt.Sprintf("elasticsearch: {url: %q, prefix: %q}\nviews: [", cluster.URL(), cluster.Prefix()))
}

// withView returns a setup that runs statements, and adds the view v of the table t.
func withView(keys string, statements ...string) func(*limitSite) {
	return func(s *limitSite) {
		for _, statement := range statements {
			s.Exec(statement)
		}
		s.put("v", "{view: v, from: t, "+keys+"}")
	}
}

func (s *limitSite) inSubtest(t *testing.T) *limitSite {
	in := *s.installation
	in.t = t
	return &limitSite{&sagas{Shop: s.Shop, installation: &in}, &daemon{s.daemon.Daemon, &in}}
}

// checkMemory fails if the daemon has ended, or has ever had more resident memory.
func (s *limitSite) checkMemory(after string, most int64) {
	s.daemon.alive()
	peak := s.daemon.peakMemory()
	s.t.Logf("%s: the daemon has taken %d of %d MiB", after, peak>>20, most>>20)
	if peak > most && !raced {
		s.t.Error("that is too much memory")
	}
}

// request returns the status and the body of an answer, or only the status of a stream or of a 431.
func (s *limitSite) request(key, method, path, body string) string {
	req, err := http.NewRequestWithContext(s.t.Context(), method, s.base+path, strings.NewReader(body))
	check(s.t, err)
	req.Header = http.Header{"Authorization": {"Bearer " + key}, "Content-Type": {"application/json"}}
	res, err := client.Do(req)
	if err != nil {
		s.t.Fatalf("%s %.200s %.2000s: %.500v", method, path, body, err)
	}
	defer res.Body.Close()
	var text []byte
	if !strings.HasPrefix(res.Header.Get("Content-Type"), "text/event-stream") && res.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
		text, err = io.ReadAll(res.Body)
		check(s.t, err)
	}
	if res.StatusCode >= http.StatusBadRequest && len(text) > refusalBytesMax {
		s.t.Errorf("%s %.200s %.200s: the refusal has %d bytes: %.500s", method, path, body, len(text), text)
	}
	return fmt.Sprintf("%d %s", res.StatusCode, text)
}

func (s *limitSite) read(path string) string { return s.request(limitToken, http.MethodGet, path, "") }

// commit runs statements, and waits until the view v has reached them.
func (s *limitSite) commit(statements string) {
	s.Exec(statements)
	token := s.position()
	devstack.Eventually(s.t, reachWithin, func() error {
		s.daemon.alive()
		if got := s.read("/v1/views/v/0?wait_for=sink&wait=20s&after=" + token); !strings.HasPrefix(got, "404") {
			return fmt.Errorf("an absent document: %s", got)
		}
		return nil
	})
}
