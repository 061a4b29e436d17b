package sinktest

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// sorts checks that a live query has the order of a search, for each field in both directions.
func (o *oddThings) sorts(t *testing.T, e Engine) {
	engine, paths := o.prepareFor(t, e)
	compared := 0
	for i := range 2 * len(paths) {
		sorts := []query.Sort{{Field: paths[i/2], Descending: i%2 == 1}}
		if other := pick(o.random, paths); o.random.IntN(3) == 0 && !strings.HasPrefix(other, sorts[0].Field) && !strings.HasPrefix(sorts[0].Field, other) {
			sorts = append(sorts, query.Sort{Field: other, Descending: o.random.IntN(2) == 0})
		}
		sorts = append(sorts, query.Sort{Field: "id"})
		order, err := live.CompileOrder(o.view, engine, sorts, nil)
		if errors.Is(err, query.ErrBadQuery) {
			continue
		}
		must(t, err)
		result, err := e.Searcher.Search(t.Context(), query.Query{Sort: sorts, Size: thingsCount, SinglePage: true})
		must(t, err)
		o.wantAscending(t, sorts, order, result.Hits, e.refusedFor(t, query.Query{Sort: sorts}))
		compared++
	}
	if compared < len(paths) {
		t.Errorf("only %d of %d sorts were accepted", compared, 2*len(paths))
	}
}

// wantAscending checks that the keys of the compared documents rise from hit to hit.
func (o *oddThings) wantAscending(t *testing.T, sorts []query.Sort, order *live.Order, hits []query.Hit, skipped []string) {
	t.Helper()
	left := map[string]views.Document{}
	for _, doc := range o.docs {
		if !slices.Contains(skipped, doc.ID) {
			left[doc.ID] = doc
		}
	}
	var last views.Document
	for _, hit := range hits {
		doc, compared := left[hit.ID]
		if !compared {
			continue
		}
		if path := strings.TrimSuffix(sorts[0].Field, ".keyword"); last.ID != "" && order.Key(doc.ID, doc.Body) <= order.Key(last.ID, last.Body) {
			t.Errorf("%v: the sink has document %s with %.60q before %s with %.60q", sorts, last.ID, valuesAt(last, path), doc.ID, valuesAt(doc, path))
			return
		}
		last = doc
		delete(left, doc.ID)
	}
	if len(left) > 0 {
		t.Errorf("%v: the search lacks %d documents", sorts, len(left))
	}
}
