package postgres

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/searchtest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
	"github.com/lanternist/lanternist/views/typed"
)

func TestFractionSuffices(t *testing.T) {
	for count, want := range map[int64]fraction{0: 7, 128: 7, 256: 6, 900: 0, 1000: 2, 1600: 3, 10_000: 5, 30_000: 7} {
		got := smallestFraction
		for got > 0 && !got.suffices(count) {
			got--
		}
		if max(got, largestFraction) != max(want, largestFraction) {
			t.Errorf("a count of %d needs one document in %d, want %d", count, 1<<got, 1<<want)
		}
	}
}

// manyProducts is a shop in which most searches have over 10,000 matches. Its ids, and so its samples, do not depend on
// the seed.
type manyProducts struct {
	*namedProducts
	box searchbox.Box
}

const manyDocuments = 40_000

func newManyProducts(t *testing.T, sections string) manyProducts {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	p := generatedProducts(t, searchtest.View(t, sections+"access: prepared\n"), manyDocuments, func(id int) string {
		brand := fmt.Sprint("b", int(math.Pow(60, random.Float64())))
		if id == 7 {
			brand = "rare"
		}
		return fmt.Sprintf(`{"id":%d,"tenant":"own","name":%q,"brand":%q,"secret":"s","sizes":[%d,%d],"price":%d}`,
			id, []string{"lamp", "lamp", "lamp", "chair"}[id/2%4], brand, random.IntN(60), random.IntN(60), random.IntN(100))
	})
	return manyProducts{p, searchbox.Box{Engine: p.store.Searcher().Search}}
}

func (p manyProducts) search(r searchbox.Request, approximate bool) *query.Result {
	r.Approximate, r.ExactTotal, r.SinglePage = approximate, !approximate, true
	answer, err := p.box.Search(p.Context(), r)
	p.check(err)
	answer.Took = 0
	return answer.Result
}

func filtersOf(t *testing.T, text string) []query.Filter {
	filters, err := query.ParseFilters(text)
	succeeds(t, err)
	return filters
}

// countsOf returns all counts of a result by a name.
func countsOf(result *query.Result) map[string]int64 {
	counts := map[string]int64{"total": result.Total}
	for _, facet := range result.Facets {
		for _, bucket := range facet.Buckets {
			counts[facet.Field+string(bucket.Value)] = bucket.Count
		}
	}
	for _, ranges := range result.Ranges {
		for i, n := range ranges.Counts {
			counts[fmt.Sprint(ranges.Field, i)] = n
		}
	}
	return counts
}

func TestEstimates(t *testing.T) {
	p := newManyProducts(t, weightedText)
	own := &query.Restriction{Conditions: filtersOf(t, "tenant:own"), Visible: func(path string) bool { return path != "description" }}
	summaries := query.Query{Facets: []string{"brand", "sizes"}, FacetSize: 20, Ranges: []query.Ranges{{Field: "price", Bounds: []string{"3", "50"}}}}
	with := func(change func(*searchbox.Request)) searchbox.Request {
		r := searchbox.Request{Query: summaries}
		change(&r)
		return r
	}
	requests := map[string]searchbox.Request{
		"all":         {Query: summaries},
		"a letter":    with(func(r *searchbox.Request) { r.Typed = &typed.Input{Text: "l", Prefix: true} }),
		"a prefix":    with(func(r *searchbox.Request) { r.Typed, r.Boost = &typed.Input{Text: "lam", Prefix: true}, "price" }),
		"q":           with(func(r *searchbox.Request) { r.Text, r.NoHits = "-chair", true }),
		"a filter":    with(func(r *searchbox.Request) { r.Filters, r.Sort = filtersOf(t, "price<80"), []query.Sort{{Field: "id"}} }),
		"an end user": with(func(r *searchbox.Request) { r.Typed, r.Restriction = &typed.Input{Text: "lamp"}, own }),
	}

	t.Run("are near the counts", func(t *testing.T) {
		large, far := 0, 0
		for what, r := range requests {
			got := p.search(r, true)
			r.FacetSize = 100
			exact := p.search(r, false)
			if !got.Approximate || got.Exact || exact.Approximate || !reflect.DeepEqual(got.Hits, exact.Hits) {
				t.Errorf("%s: approximate %t, exact %t, or other hits", what, got.Approximate, got.Exact)
			}
			want := countsOf(exact)
			for name, n := range countsOf(got) {
				if max(n, want[name]) >= preciseCountMin {
					if large++; math.Abs(float64(n-want[name])) > 0.2*float64(want[name]) {
						far++
					}
				}
			}
		}
		if t.Logf("%d of %d large counts are off by more than 20%%", far, large); large < 100 || far*20 > large {
			t.Fail()
		}
	})

	t.Run("are not made of few matches, or beside statistics", func(t *testing.T) {
		for what, r := range map[string]searchbox.Request{
			"10,000 matches": with(func(r *searchbox.Request) { r.Typed = &typed.Input{Text: "chair"} }),
			"12,000 matches": with(func(r *searchbox.Request) { r.Filters = filtersOf(t, "id<12000") }),
			"no match":       with(func(r *searchbox.Request) { r.Text = "table" }),
			"statistics":     with(func(r *searchbox.Request) { r.Stats, r.Typed = []string{"price"}, &typed.Input{Text: "chair"} }),
		} {
			if got, want := p.search(r, true), p.search(r, false); !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %v, want %v", what, countsOf(got), countsOf(want))
			}
		}
		if got := p.search(with(func(r *searchbox.Request) { r.Stats = []string{"price"} }), true); got.Approximate || got.Stats[0].Count != manyDocuments {
			t.Errorf("statistics of all: %+v", got.Stats)
		}
	})

	t.Run("list a chosen value", func(t *testing.T) {
		for filter, ignored := range map[string][]string{
			"brand:rare,none": {"brand"}, "(brand:rare,none | price>=0)": nil, "brand:" + strings.Repeat("none,", 1000) + "rare": {"brand"},
		} {
			got := p.search(with(func(r *searchbox.Request) { r.Filters, r.IgnoreOwnFilter = filtersOf(t, filter), ignored }), true)
			if counts := countsOf(got); !got.Approximate || counts[`brand"rare"`] != 1 || len(got.Facets[0].Buckets) != summaries.FacetSize+1 {
				t.Errorf("%s: approximate %t, %v", filter, got.Approximate, counts)
			}
		}
	})

	t.Run("list a chosen value that the filter spells in another way", func(t *testing.T) {
		got := p.search(searchbox.Request{
			Facets: []string{"price"}, FacetSize: 1, Filters: filtersOf(t, "price:01,02,03"), IgnoreOwnFilter: []string{"price"},
		}, true)
		if counts := countsOf(got); counts["price1"] == 0 || counts["price2"] == 0 || counts["price3"] == 0 {
			t.Error(counts)
		}
	})

	t.Run("leave the total of the first page on the next", func(t *testing.T) {
		for _, approximate := range []bool{false, true} {
			r := searchbox.Request{Approximate: approximate, Size: 1}
			first, err := p.box.Search(t.Context(), r)
			p.check(err)
			r.Cursor, r.Approximate = first.Cursor, !approximate
			next, err := p.box.Search(t.Context(), r)
			if p.check(err); next.Total != first.Total || next.Approximate != approximate {
				t.Errorf("%d after %d, approximate %t", next.Total, first.Total, next.Approximate)
			}
		}
	})

	t.Run("do not depend on forbidden documents", func(t *testing.T) {
		few := with(func(r *searchbox.Request) { r.Typed, r.Restriction = &typed.Input{Text: "ch", Prefix: true}, own })
		ask := func() []*query.Result {
			return []*query.Result{p.search(requests["an end user"], true), p.search(few, true)}
		}
		before, others := ask(), make([]views.Document, manyDocuments/2)
		for i := range others {
			others[i] = views.Document{ID: fmt.Sprint("other", i), Body: []byte(`{"tenant":"other","name":"chair lamp","brand":"b9","price":1}`)}
		}
		if failures, err := p.generation.Write(t.Context(), p.version+1, others); err != nil || len(failures) > 0 {
			t.Fatal(err, failures)
		}
		_, err := p.store.FillDictionaries(t.Context())
		if p.check(err); !slices.EqualFunc(before, ask(), func(a, b *query.Result) bool { return reflect.DeepEqual(a, b) }) {
			t.Error("documents of another tenant have changed an answer")
		}
	})
}

func TestEstimatesDoNotDependOnTheDictionary(t *testing.T) {
	p := newManyProducts(t, weightedText)
	r := searchbox.Request{Facets: []string{"brand"}, Typed: &typed.Input{Text: "lamp"}}
	want := p.search(r, true)
	live, err := p.store.liveRecord(t.Context())
	p.check(err)
	_, err = p.store.client.pool.Exec(t.Context(), `DELETE FROM `+p.store.client.dictionary(live)+` WHERE word LIKE '%lamp'`)
	p.check(err)
	if got := p.search(r, true); !got.Approximate || !maps.Equal(countsOf(got), countsOf(want)) {
		t.Errorf("%v, want %v", countsOf(got), countsOf(want))
	}
}

// Without a text section, the index has whole keywords. No prefix may find the lexemes of fractions.
func TestEstimatesWithoutTextSection(t *testing.T) {
	p := newManyProducts(t, "")
	for text, want := range map[string]float64{"": manyDocuments, "lam*": manyDocuments * 3 / 4, "Frac*": 0, "f*": 0, `"Fraction 2"`: 0} {
		got := p.search(searchbox.Request{Text: text}, true)
		if got.Approximate != (want > 0) || math.Abs(float64(got.Total)-want) > 0.2*want {
			t.Errorf("%q: %d matches, approximate %t", text, got.Total, got.Approximate)
		}
	}
}
