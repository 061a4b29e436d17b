package searchtest

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

func price(number string) *json.Number { return new(json.Number(number)) }

// centres are places whose surroundings cross 180°, a pole, or neither. Each has the longitude first.
var centres = [][]float64{{10.75, 59.91}, {179.99, -16.5}, {-180, 0}, {45, 89.99}, {0, -90}, {0, 0}}

func randomProduct(random *rand.Rand, id int) product {
	p := product{
		ID: id, Name: sentence(random, 1, 3), Description: sentence(random, 0, 6), Brand: oneOf(random, "a", "b", "c"),
		Price: oneOf(random, price(fmt.Sprint(float64(random.IntN(40)-4)/4)), price("2.50"), nil),
		Added: oneOf(random, "", fmt.Sprintf("2026-%02d-%02d", 1+random.IntN(3), oneOf(random, 1, 15, 28))),
	}
	for range random.IntN(4) {
		p.Sizes = append(p.Sizes, random.IntN(10))
	}
	if centre := oneOf(random, centres...); random.IntN(8) > 0 {
		p.Place = []float64{math.Remainder(centre[0]+random.NormFloat64()/10, 360), max(-90, min(90, centre[1]+random.NormFloat64()/10))}
	}
	return p
}

// numbers compares statistics, ranges, facets and distances with a model, in a view without a text section.
func numbers(t *testing.T, open Open) {
	random := seeded(t)
	all := make([]product, 150)
	for i := range all {
		all[i] = randomProduct(random, i)
	}
	s := newShop(t, open, "", all)
	t.Run("summaries", func(t *testing.T) { s.summaries(t, all) })
	t.Run("own filters", s.ownFilters)
	t.Run("places", func(t *testing.T) { s.places(t, random, all) })
	t.Run("pages", func(t *testing.T) {
		for _, sort := range [][]query.Sort{nil, {{Field: "price"}}, {{Field: "added", Descending: true}}} {
			ids := idsOf(s.turn(t, searchbox.Request{Sort: sort, Size: 40}))
			wantSame(t, fmt.Sprint("distinct documents by ", sort), []int{len(ids), len(slices.Compact(sorted(ids)))}, []int{len(all), len(all)})
		}
	})
}

var summarized = query.Query{NoHits: true, Facets: []string{"brand"}, Stats: []string{"price"}, Ranges: []query.Ranges{
	{Field: "price", Bounds: []string{"-0", "2.5", "7"}}, {Field: "sizes", Bounds: []string{"2.5", "4"}}, {Field: "added", Bounds: []string{"2026-01-15", "2026-03"}},
}}

func (s *shop) summaries(t *testing.T, all []product) {
	for _, brand := range []string{"a", "b", "none"} {
		stats, counts := query.Stats{Field: "price"}, [][]int64{make([]int64, 4), make([]int64, 3), make([]int64, 3)}
		for _, p := range all {
			if p.Brand == brand {
				p.count(t, &stats, counts)
			}
		}
		answer := s.find(t, filtered(t, searchbox.Request{Query: summarized}, "brand:"+brand))
		stats.Digits, stats.Rounded = answer.Stats[0].Digits, answer.Stats[0].Rounded // they depend on the engine
		wantSame(t, "statistics of "+brand, answer.Stats, []query.Stats{stats})
		for i, got := range answer.Ranges {
			wantSame(t, "ranges of "+got.Field, got.Counts, counts[i])
		}
	}
}

// count adds a product to the summaries of summarized.
func (p product) count(t *testing.T, stats *query.Stats, counts [][]int64) {
	place := func(bounds []float64, value float64) int {
		return len(slices.DeleteFunc(bounds, func(bound float64) bool { return value < bound }))
	}
	if p.Price != nil {
		value, err := p.Price.Float64()
		must(t, err)
		if stats.Count++; stats.Count == 1 {
			stats.Min, stats.Max = value, value
		}
		stats.Min, stats.Max, stats.Sum = min(stats.Min, value), max(stats.Max, value), stats.Sum+value
		counts[0][place([]float64{0, 2.5, 7}, value)]++
	}
	for i := range counts[1] {
		if slices.ContainsFunc(p.Sizes, func(size int) bool { return place([]float64{2.5, 4}, float64(size)) == i }) {
			counts[1][i]++
		}
	}
	if p.Added != "" {
		counts[2][len(slices.DeleteFunc([]string{"2026-01-15", "2026-03-01"}, func(bound string) bool { return p.Added < bound }))]++
	}
}

func (s *shop) ownFilters(t *testing.T) {
	with := func(filter string, ignored ...string) *searchbox.Answer {
		return s.find(t, filtered(t, searchbox.Request{Query: summarized, IgnoreOwnFilter: ignored}, filter))
	}
	const all = "brand:a price>1 price<8 sizes:*"
	got, plain, anyBrand, anyPrice := with(all, "price", "brand", "added"), with(all), with("price>1 price<8 sizes:*"), with("brand:a sizes:*")
	wantSame(t, "summaries", []any{got.Total, got.Facets, got.Stats, got.Ranges},
		[]any{plain.Total, anyBrand.Facets, anyPrice.Stats, append(anyPrice.Ranges[:1], plain.Ranges[1:]...)})
}

// metres returns the distance of two places by their chord, and not by the formula of the product.
func metres(a, b []float64) float64 {
	point := func(p []float64) [3]float64 {
		lon, lat := p[0]*math.Pi/180, p[1]*math.Pi/180
		return [3]float64{math.Cos(lat) * math.Cos(lon), math.Cos(lat) * math.Sin(lon), math.Sin(lat)}
	}
	p, q := point(a), point(b)
	return 2 * 6_371_008.7714 * math.Asin(min(1, math.Hypot(math.Hypot(p[0]-q[0], p[1]-q[1]), p[2]-q[2])/2))
}

func (s *shop) places(t *testing.T, random *rand.Rand, all []product) {
	for i, centre := range slices.Concat(centres, centres) {
		near := &query.Near{Field: "place", Lon: centre[0], Lat: centre[1], Within: 5000 + 15000*random.Float64()}
		if i >= len(centres) {
			near.Within = oneOf(random, 0, 0, 9e6, 3e7)
		}
		hits := s.follow(t, searchbox.Request{Near: near, Sort: []query.Sort{{Field: query.DistanceField}}, Size: 70})
		last, ids := 0.0, idsOf(hits)
		for _, hit := range hits {
			id, err := strconv.Atoi(hit.ID)
			must(t, err)
			want, got := math.Inf(1), math.Inf(1)
			if all[id].Place != nil {
				want, got = metres(centre, all[id].Place), *searchbox.Distance(near, hit.Source)
			}
			if math.Abs(got-want) > 1 || got < last-1 {
				t.Fatalf("near %+v: document %d is at %v m, after one at %v m; want %v m", *near, id, got, last, want)
			}
			last = got
		}
		for _, p := range all {
			beyond := math.Inf(1)
			if p.Place != nil {
				beyond = metres(centre, p.Place) - near.Within
			}
			if found := slices.Contains(ids, strconv.Itoa(p.ID)); found != (near.Within == 0 || beyond < 0) && math.Abs(beyond) > 1 {
				t.Fatalf("near %+v: %v is %v m beyond the circle; found: %t", *near, p.Place, beyond, found)
			}
		}
	}
}
