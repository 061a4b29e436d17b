package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// manyWords returns n different words.
func manyWords(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "w%d ", i)
	}
	return b.String()
}

// Values that Postgres refuses in a column or an index leave the document as it is. Only a document that type json
// refuses is parked.
func TestRefusedValues(t *testing.T) {
	t.Parallel()
	s := testClient(t, nil).Store(sinktest.Shop(t, "postgres: {indexes: [note]}"))
	g, err := s.Create(t.Context(), sink.Info{Number: 1})
	if err != nil {
		t.Fatal(err)
	}
	promote(t, s, 1)
	nested := func(levels int) string {
		return `{"id":1,"x":` + strings.Repeat("[", levels) + strings.Repeat("]", levels) + `}`
	}
	for name, test := range map[string]struct {
		body         string
		ignored      string // fields that are not indexed
		text, filter string // find the document
		parked       bool
	}{
		"U+0000":         {body: `{"id":1,"status":"a\u0000b","note":"red\u0000 lamp"}`, ignored: "note.keyword,status", text: "lamp", filter: "-status:ab"},
		"lone surrogate": {body: `{"id":1,"status":"a\ud800","note":"red \ud800 lamp"}`, text: "lamp", filter: "status:\"a\ufffd\""},
		"large number":   {body: `{"id":1,"total":1e131073,"note":"lamp"}`, ignored: "total", text: "lamp", filter: "_ignored:total"},
		"small number":   {body: `{"id":1,"total":1e-16384,"note":"lamp"}`, ignored: "total", text: "lamp", filter: "id:1"},
		// jsonb would change this document.
		"keys and numbers":   {body: `{"total":1e2,"id":1,"note":"a","x":-0,"note":"b"}`, filter: "total:100"},
		"10,000 levels":      {body: nested(10_000), filter: "id:1"},
		"1,000,000 levels":   {body: nested(1_000_000), parked: true},
		"too many words":     {body: `{"id":1,"note":"` + manyWords(200_000) + `"}`, ignored: "note", text: "w7", filter: "note:*"},
		"long word":          {body: `{"id":1,"note":"lamp ` + strings.Repeat("x", 2100) + `"}`, text: "lamp", filter: "id:1"},
		"long text, indexed": {body: `{"id":1,"note":"lamp ` + manyWords(2000) + `"}`, text: "lamp", filter: "note:lamp*"},
		"no date":            {body: `{"id":1,"placed_at":"soon","note":"lamp"}`, ignored: "placed_at", text: "lamp", filter: "-placed_at:*"},
		"no hour":            {body: `{"id":1,"placed_at":"2026-01-31T25:00:00+00:00"}`, ignored: "placed_at", filter: "id:1 -placed_at:*"},
	} {
		t.Run(name, func(t *testing.T) {
			docs := []views.Document{{ID: "0", Body: []byte(`{"id":0}`)}, {ID: "1", Body: []byte(test.body)}, {ID: "2", Body: []byte(`{"id":2}`)}}
			failed, err := g.Write(t.Context(), 1, docs)
			if err != nil {
				t.Fatal(err)
			}
			if test.parked {
				if len(failed) != 1 || failed[0].Index != 1 || sink.Class(failed[0].Err) != sink.Permanent {
					t.Errorf("parked: %v", failed)
				}
				return
			}
			if len(failed) != 0 {
				t.Fatalf("parked: %v", failed)
			}
			hit, ok, err := s.Searcher().Get(t.Context(), "1")
			if err != nil || !ok || string(hit.Source) != test.body {
				t.Errorf("the document has changed: %t, %v", ok, err)
			}
			slices.Sort(hit.Ignored)
			if got := strings.Join(hit.Ignored, ","); got != test.ignored {
				t.Errorf("not indexed: %s, want %s", got, test.ignored)
			}
			filters, err := query.ParseFilters(test.filter)
			if err != nil {
				t.Fatal(err)
			}
			result, err := s.Searcher().Search(t.Context(), query.Query{Text: test.text, Filters: filters, Size: 5})
			if err != nil || len(result.Hits) != 1 || result.Hits[0].ID != "1" {
				t.Errorf("search: %v", err)
			}
		})
	}
}

// Readers can ask for any text.
func TestUnusualRequests(t *testing.T) {
	s := testClient(t, nil).Store(sinktest.View(t))
	createdWith(t, s, 1, "1", `{"id":1,"status":"new"}`)
	promote(t, s, 1)
	for _, odd := range []string{"1\x00", "\xff", "\x00"} {
		if _, ok, err := s.Searcher().Get(t.Context(), odd); ok || err != nil {
			t.Errorf("get %q: %t, %v", odd, ok, err)
		}
		if page, err := s.Documents().Lookup(t.Context(), "customer_id", odd, odd, 5); err != nil || len(page.Documents) != 0 {
			t.Errorf("look %q up: %v, %v", odd, page, err)
		}
		filter := query.Filter{Field: "status", Op: query.In, Values: []string{odd}}
		result, err := s.Searcher().Search(t.Context(), query.Query{Text: odd + "*", Filters: []query.Filter{filter}, Size: 5})
		if err != nil || len(result.Hits) != 0 {
			t.Errorf("search %q: %v, %v", odd, result, err)
		}
	}
}
