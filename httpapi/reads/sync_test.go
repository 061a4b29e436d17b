package reads

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/views/query"
)

func TestSyncDocuments(t *testing.T) {
	w := newWorld(t, nil)
	w.docs.OnGet = func(id string) (query.Document, error) {
		if progress, _ := w.cache.Watermark(); progress.LSN < 0x20 {
			return query.Document{}, fmt.Errorf("%s was read too early", id)
		}
		if id == "gone" {
			return query.Document{}, query.ErrNotFound
		}
		return query.Document{ID: id, Version: 7, Body: []byte(`{"id":"` + id + `"}`)}, nil
	}
	w.source.OnRequest = func() { w.cache.Advance(0x20, 9) }
	r := w.send("POST", "/v1/views/orders/sync", `{"token": "0/20", "ids": ["b", "gone", "a"]}`).want(t, 200).header(t, "Lanternist-Position", "0/20@"+epoch)
	var answer syncAnswer
	must(t, json.Unmarshal(r.body, &answer))
	if len(answer.Documents) != 2 || answer.Documents[0].ID != "b" || string(answer.Documents[1].Document) != `{"id":"a"}` || answer.Documents[1].Version != 7 ||
		!slices.Equal(answer.Missing, []string{"gone"}) || answer.Position != "0/20@"+epoch {
		t.Errorf("answer %s", r.body)
	}
	if r := w.send("POST", "/v1/views/orders/sync", `{"token": "0/20"}`).want(t, 200); !strings.Contains(string(r.body), `"documents":[]`) {
		t.Errorf("without ids: %s", r.body)
	}

	w.source.OnRequest = nil
	w.send("POST", "/v1/views/orders/sync", `{"token": "0/30", "ids": ["a"], "wait": "1ms"}`).want(t, 504)
	w.send("POST", "/v1/views/orders/sync", `{"token": "0/20@1-1", "ids": ["a"]}`).want(t, 410)
	w.send("POST", "/v1/views/nothing/sync", `{"token": "0/20"}`).want(t, 404)
	for body, place := range map[string]string{
		`{}`: "body", `{"token": "now"}`: "body.token", `{"token": "0/20", "wait": "soon"}`: "body.wait", `{"token": "0/20", "id": "a"}`: "body.id",
		`{"token": "0/20", "ids": [` + strings.Repeat(`"a",`, 100) + `"a"]}`: "body.ids",
	} {
		p := w.send("POST", "/v1/views/orders/sync", body).want(t, 422).problem(t)
		if len(p.Errors) == 0 || p.Errors[0].Location != place {
			t.Errorf("%.60s: problem at %+v, want %s", body, p.Errors, place)
		}
	}

	name := w.cache.Status().Projector
	must(t, w.letters.Park(t.Context(), deadletter.Letter{Projector: name, View: "orders", DocumentID: "a", Offset: 8, Reason: "refused"}))
	w.send("POST", "/v1/views/orders/sync", `{"token": "0/20", "ids": ["b", "a"]}`).want(t, 503)
}

const countedYAML = `
view: counted
from: public.orders
fields: {id: , revision: {column: customer_id}}
version: revision
cache:
`

func TestMinRowVersion(t *testing.T) {
	revision, reads := 0, 0
	w := newWorld(t, func(_ *route.Config, parts *ServerParts) {
		parts.Views = append(parts.Views, &View{Definition: apitest.Compile(t, countedYAML), Cache: parts.Views[0].Cache})
	})
	w.docs.OnGet = func(id string) (query.Document, error) {
		reads++
		if revision == 0 {
			return query.Document{}, query.ErrNotFound
		}
		return query.Document{ID: id, Version: 7, Body: fmt.Appendf(nil, `{"id": "1", "revision": %d}`, revision)}, nil
	}
	w.cache.Advance(1, 1)
	w.get("/v1/views/counted/1?min_row_version=1&wait=1ms").want(t, 504)
	revision = 3
	reads = 0
	for _, version := range []string{"1", "3"} {
		w.get("/v1/views/counted/1?wait=0s&min_row_version="+version).want(t, 200)
	}
	if reads != 2 {
		t.Errorf("%d reads of a document that was new enough, want 2", reads)
	}
	p := w.get("/v1/views/counted/1?min_row_version=4&wait=1ms").want(t, 504).code(t, "token_not_reached").problem(t)
	if !strings.Contains(p.Detail, "version 4") || !strings.Contains(p.Detail, "shows 3") {
		t.Errorf("the problem does not name the versions: %s", p.Detail)
	}
	w.source.OnRequest = func() { // each request for a keepalive applies another change
		revision++
		progress, _ := w.cache.Watermark()
		w.cache.Advance(progress.LSN+1, progress.Offset+1)
	}
	if r := w.get("/v1/views/counted/1?min_row_version=8&wait=30s").want(t, 200); !strings.Contains(string(r.body), `"revision": 8`) {
		t.Errorf("answer %s", r.body)
	}
	w.source.OnRequest = nil

	p = w.get("/v1/views/orders/1?min_row_version=1").want(t, 422).problem(t)
	if !strings.Contains(p.Errors[0].Message, "version: FIELD") {
		t.Errorf("the problem does not say what to declare: %+v", p.Errors[0])
	}
	w.get("/v1/views/counted/1?min_row_version=-1").want(t, 422)
	name := w.cache.Status().Projector
	must(t, w.letters.Park(t.Context(), deadletter.Letter{Projector: name, View: "counted", DocumentID: "1", Offset: 8, Reason: "refused"}))
	w.get("/v1/views/counted/1?min_row_version=8").want(t, 503).code(t, "document_failed")
	w.get("/v1/views/counted/1?min_row_version=9").want(t, 503).code(t, "document_failed")
}
