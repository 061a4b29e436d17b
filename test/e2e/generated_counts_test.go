package e2e

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

// generatedRanges is a value of the parameter ranges.
type generatedRanges struct {
	leaf   leaf
	bounds []string
}

func (g generatedRanges) String() string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(g.leaf.name()) + `":` + strings.Join(g.bounds, ",")
}

func (l leaf) isNumber() bool { return l.isFloat() || integerBits[l.index] > 0 }

// addCounts adds statistics and ranges to some requests, and lets some ignore their own filters.
func (q *generatedRequest) addCounts(r *rand.Rand, exact []leaf, docs []modelDocument) {
	// A document that an engine may miss is known only from the hits, which have passed all filters.
	if len(q.filters) > 0 && !strings.Contains(q.text.text, `"`) && r.IntN(3) == 0 {
		own := oneOf(r, q.filters...).leaf
		if q.ignoreOwn = true; own.hasExact() {
			exact = []leaf{own}
			if !slices.Contains(q.counted(), own.name()) {
				q.facets = append(q.facets, own)
			}
		}
	}
	for _, i := range r.Perm(len(exact))[:min(len(exact), 3)] {
		l := exact[i]
		if l.isNumber() && !l.inItems && !strings.HasSuffix(l.sql, "[]") && q.stats == nil && hasSum(l, docs) {
			q.stats = []leaf{l}
		}
		if (l.isNumber() || l.isTime()) && q.ranges == nil {
			if bounds := newBounds(r, l, docs); len(bounds) > 0 {
				q.ranges = []generatedRanges{{l, bounds}}
			}
		}
	}
}

// hasSum reports whether a double can hold the sum of a field's values.
func hasSum(l leaf, docs []modelDocument) bool {
	return !slices.ContainsFunc(numbersOf(postgresModel, l, docs), func(n float64) bool { return math.Abs(n) > 1e300 })
}

func numbersOf(m engineModel, l leaf, docs []modelDocument) (list []float64) {
	for _, doc := range docs {
		for _, v := range m.values(l, doc.body, l.path) {
			n, _ := v.number.Float64()
			list = append(list, n)
		}
	}
	return list
}

// newBounds generates up to three ascending bounds, at or near the values of documents.
func newBounds(r *rand.Rand, l leaf, docs []modelDocument) (bounds []string) {
	for range 3 {
		if stored := textsAt(oneOf(r, docs...).body, l.path); len(stored) > 0 {
			if bound, ok := filterValue(r, l, query.Gte, oneOf(r, stored...)); ok && len(bound) <= filterBytesMax {
				bounds = append(bounds, bound)
			}
		}
	}
	order := func(a, b string) int {
		v, _ := searchModel.value(l, a)
		w, _ := searchModel.value(l, b)
		return v.compare(w)
	}
	slices.SortFunc(bounds, order)
	return slices.CompactFunc(bounds, func(a, b string) bool { return order(a, b) == 0 })
}

// counted returns the fields of facets, statistics and ranges.
func (q *generatedRequest) counted() (names []string) {
	for _, l := range slices.Concat(q.facets, q.stats) {
		names = append(names, l.name())
	}
	for _, g := range q.ranges {
		names = append(names, g.leaf.name())
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// withoutFilters returns the request without the conditions on a field.
func (q *generatedRequest) withoutFilters(l leaf) generatedRequest {
	less := *q
	less.filters = slices.DeleteFunc(slices.Clone(q.filters), func(f modelFilter) bool { return f.Field == l.name() })
	return less
}

// resultStats is an entry of an answer's stats.
type resultStats struct {
	Count              int
	Min, Max, Sum, Avg json.Number
}

// compare returns an error unless the statistics are those of the numbers, within the precision of a float.
func (s resultStats) compare(numbers []float64) error {
	wrong := fmt.Errorf("%.200s is not the summary of %.200s", fmt.Sprintf("%+v", s), fmt.Sprint(numbers))
	if s.Count != len(numbers) || s.Count == 0 && s != (resultStats{Sum: "0"}) {
		return wrong
	}
	if s.Count == 0 {
		return nil
	}
	sum, size := 0.0, 0.0
	for _, n := range numbers {
		sum, size = sum+n, size+math.Abs(n)
	}
	want := []float64{slices.Min(numbers), slices.Max(numbers), sum, sum / float64(s.Count)}
	for i, text := range []json.Number{s.Min, s.Max, s.Sum, s.Avg} {
		if got, err := text.Float64(); err != nil || math.Abs(got-want[i]) > 1e-9*size {
			return wrong
		}
	}
	return nil
}

// judgeStats compares the statistics with those of the documents that counted returns for each field.
func (m engineModel) judgeStats(q *generatedRequest, got *searchResult, counted func(leaf) []modelDocument) error {
	if len(got.Stats) != len(q.stats) {
		return fmt.Errorf("%d stats, want %d", len(got.Stats), len(q.stats))
	}
	for i, l := range q.stats {
		if err := got.Stats[i].compare(numbersOf(m, l, counted(l))); err != nil {
			return fmt.Errorf("stats of %s: %w", l.name(), err)
		}
	}
	return nil
}

// judgeRanges compares the ranges likewise. A document counts once in each range that has one of its values.
func (m engineModel) judgeRanges(q *generatedRequest, got *searchResult, counted func(leaf) []modelDocument) error {
	if len(got.Ranges) != len(q.ranges) {
		return fmt.Errorf("ranges of %d fields, want %d", len(got.Ranges), len(q.ranges))
	}
	for i, g := range q.ranges {
		atLeast := modelFilter{query.Filter{Op: query.Gte}, g.leaf}
		want := make([]int, len(g.bounds)+1)
		for _, doc := range counted(g.leaf) {
			last := -1
			for _, v := range m.values(g.leaf, doc.body, g.leaf.path) {
				at := 0
				for at < len(g.bounds) && m.meets(atLeast, v, g.bounds[at]) {
					at++
				}
				if at != last {
					want[at]++
				}
				last = at
			}
		}
		if counts := got.rangeCounts(i); !slices.Equal(counts, want) {
			return fmt.Errorf("the ranges of %s count %v, want %v", g.leaf.name(), counts, want)
		}
	}
	return nil
}

// rangeCounts returns the counts of the ranges of the field with index i.
func (r *searchResult) rangeCounts(i int) (counts []int) {
	for _, one := range r.Ranges[i].Ranges {
		counts = append(counts, one.Count)
	}
	return counts
}
