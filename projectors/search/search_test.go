package search

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// shop has five orders that differ in every kind of field.
func shop(t *testing.T) (*Store, *Client) {
	c := client(t)
	s, g := orders(t, c)
	put(t, g, 5,
		doc("1", `{"id":1,"status":"paid","note":"Red lantern, gift wrapped","total":100.50,"lines":2,"paid":true,"placed_at":"2026-01-01T10:00:00+00:00","tags":["new","vip"],"plain":"brown fox","meta":{"color":"red","depth":{"cm":7}},"customer":{"name":"Ada Lovelace","country":"GB"},"items":[{"sku":"A-1","title":"Paper lantern","qty":1},{"sku":"B-2","title":"Candle","qty":9}]}`),
		doc("2", `{"id":2,"status":"paid","note":"Blue lantern <script>","total":20,"lines":1,"paid":true,"placed_at":"2026-01-01T23:59:59.999+00:00","tags":["vip"],"meta":{"color":"blue"},"customer":{"name":"Grace Hopper","country":"US"},"items":[{"sku":"A-1","title":"Paper lantern","qty":5}]}`),
		doc("3", `{"id":3,"status":"shipped","note":"Green candle","total":250,"lines":3,"paid":false,"placed_at":"2026-02-01T00:00:00+00:00","tags":[],"customer":{"name":"Ada Yonath","country":"IL"},"items":[{"sku":"B-2","title":"Candle","qty":3},{"sku":"B-2","title":"Candle","qty":1}]}`),
		doc("4", `{"id":4,"status":"draft","note":null,"total":"NaN","lines":0,"paid":false,"placed_at":"infinity","customer":null,"items":[]}`),
		doc("5", `{"id":5,"status":"shipped","note":"","total":-1,"lines":1,"placed_at":"2025-12-31T23:59:59+00:00","customer":{"name":"Ada, Countess","country":"GB"},"items":[{"sku":"C \"3\"","title":"Wick","qty":1}]}`),
	)
	return s, c
}

func TestFilters(t *testing.T) {
	t.Parallel()
	s, _ := shop(t)
	for _, tc := range []struct{ filter, want string }{
		{"", "1 2 3 4 5"},
		{"status:paid", "1 2"},
		{"status=paid,draft", "1 2 4"},
		{"-status:paid", "3 4 5"},
		{"status:paid total>=100", "1"},
		{"total>20 total<250", "1"},
		{"total>=20 total<=250.0", "1 2 3"},
		{"total<0", "5"},
		{"lines:1,3", "2 3 5"},
		{"lines>1.5", "1 3"},
		{"paid:true", "1 2"},
		{"paid:*", "1 2 3 4"},
		{"-paid:*", "5"},
		{"placed_at:2026-01-01", "1 2"},
		{"placed_at<2026-01-01", "5"},
		{"placed_at<=2026-01-01", "1 2 5"},
		{"placed_at>2026-01-01", "3"},
		{"placed_at:2026-01", "1 2"},
		{"placed_at>=2026-01-01T23:59:59.999Z", "2 3"},
		{"placed_at>=2026-01-02T01:59:59.999+02:00", "2 3"},
		{"placed_at<now+100y", "1 2 3 5"},
		{"customer.country:GB", "1 5"},
		{"customer.name:Ada*", "1 3 5"},
		{`customer.name:"Ada Lovelace"`, "1"},
		{`customer.name:"Ada, Countess","Grace Hopper"`, "2 5"},
		{`customer.name:"Ada "*`, "1 3"},
		{"customer.name>=B", "2"},
		{"tags:vip", "1 2"},
		{"tags:*", "1 2"},
		{"meta.color:red", "1"},
		{"meta.depth.cm:7", "1"},
		{"items.sku:A-1 items.qty>=5", "2"}, // one and the same item
		{"items.qty>=9", "1"},
		{"-items.sku:A-1", "3 4 5"},
		{"items.sku:B-2 -items.sku:A-1", "3"},
		{`items.sku:"C \"3\""`, "5"},
		{"items.sku:*", "1 2 3 5"},
		{`note:""`, "5"},
		{"note.keyword:\"Green candle\"", "3"},
		{"plain:*", "1"},
	} {
		filters, err := query.ParseFilters(tc.filter)
		if err != nil {
			t.Errorf("%s: %v", tc.filter, err)
			continue
		}
		r, err := s.Search(t.Context(), query.Query{Filters: filters, Sort: []query.Sort{{Field: "id"}}, After: 5})
		if err != nil {
			t.Errorf("%s: %v", tc.filter, err)
			continue
		}
		if got := strings.Join(ids(r.Hits), " "); got != tc.want || r.Total != int64(len(r.Hits)) || !r.Exact || r.Cursor != "" {
			t.Errorf("%s: found %q (total %d, cursor %t), want %q", tc.filter, got, r.Total, r.Cursor != "", tc.want)
		}
	}
}

// TestFiltersByYearAndMonth has one order a day, for 300 days.
func TestFiltersByYearAndMonth(t *testing.T) {
	t.Parallel()
	s, g := orders(t, client(t))
	docs := make([]views.Document, 300)
	first := time.Date(2025, 12, 29, 23, 59, 59, 999e6, time.UTC)
	for i := range docs {
		docs[i] = doc(strconv.Itoa(i), fmt.Sprintf(`{"id":%d,"placed_at":%q}`, i, first.AddDate(0, 0, i).Format(time.RFC3339Nano)))
	}
	put(t, g, 5, append(docs, doc("bc", `{"id":-1,"placed_at":"0044-03-15T12:00:00+00:00 BC"}`))...)
	for filter, want := range map[string]int64{
		"placed_at:2026-02":                     28,
		"placed_at:2025":                        3,
		"placed_at:2026":                        297,
		"-placed_at:2026":                       4,
		"placed_at:2026-01,2026-03":             62,
		"placed_at:2025,2026-01-01":             4,
		"-placed_at:2026-01,2026-03":            239,
		"placed_at>2026-09":                     24,
		"placed_at>=2026-09":                    54,
		"placed_at<2026-01":                     4,
		"placed_at<=2026-01":                    35,
		"placed_at>2025":                        297,
		"placed_at<=2025":                       4,
		"placed_at<2026":                        4,
		"placed_at>=2026":                       297,
		"placed_at>=2026-02 placed_at<=2026-03": 59,
		"placed_at:2026-02-28":                  1,
		"placed_at>2026-10-22":                  2,
		"placed_at:2026-02-28T23":               1,
		`placed_at:"0044-03 BC","0044 BC"`:      1,

		`placed_at:"0044-03-15T12 BC"`:                  1,
		`placed_at:"0044-03-15T11 BC"`:                  0,
		`placed_at:"0044-03-15T17+0530 BC"`:             1,
		`placed_at<="0044-03-15T14:00+02 BC"`:           1,
		`placed_at<"0044-03-15T12:00 BC"`:               0,
		`placed_at:"0044-03-15T12:00:00,000000000Z BC"`: 1,
		"placed_at<12345-01-01T08":                      301,
	} {
		filters, err := query.ParseFilters(filter)
		if err != nil {
			t.Fatal(err)
		}
		if r := found(t, s, query.Query{Filters: filters, After: 5}); r.Total != want {
			t.Errorf("%s: %d, want %d", filter, r.Total, want)
		}
	}
}

// TestNoHits asks for counts only.
func TestNoHits(t *testing.T) {
	t.Parallel()
	s, _ := shop(t)
	r := found(t, s, query.Query{NoHits: true, Text: "lantern", Highlight: true, Sort: []query.Sort{{Field: "id"}}, Facets: []string{"status"}, After: 5})
	if len(r.Hits) != 0 || r.Total != 2 || !r.Exact || len(r.Facets[0].Buckets) != 1 || r.Cursor != "" {
		t.Errorf("got %+v", r)
	}
	if n := openContexts(t, s); n != 0 {
		t.Errorf("%d points in time are open", n)
	}
	if _, err := s.Search(t.Context(), query.Query{NoHits: true, Cursor: "e30"}); !errors.Is(err, query.ErrBadQuery) {
		t.Errorf("with a cursor: %v", err)
	}
}

// TestNumberOfWords has more words than are searched for, in a view with few fields and in one with many.
func TestNumberOfWords(t *testing.T) {
	t.Parallel()
	c := client(t)
	fields := make([]views.Field, 450)
	for i := range fields {
		name := fmt.Sprintf("f%d", i)
		fields[i] = scalar(name, name, row.String, "text", "text")
	}
	wide := newStore(c, "wide", fields, nil)
	live(t, wide, 1)
	small, _ := orders(t, c)
	words := func(n int, separator string) string {
		return strings.TrimSuffix(strings.Repeat("w"+separator, n), separator)
	}
	for _, tc := range []struct {
		store *Store
		text  string
		want  string // in the error; "" when there is none
	}{
		{small, words(query.WordsMax, " "), ""},
		{small, words(query.WordsMax+1, " "), "129 words, at most 128"},
		{small, words(query.WordsMax+1, "-"), "129 words, at most 128"},
		{small, strings.Repeat("灯", query.WordsMax+1), "129 words, at most 128"},
		{wide, words(2, " "), ""},
		{wide, words(19, " "), "19 words, at most 18"},
	} {
		_, err := tc.store.Search(t.Context(), query.Query{Text: tc.text})
		if (err == nil) != (tc.want == "") || err != nil && (!errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), tc.want)) {
			t.Errorf("%.20s: %v, want %q", tc.text, err, tc.want)
		}
	}
}

func TestClausesThatElasticsearchRefuses(t *testing.T) {
	c := proxy(t, func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.HasSuffix(r.URL.Path, "/_search") {
			return false
		}
		answer(w, http.StatusBadRequest, map[string]any{"error": map[string]any{
			"type": "too_many_nested_clauses", "reason": "Query contains too many nested clauses; maxClauseCount is set to 99",
		}})
		return true
	})
	s, _ := orders(t, c)
	_, err := s.Search(t.Context(), query.Query{Text: "a b"})
	if want := fmt.Sprintf("at most %d in the %d fields", 99/len(s.fields.Words()), len(s.fields.Words())); !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q", err, want)
	}
}

// Postgres writes the float -0 as -0, and treats it as equal to 0.
func TestZeroHasNoSign(t *testing.T) {
	t.Parallel()
	s, g := orders(t, client(t))
	put(t, g, 5, doc("1", `{"id":1,"total":-0}`), doc("2", `{"id":2,"total":0}`), doc("3", `{"id":3,"total":1}`))
	for _, filter := range []string{"total:-0", "total:0", "total:-0.0,7", "total<=-0", "total>=-0 total<1"} {
		filters, err := query.ParseFilters(filter)
		if err != nil {
			t.Fatal(err)
		}
		r, err := s.Search(t.Context(), query.Query{Filters: filters, Sort: []query.Sort{{Field: "id"}}, After: 5})
		if err != nil || strings.Join(ids(r.Hits), " ") != "1 2" {
			t.Errorf("%s: found %q, %v", filter, ids(r.Hits), err)
		}
	}
}

func TestTextSortAndHighlight(t *testing.T) {
	t.Parallel()
	s, _ := shop(t)
	for _, tc := range []struct{ text, sort, want string }{
		{"lantern", "id", "1 2"},
		{"LANTERN gift", "id", "1"},
		{"ada", "id", "1 3 5"},
		{"ada lantern", "id", "1"},     // words in different fields
		{"A-1", "id", "1 2"},           // a keyword in a nested list
		{"ada candle", "id", "1 3"},    // one word in a nested list, one outside
		{"wick", "", "5"},              // a text in a nested list
		{`"green candle"`, "", "3"},    // phrase
		{"gre*", "", "3"},              // prefix
		{"lantern -gift", "id", "2"},   // not
		{"wick | countess", "id", "5"}, // or
		{`"unclosed (and ~odd`, "id", ""},
		{"paid", "-total", "1 2"},
		{"", "-total", "3 1 2 5 4"}, // without a value: last
		{"", "total", "5 2 1 3 4"},
		{"", "status,-id", "4 2 1 5 3"},
		{"", "customer.name,id", "1 3 5 2 4"},
		{"", "-placed_at", "3 2 1 5 4"},
		{"", "-items.qty,id", "1 2 3 5 4"},
		{"", "items.qty,-id", "5 3 1 2 4"},
		{"", "-_score,id", "1 2 3 4 5"},
	} {
		sort, err := query.ParseSort(tc.sort)
		if err != nil {
			t.Fatal(err)
		}
		r, err := s.Search(t.Context(), query.Query{Text: tc.text, Sort: sort, After: 5})
		if err != nil {
			t.Errorf("q=%s sort=%s: %v", tc.text, tc.sort, err)
			continue
		}
		if got := strings.Join(ids(r.Hits), " "); got != tc.want {
			t.Errorf("q=%s sort=%s: found %q, want %q", tc.text, tc.sort, got, tc.want)
		}
	}
	r := found(t, s, query.Query{Text: "lantern", Highlight: true})
	if len(r.Hits) != 2 || r.Hits[0].Score == nil || *r.Hits[0].Score < *r.Hits[1].Score {
		t.Fatalf("not by relevance: %+v", r.Hits)
	}
	for _, h := range r.Hits {
		note := strings.Join(h.Highlight["note"], "")
		if !strings.Contains(note, "<em>lantern</em>") || strings.Contains(note, "<script>") {
			t.Errorf("highlight of %s: %q", h.ID, note)
		}
		if h.Version != 5 || !json.Valid(h.Source) {
			t.Errorf("hit %+v", h)
		}
	}
	if r = found(t, s, query.Query{Sort: []query.Sort{{Field: "id"}}}); r.Hits[0].Score != nil {
		t.Error("a score without relevance")
	}
}

func TestFacets(t *testing.T) {
	t.Parallel()
	s, _ := shop(t)
	r := found(t, s, query.Query{After: 5, Size: 1, SinglePage: true, FacetSize: 2, Facets: []string{"status", "paid", "customer.name", "lines", "items.sku", "tags", "placed_at", "meta.color"}})
	var got []string
	for _, f := range r.Facets {
		line := f.Field
		for _, b := range f.Buckets {
			line += fmt.Sprintf(" %s=%d", b.Value, b.Count)
		}
		got = append(got, fmt.Sprintf("%s other=%d", line, f.Other))
	}
	want := []string{
		`status "paid"=2 "shipped"=2 other=1`,
		`paid false=2 true=2 other=0`,
		`customer.name "Ada Lovelace"=1 "Ada Yonath"=1 other=2`,
		`lines 1=2 0=1 other=2`,
		`items.sku "A-1"=2 "B-2"=2 other=1`, // orders, not items
		`tags "vip"=2 "new"=1 other=0`,
		`placed_at "2025-12-31T23:59:59.000Z"=1 "2026-01-01T10:00:00.000Z"=1 other=2`,
		`meta.color "blue"=1 "red"=1 other=0`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if len(r.Hits) != 1 || r.Total != 5 || r.Cursor != "" {
		t.Errorf("%d hits of %d, cursor %q", len(r.Hits), r.Total, r.Cursor)
	}
	r = found(t, s, query.Query{Text: "lantern", Facets: []string{"customer.country"}})
	if b := r.Facets[0].Buckets; len(b) != 2 || string(b[0].Value) != `"GB"` {
		t.Errorf("facet of what matches: %+v", b)
	}
}

func TestPagesAreOfOnePointInTime(t *testing.T) {
	t.Parallel()
	s, g := orders(t, client(t))
	const n = 95
	docs := many(n)
	put(t, g, 5, docs...)
	for _, sort := range []string{"", "-lines", "status,-id", "note"} {
		keys, _ := query.ParseSort(sort)
		q := query.Query{Sort: keys, Size: 10, After: 5}
		all := found(t, s, query.Query{Sort: keys, Size: 1000, After: 5, SinglePage: true})
		seen := map[string]bool{}
		pages := 0
		for version := event.Offset(100); ; version++ {
			r := found(t, s, q)
			pages++
			if r.Total != n || !r.Exact {
				t.Fatalf("sort %q: page %d says %d documents", sort, pages, r.Total)
			}
			for _, h := range r.Hits {
				if h.Version != 5 && sort == "" {
					t.Fatalf("page %d shows a later write: %+v", pages, h)
				}
				if seen[h.ID] {
					t.Fatalf("sort %q: %s is on two pages", sort, h.ID)
				}
				seen[h.ID] = true
			}
			if q.Cursor = r.Cursor; q.Cursor == "" {
				break
			}
			// Meanwhile documents are added, deleted and reordered.
			id := fmt.Sprintf("new-%s-%d", strings.Trim(sort, "-,"), pages)
			put(t, g, version, doc(id, `{"id":0,"lines":50}`), gone(id))
			put(t, g, version+1000, doc(docs[pages*9].ID, string(docs[pages*9].Body)))
			if err := s.Refresh(t.Context(), version+1000); err != nil {
				t.Fatal(err)
			}
		}
		if len(seen) != n || pages != 10 {
			t.Errorf("sort %q: %d documents on %d pages, want %d on 10", sort, len(seen), pages, n)
		}
		if all.Total != n {
			t.Errorf("sort %q: %d in all", sort, all.Total)
		}
	}
	if n := openContexts(t, s); n != 0 {
		t.Errorf("%d points in time are open after the last pages", n)
	}
}

func TestCursors(t *testing.T) {
	t.Parallel()
	c := client(t, func(cfg *Config) { cfg.MaxCursors = 2 })
	s, g := orders(t, c)
	put(t, g, 5, many(50)...)
	q := query.Query{Size: 10, After: 5, Filters: []query.Filter{{Field: "lines", Op: query.Gte, Values: []string{"0"}}}, Facets: []string{"status"}}
	page := func(q query.Query) string {
		t.Helper()
		r := found(t, s, q)
		if r.Cursor == "" {
			t.Fatal("no cursor")
		}
		return r.Cursor
	}
	cursor := page(q)

	second := q
	second.Cursor, second.Size, second.Facets = cursor, 5, nil // may differ
	if r := found(t, s, second); len(r.Hits) != 5 || len(r.Facets) != 0 {
		t.Errorf("second page: %d hits", len(r.Hits))
	}
	second.Facets = []string{"status"} // the same page again, counted over everything
	if r := found(t, s, second); len(r.Facets) != 1 || len(r.Facets[0].Buckets) != 7 {
		t.Errorf("facets of a later page: %+v", r.Facets)
	}
	other := second
	other.Text = "other"
	for name, bad := range map[string]query.Query{
		"of another query": other,
		"made up":          {Cursor: "bm90IGEgY3Vyc29y"},
		"not base64":       {Cursor: "***"},
		"empty object":     {Cursor: "e30"},
	} {
		if _, err := s.Search(t.Context(), bad); !errors.Is(err, query.ErrBadQuery) {
			t.Errorf("cursor %s: %v", name, err)
		}
	}
	others := newStore(c, "others", orderFields(), nil)
	live(t, others, 1)
	if r, err := others.Search(t.Context(), second); !errors.Is(err, query.ErrBadQuery) {
		t.Errorf("cursor of another view: %+v, %v", r, err)
	}
	page(q)
	page(q) // two newer ones: the first is closed
	if _, err := s.Search(t.Context(), second); !errors.Is(err, query.ErrCursorExpired) {
		t.Errorf("evicted cursor: %v", err)
	}
	if n := openContexts(t, s); n != 2 {
		t.Errorf("%d points in time are open, want 2", n)
	}
	if err := c.Close(t.Context()); err != nil {
		t.Error(err)
	}
	again := newStore(clientOf(t, c.cfg), "orders", orderFields(), nil)
	if n := openContexts(t, again); n != 0 {
		t.Errorf("%d points in time are open after close", n)
	}
}

func TestBadQueriesNameEveryProblem(t *testing.T) {
	t.Parallel()
	s, _ := shop(t)
	_, err := s.Search(t.Context(), query.Query{
		Size:    5000,
		Filters: []query.Filter{{Field: "statsu", Values: []string{"paid"}}, {Field: "lines", Values: []string{"two"}}, {Field: "customer", Values: []string{"x"}}, {Field: "raw", Values: []string{"x"}}},
		Sort:    []query.Sort{{Field: "plain"}},
		Facets:  []string{"country"},
	})
	if !errors.Is(err, query.ErrBadQuery) {
		t.Fatal(err)
	}
	for _, part := range []string{"5000", `"statsu"; did you mean "status"?`, `"two" is not a whole number`, `"customer" is an object`, `"raw" is not indexed`, `"plain" cannot be sorted by`, `did you mean "customer.country"?`} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q is not in: %v", part, err)
		}
	}
	for _, f := range []query.Filter{
		{Field: "placed_at", Values: []string{"yesterday"}},
		{Field: "placed_at", Values: []string{"2026-13-45"}},
		{Field: "placed_at", Values: []string{"2026-02-30T10:00:00Z"}},
		{Field: "placed_at", Op: query.Lt, Values: []string{"2026-02-03T25:00"}},
		{Field: "paid", Values: []string{"yes"}},
		{Field: "paid", Op: query.Gt, Values: []string{"true"}},
		{Field: "total", Op: query.Lt, Values: []string{"1,5"}},
		{Field: "lines", Values: []string{"99999999999"}, Op: query.Gt}, // more than an integer holds
		{Field: "lines", Values: []string{"-1e10"}, Op: query.Gt},
		{Field: "lines", Values: []string{"99999999999999999999"}},
		{Field: "lines", Op: query.Prefix, Values: []string{"1"}},
		{Field: "lines"},
		{Field: "lines", Op: query.Gt, Values: []string{"1", "2"}},
		{Field: "lines", Op: query.Exists, Values: []string{"1"}},
		{Field: "lines", Op: 99, Values: []string{"1"}},
		{Field: "", Values: []string{"1"}},
		{Field: checkpointField, Values: []string{"1"}},
		{Field: "_id", Values: []string{"1"}},
	} {
		r, err := s.Search(t.Context(), query.Query{Filters: []query.Filter{f}})
		if !errors.Is(err, query.ErrBadQuery) {
			t.Errorf("%+v: %+v, %v; want a bad query", f, r, err)
		}
	}
	if n := openContexts(t, s); n != 0 {
		t.Errorf("%d points in time are open after refused queries", n)
	}
}

func TestGetReadsWhatWasJustWritten(t *testing.T) {
	t.Parallel()
	s, g := orders(t, client(t))
	for _, id := range []string{"1", "a/b", "100%:x", `"q"`, "ø æ"} {
		put(t, g, 5, doc(id, `{"id":1}`))
		hit, ok, err := s.Get(t.Context(), id)
		if err != nil || !ok || hit.ID != id || hit.Version != 5 || string(hit.Source) != `{"id":1}` {
			t.Errorf("get %q: %+v, %t, %v", id, hit, ok, err)
		}
	}
	for _, id := range []string{"", "none", strings.Repeat("x", 600)} {
		if _, ok, err := s.Get(t.Context(), id); ok || err != nil {
			t.Errorf("get %.20q: %t, %v", id, ok, err)
		}
	}
}

func TestNestedInNested(t *testing.T) {
	t.Parallel()
	c := client(t)
	fields := []views.Field{{Name: "a", Path: "a", Many: true, As: "nested", Children: []views.Field{
		scalar("a.n", "n", 3, "integer", ""),
		{Name: "b", Path: "a.b", Many: true, As: "nested", Children: []views.Field{scalar("a.b.k", "k", 1, "text", ""), scalar("a.b.v", "v", 3, "integer", "")}},
	}}}
	s := newStore(c, "deep", fields, nil)
	g := live(t, s, 1)
	put(t, g, 5,
		doc("1", `{"a":[{"n":1,"b":[{"k":"x","v":1},{"k":"y","v":9}]}]}`),
		doc("2", `{"a":[{"n":2,"b":[{"k":"x","v":9}]},{"n":3,"b":[]}]}`))
	if r := found(t, s, query.Query{After: 5, Filters: []query.Filter{{Field: "a.b.k", Values: []string{"x"}}, {Field: "a.b.v", Op: query.Gt, Values: []string{"5"}}}}); strings.Join(ids(r.Hits), " ") != "2" {
		t.Errorf("same element: %v", ids(r.Hits))
	}
	if r := found(t, s, query.Query{Sort: []query.Sort{{Field: "a.b.v", Descending: false}, {Field: "a.n", Descending: true}}, Facets: []string{"a.b.k"}}); strings.Join(ids(r.Hits), " ") != "1 2" || fmt.Sprintf("%s=%d", r.Facets[0].Buckets[0].Value, r.Facets[0].Buckets[0].Count) != `"x"=2` {
		t.Errorf("sorted %v, facets %+v", ids(r.Hits), r.Facets)
	}
	inner := []query.Filter{{Field: "a.b.v", Values: []string{"9"}}}
	if r := found(t, s, query.Query{Filters: inner, Sort: []query.Sort{{Field: "a.b.k"}}, Facets: []string{"a.b.k"}}); strings.Join(ids(r.Hits), " ") != "2 1" || r.Facets[0].Buckets[0].Count != 1 {
		t.Errorf("selected elements: sorted %v, facets %+v", ids(r.Hits), r.Facets)
	}
	if r := found(t, s, query.Query{Text: "y", Highlight: true}); strings.Join(ids(r.Hits), " ") != "1" {
		t.Errorf("text: %v", ids(r.Hits))
	}
}
