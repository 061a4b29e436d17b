package searchtest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

const shirtsView = `
view: shirts
from: shirts
fields:
  id:
  tenant: {as: keyword}
  name:
  about:
  secret:
  brand: {as: keyword}
  price:
  ends_at:
  v: {many: shirts, on: {id: id}, fields: {color: , size: {as: keyword}, price: }}
  attrs: {many: shirts, on: {id: id}, fields: {key: {as: keyword}, value: {as: keyword}}}
search: {mappings: {v: {type: nested}, attrs: {type: nested}}, settings: {number_of_shards: 2}}
text: {language: english, fields: {name: 3, about: 1, secret: 1}}
access: prepared
`

// filters tests groups, braces and the counts of nested lists.
func filters(t *testing.T, open Open) {
	table := &row.Schema{OID: 102, Namespace: "public", Name: "shirts", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		sinktest.Column("id", "integer", row.Int), sinktest.Column("price", "integer", row.Int), sinktest.Column("ends_at", "date", row.Date),
	}}
	for _, name := range []string{"tenant", "name", "about", "secret", "brand", "color", "size", "key", "value"} {
		table.Columns = append(table.Columns, sinktest.Column(name, "text", row.String))
	}
	s := &shop{view: sinktest.Compile(t, shirtsView, table)}
	s.Engine = open(t, s.view)
	s.box.Engine = s.Searcher.Search
	var err error
	s.generation, err = s.Store.Create(t.Context(), sink.Info{Number: 1, Hash: s.view.Hash(), Epoch: "7-1"})
	must(t, err)
	must(t, s.Store.(sink.Preparer).Prepare(t.Context(), 1))
	must(t, s.Store.Promote(t.Context(), 1))
	s.putRecords(t, exampleShirts)
	t.Run("examples", s.filterExamples)
	t.Run("selected elements", s.selectedElements)
	random := seeded(t)
	shirts := make([]record, 300)
	for i := range shirts {
		shirts[i] = randomShirt(random, i+1)
	}
	s.putRecords(t, shirts)
	t.Run("model", func(t *testing.T) { s.filtersAsModel(t, random, shirts) })
	t.Run("clicks", func(t *testing.T) { s.clicks(t, random) })
}

func (s *shop) putRecords(t *testing.T, all []record) {
	t.Helper()
	docs := make([]views.Document, len(all))
	for i, r := range all {
		docs[i] = views.Document{ID: fmt.Sprint(r["id"]), Body: encode(t, r)}
	}
	s.version++
	s.write(t, s.version, docs...)
}

var exampleShirts = []record{
	{
		"id": 1, "tenant": "acme", "ends_at": "2999-01-01",
		"v":     []record{{"color": "red", "size": "S", "price": 50}, {"color": "blue", "size": "XL", "price": 10}},
		"attrs": []record{{"key": "fit", "value": "slim"}, {"key": "cloth", "value": "linen"}},
	},
	{
		"id": 2, "brand": "west", "ends_at": "2001-01-01", "v": []record{{"color": "red", "size": "M", "price": 30}},
		"attrs": []record{{"key": "fit", "value": "linen"}, {"key": "cloth", "value": "slim"}},
	},
	{"id": 3, "about": "\x00", "v": []record{{"color": nil}}, "attrs": []record{{"key": "fit", "value": "slim"}, {"key": "cloth", "value": "wool"}}},
	{"id": 4},
}

func (s *shop) filterExamples(t *testing.T) {
	found := func(r searchbox.Request) string { return strings.Join(sorted(idsOf(s.find(t, r).Hits)), " ") }
	for filter, want := range map[string]string{
		"attrs{key:fit value:slim} attrs{key:cloth value:linen}": "1",
		"-(id:9 | -(id:9 | -(id:9 | -v{size:M | price<0})))":     "2",

		"id<4 (ends_at>now | -ends_at:*)":     "1 3",
		"(id:1 | id:2 brand:west)":            "1 2",
		"-(id:1 | brand:west)":                "3 4",
		"-attrs{key:fit value:slim}":          "2 4",
		"v{-color:red}":                       "1 3",
		"-v{-color:red}":                      "2 4",
		"v.color:red (v.size:XL | v.size:M)":  "2",
		"v.color:red (v.size:XL id:1)":        "",
		"v.color:red (v.size:XL | brand:any)": "1",
	} {
		wantSame(t, filter, found(filtered(t, searchbox.Request{}, filter)), want)
	}
	var r searchbox.Request
	r.Restriction = &query.Restriction{Conditions: filtered(t, r, "(tenant:acme | brand:west id:2,3 | id:none)").Filters, Visible: func(path string) bool { return path == "id" }}
	wantSame(t, "alternatives in a restriction", found(r), "1 2")
}

func facetText(f query.Facet) (text string) {
	for _, b := range f.Buckets {
		text += fmt.Sprintf("%s=%d ", strings.Trim(string(b.Value), `"`), b.Count)
	}
	return text + fmt.Sprint("other=", f.Other)
}

func (s *shop) selectedElements(t *testing.T) {
	var r searchbox.Request
	r.Facets, r.Ranges, r.Sort = []string{"v.size"}, []query.Ranges{{Field: "v.price", Bounds: []string{"20"}}}, []query.Sort{{Field: "v.price"}}
	for _, filter := range []string{"v.color:red", "v{color:red}"} {
		answer := s.find(t, filtered(t, r, filter))
		wantSame(t, filter+": facet", facetText(answer.Facets[0]), "M=1 S=1 other=0")
		wantSame(t, filter+": ranges", answer.Ranges[0].Counts, []int{0, 2})
		wantSame(t, filter+": order", idsOf(answer.Hits), []string{"2", "1"})
	}
	r.Facets, r.IgnoreOwnFilter = []string{"attrs.value"}, []string{"attrs.value"}
	answer := s.find(t, filtered(t, r, "attrs{key:fit value:slim} attrs{key:cloth value:linen}"))
	wantSame(t, "the values of one attribute", facetText(answer.Facets[0]), "linen=1 wool=1 other=0")
}

func randomShirt(random *rand.Rand, id int) record {
	fill := func(names ...string) record {
		r := record{}
		for _, name := range names {
			if r[name] = nil; random.IntN(5) > 0 {
				r[name] = oneOf(random, shirtValues[name]...)
			}
		}
		return r
	}
	r := fill("brand", "price")
	r["id"], r["tenant"], r["secret"] = id, oneOf(random, "acme", "acme", "acme", "other"), oneOf(random, "", "jacket", "shirtt")
	r["name"] = oneOf(random, "cotton ", "cotton ", "flannel ", "") + oneOf(random, "shirt", "shirt", "shirt", "jacket")
	if r["about"] = oneOf(random, "soft cotton", "warm", "for summer"); id%60 == 0 {
		r["about"] = "striped"
	}
	for _, list := range []string{"v", "attrs"} {
		elements := make([]record, random.IntN(5))
		for i := range elements {
			elements[i] = fill(shirtFields[list]...)
		}
		r[list] = elements
	}
	return r
}

// filtersAsModel compares the hits of random filters, their order over several pages, and a facet with the model.
func (s *shop) filtersAsModel(t *testing.T, random *rand.Rand, shirts []record) {
	for range 40 {
		filter, path := randomClauses(random, "", 3, 2), oneOf(random, shirtFields[""]...)
		r := filtered(t, searchbox.Request{}, filter.String())
		r.Size, r.Sort = 100, []query.Sort{{Field: path, Descending: random.IntN(2) == 0}, {Field: "id"}}
		what := fmt.Sprint(filter, " ", r.Sort)
		matches := slices.DeleteFunc(slices.Clone(shirts), func(shirt record) bool { return !filter.hold(shirt) })
		order, facet := filter.orderAndFacet(matches, r.Sort[0])
		wantSame(t, what, strings.Join(idsOf(s.follow(t, r)), " "), strings.Join(order, " "))
		r.NoHits, r.Facets, r.FacetSize = true, []string{path}, 2
		wantSame(t, what, facetText(s.find(t, r).Facets[0]), facetText(facet))
	}
}

// orderAndFacet returns the ids of matches in the order of a field, and its two most frequent values.
func (all clauses) orderAndFacet(matches []record, by query.Sort) (ids []string, facet query.Facet) {
	values := valuesAt(by.Field, matches...)
	if by.Descending {
		slices.Reverse(values)
	}
	for _, value := range append(values, "") { // "": the remaining documents
		bucket := query.Bucket{Value: []byte(value)}
		for _, r := range matches {
			has := slices.Contains(all.seen(r, by.Field), value)
			if has {
				bucket.Count++
			}
			if id := fmt.Sprint(r["id"]); (has || value == "") && !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
		if bucket.Count > 0 {
			facet.Buckets = append(facet.Buckets, bucket)
		}
	}
	slices.SortFunc(facet.Buckets, func(a, b query.Bucket) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), slices.Compare(a.Value, b.Value))
	})
	for len(facet.Buckets) > 2 {
		facet.Other += facet.Buckets[2].Count
		facet.Buckets = slices.Delete(facet.Buckets, 2, 3)
	}
	return ids, facet
}
