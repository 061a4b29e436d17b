package reads

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/openapitest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const epoch = "7301234567890123456-1"

var quiet = slog.New(slog.DiscardHandler)

// world is a server with its components. Its client checks every answer against /openapi.json.
type world struct {
	t        *testing.T
	server   *server
	http     *httptest.Server
	source   *apitest.Source
	cache    *apitest.Projector
	search   *apitest.Projector
	docs     *apitest.Documents
	index    *apitest.Searcher
	journal  *journal.Journal
	registry *schemas.Registry
	letters  *deadletter.Store
	control  control.Store
	declared envelopes.Config // of events
}

// longWait replaces the default of Config.Wait, which can expire on a busy machine. A request whose wait must expire
// sets the parameter wait.
const longWait = 30 * time.Second

func newWorld(t *testing.T, change func(*route.Config, *ServerParts)) *world {
	t.Helper()
	return newDeclaredWorld(t, envelopes.Config{}, change)
}

// newDeclaredWorld returns a world with declarations about events.
func newDeclaredWorld(t *testing.T, declared envelopes.Config, change func(*route.Config, *ServerParts)) *world {
	t.Helper()
	w := &world{
		t: t, declared: declared, source: &apitest.Source{}, cache: apitest.NewProjector("orders.cache"), search: apitest.NewProjector("orders.search"),
		docs: &apitest.Documents{}, index: &apitest.Searcher{},
	}
	parts := w.parts()
	cfg := route.Config{Epoch: epoch, Version: "test", Wait: longWait}
	if change != nil {
		change(&cfg, &parts)
	}
	var err error
	w.server, err = newServer(cfg, parts, quiet)
	must(t, err)
	w.http = apitest.Serve(t, w.server.Handler(), describedAPI(t, parts), cfg.Prefix)
	return w
}

// parts opens a journal, a mirror and a control store in a folder of the test's.
func (w *world) parts() ServerParts {
	t, stores := w.t, apitest.OpenStores(w.t, w.declared)
	w.control, w.registry, w.letters, w.journal = stores.Control, stores.Registry, stores.Letters, stores.Journal
	return ServerParts{
		Views: []*View{
			{
				Definition: apitest.Compile(t, apitest.OrdersYAML), Cache: &CacheSink{Documents: w.docs, Projector: w.cache},
				Search: &SearchSink{Documents: w.index, Projector: w.search},
			},
			{Definition: apitest.Compile(t, apitest.SearchedYAML), Search: &SearchSink{Documents: w.index, Projector: w.search}},
		},
		Source: w.source, Journal: w.journal, Mirror: stores.Mirror, Letters: w.letters, Metrics: prometheus.NewRegistry(),
		Translator: stores.Translator,
	}
}

// reply is an answer.
type reply struct {
	*http.Response
	body []byte
}

// get asks for a path, with headers as pairs of name and value.
func (w *world) get(path string, headers ...string) reply {
	return w.do(http.MethodGet, path, headers...)
}

func (w *world) do(method, path string, headers ...string) reply {
	w.t.Helper()
	return w.send(method, path, "", headers...)
}

// send is do with a body.
func (w *world) send(method, path, text string, headers ...string) reply {
	w.t.Helper()
	req, err := http.NewRequestWithContext(w.t.Context(), method, w.http.URL+path, strings.NewReader(text))
	must(w.t, err)
	for pair := range slices.Chunk(headers, 2) {
		req.Header.Set(pair[0], pair[1])
	}
	resp, err := w.http.Client().Do(req)
	must(w.t, err)
	defer resp.Body.Close()
	var body bytes.Buffer
	_, err = body.ReadFrom(resp.Body)
	must(w.t, err)
	return reply{resp, body.Bytes()}
}

// want checks the status, and that errors are problem documents.
func (r reply) want(t *testing.T, status int) reply {
	t.Helper()
	if r.StatusCode != status {
		t.Fatalf("%s: got %d, want %d: %s", r.Request.URL, r.StatusCode, status, r.body)
	}
	if status >= 400 && r.Header.Get("Content-Type") != "application/problem+json" {
		t.Errorf("%s: a problem of type %q", r.Request.URL, r.Header.Get("Content-Type"))
	}
	if status >= 400 && len(r.body) > 0 && !slices.Contains(route.Codes, route.Code{Name: r.problem(t).Code, Status: status}) {
		t.Errorf("%s: the code does not belong to the status: %s", r.Request.URL, r.body)
	}
	return r
}

// code checks the code of an error.
func (r reply) code(t *testing.T, want string) reply {
	t.Helper()
	if got := r.problem(t).Code; got != want {
		t.Errorf("%s: the code is %q, want %q: %s", r.Request.URL, got, want, r.body)
	}
	return r
}

// header checks headers, as pairs of name and value.
func (r reply) header(t *testing.T, pairs ...string) reply {
	t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		if got := r.Header.Get(pair[0]); got != pair[1] {
			t.Errorf("%s: %s is %q, want %q", r.Request.URL, pair[0], got, pair[1])
		}
	}
	return r
}

func (r reply) problem(t *testing.T) route.Problem {
	t.Helper()
	return into[route.Problem](t, r)
}

func into[T any](t *testing.T, r reply) T {
	t.Helper()
	var v T
	if err := json.Unmarshal(r.body, &v); err != nil {
		t.Fatalf("%s: %v: %s", r.Request.URL, err, r.body)
	}
	return v
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var openAPI struct {
	sync.Once
	document *openapitest.Document
}

// describedAPI returns the OpenAPI document. It asks a server of its own, so that no test counts the request.
func describedAPI(t *testing.T, parts ServerParts) *openapitest.Document {
	openAPI.Do(func() {
		parts.Metrics = prometheus.NewRegistry()
		s, err := newServer(route.Config{Epoch: epoch}, parts, quiet)
		must(t, err)
		answer := httptest.NewRecorder()
		s.Handler().ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/openapi.json", nil))
		openAPI.document, err = openapitest.Parse(answer.Body.Bytes())
		must(t, err)
	})
	return openAPI.document
}
