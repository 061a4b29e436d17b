package live_test

import (
	"errors"
	"fmt"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// The suite in package sinktest compares the results with those of the engines.

const definition = `
view: orders
from: public.orders
fields:
  id:
  status: {as: keyword}
  note:
  total:
  paid:
  at:
  day:
  mail:
  attrs:
  secret: {as: keyword}
  data: {cel: row.attrs, as: flattened}
  color: {cel: row.attrs.color, as: keyword}
  words: {cel: row.note, as: text}
  folded: {cel: row.note, as: keyword}
  copied: {cel: row.note, as: keyword}
  stored: {cel: row.note, as: keyword}
  rounded: {cel: row.total, as: float}
  half: {cel: row.total / 2.0}
  whole: {cel: row.total, as: long}
  parsed: {cel: row.note, as: date}
  lines: {many: public.orders, on: {parent: id}, fields: [status]}
  hidden: {one: public.orders, on: {id: parent}, fields: [status]}
search:
  analysis: {normalizer: {lower: {type: custom, filter: [lowercase]}}}
  mappings: {folded: {normalizer: lower}, secret: {copy_to: copied}, stored: {index: false}, lines: {type: nested}, hidden: {enabled: false}}
cache: {lookups: [[status, paid], [mail, id], parent]}
`

func orders(t testing.TB) *views.View {
	c := sinktest.Column
	return sinktest.Compile(t, definition, &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		c("id", "bigint", row.Int), c("parent", "bigint", row.Int), c("status", "text", row.String), c("note", "text", row.String),
		c("secret", "text", row.String), c("mail", "citext", row.String), c("total", "numeric", row.Numeric), c("paid", "boolean", row.Bool),
		c("at", "timestamp with time zone", row.TimestampTZ), c("day", "date", row.Date), c("attrs", "jsonb", row.JSON),
	}})
}

func compile(t testing.TB, v *views.View, engine live.Engine, expression string, visible func(string) bool) (*live.Filter, error) {
	t.Helper()
	filters, err := query.ParseFilters(expression)
	if err != nil {
		t.Fatal(err)
	}
	return live.CompileFilter(v, engine, filters, visible)
}

func TestFilterRefusals(t *testing.T) {
	v := orders(t)
	for expression, want := range map[string]string{
		"statsu:paid":                         `did you mean "status"`,
		"total:many":                          "is not a number",
		"at>now-1d":                           `"at": a live query cannot use "now-1d"`,
		`at>"0044-03-15 BC"`:                  "outside the years",
		"at>2026-01-31T12:00:00+19:00":        "zone",
		"lines.status:paid":                   `"lines" is a nested list`,
		"lines{status:paid}":                  `"lines" is a nested list`,
		"(id:1 | folded:a)":                   "normalizer in its mapping",
		"(id:1 | at>now)":                     `a live query cannot use "now"`,
		"hidden.status:paid":                  "not indexed one by one",
		"attrs:*":                             `"attrs" is not indexed`,
		"data.color:red":                      `part of the field "data"`,
		"data:red":                            "as flattened",
		"color:red":                           "such as string(",
		"words:a":                             "full text only",
		"folded:a":                            "normalizer in its mapping",
		"copied:a":                            "copy_to",
		"stored:a":                            "not indexed for filters",
		"rounded>1":                           "as float",
		"whole>1":                             "as long",
		"parsed:2026":                         "as date",
		"_ignored:*":                          "use a search",
		"half<1e999":                          "beyond 1.8e308",
		"id>9007199254740992.5":               "write a whole number",
		"status>" + strings.Repeat("a", 1001): "at most 1000 bytes",
		"statsu:a folded:a":                   `"status"?; filter: a live query cannot use "folded"`,
	} {
		for _, engine := range []live.Engine{live.Postgres, live.Elasticsearch} {
			if _, err := compile(t, v, engine, expression, nil); !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), want) {
				t.Errorf("%.40s: got %v, want %s", expression, err, want)
			}
		}
	}
}

func TestHiddenFieldsAreUnknown(t *testing.T) {
	v, visible := orders(t), func(path string) bool { return path == "id" || path == "status" }
	for _, path := range []string{"secret", "secrets", "note", "note.keyword", "folded", "attrs", "data.color", "lines", "lines.status"} {
		_, err := compile(t, v, live.Postgres, path+":a", visible)
		if want := fmt.Sprintf("the view has no field %q; it has id, status", path); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestFilterEqualities(t *testing.T) {
	v := orders(t)
	f, err := compile(t, v, live.Postgres, "id:+07,7,10 note.keyword:b,a paid:true -status:a status:a* total:1 day:2026 words:* (status:a | id:1) -(id:2)", nil)
	if got := fmt.Sprint(f.Equalities()); err != nil || got != "[{id [10 7]} {note [a b]} {paid [true]}]" {
		t.Errorf("filter: %s, %v", got, err)
	}
	f, err = live.FilterOfLookup(v, v.Cache().Lookups[1], []string{"Ada@B", "7"})
	if got := fmt.Sprint(f.Equalities()); err != nil || got != "[{id [7]}]" || !f.Matches([]byte(`{"id":7,"mail":"ADA@b"}`)) {
		t.Errorf("lookup: %s, %v", got, err)
	}
	if f = nil; !f.Matches([]byte("{}")) || f.Equalities() != nil {
		t.Error("a nil filter has conditions")
	}
}

func TestLookupNeedsItsFieldsInTheDocument(t *testing.T) {
	v := orders(t)
	if _, err := live.FilterOfLookup(v, v.Cache().Lookups[2], []string{"7"}); !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), `"parent" cannot be live`) {
		t.Error(err)
	}
}

func TestFilterValues(t *testing.T) {
	var got []string
	live.EachValue([]byte(`{"b":0,"a":[{"b":"x\ny"},null,{"b":[1.50,null,{"b":2},[true]]},"b",{"c":3}]}`), "a.b", func(value []byte) { got = append(got, string(value)) })
	if text := fmt.Sprintf("%q", got); text != `["x\ny" "1.50" "true"]` {
		t.Error(text)
	}
}

// TestFilterDecimals compares the order of numbers with that of package big.
func TestFilterDecimals(t *testing.T) {
	v := orders(t)
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	number := func() (string, *big.Rat) {
		text := ""
		for _, parts := range [][]string{{"", "-"}, {"0", "1", "10", "15", "100"}, {"", ".0", ".5", ".05", ".50", ".015"}, {"", "", "e1", "E-2"}} {
			text += parts[random.IntN(len(parts))]
		}
		n, _ := new(big.Rat).SetString(text)
		return text, n
	}
	for range 100 {
		bound, b := number()
		for op, want := range map[string]int{"<": -1, ":": 0, ">": 1} {
			f, err := compile(t, v, live.Postgres, "total"+op+bound, nil)
			if err != nil {
				t.Fatal(err)
			}
			for range 100 {
				if value, n := number(); f.Matches([]byte(`{"total":`+value+`}`)) != (n.Cmp(b) == want) {
					t.Fatal(value, op, bound)
				}
			}
		}
	}
}

func TestMatchesDoesNotAllocate(t *testing.T) {
	v := orders(t)
	document := []byte(`{"id":7,"status":"paid","note":"a lamp","total":99.50,"paid":true,"at":"2026-01-31T12:00:00.123456+00:00","day":"2026-01-31"}`)
	lookup, err := live.FilterOfLookup(v, v.Cache().Lookups[0], []string{"paid", "true"})
	all := []*live.Filter{lookup}
	for _, engine := range []live.Engine{live.Postgres, live.Elasticsearch} {
		f, compileErr := compile(t, v, engine, "id:7,8 status:pa* -note:b total>99.4 paid:true at:2026-01 day<2027 note:*", nil)
		all, err = append(all, f), errors.Join(err, compileErr)
	}
	if err != nil {
		t.Fatal(err)
	}
	for i, f := range all {
		if n := testing.AllocsPerRun(100, func() { f.Matches(document) }); n > 0 || !f.Matches(document) {
			t.Errorf("filter %d: %v allocations, matches: %t", i, n, f.Matches(document))
		}
	}
}

func FuzzFilterMatches(f *testing.F) {
	v := orders(f)
	f.Add("id>0.5 total:1e3 at<2026-01 status:a*", `{"id":1,"total":[1000,"NaN"],"at":"0044-03-15T12:00:00+00:00 BC","status":"ab"}`)
	f.Add("-total>0 -day:*", `{"total":"e","day":[,"`)
	f.Fuzz(func(t *testing.T, expression, document string) {
		filters, err := query.ParseFilters(expression)
		if err != nil {
			return
		}
		for _, engine := range []live.Engine{live.Postgres, live.Elasticsearch} {
			compiled, err := live.CompileFilter(v, engine, filters, nil)
			if err != nil && !errors.Is(err, query.ErrBadQuery) {
				t.Fatal(err)
			}
			compiled.Matches([]byte(document))
		}
	})
}
