package search_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

func TestSearchThatNeedsALongTextIsRefused(t *testing.T) {
	t.Parallel()
	refuseLongTexts(t, engineOf(open))
}

func refuseLongTexts(t *testing.T, open func(*testing.T, *views.View) sinktest.Engine) {
	t.Helper()
	view, long := salesView(t), strings.Repeat("x", 8192)
	engine := open(t, view)
	publish(t, engine, view, []idAndBody{
		{"1", []byte(`{"paid":true,"country":"","data":{"text":"x","size":1},"items":[{"sku":"x"},{"sku":null}]}`)},
		{"2", fmt.Appendf(nil, `{"paid":false,"country":%[1]q,"data":{"text":%[2]q,"size":3},"items":[{"sku":"x"},{"sku":%[1]q}]}`, long[:1025], long)},
		{"3", []byte(`{"paid":true,"country":null}`)},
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
		{filter: "country:x*", refused: true},
		{filter: "items.sku:x*", refused: true},
		{query: query.Query{Sort: []query.Sort{{Field: "country"}}}, refused: true},
		{query: query.Query{Sort: []query.Sort{{Field: "country.keyword"}}}, refused: true},
		{query: query.Query{Facets: []string{"country", "name"}}, notes: 1},
		{filter: "paid:true items.sku:x*", query: query.Query{Sort: []query.Sort{{Field: "country"}}}},
		{filter: "country:x country:*"},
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

func TestFacetNotesALongText(t *testing.T) {
	t.Parallel()
	id, text := sinktest.Column("id", "integer", row.Int), func(name string) row.Column { return sinktest.Column(name, "text", row.String) }
	view := sinktest.Compile(t, `
view: shirts
from: public.shirts
fields: {id: , attrs: {many: public.attributes, on: {id: id}, key: key, value: value}}
search: {}
`, &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "shirts", Key: []int{0}, Identity: 'd', Columns: []row.Column{id}},
		&row.Schema{ID: 2, Version: 1, OID: 103, Namespace: "public", Name: "attributes", Key: []int{0, 1}, Identity: 'd', Columns: []row.Column{id, text("key"), text("value")}})
	engine := engineOf(open)(t, view)
	publish(t, engine, view, []idAndBody{
		{"1", []byte(`{"id":1,"attrs":{"care":["wash"]}}`)},
		{"2", fmt.Appendf(nil, `{"id":2,"attrs":{"care":[%q]}}`, strings.Repeat("x", 8192))},
	})
	store := engine.Store.(*search.Store)
	box := searchbox.Box{Engine: store.Search, Check: store.CheckIndexed}
	for _, c := range []struct {
		filter, facet string
		ignoreOwn     bool
		notes         int
	}{
		{filter: "id:2", facet: "attrs.*", notes: 1},
		{filter: "attrs.care:wash", facet: "attrs.*"},
		{filter: "attrs.care:wash", facet: "attrs.*", ignoreOwn: true, notes: 1},
		{filter: "attrs.care:wash", facet: "attrs.care", ignoreOwn: true, notes: 1},
		{filter: "attrs.care:wash id:1", facet: "attrs.care", ignoreOwn: true},
	} {
		filters, err := query.ParseFilters(c.filter)
		if err != nil {
			t.Fatal(err)
		}
		r := searchbox.Request{Filters: filters, Facets: []string{c.facet}}
		if c.ignoreOwn {
			r.IgnoreOwnFilter = r.Facets
		}
		answer, err := box.Search(t.Context(), r)
		if err != nil {
			t.Fatal(err)
		}
		if len(answer.Notes) != c.notes {
			t.Errorf("%+v has the notes %q", c, answer.Notes)
		}
	}
}
