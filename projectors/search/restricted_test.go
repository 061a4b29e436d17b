package search

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// notesView compiles a view of notes with some more sections.
func notesView(t *testing.T, sections string) *views.View {
	t.Helper()
	table := &row.Schema{OID: 7, Namespace: "public", Name: "notes", Key: []int{0}, Identity: 'd'}
	for _, name := range []string{"id", "tenant", "note"} {
		table.Columns = append(table.Columns, row.Column{Name: name, Type: row.Type{Mod: -1, Name: "text", Class: row.String}})
	}
	defs, err := views.Parse("notes.yaml", []byte("view: notes\nfrom: notes\nfields: [tenant, note]\n"+sections))
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := views.Compile(defs, []*row.Schema{table})
	if err != nil {
		t.Fatal(err)
	}
	return compiled[0]
}

func ofAcme(q query.Query) query.Query {
	q.Restriction = &query.Restriction{Conditions: []query.Filter{{Field: "tenant", Values: []string{"acme"}}}, Visible: func(string) bool { return true }}
	return q
}

func TestStoredIDIsNeverRead(t *testing.T) {
	s := client(t).Store(notesView(t, "search: {dynamic: false}\naccess: prepared"))
	g := live(t, s, 1).(*Generation)
	docs := []views.Document{doc("1", `{}`), doc("é\"\\\n", `{"note":"{","n":1.10}`), doc(strings.Repeat("x", idBytesMax), `{"o":{"_lanternist.id":"1"}}`)}
	put(t, g, 1, docs...)
	hits := map[string]string{}
	for _, hit := range found(t, s, query.Query{After: 1}).Hits {
		hits[hit.ID] = string(hit.Source)
	}
	for _, d := range docs {
		hit, _, err := s.Get(t.Context(), d.ID)
		held, heldErr := g.Documents(t.Context(), []string{d.ID})
		if err := errors.Join(err, heldErr); err != nil {
			t.Fatal(err)
		}
		if want := string(d.Body); string(hit.Source) != want || string(held[0].Body) != want || hits[d.ID] != want {
			t.Errorf("%s is read as %s, %s and %s", want, hit.Source, held[0].Body, hits[d.ID])
		}
	}
}

// A pipeline encodes each document again, with its members in another order.
func TestIngestPipelineShowsNoHiddenMember(t *testing.T) {
	c := client(t)
	pipeline := c.cfg.Prefix + "pipeline"
	raw(t, c, http.MethodPut, "/_ingest/pipeline/"+pipeline, object{"processors": []object{}}, nil)
	s := c.Store(notesView(t, "search: {settings: {default_pipeline: "+pipeline+"}}\naccess: prepared\ncontains: [note]\ntext: {fields: [note]}"))
	g := live(t, s, 1).(*Generation)
	const want = `{"note":"lantern"}`
	put(t, g, 1, doc("1", want))
	if stored, err := s.getLive(t.Context(), false, []string{"1"}); err != nil || bytes.IndexByte(stored[0].Source, companionEnd) >= 0 {
		t.Fatalf("the pipeline has not encoded %+v again: %v", stored, err)
	}
	hit, _, err := s.Get(t.Context(), "1")
	held, heldErr := g.Documents(t.Context(), []string{"1"})
	if err := errors.Join(err, heldErr); err != nil {
		t.Fatal(err)
	}
	for _, got := range [][]byte{hit.Source, held[0].Body, found(t, s, query.Query{After: 1}).Hits[0].Source} {
		if string(got) != want {
			t.Errorf("got %s", got)
		}
	}
}

func TestHiddenMembersAreRemovedByName(t *testing.T) {
	w := &companionWriter{fields: []string{"items._lanternist_1"}}
	const source = `{"_lanternist.id":"1","items":[{"_lanternist_1":[1],"a":{"_lanternist_1": 2}},null],"_lanternist.keys":{},"b": {"_lanternist.id": 3}}`
	if got := w.asComposed([]byte(source)); string(got) != `{"items":[{"a":{"_lanternist_1": 2}},null],"b": {"_lanternist.id": 3}}` {
		t.Errorf("got %s", got)
	}
}

// A node that only reads learns of a rollback up to a second later.
func TestRestrictedSearchAfterRollback(t *testing.T) {
	c, prepared := client(t), notesView(t, "search: {}\naccess: prepared")
	writer, reader := c.Store(notesView(t, "search: {}")), c.Store(prepared)
	put(t, live(t, writer, 1), 1, doc("1", `{"tenant":"acme"}`))
	put(t, live(t, writer.Redefined(prepared), 2), 1, doc("1", `{"tenant":"acme"}`))
	if page := found(t, reader, ofAcme(query.Query{After: 1})); page.Total != 1 {
		t.Errorf("found %d documents", page.Total)
	}
	if err := writer.Promote(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	for _, s := range []*Store{writer, reader} {
		for _, q := range []query.Query{{}, {NoHits: true, Facets: []string{"note"}}} {
			if _, err := s.Search(t.Context(), ofAcme(q)); !errors.Is(err, query.ErrNotPrepared) {
				t.Errorf("%+v: %v", q, err)
			}
		}
	}
}

func TestRestrictedFacetsAreExact(t *testing.T) {
	s := client(t).Store(notesView(t, "search: {settings: {number_of_shards: 2}}\naccess: prepared"))
	var docs []views.Document
	for i := range 601 { // only n0 has three documents
		docs = append(docs, doc(fmt.Sprint(i), fmt.Sprintf(`{"tenant":"acme","note":"n%d"}`, i%300)))
	}
	put(t, live(t, s, 1), 1, docs...)
	facet := found(t, s, ofAcme(query.Query{After: 1, NoHits: true, Facets: []string{"note"}, FacetSize: 3})).Facets[0]
	got := ""
	for _, b := range facet.Buckets {
		got += fmt.Sprintf("%s:%d ", b.Value, b.Count)
	}
	if got != `"n0":3 "n1":2 "n10":2 ` || facet.Other != 594 {
		t.Errorf("got %sand %d others", got, facet.Other)
	}
}

func TestViewMayChooseItsSimilarity(t *testing.T) {
	for sections, want := range map[string]string{"search: {}": "[1 2 3]", "search: {settings: {similarity: {default: {type: BM25}}}}": "[3 1 2]"} {
		s := client(t).Store(notesView(t, sections+"\naccess: prepared"))
		note := func(id, text string) views.Document { return doc(id, `{"tenant":"acme","note":"`+text+`"}`) }
		put(t, live(t, s, 1), 1, note("1", "common"), note("2", "common"), note("3", "rare"))
		if got := fmt.Sprint(ids(found(t, s, ofAcme(query.Query{After: 1, Text: "common | rare"})).Hits)); got != want {
			t.Errorf("%s: got %s, want %s", sections, got, want)
		}
	}
}
