package search

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

func TestSearchThatNeedsAnUnindexedValueIsRefused(t *testing.T) {
	t.Parallel()
	s, g := orders(t, client(t))
	check := func(filter string, q query.Query) (notes []string, refused bool) {
		t.Helper()
		var err error
		if q.Filters, err = query.ParseFilters(filter); err == nil {
			notes, err = s.CheckIndexed(t.Context(), q)
		}
		if err != nil && !errors.Is(err, query.ErrBadQuery) {
			t.Fatalf("%.40s: %v", filter, err)
		}
		return notes, err != nil && strings.Contains(err.Error(), "cannot index")
	}
	put(t, g, 5, doc("1", `{"status":"paid","total":1,"placed_at":"2026-01-01T10:00:00+00:00"}`))
	if _, refused := check("total>0 placed_at>=now", query.Query{}); refused {
		t.Error("an index with all values refuses a search")
	}
	long := strings.Repeat("x", 1025)
	put(t, g, 6, doc("2", `{"status":"draft","total":"NaN","placed_at":"infinity","note":"`+long+`"}`))
	if err := s.Refresh(t.Context(), 6); err != nil {
		t.Fatal(err)
	}
	byTotal := query.Query{Sort: []query.Sort{{Field: "total"}}}
	for _, c := range []struct {
		filter  string
		query   query.Query
		refused bool
	}{
		{filter: "placed_at>=now", refused: true},
		{filter: "total>0 placed_at>=now", refused: true},
		{filter: "-total:*", refused: true},
		{filter: "(status:paid | total>5)", refused: true},
		{filter: "note:x*", refused: true},
		{filter: "note:" + long, refused: true},
		{query: byTotal, refused: true},
		{query: query.Query{Stats: []string{"total"}}, refused: true},
		{query: query.Query{Ranges: []query.Ranges{{Field: "total", Bounds: []string{"1"}}}}, refused: true},
		{filter: "status:paid total>0", query: byTotal},
		{filter: "-_ignored:total", query: byTotal},
		{filter: "total:1 note:x note:*"},
	} {
		if _, refused := check(c.filter, c.query); refused != c.refused {
			t.Errorf("%.40s with %+v: refused is %t", c.filter, c.query, refused)
		}
	}
	if notes, refused := check("", query.Query{Facets: []string{"status", "note"}}); refused || len(notes) != 1 || !strings.HasPrefix(notes[0], `"note"`) {
		t.Errorf("facets: refused is %t, with the notes %q", refused, notes)
	}
}
