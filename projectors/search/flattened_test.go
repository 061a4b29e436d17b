package search

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

func TestRangesInFlattenedObjects(t *testing.T) {
	t.Parallel()
	s, g := orders(t, client(t))
	put(t, g, 1, doc("1", `{"meta":{"b":""}}`), doc("2", `{"meta":{"b":"m"}}`), doc("3", `{"meta":{"b":"🍕"}}`),
		doc("4", `{"meta":{"a":"m","c":"m"}}`))
	for expression, want := range map[string]string{
		"meta.b>m": "3", "meta.b>=m": "2 3", "meta.b<m": "1", "meta.b<=m": "1 2", "-meta.b>m": "1 2 4",
	} {
		filters, err := query.ParseFilters(expression)
		if err != nil {
			t.Fatal(err)
		}
		got := ids(found(t, s, query.Query{Filters: filters, After: 1}).Hits)
		if slices.Sort(got); strings.Join(got, " ") != want {
			t.Errorf("%s finds %q, want %s", expression, got, want)
		}
	}
}
