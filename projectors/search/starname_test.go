package search

import (
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func TestDateWhoseNameIsAPattern(t *testing.T) {
	t.Parallel()
	s := newStore(client(t), "orders", []views.Field{
		scalar("a*b", "a*b", row.TimestampTZ, "timestamp with time zone", ""), scalar("a_b", "a_b", row.Int, "integer", ""),
	}, nil)
	put(t, live(t, s, 1), 1, doc("1", `{"a*b":"2026-01-31T12:00:00Z"}`), doc("2", `{"a_b":7}`))
	for expression, want := range map[string]string{"a*b>2020": "1", "a*b<2030": "1", "a*b:2026": "1", "-a*b>2020": "2"} {
		filters, err := query.ParseFilters(expression)
		if err != nil {
			t.Fatal(err)
		}
		if got := ids(found(t, s, query.Query{Filters: filters, After: 1}).Hits); !slices.Equal(got, []string{want}) {
			t.Errorf("%s finds %q, want %s", expression, got, want)
		}
	}
}
