package search_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/views/query"
)

func TestSearchThatNeedsALongTextInJSONIsRefused(t *testing.T) {
	t.Parallel()
	view, long := salesView(t), strings.Repeat("x", 8192)
	engine := engineOf(open)(t, view)
	publish(t, engine, view, []idAndBody{
		{"1", []byte(`{"paid":true,"data":{"text":"x","size":1}}`)},
		{"2", fmt.Appendf(nil, `{"paid":false,"data":{"text":%q,"size":3}}`, long)},
	})
	store := engine.Store.(*search.Store)
	for _, c := range []struct {
		filter  string
		query   query.Query
		refused bool
		notes   int
	}{
		{filter: "data.text:*", refused: true},
		{filter: "-data.text:x*", refused: true},
		{filter: "data.text:" + long, refused: true},
		{filter: "data:*", refused: true},
		{query: query.Query{Sort: []query.Sort{{Field: "data.text"}}}, refused: true},
		{query: query.Query{Facets: []string{"data.size", "data.text"}}, notes: 1},
		{query: query.Query{Sort: []query.Sort{{Field: "data.size"}}, Stats: []string{"data.text"}}},
		{filter: "paid:true data.text:*"},
		{filter: "data.text:x data.size>2"},
	} {
		var err error
		if c.query.Filters, err = query.ParseFilters(c.filter); err != nil {
			t.Fatal(err)
		}
		notes, err := store.CheckIndexed(t.Context(), c.query)
		refused := errors.Is(err, query.ErrBadQuery) && strings.Contains(err.Error(), "cannot index")
		if refused != c.refused || !refused && err != nil || len(notes) != c.notes {
			t.Errorf("%.40s, sort %v, facets %v: %v, with the notes %q", c.filter, c.query.Sort, c.query.Facets, err, notes)
		}
	}
}
