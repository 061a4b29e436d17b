package postgres

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/searchtest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

const weightedText = "text: {language: english, fields: {name: 3, brand: 2, description: 1}}\n"

// generatedProducts returns a live generation of n documents.
func generatedProducts(t *testing.T, view View, n int, body func(id int) string) *namedProducts {
	p := &namedProducts{T: t, store: testClient(t, nil).Store(view), version: 1}
	var err error
	p.generation, err = p.store.Create(t.Context(), sink.Info{Number: 1})
	p.check(err)
	docs := make([]views.Document, n)
	for i := range docs {
		docs[i] = views.Document{ID: fmt.Sprintf("%06d", i), Body: []byte(body(i))}
	}
	if failures, err := p.generation.Write(t.Context(), p.version, docs); err != nil || len(failures) > 0 {
		t.Fatal(err, failures)
	}
	p.check(errors.Join(p.store.Prepare(t.Context(), 1), p.store.Promote(t.Context(), 1)))
	return p
}

func TestBestHitsAmongManyMatches(t *testing.T) {
	view := searchtest.View(t, weightedText)
	p := generatedProducts(t, view, totalMax+130, func(id int) string {
		if id < totalMax+100 {
			return `{"name":"Plain case","description":"For a phone","price":1}`
		}
		return `{"name":"Case phone","description":"Rare phone","price":2}`
	})
	for what, q := range map[string]query.Query{
		"a word":         {Typed: &typed.Input{Text: "phone"}},
		"a prefix":       {Typed: &typed.Input{Text: "pho", Prefix: true}},
		"a sort":         {Typed: &typed.Input{Text: "phone"}, Sort: []query.Sort{{Field: "price", Descending: true}, {Field: query.ScoreField}}},
		"all names":      {Typed: &typed.Input{Text: "case"}},
		"a boost":        {Typed: &typed.Input{Text: "case"}, Boost: "price"},
		"some words":     {Typed: &typed.Input{Text: "rare plain"}},
		"a list of many": {Typed: &typed.Input{Text: "phone", Step: typed.AnyWord}},
	} {
		q.Size = 30
		result, err := p.store.Searcher().Search(t.Context(), q)
		if p.check(err); len(result.Hits) == 0 {
			result = p.find(q).Result
		}
		for i, hit := range result.Hits[:q.Size] {
			if hit.ID < fmt.Sprintf("%06d", totalMax+100) {
				t.Errorf("%s: hit %d is %s", what, i, hit.ID)
				break
			}
		}
	}
	result, err := p.store.Searcher().Search(t.Context(), query.Query{Text: "phone", In: []string{"name"}})
	if err != nil || result.Total != 30 {
		t.Errorf("in: %+v, %v", result, err)
	}
}

// TestContendersHaveThePage compares pages with those of exact_total, which ranks all matches.
func TestContendersHaveThePage(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	words := func(least, most int) string {
		list := make([]string, least+random.IntN(most-least+1))
		for i := range list {
			list[i] = []string{"lamp", "red", "lamps", "lantern", "oak"}[random.IntN(1+random.IntN(5))]
		}
		return strings.Join(list, " ")
	}
	view := searchtest.View(t, weightedText+"access: prepared\npostgres: {indexes: [[price]]}\n")
	p := generatedProducts(t, view, 2*sampledMin, func(id int) string {
		return fmt.Sprintf(`{"id":%d,"name":%q,"brand":%q,"description":%q,"price":%d}`,
			random.IntN(50)-5, words(3-id/1500, 6), words(0, 1), words(2, 6), int(1/(random.Float64()+1e-6)))
	})
	sampled := 0
	for range 25 {
		q := randomSearch(random, words(1, 3))
		if p.takesSample(q) {
			sampled++
		}
		exact := q
		exact.ExactTotal = true
		for page := range 2 {
			got, want := p.find(q), p.find(exact)
			if !reflect.DeepEqual(got.Hits, want.Hits) || !reflect.DeepEqual(got.Facets, want.Facets) || got.Total != want.Total || got.Cursor != want.Cursor {
				t.Fatalf("page %d of %s differs from that of all matches", page, q.Fingerprint())
			}
			q.Cursor, exact.Cursor = got.Cursor, want.Cursor
		}
	}
	if t.Logf("%d searches took a sample", sampled); sampled == 0 {
		t.Error("every search has ranked all matches")
	}
}

func randomSearch(random *rand.Rand, words string) query.Query {
	q := query.Query{Typed: &typed.Input{Text: words}, Size: 1 + random.IntN(40)}
	for _, change := range []func(){
		func() { q.Typed.Text, q.Typed.Prefix = words[:len(words)-random.IntN(3)], true },
		func() { q.Boost = "price" },
		func() { q.Boost = "id" },
		func() { q.In = []string{"brand", "description"} },
		func() { q.Facets = []string{"brand"} },
		func() { q.Filters = []query.Filter{{Field: "id", Op: query.Gt, Values: []string{"0"}}} },
		func() { q.Sort = []query.Sort{{Field: query.ScoreField}, {Field: "price", Descending: true}} },
		func() { q.Numbered, q.Offset = true, random.IntN(200) },
		func() { q.Restriction = &query.Restriction{Visible: func(path string) bool { return path != "name" }} },
	} {
		if random.IntN(4) == 0 {
			change()
		}
	}
	return q
}

func (p *namedProducts) takesSample(asked query.Query) bool {
	r, err := p.store.liveRecord(p.Context())
	p.check(err)
	q, err := r.plan(asked, &p.store.layout)
	p.check(err)
	p.check(q.choosePlan(p.Context(), p.store.client, r))
	return q.sample != nil
}
