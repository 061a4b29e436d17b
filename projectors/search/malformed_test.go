package search

import (
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func TestValuesOfAnotherTypeAreNotIndexed(t *testing.T) {
	t.Parallel()
	s := newStore(client(t), "places", []views.Field{
		scalar("name", "name", row.String, "text", ""),
		scalar("zip", "zip", row.String, "text", "integer"),
		scalar("area", "area", row.String, "text", "double"),
		scalar("people", "people", row.Int, "bigint", "short"),
		scalar("open", "open", row.String, "text", "boolean"),
	}, nil)
	put(t, live(t, s, 1), 1, doc("1", `{"name":"Oslo","zip":"n/a","area":"large","people":700000,"open":"maybe"}`))
	hits := found(t, s, query.Query{Text: "oslo", After: 1}).Hits
	if len(hits) != 1 || !slices.Equal(slices.Sorted(slices.Values(hits[0].Ignored)), []string{"area", "open", "people", "zip"}) {
		t.Errorf("hits %+v", hits)
	}
}
