package postgres

import (
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/searchtest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// A generation without stored prefixes needs no rebuild. It is written and searched as before.
func TestFormatWithoutPrefixesStays(t *testing.T) {
	dump, err := os.ReadFile("testdata/format7.sql")
	succeeds(t, err)
	db := devstack.Postgres(t)
	db.Exec(string(dump))
	view := tableView(t, "id integer, name text, note text", "fields: {id: , name: , note: }\npostgres: {}\ntext: {language: english, fields: {name: 3, note: 1}}")
	s := testClient(t, func(cfg *Config) { cfg.URL = db.URL() }).Store(view)
	if has, err := s.HasLayout(t.Context(), 1); !has || err != nil {
		t.Fatalf("the generation would be rebuilt: %v", err)
	}
	g, err := s.Open(t.Context(), 1)
	succeeds(t, err)
	if failures, err := g.Write(t.Context(), 1<<20, []views.Document{{ID: "4", Body: []byte(`{"id":4,"name":"Tall ladder"}`)}}); err != nil || len(failures) > 0 {
		t.Fatal(err, failures)
	}
	for _, text := range []string{"l", "la"} {
		result, err := s.Searcher().Search(t.Context(), query.Query{Typed: &typed.Input{Text: text, Prefix: true}, Approximate: true})
		succeeds(t, err)
		var ids []string
		for _, hit := range result.Hits {
			ids = append(ids, hit.ID)
		}
		if got := strings.Join(ids, " "); got != "2 1 4 3" || result.Total != 4 || !result.Exact {
			t.Errorf("%s finds %s of %d", text, got, result.Total)
		}
	}
}

// Stored prefixes only save time. So a generation without them must give the same answers.
func TestStoredPrefixesChangeNoAnswer(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	vocabulary := strings.Fields("lamp lamps lantern la l oak oaken old 4k 42 дуб дом red")
	words := func(least, most int) string {
		list := make([]string, least+random.IntN(most-least+1))
		for i := range list {
			list[i] = vocabulary[random.IntN(1+random.IntN(len(vocabulary)))]
		}
		return strings.Join(list, " ")
	}
	docs := make([]views.Document, 2*sampledMin)
	for i := range docs {
		docs[i] = views.Document{ID: fmt.Sprint(i), Body: fmt.Appendf(nil, `{"id":%d,"name":%q,"brand":%q,"description":%q,"price":%d}`,
			i, words(1, 4), words(0, 1), words(2, 6), random.IntN(100))}
	}
	view := searchtest.View(t, weightedText+"access: prepared\n")
	var both []*namedProducts
	for _, format := range []int{numbersFormat, prefixesFormat} {
		p := &namedProducts{T: t, store: testClient(t, nil).Store(view)}
		p.store.layout.Format = format
		g, err := p.store.Create(t.Context(), sink.Info{Number: 1})
		p.check(err)
		if failures, err := g.Write(t.Context(), 1, docs); err != nil || len(failures) > 0 {
			t.Fatal(err, failures)
		}
		p.check(p.store.Prepare(t.Context(), 1))
		promote(t, p.store, 1)
		both = append(both, p)
	}
	for range 40 {
		text := []rune(words(0, 1) + " " + words(1, 1))
		q := randomSearch(random, "unused")
		q.Typed = &typed.Input{Text: string(text[:max(2, len(text)-random.IntN(5))]), Prefix: true}
		want, got := both[0].find(q), both[1].find(q)
		if !reflect.DeepEqual(got.Hits, want.Hits) || !reflect.DeepEqual(got.Facets, want.Facets) || got.Total != want.Total {
			t.Fatalf("stored prefixes change the answer to %s", q.Fingerprint())
		}
	}
}
