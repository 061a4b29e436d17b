package valuetest_test

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

const (
	epoch                = "7-1"
	written event.Offset = 5
)

// api is the HTTP API over the views of a batch. Its sinks are written once, without projectors.
type api struct {
	*batch
	server *httpapi.Server
	rules  *rules.Set
}

func newAPI(b *batch) *api {
	t, a := b.t, &api{batch: b}
	letters, err := deadletter.Open(t.Context(), b.control)
	must(t, err)
	engine, err := segments.Open(t.TempDir(), segments.Config{}, discard)
	must(t, err)
	j, err := journal.Open(t.Context(), engine, b.registry, journal.Config{}, discard)
	must(t, err)
	t.Cleanup(func() { must(t, j.Close()) })
	translator, err := envelopes.New(envelopes.Config{}, event.Source{SystemID: "7", Database: "values"}, j)
	must(t, err)
	a.server, err = httpapi.New(route.Config{Epoch: epoch, Access: callers{}, Rules: func(string) *rules.Set { return a.rules }},
		httpapi.Parts{Source: idleSource{}, Journal: j, Mirror: b.mirror, Letters: letters, Translator: translator, Metrics: prometheus.NewRegistry()}, discard)
	must(t, err)
	return a
}

// errNoDocument is the error of a status 404.
var errNoDocument = errors.New("no document")

// get decodes the answer to a request. The caller has the claims, or is an administrator if they are nil.
func (a *api) get(target string, claims map[string]any, answer any) error {
	request := httptest.NewRequestWithContext(a.t.Context(), http.MethodGet, "http://localhost/v1/views/"+target, nil)
	request.Header.Set("Authorization", "Bearer "+hex.EncodeToString([]byte(asJSON(claims))))
	response := httptest.NewRecorder()
	a.server.Handler().ServeHTTP(response, request)
	var problem struct{ Detail string }
	switch status := response.Code; {
	case status == http.StatusOK:
		return json.Unmarshal(response.Body.Bytes(), answer)
	case status == http.StatusNotFound:
		return fmt.Errorf("%w: %s", errNoDocument, response.Body)
	case (status == http.StatusBadRequest || status == http.StatusUnprocessableEntity) && json.Unmarshal(response.Body.Bytes(), &problem) == nil && problem.Detail != "":
		return fmt.Errorf("%w: %s", errRefused, response.Body)
	}
	return fmt.Errorf("status %d: %s", response.Code, response.Body)
}

// callers takes a credential for the claims themselves, as hexadecimal JSON.
type callers struct{}

func (callers) Authenticate(_ context.Context, credential string) (*access.Principal, error) {
	text, err := hex.DecodeString(credential)
	if err != nil {
		return nil, err
	}
	p := &access.Principal{Name: "caller"}
	if err := json.Unmarshal(text, &p.Claims); err != nil {
		return nil, err
	}
	if p.Claims == nil {
		p.Scopes = []access.Scope{access.Admin}
	}
	return p, nil
}

type idleSource struct{}

func (idleSource) RequestKeepalive() {}
func (idleSource) Stats() cdc.Stats  { return cdc.Stats{} }

// idleProjector has written all documents. Reads call none of its other methods.
type idleProjector struct{ reads.Projector }

func (idleProjector) Status() projectors.Status {
	return projectors.Status{State: projectors.StateRunning, Generation: 1}
}

func (idleProjector) Watermark() (mirror.Progress, <-chan struct{}) {
	return mirror.Progress{LSN: 1, Offset: written}, nil
}

// fill makes a generation with the documents the live one.
func (a *api) fill(store sink.Store, v *views.View, docs []views.Document) {
	t, ctx := a.t, a.t.Context()
	g, err := store.Create(ctx, sink.Info{Number: 1, Hash: v.Hash(), Epoch: epoch})
	must(t, err)
	failures, err := g.Write(ctx, written, docs)
	must(t, err)
	for _, f := range failures {
		t.Fatalf("document %s: %v", docs[f.Index].ID, f.Err)
	}
	must(t, store.Promote(ctx, 1))
}

func (a *api) serve(v *views.View, documents reads.Documents, searcher reads.Searcher) {
	served := &reads.View{Definition: v}
	if documents != nil {
		served.Cache = &reads.CacheSink{Documents: documents, Projector: idleProjector{}}
	}
	if searcher != nil {
		served.Search = &reads.SearchSink{Documents: searcher, Projector: idleProjector{}}
	}
	must(a.t, a.server.PutView(served))
}

func (a *api) servePostgres(v *views.View, docs []views.Document) {
	client, err := postgres.NewClient(postgres.Config{URL: a.url, Schema: fmt.Sprint("views_", a.subjects[0].number), Connections: 2}, discard)
	must(a.t, err)
	a.t.Cleanup(func() { must(a.t, client.Close()) })
	store := client.Store(v)
	a.fill(store, v, docs)
	a.serve(v, store.Documents(), store.Searcher())
}

func (a *api) serveElasticsearch(v *views.View, docs []views.Document) {
	cluster := devstack.Elasticsearch(a.t)
	client, err := search.NewClient(search.Config{URLs: []string{cluster.URL()}, Prefix: cluster.Prefix()})
	must(a.t, err)
	a.t.Cleanup(func() { must(a.t, client.Close(context.Background())) })
	store := client.Store(v)
	a.fill(store, v, docs)
	a.serve(v, nil, store)
}

// serveLive answers searches with the filters of live queries.
func (a *api) serveLive(v *views.View, docs []views.Document) {
	a.serve(v, nil, liveSearcher{view: v, docs: docs})
}

type liveSearcher struct {
	reads.Searcher // only Search is called
	view           *views.View
	docs           []views.Document
}

func (l liveSearcher) Search(_ context.Context, q query.Query) (*query.Result, error) {
	f, err := live.CompileFilter(l.view, live.Postgres, q.Filters, nil)
	if err != nil {
		return nil, err
	}
	result := &query.Result{}
	for _, doc := range l.docs {
		if f.Matches(doc.Body) {
			result.Hits = append(result.Hits, query.Hit{ID: doc.ID, Version: written, Source: doc.Body})
		}
	}
	return result, nil
}

// byID finds documents by the text of their ids, as every sink does. A sink for each subject would take too long.
type byID struct {
	reads.Documents // only Get is called
	docs            []views.Document
}

func (d byID) Get(_ context.Context, id string) (query.Document, error) {
	for _, doc := range d.docs {
		if doc.ID == id {
			return query.Document{ID: id, Body: doc.Body, Version: written}, nil
		}
	}
	return query.Document{}, query.ErrNotFound
}
