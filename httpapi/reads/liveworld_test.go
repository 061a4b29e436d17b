package reads

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/accesstest"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/livetest"
	"github.com/lanternist/lanternist/test/openapitest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// livePatience bounds every wait of a test for a stream.
const livePatience = time.Minute

// liveWorld has the view tickets. It is the view's projector, and the test runs its rounds.
type liveWorld struct {
	*world
	*apitest.Projector
	view     *views.View
	served   *View
	store    func(version event.Offset, docs []views.Document) // writes to the sink
	keys     *access.Authority
	rules    atomic.Pointer[rules.Set]
	registry *prometheus.Registry
	log      accesstest.Log
	streams  http.RoundTripper // does not check answers against /openapi.json

	observing  sync.Mutex
	observers  map[projectors.Observer]bool
	generation int

	unobservable atomic.Bool // makes Observe fail, as a pause does
}

// liveSink returns a view of an empty sink, and sets store.
type liveSink func(w *liveWorld) *View

func newLiveWorld(t *testing.T, sink liveSink, change ...func(*route.Config)) *liveWorld {
	t.Helper()
	w := &liveWorld{Projector: apitest.NewProjector("tickets.cache"), keys: access.NewAuthority(), registry: prometheus.NewRegistry()}
	w.Reported.View, w.observers = "tickets", map[projectors.Observer]bool{}
	w.view, _ = compileTickets(t, ticketsYAML+ticketRules)
	w.apply(t, ticketRules, nil)
	w.world = &world{t: t, source: &apitest.Source{}}
	parts := w.parts()
	parts.Views, parts.Metrics = nil, w.registry
	cfg := route.Config{Epoch: epoch, Access: w.keys, StreamHeartbeat: time.Hour, Wait: longWait, ReadTimeout: livePatience}
	cfg.Rules = func(string) *rules.Set { return w.rules.Load() }
	for _, c := range change {
		c(&cfg)
	}
	var err error
	w.server, err = newServer(cfg, parts, w.log.Logger(slog.LevelDebug))
	must(t, err)
	w.http = httptest.NewServer(w.server.Handler())
	w.streams = w.http.Client().Transport
	w.http.Client().Transport = &openapitest.Transport{Next: w.streams, Document: describedAPI(t, parts), Prefix: cfg.Prefix, Report: t.Error}
	t.Cleanup(func() {
		w.server.liveQueries.hubs.Close()
		w.http.Client().Transport = w.streams
		w.http.Close()
	})
	w.Advance(0x10, sinkOffset)
	w.served = sink(w)
	must(t, w.server.views.Put(w.served))
	return w
}

// apply replaces the rules and the keys. edit may change or remove the principals of ticketUsers.
func (w *liveWorld) apply(t *testing.T, section string, edit func(callers ticketCallers)) {
	_, set := compileTickets(t, ticketsYAML+section)
	callers := ticketCallers{}
	for name, p := range ticketUsers {
		callers[name] = new(*p)
	}
	if edit != nil {
		edit(callers)
	}
	var keys []access.Key
	for name, p := range callers {
		keys = append(keys, access.Key{Principal: p, Hashes: []access.Hash{access.HashOf(name)}})
	}
	w.rules.Store(set)
	w.keys.Replace(keys, nil)
}

func (w *liveWorld) Definition() projectors.Definition { return projectors.Definition{View: w.view} }

func (w *liveWorld) Observe(o projectors.Observer) (projectors.Observation, error) {
	if w.unobservable.Load() {
		return projectors.Observation{}, errors.New(marker)
	}
	w.observing.Lock()
	defer w.observing.Unlock()
	horizon := func() mirror.Progress { at, _ := w.Watermark(); return at }
	w.observers[o] = true
	o.Reached(horizon())
	return projectors.Observation{Generation: fmt.Sprint(w.generation), Horizon: horizon, Stop: func() {
		w.observing.Lock()
		defer w.observing.Unlock()
		delete(w.observers, o)
	}}, nil
}

// promote ends the observations, as a rebuild does.
func (w *liveWorld) promote() {
	w.observing.Lock()
	w.generation++
	observers := w.observers
	w.observers = map[projectors.Observer]bool{}
	w.observing.Unlock()
	for o := range observers {
		o.Ended(errors.New(marker))
	}
}

// write runs a round. A ticket without a tenant is deleted.
func (w *liveWorld) write(changed ...ticket) {
	docs := make([]views.Document, len(changed))
	for i, one := range changed {
		if docs[i].ID = one.ID; one.Tenant != "" {
			docs[i] = one.document(w.view)
		}
	}
	w.writeDocuments(docs...)
}

func (w *liveWorld) writeDocuments(docs ...views.Document) {
	at, _ := w.Watermark()
	at = mirror.Progress{Offset: at.Offset + 1, LSN: at.LSN + 1}
	w.store(at.Offset, docs)
	w.observing.Lock()
	defer w.observing.Unlock()
	w.Advance(at.LSN, at.Offset)
	for o := range w.observers {
		for _, d := range docs {
			o.Wrote(d.ID, d.Body, at.Offset, at.Offset)
		}
		o.Reached(at)
	}
}

// followedInMemory is a sink with lookups and searches. Its pages have at most 300 documents.
func followedInMemory(w *liveWorld) *View {
	var mu sync.Mutex
	stored, versions := map[string]views.Document{}, map[string]event.Offset{}
	w.store = func(version event.Offset, docs []views.Document) {
		mu.Lock()
		defer mu.Unlock()
		for _, d := range docs {
			stored[d.ID], versions[d.ID] = d, version
		}
	}
	find := func(match func(views.Document) bool) (found []query.Document) {
		mu.Lock()
		defer mu.Unlock()
		for _, id := range slices.Sorted(maps.Keys(stored)) {
			if d := stored[id]; d.Body != nil && match(d) {
				found = append(found, query.Document{ID: id, Body: d.Body, Version: versions[id]})
			}
		}
		return found
	}
	get := func(id string) (query.Document, error) {
		if found := find(func(d views.Document) bool { return d.ID == id }); found != nil {
			return found[0], nil
		}
		return query.Document{}, query.ErrNotFound
	}
	lookup := func(name, value, after string, limit int) (query.Page, error) {
		i := slices.IndexFunc(w.view.Cache().Lookups, func(l views.Lookup) bool { return l.Name() == name })
		page := query.Page{Documents: find(func(d views.Document) bool { return d.ID > after && d.Lookups[i] == value })}
		if limit = min(limit, 300); len(page.Documents) > limit {
			page.Documents, page.Next = page.Documents[:limit], page.Documents[limit-1].ID
		}
		return page, nil
	}
	return &View{
		Definition: w.view, Cache: &CacheSink{Documents: &apitest.Documents{OnGet: get, OnLookup: lookup}, Projector: w},
		Search: &SearchSink{Documents: searcherOf(w.view, find), Projector: w},
	}
}

func searcherOf(v *views.View, find func(func(views.Document) bool) []query.Document) *apitest.Searcher {
	return &apitest.Searcher{OnSearch: func(q query.Query) (*query.Result, error) {
		if q.Restriction != nil {
			q.Filters = slices.Concat(q.Filters, q.Restriction.Conditions)
		}
		f, err := live.CompileFilter(v, live.Elasticsearch, q.Filters, nil)
		found := find(func(d views.Document) bool { return f.Matches(d.Body) })
		result := &query.Result{Total: int64(len(found))}
		for _, d := range found[:min(len(found), q.Size)] {
			result.Hits = append(result.Hits, query.Hit{ID: d.ID, Version: d.Version, Source: d.Body})
		}
		return result, err
	}}
}

func followedInPostgres(w *liveWorld) *View {
	client, err := postgres.NewClient(postgres.Config{URL: devstack.Postgres(w.t).URL()}, quiet)
	must(w.t, err)
	w.t.Cleanup(func() { must(w.t, client.Close()) })
	store := client.Store(w.view)
	w.writeTo(store)
	return &View{
		Definition: w.view, Postgres: w,
		Cache: &CacheSink{Documents: store.Documents(), Projector: w}, Search: &SearchSink{Documents: store.Searcher(), Projector: w},
	}
}

// writeTo gives a store its live generation, and sets w.store.
func (w *liveWorld) writeTo(store sink.Store) {
	ctx := w.t.Context()
	generation, err := store.Create(ctx, sink.Info{Number: 1, Hash: w.view.Hash(), Definition: w.view.Stored(), Epoch: epoch, Created: time.Now()})
	must(w.t, err)
	must(w.t, store.Promote(ctx, 1))
	w.store = func(version event.Offset, docs []views.Document) {
		failures, err := generation.Write(ctx, version, docs)
		if must(w.t, err); len(failures) > 0 {
			w.t.Fatal(failures[0].Err)
		}
	}
}

// liveTarget continues the path of the live queries of tickets, unless a path is complete.
func liveTarget(path string) string {
	if strings.Contains(path, "/v1/") {
		return path
	}
	return "/v1/live/tickets" + path
}

// ask sends a request whose answer is no stream.
func (w *liveWorld) ask(method, caller, path string, headers ...string) reply {
	w.t.Helper()
	return w.do(method, liveTarget(path), append(headers, "Authorization", "Bearer "+caller)...)
}

// ticketFor returns the URL of a new ticket.
func (w *liveWorld) ticketFor(caller, path string) string {
	w.t.Helper()
	return into[ticketBody](w.t, w.ask(http.MethodPost, caller, path).want(w.t, 200)).URL
}

// metric returns the value of a series, which is written as in /metrics.
func (w *liveWorld) metric(series string) string {
	_, rest, _ := strings.Cut(string(w.get("/metrics", "Authorization", "Bearer admin").body), "\n"+series+" ")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

func (w *liveWorld) awaitMetric(series, want string) {
	w.t.Helper()
	devstack.Eventually(w.t, livePatience, func() error {
		if got := w.metric(series); got != want {
			return fmt.Errorf("%s is %q, want %s", series, got, want)
		}
		return nil
	})
}

// liveClient reads one stream. Its result checks the protocol.
type liveClient struct {
	*http.Response
	livetest.Result
	t      *testing.T
	events *livetest.Reader
	text   strings.Builder // the data of all events but current
}

// follow opens a stream. Without a caller, it sends no credential.
func (w *liveWorld) follow(caller, path string, headers ...string) *liveClient {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), livePatience)
	w.t.Cleanup(cancel)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, w.http.URL+liveTarget(path), nil)
	must(w.t, err)
	if caller != "" {
		req.Header.Set("Authorization", "Bearer "+caller)
	}
	for pair := range slices.Chunk(headers, 2) {
		req.Header.Set(pair[0], pair[1])
	}
	res, err := w.streams.RoundTrip(req)
	must(w.t, err)
	if res.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(res.Body)
		w.t.Fatalf("%s: got %d: %s", path, res.StatusCode, body)
	}
	return &liveClient{Response: res, t: w.t, events: livetest.NewReader(res.Body)}
}

// next reads up to the end of a batch or of the stream, and describes what it has read.
func (f *liveClient) next() string {
	f.t.Helper()
	var read []string
	for {
		e, err := f.events.Next()
		if errors.Is(err, io.EOF) {
			return strings.Join(append(read, "end"), "; ")
		}
		must(f.t, err)
		if err := f.Apply(e); errors.Is(err, livetest.ErrProtocol) {
			f.t.Fatal(err)
		}
		if string(e.Name) == "current" {
			return strings.Join(read, "; ")
		}
		var data struct {
			ID     string
			IDs    []string
			Status int
		}
		if len(e.Name) > 0 {
			must(f.t, json.Unmarshal(e.Data, &data))
			f.text.Write(e.Data)
			read = append(read, fmt.Sprint(string(e.Name), " ", map[string]any{"start": data.IDs, "order": data.IDs, "put": data.ID, "remove": data.ID, "problem": data.Status}[string(e.Name)]))
		}
	}
}

// want checks the next batches.
func (f *liveClient) want(batches ...string) *liveClient {
	f.t.Helper()
	for _, want := range batches {
		if got := f.next(); got != want {
			f.t.Fatalf("%s: got %.300q, want %q", f.Request.URL, got, want)
		}
	}
	return f
}
