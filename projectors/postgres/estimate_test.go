package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/searchtest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

func TestRowsToFind(t *testing.T) {
	f := frequencies{entryDocuments: 500_000, "lamp": 100_000, "oak": 5000, "=lam" + prefixSum: 900_000}
	prefix := func(text string) *match.Node { return &match.Node{Kind: match.Prefix, Words: []string{text}} }
	for what, c := range map[string]struct {
		node *match.Node
		rows int64
	}{
		"a frequent word":   {match.Term("lamp"), 4000},
		"a rarer word":      {match.Term("oak"), 0},
		"an unknown word":   {match.Term("elm"), 0},
		"both words":        {match.Join(match.And, match.Term("lamp"), match.Term("oak")), 0},
		"either word":       {match.Join(match.Or, match.Term("lamp"), match.Term("oak")), 3810},
		"a frequent prefix": {prefix("lam"), 800},
		"an unknown prefix": {prefix("elm"), 0},
		"two letters":       {prefix("el"), 800},
	} {
		if got := f.rowsToFind(c.node, 100); got != c.rows {
			t.Errorf("%s: %d rows, want %d", what, got, c.rows)
		}
	}
}

// The dictionary calls all words frequent. But the first rows lack some, the reader sees few, and one is deleted.
func TestCountsDoNotDependOnTheDictionary(t *testing.T) {
	const documents, limit = 600, 10
	p := generatedProducts(t, searchtest.View(t, weightedText+"access: prepared\n"), documents, func(id int) string {
		return fmt.Sprintf(`{"id":%d,"name":"plain %s"}`, id, []string{"early", "gone", "late"}[3*id/documents])
	})
	var deleted []views.Document
	for id := documents/3 + 2; id < 2*documents/3; id++ {
		deleted = append(deleted, views.Document{ID: fmt.Sprintf("%06d", id)})
	}
	if failures, err := p.generation.Write(t.Context(), p.version+1, deleted); err != nil || len(failures) > 0 {
		t.Fatal(err, failures)
	}
	r, err := p.store.liveRecord(t.Context())
	p.check(err)
	nodes := []*match.Node{match.Term("plain"), match.Beginning("ear", "ear"), match.Term("gone"), match.Term("late")}
	known, err := p.store.client.frequenciesOf(t.Context(), r, match.Join(match.Or, nodes...))
	if p.check(err); slices.ContainsFunc(nodes, func(n *match.Node) bool { return known.rowsToFind(n, limit) == 0 }) {
		t.Fatalf("not every word is frequent: %v", known)
	}
	few := &query.Restriction{Visible: func(string) bool { return true }, Conditions: []query.Filter{{Field: "id", Op: query.In, Values: []string{"0", "1", "2"}}}}
	for restriction, want := range map[*query.Restriction][]int64{nil: {limit, limit, 2, limit}, few: {3, 3, 0, 0}} {
		q, err := r.plan(query.Query{Typed: &typed.Input{Text: "plain"}, Restriction: restriction}, &p.store.layout)
		p.check(err)
		if got, err := (visibleWords{p.store.client, r, q}).Count(t.Context(), nodes, limit); err != nil || !slices.Equal(got, want) {
			t.Errorf("counts are %v, want %v: %v", got, want, err)
		}
	}
}

func TestFrequentPrefixIsCheckedInTheRows(t *testing.T) {
	p := generatedProducts(t, searchtest.View(t, weightedText), 300, func(id int) string {
		return fmt.Sprintf(`{"name":"%s %s"}`, map[bool]string{true: "oak", false: "pine"}[id < 24], []string{"lamp", "table"}[id%2])
	})
	r, err := p.store.liveRecord(t.Context())
	p.check(err)
	for _, c := range []struct {
		text    string
		in      []string
		total   int64
		inRows  bool
		expands bool // the index reads all entries of lam*
	}{
		{"oak la", nil, 12, false, false}, {"oak lam", nil, 12, true, false}, {"pine lam", nil, 138, true, false},
		{"oak lam", []string{"name"}, 12, true, false}, {"pine lam", []string{"name"}, 138, false, true},
	} {
		asked := query.Query{Typed: &typed.Input{Text: c.text, Prefix: true}, In: c.in}
		q, err := r.plan(asked, &p.store.layout)
		p.check(err)
		p.check(q.choosePlan(t.Context(), p.store.client, r))
		indexed := q.text.tsquery(cmp.Or(q.indexed, q.text.match))
		if total := p.find(asked).Total; total != c.total || (q.indexed != nil) != c.inRows || strings.Contains(indexed, "=lam':*") != c.expands {
			t.Errorf("%s in %q: %d matches, and the index is asked for %s", c.text, c.in, total, indexed)
		}
	}
}
