package sinktest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Searcher has the methods that the API needs of a sink with searches.
type Searcher interface {
	Get(ctx context.Context, id string) (query.Hit, bool, error)
	Search(ctx context.Context, q query.Query) (*query.Result, error)
}

// Engine is an empty, searchable store of the view that Shop returns.
type Engine struct {
	Store    sink.Store
	Searcher Searcher
}

// RunSearch runs the suite of searches that every engine answers in the same way. Differences, such as the order by
// relevance, are left to the engines' own tests.
func RunSearch(t *testing.T, open func(t *testing.T, view *views.View) Engine) {
	e := open(t, Shop(t))
	fill(t, e.Store, "h", shopDocuments())
	t.Run("filters", e.filters)
	t.Run("notes", e.notes)
	t.Run("text", e.text)
	t.Run("order", e.order)
	t.Run("facets", e.facets)
	t.Run("pages", e.pages)
	t.Run("highlights", e.highlights)
	t.Run("refused", e.refused)
	t.Run("missing values", func(t *testing.T) { open(t, Shop(t)).missingLast(t) })
	t.Run("inner lists", func(t *testing.T) { innerLists(t, open) })
	t.Run("agreement", func(t *testing.T) { agreement(t, open) })
}

// shopDocuments returns ten orders. Order n was placed on day n of January 2026, or in 2025 for odd numbers, has the
// total n*10.5 and n items.
func shopDocuments() []views.Document {
	names := []string{"Zoë Ångström", "Bob O'Neil", "Ann Lee", "Carla Ruiz"}
	countries := []string{"NL", "US", "US", "ES"}
	notes := []string{"red shoes, size 42", "a blue shoe", "Red lamp AB-1042", "", "renamed the lamp"}
	var docs []views.Document
	for n := 1; n <= 10; n++ {
		year := 2026 - n%2
		items := make([]string, 0, n)
		for i := range min(n, 3) {
			items = append(items, fmt.Sprintf(`{"sku":"S%d","qty":%d}`, i+1, n+i))
		}
		note := `"` + notes[n%5] + `"`
		if n%5 == 3 {
			note = "null"
		}
		body := fmt.Sprintf(`{"id":%d,"status":%q,"total":%d.5,"paid":%t,"note":%s,"placed_at":"%d-01-%02dT12:00:00+00:00",`+
			`"customer":{"name":%q,"country":%q},"items":[%s]}`,
			n, []string{"new", "paid", "shipped"}[n%3], n*10, n%2 == 0, note, year, n, names[n%4], countries[n%4], strings.Join(items, ","))
		docs = append(docs, views.Document{ID: fmt.Sprintf("%02d", n), Body: []byte(body)})
	}
	return docs
}

// search runs a query, and returns the numbers of the orders found, sorted unless the query has an order.
func (e Engine) search(t *testing.T, filter string, q query.Query) (string, *query.Result) {
	t.Helper()
	var err error
	q.Filters, err = query.ParseFilters(filter)
	must(t, err)
	q.Size = cmp.Or(q.Size, 100)
	result, err := e.Searcher.Search(t.Context(), q)
	if err != nil {
		t.Fatalf("filter %s, text %s: %v", filter, q.Text, err)
	}
	list := make([]string, len(result.Hits))
	for i, hit := range result.Hits {
		list[i] = strings.TrimPrefix(hit.ID, "0")
	}
	if len(q.Sort) == 0 {
		slices.SortFunc(list, byNumber)
	}
	return strings.Join(list, " "), result
}

func byNumber(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b)) }

func (e Engine) filters(t *testing.T) {
	for filter, want := range map[string]string{
		"":                               "1 2 3 4 5 6 7 8 9 10",
		"status:paid":                    "1 4 7 10",
		"status:paid,new":                "1 3 4 6 7 9 10",
		"-status:paid":                   "2 3 5 6 8 9",
		"status:pa*":                     "1 4 7 10",
		"status:PAID":                    "",
		"id:3,4":                         "3 4",
		"total:30.5":                     "3",
		"total>30.5 total<=60.5":         "4 5 6",
		"paid:true status:new":           "6",
		"note:*":                         "1 2 4 5 6 7 9 10",
		"-note:*":                        "3 8",
		`note.keyword:"a blue shoe"`:     "1 6",
		"placed_at:2026-01-04":           "4",
		"placed_at:2026-01-04T12:00:00Z": "4",
		"placed_at>=2026-01-08":          "8 10",
		"placed_at>2026-01-08":           "10",
		"placed_at<2025-01-05":           "1 3",
		"placed_at<=2025-01-05":          "1 3 5",
		"placed_at<now-1d/d":             "1 2 3 4 5 6 7 8 9 10",
		"customer.country:US":            "1 2 5 6 9 10",
		`customer.name.keyword:"Zoë Ångström"`: "4 8",
		"items.sku:S3":             "3 4 5 6 7 8 9 10",
		"items.qty>11":             "10",
		"items.sku:S1 items.qty:2": "2", // one item has to meet both
		"items.sku:S2 items.qty:2": "",
	} {
		if got, _ := e.search(t, filter, query.Query{}); got != want {
			t.Errorf("%s: got %q, want %q", filter, got, want)
		}
	}
}

// notes checks the hints for filters that are valid, but were probably meant otherwise.
func (e Engine) notes(t *testing.T) {
	for filter, want := range map[string]string{
		"total:1,5":               "total:1.5",
		"status:paid,total:5":     "separated by a space",
		"total:1,5,7":             "",
		"id:1,5":                  "",
		"status:paid,shipped":     "",
		"status:env:prod,team:my": "",
		"status:(paid)":           "status:paid",
		"status:[paid]":           "status:paid",
		"status:paid|shipped":     "status:paid,shipped",
		"status:pa%":              "status:pa*",
		`status:"a|b c"`:          "",
	} {
		for _, q := range []query.Query{{}, {Text: "lamp"}, {NoHits: true}} {
			_, result := e.search(t, filter, q)
			if notes := strings.Join(result.Notes, "\n"); !strings.Contains(notes, want) || (notes == "") != (want == "") {
				t.Errorf("%s, text %q, no hits %t: notes %q, want %q", filter, q.Text, q.NoHits, notes, want)
			}
		}
	}
}

func (e Engine) text(t *testing.T) {
	for text, want := range map[string]string{
		"lamp":             "2 4 7 9",
		"LAMP":             "2 4 7 9",
		"red lamp":         "2 7",
		`"red lamp"`:       "2 7",
		`"lamp red"`:       "",
		"shoe | lamp":      "1 2 4 6 7 9",
		"lamp -red":        "4 9",
		"ren*":             "4 9",
		"1042":             "2 7",
		"ab-1042":          "2 7",
		"ångström":         "4 8",
		"lamp ann":         "2",
		"(shoe | red) bob": "1 5",
		"nothing":          "",
	} {
		if got, _ := e.search(t, "", query.Query{Text: text}); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

// missingLast checks that a document without a value also comes after those with the greatest and the least integer.
func (e Engine) missingLast(t *testing.T) {
	var docs []views.Document
	for i, items := range []string{``, `{"qty":2147483647}`, `{"qty":-2147483648}`, `{"qty":1},{"qty":3}`, `{"qty":1},{"qty":5}`} {
		docs = append(docs, views.Document{ID: fmt.Sprintf("%02d", i+1), Body: fmt.Appendf(nil, `{"id":%d,"items":[%s]}`, i+1, items)})
	}
	fill(t, e.Store, "h", docs)
	e.checkOrders(t, map[string]string{"items.qty,id": "3 4 5 2 1", "-items.qty,id": "2 5 4 3 1"})
}

func (e Engine) order(t *testing.T) {
	e.checkOrders(t, map[string]string{
		"placed_at":         "1 3 5 7 9 2 4 6 8 10",
		"-placed_at":        "10 8 6 4 2 9 7 5 3 1",
		"-status,-total":    "8 5 2 10 7 4 1 9 6 3",
		"status,id":         "3 6 9 1 4 7 10 2 5 8",
		"paid,-id":          "9 7 5 3 1 10 8 6 4 2",
		"note.keyword,-id":  "7 2 6 1 10 5 9 4 8 3",
		"-note.keyword,-id": "9 4 10 5 6 1 7 2 8 3",
		"-items.qty,id":     "10 9 8 7 6 5 4 3 2 1",
	})
}

// checkOrders checks that each sort order returns the documents with the given IDs.
func (e Engine) checkOrders(t *testing.T, orders map[string]string) {
	t.Helper()
	for sort, want := range orders {
		keys, err := query.ParseSort(sort)
		must(t, err)
		if got, _ := e.search(t, "", query.Query{Sort: keys}); got != want {
			t.Errorf("%s: got %q, want %q", sort, got, want)
		}
	}
}

func (e Engine) facets(t *testing.T) {
	for _, test := range []struct{ filter, facet, want string }{
		{"", "status", `"paid" 4, "new" 3, "shipped" 3`},
		{"total>30.5", "status", `"paid" 3, "new" 2, "shipped" 2`},
		{"", "paid", `false 5, true 5`},
		{"", "customer.country", `"US" 6, "ES" 2, "NL" 2`},
		{"", "items.sku", `"S1" 10, "S2" 9, "S3" 8`},
	} {
		_, result := e.search(t, test.filter, query.Query{Facets: []string{test.facet}})
		var list []string
		for _, b := range result.Facets[0].Buckets {
			list = append(list, fmt.Sprintf("%s %d", b.Value, b.Count))
		}
		if got := strings.Join(list, ", "); got != test.want || result.Facets[0].Other != 0 {
			t.Errorf("%s with %s: got %s and %d more, want %s", test.facet, test.filter, got, result.Facets[0].Other, test.want)
		}
	}
	if _, result := e.search(t, "", query.Query{Facets: []string{"status"}, FacetSize: 1}); len(result.Facets[0].Buckets) != 1 || result.Facets[0].Other != 6 {
		t.Errorf("one value of a facet: %+v", result.Facets[0])
	}
}

// pages reads everything in pages, in several orders.
func (e Engine) pages(t *testing.T) {
	for _, sort := range []string{"", "-placed_at", "status", "-note.keyword", "note.keyword,-total", "items.qty"} {
		keys, err := query.ParseSort(sort)
		must(t, err)
		all, _ := e.search(t, "total>10.5", query.Query{Sort: keys})
		var got []string
		q := query.Query{Sort: keys, Size: 2}
		for {
			page, result := e.search(t, "total>10.5", q)
			got = append(got, strings.Fields(page)...)
			if result.Total != 9 || !result.Exact {
				t.Errorf("sort %s: total %d", sort, result.Total)
			}
			if q.Cursor = result.Cursor; q.Cursor == "" || len(got) > 20 {
				break
			}
		}
		if sort == "" {
			slices.SortFunc(got, byNumber)
		}
		if text := strings.Join(got, " "); text != all {
			t.Errorf("sort %s: pages have %s, one page has %s", sort, text, all)
		}
	}
}

func (e Engine) highlights(t *testing.T) {
	_, result := e.search(t, "id:2", query.Query{Text: "lamp", Highlight: true})
	if got := result.Hits[0].Highlight["note"]; !slices.Equal(got, []string{"Red <em>lamp</em> AB-1042"}) {
		t.Errorf("highlight: %q", got)
	}
	if result.Hits[0].Score == nil || *result.Hits[0].Score <= 0 {
		t.Errorf("score: %v", result.Hits[0].Score)
	}
	hit, ok, err := e.Searcher.Get(t.Context(), "02")
	if err != nil || !ok || hit.Version != 5 || !json.Valid(hit.Source) {
		t.Errorf("get: %+v, %v, %v", hit, ok, err)
	}
	if _, ok, err := e.Searcher.Get(t.Context(), "11"); err != nil || ok {
		t.Errorf("get nothing: %v, %v", ok, err)
	}
}

func (e Engine) refused(t *testing.T) {
	for _, filter := range []string{"statsu:paid", "total:many", "paid:1", "placed_at:yesterday", "customer:x", "id:3.5"} {
		filters, err := query.ParseFilters(filter)
		must(t, err)
		if _, err := e.Searcher.Search(t.Context(), query.Query{Filters: filters}); !errors.Is(err, query.ErrBadQuery) {
			t.Errorf("%s: %v", filter, err)
		}
	}
	if _, err := e.Searcher.Search(t.Context(), query.Query{Cursor: "abc"}); !errors.Is(err, query.ErrBadQuery) {
		t.Errorf("a cursor that nobody returned: %v", err)
	}
}
