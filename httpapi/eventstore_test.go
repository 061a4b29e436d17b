package httpapi

import (
	"bytes"
	"net/http"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views/query"
)

func (w *world) post(path, body string) reply {
	w.t.Helper()
	req, err := http.NewRequestWithContext(w.t.Context(), http.MethodPost, w.http.URL+path, strings.NewReader(body))
	must(w.t, err)
	resp, err := w.http.Client().Do(req)
	must(w.t, err)
	defer resp.Body.Close()
	var answer bytes.Buffer
	_, err = answer.ReadFrom(resp.Body)
	must(w.t, err)
	return reply{resp, answer.Bytes()}
}

// newStoreWorld is a server with an event store.
func newStoreWorld(t *testing.T) *world {
	store := newEventStore(t)
	return newWorld(t, func(_ *route.Config, parts *Parts) { parts.EventStore = store })
}

// newEventStore returns an event store in a database of its own.
func newEventStore(t *testing.T) *eventstore.Store {
	db := devstack.Postgres(t)
	_, err := migrations.Apply(t.Context(), db.Conn(t.Context()))
	must(t, err)
	pool, err := pgxpool.New(t.Context(), db.URL())
	must(t, err)
	t.Cleanup(pool.Close)
	return eventstore.New(pool)
}

func TestStreams(t *testing.T) {
	t.Parallel()
	w := newStoreWorld(t)
	const placed = `{"expected_version": 0, "events": [{"event_id": "0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c11", "type": "order.placed", "data": {"total": 12.5}}, {"type": "order.paid"}]}`
	first := w.post("/v1/streams/order-42", placed).want(t, 200)
	answer := into[AppendedEvents](t, first)
	if answer.Stream != "order-42" || answer.First != 1 || answer.Last != 2 || len(answer.IDs) != 2 {
		t.Errorf("%s", first.body)
	}
	if token, err := route.ParseToken(first.Header.Get("Lanternist-Position")); err != nil || token.LSN == 0 || token.Epoch != epoch {
		t.Errorf("token %+v, %v", token, err)
	}

	conflict := w.post("/v1/streams/order-42", `{"expected_version": 0, "events": [{"type": "order.placed"}]}`).want(t, 409).code(t, "version_conflict").problem(t)
	if conflict.CurrentVersion == nil || *conflict.CurrentVersion != 2 || conflict.Stream != "order-42" {
		t.Errorf("%+v", conflict)
	}
	for _, bad := range []string{
		`{"events": []}`, `{}`, `{"events": [{"type": ""}]}`, `{"events": [{"type": "a", "event_id": "1"}]}`, `{"events": [{"typ": "a"}]}`, `{"expected_version": -2, "events": [{"type": "a"}]}`,
		`{"events": [{"type": "a", "event_id": "0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c11"}]}`, `{"events": [{"type": "a", "data": "\u0000"}]}`,
	} {
		w.post("/v1/streams/order-42", bad).want(t, 422)
	}
	large := `{"events": [{"type": "a", "data": "` + strings.Repeat("x", 500<<10) + `"}]}`
	w.post("/v1/streams/large-1", large).want(t, 200)
	w.post("/v1/streams/large-1", large[:len(large)-5]+strings.Repeat("x", 600<<10)+`"}]}`).want(t, 413)

	both := w.post("/v1/streams", `{"appends": [{"stream": "order-43", "expected_version": 0, "events": [{"type": "a"}]}, {"stream": "order-42", "events": [{"type": "b"}]}]}`).want(t, 200)
	if !strings.Contains(string(both.body), `"stream":"order-42","first_version":3`) {
		t.Errorf("%s", both.body)
	}
	w.post("/v1/streams", `{"appends": [{"stream": "order-44", "events": [{"type": "a"}]}, {"stream": "order-42", "expected_version": 1, "events": [{"type": "b"}]}]}`).want(t, 409)

	type page struct {
		Events []eventstore.Recorded `json:"events"`
		Next   int64                 `json:"next"`
	}
	for _, c := range []struct {
		query string
		next  int64
		types string
	}{
		{"", 0, "order.placed order.paid b"}, {"?limit=2", 3, "order.placed order.paid"}, {"?from=3", 0, "b"},
		{"?direction=backwards&limit=1", 2, "b"}, {"?direction=backwards&from=2", 0, "order.paid order.placed"},
	} {
		got := into[page](t, w.get("/v1/streams/order-42"+c.query).want(t, 200))
		var types []string
		for _, e := range got.Events {
			types = append(types, e.Type)
		}
		if got.Next != c.next || strings.Join(types, " ") != c.types {
			t.Errorf("%s: next %d, %v", c.query, got.Next, types)
		}
	}
	var streams []string
	for next, pages := "", 0; pages == 0 || next != ""; pages++ {
		got := into[struct {
			Events []eventstore.Recorded `json:"events"`
			Next   string                `json:"next"`
		}](t, w.get("/v1/streams?category=order&limit=2&after="+next).want(t, 200))
		for _, e := range got.Events {
			streams = append(streams, e.Stream)
		}
		next = got.Next
	}
	if got := strings.Join(streams, " "); got != "order-42 order-42 order-42 order-43" {
		t.Errorf("events of the category are of streams %s", got)
	}
	w.get("/v1/streams?category=order&after=order-42").want(t, 422)
	w.get("/v1/streams").want(t, 422)
	if none := w.get("/v1/streams/order-44").want(t, 200); !strings.Contains(string(none.body), `"events":[]`) {
		t.Errorf("%s", none.body)
	}
}

// With ?project= the answer has the document as it is when the view has applied the events.
func TestAppendAndProject(t *testing.T) {
	w := newStoreWorld(t)
	const body = `{"events": [{"type": "order.placed"}]}`
	w.docs.OnGet = func(id string) (query.Document, error) {
		if progress, _ := w.cache.Watermark(); progress.LSN == 0 {
			t.Error("the document was read before the view had applied the events")
		}
		if id != "42" {
			return query.Document{}, query.ErrNotFound
		}
		return query.Document{ID: id, Version: 7, Body: []byte(`{"status":"placed"}`)}, nil
	}

	late := w.post("/v1/streams/order-42?project=orders&wait=1ms", body).want(t, 202)
	if !strings.Contains(string(late.body), `"version":1`) || !strings.Contains(string(late.body), `"status":504`) {
		t.Errorf("a view that does not come so far: %s", late.body)
	}
	w.source.OnRequest = func() { w.cache.Advance(1<<62, 7) }
	shown := w.post("/v1/streams/order-42?project=orders", body).want(t, 200)
	if !strings.Contains(string(shown.body), `"document":{"id":"42","version":7,"document":{"status":"placed"}}`) {
		t.Errorf("%s", shown.body)
	}
	if other := w.post("/v1/streams/payment-1?project=orders&id=42", body).want(t, 200); !strings.Contains(string(other.body), `"placed"`) {
		t.Errorf("%s", other.body)
	}
	if none := w.post("/v1/streams/order-43?project=orders", body).want(t, 202); !strings.Contains(string(none.body), `"status":404`) {
		t.Errorf("%s", none.body)
	}
	// A bad request is refused before anything is stored.
	w.post("/v1/streams/order-42?project=nothing", body).want(t, 404)
	w.post("/v1/streams/order-42?project=orders&wait=soon", body).want(t, 422)
	w.post("/v1/streams/order?project=orders", body).want(t, 422)
	if all := w.get("/v1/streams/order-42").want(t, 200); strings.Count(string(all.body), "order.placed") != 2 {
		t.Errorf("%s", all.body)
	}
}

// TestAppendKeepsContracts appends events that break the contracts of their types. Nothing is stored, and the error
// names all problems.
func TestAppendKeepsContracts(t *testing.T) {
	types, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	must(t, err)
	db := devstack.Postgres(t)
	_, err = migrations.Apply(t.Context(), db.Conn(t.Context()))
	must(t, err)
	pool, err := pgxpool.New(t.Context(), db.URL())
	must(t, err)
	t.Cleanup(pool.Close)
	w := newDeclaredWorld(t, envelopes.Config{Contracts: types}, func(_ *route.Config, parts *Parts) { parts.EventStore = eventstore.New(pool) })
	const kept = `{"type": "order.placed", "data": {"order_id": 1, "customer_id": 2, "total": 3.5}}`
	refused := w.post("/v1/streams/order-1", `{"events": [`+kept+`, {"type": "order.placed", "data": {"order_id": "1"}}, {"type": "order.placed", "type_version": 9}]}`).want(t, 422).code(t, "contract_violated").problem(t)
	for _, want := range []string{"event 2 for stream order-1: data breaks the contract", "event 3 for stream order-1: version 9 of order.placed is not declared"} {
		if !strings.Contains(refused.Detail, want) {
			t.Errorf("%s does not say %q", refused.Detail, want)
		}
	}
	w.post("/v1/streams/order-1", `{"expected_version": 0, "events": [`+kept+`, {"type": "nobody.promised", "data": 1}]}`).want(t, 200)
}

func TestNoEventStore(t *testing.T) {
	w := newWorld(t, nil)
	for _, r := range []reply{w.get("/v1/streams/order-1"), w.post("/v1/streams/order-1", `{"events": [{"type": "a"}]}`)} {
		if p := r.want(t, 501).code(t, "not_configured").problem(t); !strings.Contains(p.Detail, "events.store.url") {
			t.Errorf("%+v", p)
		}
	}
}
