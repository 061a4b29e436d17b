package search_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/searchtest"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// The fixtures are live generations that releases have written. Each query needs the present words or numbers.
func TestEarlierFormatsAreCopied(t *testing.T) {
	const german = "access: prepared\ntext: {language: german, fields: {name: 3, secret: 2, description: 1}}\n"
	for _, c := range []struct {
		dump, index string
		view        *views.View
		query       query.Query
		want        string
	}{
		{"format4", "firstterms", searchtest.View(t, german), query.Query{Typed: &typed.Input{Text: "9783161484100"}}, "[2]"},
		{"format6", "secondterms", namesView(t, "arabic", ""), query.Query{Typed: &typed.Input{Text: "salt and pepper"}}, "[1 2]"},
		{"textnumbers", "textnumbers", contactsView(t, ""), query.Query{Filters: []query.Filter{{Field: "data.score", Op: query.Gte, Values: []string{"9"}}}}, "[1 2]"},
	} {
		check := func(t *testing.T, e sinktest.Engine) {
			sinktest.UpgradeFilled(t, c.view, e.Store)
			result, err := e.Searcher.Search(t.Context(), c.query)
			if err != nil {
				t.Fatal(err)
			}
			var ids []string
			for _, hit := range result.Hits {
				ids = append(ids, hit.ID)
			}
			if slices.Sort(ids); fmt.Sprint(ids) != c.want {
				t.Errorf("found %v, want %s", ids, c.want)
			}
		}
		t.Run("postgres/"+c.dump, func(t *testing.T) {
			dump, err := os.ReadFile("../postgres/testdata/" + c.dump + ".sql")
			db := devstack.Postgres(t)
			db.Exec(string(dump))
			client, clientErr := postgres.NewClient(postgres.Config{URL: db.URL()}, slog.New(slog.DiscardHandler))
			if err = errors.Join(err, clientErr); err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			store := client.Store(c.view)
			check(t, sinktest.Engine{Store: store, Searcher: store.Searcher()})
		})
		t.Run("elasticsearch/"+c.index, func(t *testing.T) {
			store := open(t, c.view)
			search.LoadIndex(t, store, "testdata/"+c.index+".json")
			check(t, sinktest.Engine{Store: store, Searcher: store})
		})
	}
}
