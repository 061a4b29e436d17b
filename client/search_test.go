package client

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestSearchOfShop(t *testing.T) {
	c, a := daemon(t, answer{200, nil, `{"total": 2, "matched": "hybrid", "corrected": "red sofa", "ranking_cut": true, "pending": 3, "notes": ["n"],
		"documents": [{"id": "1", "distance": 0, "highlight": {"name": ["<em>Sofa</em>"]}}, {"id": "2"}],
		"stats": [{"field": "price", "count": 2, "min": 1, "max": 4, "sum": 5, "avg": 2.5}, {"field": "weight", "sum": 0}],
		"ranges": [{"field": "price", "ranges": [{"to": "50", "count": 1}, {"from": "50", "count": 1}]}]}`})
	got, err := c.Search(t.Context(), "products", Query{
		Typed: "red so", Prefix: true, Meaning: 0.5, Near: &Place{"place", 59.91, -0.0000001}, Within: 1500, Sort: "_distance",
		Stats: []string{"price", "weight"}, Ranges: []Bounds{{"price", []string{"50"}}, {`a"b`, []string{"2025", "2026"}}},
		IgnoreOwnFilter: []string{"price", "weight"}, Page: 2, Highlight: true, ExactTotal: true, Approximate: true, SinglePage: true,
		In: []string{"name", "brand.name"}, Boost: "sold",
	}, After("0/1"), WaitForVectors())
	want := &Result{
		Total: 2, Matched: "hybrid", Corrected: "red sofa", RankingCut: true, Pending: 3, Notes: []string{"n"},
		Documents: []Hit{
			{ID: "1", Distance: new(0.0), Highlight: map[string][]string{"name": {"<em>Sofa</em>"}}},
			{ID: "2"},
		},
		Stats:  []Stats{{Field: "price", Count: 2, Min: new(1.0), Max: new(4.0), Sum: new(5.0), Avg: new(2.5)}, {Field: "weight", Sum: new(0.0)}},
		Ranges: []Ranges{{"price", []Range{{"", "50", 1}, {"50", "", 1}}}},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("result %+v, error %v; want %+v", got, err, want)
	}
	a.want("GET /v1/views/products/search?after=0%2F1&approximate=true&boost=sold&exact_total=true&highlight=true&ignore_own_filter=price%2Cweight" +
		"&in=name%2Cbrand.name&meaning=0.5&near=place%3A59.91%2C-0.0000001&page=2&prefix=true&ranges=%22price%22%3A50&ranges=%22a%5C%22b%22%3A2025%2C2026" +
		"&single_page=true&sort=_distance&stats=price%2Cweight&text=red+so&vectors=wait&within=1500m")
}

func TestSearchWithGroups(t *testing.T) {
	c, a := daemon(t, answer{200, nil, `{"total": 2, "more_groups": true, "approximate_groups": true, "groups": [
		{"key": {"country": null}, "count": 2, "stats": [{"field": "total", "count": 2, "sum": 12345678901234567890.1, "rounded": true}],
		"distinct": [{"field": "buyer", "count": 2, "approximate": true}]}]}`})
	got, err := c.Search(t.Context(), "sales", Query{
		GroupBy: "country,month(at,Europe/Berlin)", GroupSort: "-sum(total)", GroupSize: 1, NoDocuments: true,
		Distinct: []string{"buyer"}, FacetsByValue: []string{"a"}, OnlyMatching: "items", Pin: []string{"7", "a,b"},
	}, Fields("id", "brand.name"))
	want := &Result{Total: 2, MoreGroups: true, ApproximateGroups: true, Groups: []Group{{
		Key: map[string]json.RawMessage{"country": []byte("null")}, Count: 2,
		Stats:    []GroupStats{{Field: "total", Count: 2, Sum: "12345678901234567890.1", Rounded: true}},
		Distinct: []Distinct{{"buyer", 2, true}},
	}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("result %+v, error %v; want %+v", got, err, want)
	}
	a.want("GET /v1/views/sales/search?distinct=buyer&facets_by_value=a&fields=id%2Cbrand.name&group_by=country%2Cmonth%28at%2CEurope%2FBerlin%29" +
		"&group_size=1&group_sort=-sum%28total%29&only_matching=items&pin=7&pin=a%2Cb&size=0")
}
