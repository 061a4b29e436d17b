// Package restrictedtest is the suite of restricted searches. Every search engine runs it.
//
// It compares a restricted search with two judges: the same search in a store with other hidden data, and the
// unrestricted search of the same store. LANTERNIST_SEED repeats a run, and LANTERNIST_SEARCHES sets the number of random
// searches.
package restrictedtest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Open returns an empty store of a view.
type Open func(t *testing.T, view *views.View) sinktest.Engine

// Run runs the suite.
func Run(t *testing.T, open Open) {
	t.Run("random", func(t *testing.T) { randomSearches(t, open, rand.New(rand.NewPCG(testplan.Seed(t), 0)), true) })
	// With this seed, the last page of a search with facets begins after all documents of a segment.
	t.Run("facets of later pages", func(t *testing.T) {
		randomSearches(t, open, rand.New(rand.NewPCG(5291830872803922819, 0)), false)
	})
	t.Run("leaks", func(t *testing.T) { leaks(t, open) })
	t.Run("generations", func(t *testing.T) { generations(t, open) })
}

// definition has hidden fields before, between and after visible ones. Elasticsearch gets several shards.
const definition = `
view: orders
from: public.orders
fields:
  id:
  secret:
  tenant: {as: keyword}
  owner:
  status: {as: keyword}
  title:
  code: {as: keyword}
  note:
  total:
  placed_at:
  attributes: {as: flattened}
  raw:
  customer: {one: public.customers, on: {id: owner}, fields: {name: , email: }}
  items: {many: public.items, on: {order_id: id}, fields: {sku: {as: keyword}, qty: , supplier: }}
search: {mappings: {items: {type: nested}}, settings: {number_of_shards: 2}}
alphabetical: {customer.name: sv, secret: sv}
`

const accessSection = `access:
  - rule: member
    rows: {tenant: user.tenant, any: [{owner: 1}, {owner: user.ids}, {id: "user.ids[1]"}]}
    fields: [id, status, title, note, total, placed_at, customer.name, items.sku, items.qty]
`

// marker is part of the data that the member must not see.
const marker = "marker"

func compile(t *testing.T, text string) *views.View {
	t.Helper()
	table := func(oid uint32, name string, texts []string, others ...row.Column) *row.Schema {
		s := &row.Schema{OID: oid, Namespace: "public", Name: name, Key: []int{0}, Identity: 'd', Columns: []row.Column{sinktest.Column("id", "integer", row.Int)}}
		for _, column := range texts {
			s.Columns = append(s.Columns, sinktest.Column(column, "text", row.String))
		}
		s.Columns = append(s.Columns, others...)
		return s
	}
	return sinktest.Compile(t, text,
		table(102, "orders", []string{"secret", "tenant", "status", "title", "code", "note"}, sinktest.Column("owner", "integer", row.Int),
			sinktest.Column("total", "numeric", row.Numeric), sinktest.Column("placed_at", "date", row.Date),
			sinktest.Column("attributes", "jsonb", row.JSON), sinktest.Column("raw", "jsonb", row.JSON)),
		table(103, "customers", []string{"name", "email"}),
		table(104, "items", []string{"sku", "supplier"}, sinktest.Column("order_id", "integer", row.Int), sinktest.Column("qty", "integer", row.Int)))
}

// shop is a store with a live generation, and a member of the tenant acme who owns the orders of owners 1 and 2.
type shop struct {
	sinktest.Engine
	generation sink.Generation
	grant      *rules.Grant
}

func newShop(t *testing.T, open Open, text string, orders []order) *shop {
	t.Helper()
	view := compile(t, text)
	defs, err := views.Parse("orders.yaml", []byte(definition+accessSection))
	must(t, err)
	s := &shop{Engine: open(t, view)}
	// The columns cannot hold the last id.
	s.grant, _ = rules.New(defs[0].Rules()).Grant(view, map[string]any{"tenant": "acme", "ids": []any{2, int64(1) << 40}})
	s.generation, err = s.Store.Create(t.Context(), sink.Info{Number: 1, Hash: view.Hash(), Epoch: "7-1"})
	must(t, err)
	s.write(t, orders)
	must(t, s.Store.Promote(t.Context(), 1))
	return s
}

func (s *shop) write(t *testing.T, orders []order) {
	t.Helper()
	docs := make([]views.Document, len(orders))
	for i, o := range orders {
		docs[i] = views.Document{ID: strconv.Itoa(o.ID), Body: encode(t, o)}
	}
	failures, err := s.generation.Write(t.Context(), 5, docs)
	if must(t, err); len(failures) > 0 {
		t.Fatal(failures[0].Err)
	}
}

// restricted returns a query under the member's grant.
func (s *shop) restricted(q query.Query) query.Query {
	q.Restriction = &query.Restriction{Conditions: s.grant.Filters(), Visible: s.grant.Visible, Key: s.grant.Hash()}
	return q
}

// page runs a search of the member, and removes from the hits what the API removes.
func (s *shop) page(t *testing.T, q query.Query) (*query.Result, error) {
	t.Helper()
	result, err := s.Searcher.Search(t.Context(), s.restricted(q))
	if err != nil {
		return nil, err
	}
	result.Took = 0
	for i := range result.Hits {
		hit := &result.Hits[i]
		if !s.grant.Matches(hit.Source) {
			t.Fatalf("%+v finds %s", q, hit.Source)
		}
		hit.Source, hit.Highlight, hit.Ignored = s.grant.Project(hit.Source), s.visibleKeys(hit.Highlight), s.visiblePaths(hit.Ignored)
	}
	return result, nil
}

func (s *shop) visibleKeys(fragments map[string][]string) map[string][]string {
	kept := map[string][]string{}
	for path, list := range fragments {
		if s.grant.Visible(path) {
			kept[path] = list
		}
	}
	return kept
}

func (s *shop) visiblePaths(paths []string) (kept []string) {
	for _, path := range paths {
		if s.grant.Visible(path) {
			kept = append(kept, path)
		}
	}
	return kept
}

// observe returns all that the member learns from a search and its later pages.
func (s *shop) observe(t *testing.T, q query.Query) (text string, pages []*query.Result) {
	t.Helper()
	for {
		result, err := s.page(t, q)
		if err != nil {
			return text + err.Error(), nil
		}
		text, pages = text+string(encode(t, result))+"\n", append(pages, result)
		if q.Cursor = result.Cursor; q.Cursor == "" {
			return text, pages
		}
		if len(pages) > 100 {
			t.Fatalf("the pages of %+v do not end", q)
		}
	}
}

func idsOf(pages ...*query.Result) (ids []string) {
	for _, page := range pages {
		for _, hit := range page.Hits {
			ids = append(ids, hit.ID)
		}
	}
	return ids
}

func encode(t *testing.T, value any) []byte {
	t.Helper()
	text, err := json.Marshal(value)
	must(t, err)
	return text
}

// number returns the value of an environment variable, or a default.
func number(t *testing.T, variable string, standard uint64) uint64 {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return standard
	}
	n, err := strconv.ParseUint(text, 10, 64)
	must(t, err)
	return n
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantSame(t *testing.T, what string, got, want any) {
	t.Helper()
	if a, b := fmt.Sprint(got), fmt.Sprint(want); a != b {
		equal := 0
		for equal < min(len(a), len(b)) && a[equal] == b[equal] {
			equal++
		}
		from := max(0, equal-500)
		t.Errorf("%s, from byte %d:\n got %.2000s\nwant %.2000s", what, from, a[from:], b[from:])
	}
}
