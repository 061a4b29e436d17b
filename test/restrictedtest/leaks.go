package restrictedtest

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

// leaks tries the known ways around a plain filter.
func leaks(t *testing.T, open Open) {
	orders := []order{own(1, "red lantern"), own(2, "lantern"), own(10, "desk"), own(11, "red")}
	orders[0].Note, orders[1].Secret, orders[3].Note = "a lantern", "zebra", "x lamp"
	orders[2].Secret = strings.Repeat("filler ", 17_000) // more words than a vector of Postgres has positions
	orders[2].Note = "small oak desk"
	for i := range orders {
		orders[i].Status = new(fmt.Sprint(strings.Repeat("s", 5000), i)) // too long for a cursor
	}
	s := newShop(t, open, definition+accessSection, orders)
	t.Run("hidden words", s.hiddenWords)
	t.Run("hidden names", s.hiddenNames)
	t.Run("limits", s.limits)
	t.Run("order", s.order)
	t.Run("words of others", s.wordsOfOthers)
	t.Run("cursors", s.cursors)
	t.Run("long sort values", s.longSortValues)
}

func (s *shop) wantIDs(t *testing.T, q query.Query, want string) []*query.Result {
	t.Helper()
	text, pages := s.observe(t, q)
	if pages == nil {
		t.Fatalf("%+v: %s", q, text)
	}
	wantSame(t, fmt.Sprintf("%+v", q), strings.Join(idsOf(pages...), " "), want)
	return pages
}

func (s *shop) hiddenWords(t *testing.T) {
	byID := []query.Sort{{Field: "id"}}
	for text, want := range map[string]string{"zeb*": "", "zebra": "", "acme": "", "-zebra": "1 2 10 11", "lantern -zebra": "1 2", `"red lamp"`: ""} {
		s.wantIDs(t, query.Query{Text: text, Sort: byID}, want)
	}
	for _, hit := range s.wantIDs(t, query.Query{Text: `"oak desk"`}, "10")[0].Hits {
		wantSame(t, "not indexed", slices.DeleteFunc(hit.Ignored, func(path string) bool { return path == "status" }), []string{})
	}
}

// hiddenNames checks that a hidden field gets the error of an unknown one, and that no error names another.
func (s *shop) hiddenNames(t *testing.T) {
	for _, name := range []string{"secret", "secre", "tenant", "email", "items.supplier", "attributes", "attributes.color", "raw", "raw.a", "_ignored"} {
		exists := []query.Filter{{Field: name, Op: query.Exists}}
		group := query.Filter{Op: query.Group, Not: true, Alternatives: [][]query.Filter{exists}}
		if list, _, ok := strings.Cut(name, "."); ok {
			group.Op, group.Field = query.Element, list
		}
		for _, q := range []query.Query{{Filters: exists}, {Filters: []query.Filter{group}}, {Sort: []query.Sort{{Field: name}}}, {Facets: []string{name}}} {
			_, err := s.page(t, q)
			_, rest, unknown := strings.Cut(fmt.Sprint(err), fmt.Sprintf("the view has no field %q", name))
			hidden := func(path string) bool { return strings.Contains(rest, path) }
			if !errors.Is(err, query.ErrBadQuery) || !unknown || slices.ContainsFunc(s.grant.Hidden(compile(t, definition).Fields()), hidden) {
				t.Errorf("%+v: %v", q, err)
			}
		}
	}
}

// limits checks that the conditions leave the member all 64 filters.
func (s *shop) limits(t *testing.T) {
	s.wantIDs(t, query.Query{Filters: slices.Repeat([]query.Filter{{Field: "id", Op: query.Gt, Values: []string{"10"}}}, 64)}, "11")
	for _, text := range []string{"lantaxn~2", `"red lantern"~1`} {
		if _, err := s.page(t, query.Query{Text: text}); !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), "remove the ~") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// order checks that the id, as a text, decides between equal documents.
func (s *shop) order(t *testing.T) {
	s.wantIDs(t, query.Query{Size: 1}, "1 10 11 2")
	s.wantIDs(t, query.Query{Size: 3, Sort: []query.Sort{{Field: "total", Descending: true}}}, "2 11 10 1")
	s.wantIDs(t, query.Query{Size: 1, Text: "lantern"}, "1 2")
}

// wordsOfOthers adds documents of another tenant that would change the statistics of words, and exhaust an expansion.
func (s *shop) wordsOfOthers(t *testing.T) {
	queries := []query.Query{{Text: "red | lantern"}, {Text: "red lantern"}, {Text: "lant*", Highlight: true}}
	var before []string
	for _, q := range queries {
		text, _ := s.observe(t, q)
		before = append(before, text)
	}
	var others []order
	for i := range 100 {
		o := foreign(100+i, "red")
		for j := range 30 {
			o.Note += fmt.Sprintf(" lanta%dx%d", i, j)
		}
		others = append(others, o)
	}
	s.write(t, others)
	for i, q := range queries {
		q.After = 5
		text, _ := s.observe(t, q)
		wantSame(t, q.Text, text, before[i])
	}
}

// cursors checks that neither a foreign nor an edited cursor finds a forbidden document, or fails in the engine.
func (s *shop) cursors(t *testing.T) {
	q := query.Query{Size: 1, Sort: []query.Sort{{Field: "total"}, {Field: "title"}}, Facets: []string{"title"}}
	unrestricted, err := s.Searcher.Search(t.Context(), q)
	must(t, err)
	other := s.restricted(q)
	other.Restriction.Conditions, other.Restriction.Key = nil, "another grant"
	ofOther, err := s.Searcher.Search(t.Context(), other)
	must(t, err)
	first, err := s.page(t, q)
	must(t, err)
	for _, q.Cursor = range []string{unrestricted.Cursor, ofOther.Cursor} {
		if _, err := s.page(t, q); !errors.Is(err, query.ErrBadQuery) {
			t.Errorf("a foreign cursor: %v", err)
		}
	}
	for _, edit := range [][2]string{{`"10"]`, `""]`}, {`"10"]`, `null]`}, {`"10"]`, `{}]`}, {`"10"]`, `"10",1]`}, {`"desk"`, `7`}, {`"desk"`, `"\u0000"`},
		{`["Infinity"`, `[null`}, {`["Infinity"`, `["x"`}, {`[null`, `["x"`}, {`{`, `{"p":"a point in time",`}} {
		q.Cursor = edited(t, first.Cursor, edit[0], edit[1])
		switch result, err := s.page(t, q); {
		case err == nil:
			wantSame(t, edit[1], string(encode(t, result.Facets)), string(encode(t, first.Facets)))
		case !errors.Is(err, query.ErrBadQuery) && !errors.Is(err, query.ErrCursorExpired):
			t.Errorf("a cursor with %s: %v", edit[1], err)
		}
	}
}

func edited(t *testing.T, cursor, old, replacement string) string {
	t.Helper()
	text, err := base64.RawURLEncoding.DecodeString(cursor)
	must(t, err)
	return base64.RawURLEncoding.EncodeToString([]byte(strings.Replace(string(text), old, replacement, 1)))
}

// longSortValues checks that a cursor does not test the value of a forbidden document. A cursor has the hash of a long
// value, and the next page reads the value by the id.
func (s *shop) longSortValues(t *testing.T) {
	q := query.Query{Size: 1, Sort: []query.Sort{{Field: "status"}}, After: 6}
	q.Cursor = s.wantIDs(t, q, "1 2 10 11")[0].Cursor
	moved := foreign(1, "")
	moved.Status = new(fmt.Sprint(strings.Repeat("s", 5000), 0))
	s.write(t, []order{moved})
	q.After = 7
	if _, err := s.page(t, q); !errors.Is(err, query.ErrCursorExpired) {
		t.Errorf("the cursor of a document that is now forbidden: %v", err)
	}
}

// generations checks that a generation is refused if it cannot keep hidden fields out of q, or compare a condition.
func generations(t *testing.T, open Open) {
	orders := []order{own(1, "lamp")}
	before := newShop(t, open, definition, orders)
	inexact := newShop(t, open, strings.Replace(definition, "owner:\n", "owner: {as: short}\n", 1)+"access: prepared", orders)
	for _, c := range []struct {
		shop  *shop
		query query.Query
	}{{before, query.Query{Text: "lamp"}}, {before, query.Query{Text: "lamp", NoHits: true}}, {inexact, query.Query{NoHits: true}}} {
		if _, err := c.shop.page(t, c.query); !errors.Is(err, query.ErrNotPrepared) {
			t.Errorf("%+v: %v", c.query, err)
		}
	}
}
