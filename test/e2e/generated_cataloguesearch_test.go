package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
)

const catalogueRequestsPerStage = 24

// catalogueFeatures must each occur in a round, in a search whose hits have all words.
var catalogueFeatures = []string{
	"typo", "prefix", "typo in a prefix", "joined words", "split word", "in", "boost=", "boost=price", "boost=_none", "group", "braces", "alphabetical",
}

// catalogueSearch is a search of the catalogue, as parameters and as SQL.
type catalogueSearch struct {
	parameters url.Values
	words      []typedWord
	features   []string          // see catalogueFeatures
	filters    map[string]string // the conditions by field, or by feature
	distance   string            // the expression, or NULL without near
	order      string            // "" if the order is that of relevance or distance
	prices     []string          // the bounds of ranges
	days       []string          // likewise
}

// distanceSQL is the distance of a place in metres, on a sphere with the earth's mean radius.
const distanceSQL = `2 * 6371008.8 * asin(sqrt(CASE WHEN place IS NOT NULL THEN
	least(1, sind((place[1] - %[1]f) / 2) ^ 2 + cosd(place[1]) * cosd(%[1]f) * sind((place[0] - %[2]f) / 2) ^ 2) END))`

func (c *generatedCatalogue) newSearch() *catalogueSearch {
	r := c.world.random
	p := url.Values{"size": {oneOf(r, "9", "30", "100")}, "facets": {"brand"}, "stats": {"price"}}
	q := &catalogueSearch{parameters: p, filters: map[string]string{}, distance: "NULL::float8"}
	if r.IntN(4) > 0 {
		c.addText(q)
	}
	q.addGroups(r)
	if r.IntN(3) == 0 {
		a, b := newBrand(r), newBrand(r)
		p.Add("filter", "brand:"+a+","+b)
		q.filters["brand"] = fmt.Sprintf("brand IN ('%s', '%s')", a, b)
	}
	if r.IntN(3) == 0 {
		q.filters["price"] = "price" + oneOf(r, "<", ">=") + strconv.Itoa(r.IntN(60)-30)
		p.Add("filter", q.filters["price"])
	}
	q.prices, q.days = []string{"-10.25", "0", strconv.Itoa(1 + r.IntN(50))}, []string{newDay(r)}
	p["ranges"] = []string{"price:" + strings.Join(q.prices, ","), "added:" + q.days[0]}
	if r.IntN(2) == 0 {
		p["ignore_own_filter"] = oneOf(r, []string{"brand"}, []string{"price"}, []string{"brand", "price"})
	}
	if r.IntN(2) == 0 {
		c.addPlace(q)
	}
	q.addOrder(r)
	return q
}

// addGroups sometimes adds alternatives, and braces.
func (q *catalogueSearch) addGroups(r *rand.Rand) {
	add := func(feature, filter, condition string) {
		if r.IntN(4) > 0 {
			return
		}
		if r.IntN(3) == 0 {
			filter, condition = "-"+filter, condition+" IS NOT TRUE"
		}
		q.parameters.Add("filter", filter)
		q.filters[feature], q.features = cmp.Or(q.filters[feature], "true")+" AND "+condition, append(q.features, feature)
	}
	const variant = "EXISTS (SELECT FROM variants WHERE product = catalogue.id AND "
	brand, day, size := newBrand(r), newDay(r), strconv.Itoa(r.IntN(3))
	add("group", "(brand:"+brand+" | price>0 (added>"+day+" | -added:*) | variants{colour:red size:3})",
		"(brand = '"+brand+"' OR price > 0 AND (added > '"+day+"' OR added IS NULL) OR "+variant+"colour = 'red' AND size = 3))")
	add("braces", "variants{colour:red size>"+size+"}", variant+"colour = 'red' AND size > "+size+")")
	add("braces", "variants{-colour:red | size:"+size+"}", variant+"(colour <> 'red' OR size = "+size+"))")
}

// addPlace adds near, and mostly within. No place is within a metre of that limit, where rounding would decide.
func (c *generatedCatalogue) addPlace(q *catalogueSearch) {
	r := c.world.random
	latitude, longitude := newPlace(r)
	q.parameters.Set("near", fmt.Sprintf("place:%f,%f", latitude, longitude))
	q.distance = fmt.Sprintf(distanceSQL, latitude, longitude)
	metres := oneOf(r, 0, 0, 100, 3000, 8000, 300_000, 12_000_000)
	if metres == 0 || len(catalogueColumn[int](c, "id", fmt.Sprintf("abs(%s - %d) < 1", q.distance, metres))) > 0 {
		return
	}
	q.parameters.Set("within", oneOf(r, fmt.Sprint(metres, "m"), fmt.Sprint(float64(metres)/1000, "km")))
	q.filters["place"] = fmt.Sprintf("%s <= %d", q.distance, metres)
}

func (q *catalogueSearch) addOrder(r *rand.Rand) {
	switch {
	case q.parameters.Has("near") && r.IntN(3) > 0:
		q.parameters.Set("sort", "_distance,id")
	case r.IntN(4) == 0:
		sign := oneOf(r, "", "-")
		q.parameters.Set("sort", sign+"name,id")
		q.order = `name COLLATE "sv-x-icu"` + strings.Replace(sign, "-", " DESC", 1) + ", catalogue.id"
		q.features = append(q.features, "alphabetical")
	case r.IntN(3) == 0:
		q.parameters.Set("sort", "-price,id")
		q.order = "price DESC NULLS LAST, catalogue.id"
	default:
		if q.words != nil {
			q.features = append(q.features, "boost="+q.parameters.Get("boost"))
		}
		return // scores can change between numbered pages
	}
	if r.IntN(2) == 0 {
		q.parameters.Set("page", "1")
	}
}

// compareSearches sends generated searches to both engines, compares the answers with SQL, and returns their number.
// After the usual number, it only sends searches with hits and a feature that has not occurred.
func (c *generatedCatalogue) compareSearches(token string) (requests int) {
	const generatedMax = 10_000
	w := c.world
	for n, reports := 0, 0; (n < catalogueRequestsPerStage || len(c.unseen) > 0) && reports < reportsPerStage; n++ {
		if n == generatedMax {
			w.t.Fatalf("no search of the catalogue has hits with %q", c.unseen)
		}
		q := c.newSearch()
		has := func(feature string) bool { return slices.Contains(q.features, feature) }
		if n >= catalogueRequestsPerStage && !slices.ContainsFunc(c.unseen, has) {
			continue
		}
		want := c.evaluate(q)
		if len(want.ids) > 1 && want.matched != "some" {
			c.unseen = slices.DeleteFunc(c.unseen, has)
		} else if n >= catalogueRequestsPerStage {
			continue
		}
		requests++
		for _, in := range []*installation{w.postgres, w.search} {
			got, err := in.searchPages("catalogue", token, maps.Clone(q.parameters))
			if err == nil {
				err = errors.Join(want.compareHits(q, got), want.compareCounts(got), c.compareCorrected(q, got))
			}
			if err == nil && (has("boost=") || has("boost=price")) {
				err = q.compareBoost(in, token, got)
			}
			if err != nil {
				w.t.Errorf("%s: catalogue, with English %t: %q: %v", w.nameOf(in), c.english, q.parameters, err)
				reports++
			}
		}
	}
	return requests
}

// compareBoost compares the scores with those of the same search without a boost. An engine may count its words again
// between two requests, so a difference counts only if the boosted scores are still the same.
func (q *catalogueSearch) compareBoost(in *installation, token string, got *searchResult) error {
	parameters := maps.Clone(q.parameters)
	maps.Copy(parameters, url.Values{"boost": {"_none"}, "size": {"100"}})
	plain, err := in.searchPages("catalogue", token, parameters)
	if err != nil {
		return err
	}
	scores := map[string]float64{}
	for _, hit := range plain.Documents {
		scores[hit.ID] = hit.Score
	}
	for i, hit := range got.Documents {
		value, err := strconv.ParseFloat(fmt.Sprint(cmp.Or[any](hit.Document[cmp.Or(q.parameters.Get("boost"), "id")], 0)), 64)
		if err != nil {
			return err
		}
		want := scores[hit.ID] * math.Log(2+max(0, value))
		if math.Abs(hit.Score-want) < want/1000 && hit.Score <= got.Documents[max(0, i-1)].Score {
			continue
		}
		again, err := in.searchPages("catalogue", token, maps.Clone(q.parameters))
		if err != nil || !reflect.DeepEqual(again.Documents, got.Documents) {
			return err
		}
		return fmt.Errorf("document %s has the score %g at place %d, want %g in descending order", hit.ID, hit.Score, i+1, want)
	}
	return nil
}

// catalogueAnswer is what SQL on the source returns for a search.
type catalogueAnswer struct {
	matched   string
	ids       []string
	distances []*float64 // in the order of ids
	brands    []string   // each with its count
	prices    []float64
	ranges    [][]int
}

// catalogueColumn returns an expression for the products that meet a condition.
func catalogueColumn[T any](c *generatedCatalogue, expression, rest string) []T {
	w := c.world
	rows, err := w.source.Query(w.t.Context(), "SELECT "+expression+" FROM catalogue WHERE "+rest, pgx.QueryExecModeExec)
	check(w.t, err)
	list, err := pgx.CollectRows(rows, pgx.RowTo[T])
	check(w.t, err)
	return list
}

// where returns the condition of the filters. It leaves out the one on the field own if the search ignores that.
func (q *catalogueSearch) where(own string) string {
	condition := "true"
	for field, filter := range q.filters {
		if field != own || !slices.Contains(q.parameters["ignore_own_filter"], field) {
			condition += " AND " + filter
		}
	}
	return condition
}

func (c *generatedCatalogue) evaluate(q *catalogueSearch) *catalogueAnswer {
	words, matched := c.reading(q.words)
	hits := words + " AND " + q.where("") + " ORDER BY " + cmp.Or(q.order, "catalogue.id")
	counted := func(field string) string { return words + " AND " + q.where(field) + " AND " + field + " IS NOT NULL" }
	a := &catalogueAnswer{matched: matched}
	a.ids, a.distances = catalogueColumn[string](c, "id::text", hits), catalogueColumn[*float64](c, q.distance, hits)
	a.brands = catalogueColumn[string](c, "brand || ' ' || count(*)", counted("brand")+" GROUP BY brand ORDER BY count(*) DESC, brand")
	a.prices = catalogueColumn[float64](c, "price::float8", counted("price"))
	ranges := func(field, typ string, bounds []string) []int {
		counts := make([]int, len(bounds)+1)
		bucket := fmt.Sprintf("width_bucket(%s, '{%s}'::%s[])", field, strings.Join(bounds, ","), typ)
		for _, i := range catalogueColumn[int](c, bucket, counted(field)) {
			counts[i]++
		}
		return counts
	}
	a.ranges = [][]int{ranges("price", "numeric", q.prices), ranges("added", "date", q.days)}
	return a
}

func (a *catalogueAnswer) compareHits(q *catalogueSearch, got *searchResult) error {
	ids, want := got.ids(), slices.Clone(a.ids)
	if q.order == "" {
		slices.Sort(ids)
		slices.Sort(want)
	}
	if !slices.Equal(ids, want) || got.Total != len(want) || got.Matched != a.matched {
		return fmt.Errorf("found %v with the total %d, matched %q; want %v, matched %q", ids, got.Total, got.Matched, want, a.matched)
	}
	metres := func(distance *float64) float64 { return *cmp.Or(distance, new(math.MaxFloat64)) }
	farthest := 0.0
	for _, hit := range got.Documents {
		distance := metres(a.distances[slices.Index(a.ids, hit.ID)])
		if math.Abs(metres(hit.Distance)-distance) > 1 {
			return fmt.Errorf("document %s is %g m away, want %g", hit.ID, metres(hit.Distance), distance)
		}
		if farthest = max(farthest, distance); strings.HasPrefix(q.parameters.Get("sort"), "_distance") && farthest-distance > 1 {
			return fmt.Errorf("document %s at %g m comes after one at %g m", hit.ID, distance, farthest)
		}
	}
	return nil
}

func (a *catalogueAnswer) compareCounts(got *searchResult) error {
	if len(got.Facets) != 1 || len(got.Stats) != 1 || len(got.Ranges) != len(a.ranges) {
		return fmt.Errorf("%d facets, %d stats and %d ranges, want 1, 1 and %d", len(got.Facets), len(got.Stats), len(got.Ranges), len(a.ranges))
	}
	if brands := got.facetCounts(0); !slices.Equal(brands, a.brands) {
		return fmt.Errorf("the brands are %q, want %q", brands, a.brands)
	}
	for i, want := range a.ranges {
		if counts := got.rangeCounts(i); !slices.Equal(counts, want) {
			return fmt.Errorf("ranges %d count %v, want %v", i+1, counts, want)
		}
	}
	return got.Stats[0].compare(a.prices)
}

// facetCounts returns the values of the facet with index i, each as "VALUE COUNT".
func (r *searchResult) facetCounts(i int) (list []string) {
	for _, b := range r.Facets[i].Values {
		list = append(list, fmt.Sprintf("%v %d", b.Value, b.Count))
	}
	return list
}
