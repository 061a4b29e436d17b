package plan

import (
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func TestOnlyIndexesDifferAgreesWithRenews(t *testing.T) {
	var all []*views.View
	for _, sections := range []string{
		"search: {}", "search: {}\npostgres: {indexes: [a]}", "cache: {}", "cache: {}\npostgres: {indexes: [a]}", "postgres: {}",
		"postgres: {indexes: [a, b]}", "postgres: {indexes: [b, a]}", "postgres: {indexes: [a], language: english}",
	} {
		defs, err := views.Parse("t.yaml", []byte("view: t\nfrom: public.t\nfields: [a, b]\n"+sections))
		if err != nil {
			t.Fatal(err)
		}
		list, err := views.Compile(defs, []*row.Schema{table(1, "t", column("a", row.Int, "integer"), column("b", row.Int, "integer"))})
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, list...)
	}
	for _, was := range all {
		for _, v := range all {
			if got := onlyIndexesDiffer(Describe(was, "postgres"), Describe(v, "postgres")); v != was && got != v.Renews(was) {
				t.Errorf("got %t from\n%s\nto\n%s", got, was.Source(), v.Source())
			}
		}
	}
}
