package sinktest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// agreement checks that the filters of live queries and the conditions of rules select what an engine finds.
func agreement(t *testing.T, open func(t *testing.T, view *views.View) Engine) {
	o := newOddThings(t)
	e := open(t, o.view)
	fill(t, e.Store, o.view.Hash(), o.docs)
	t.Run("filters", func(t *testing.T) { o.filters(t, e) })
	t.Run("sorts", func(t *testing.T) { o.sorts(t, e) })
	t.Run("rules", func(t *testing.T) { o.rules(t, e) })
}

// prepareFor returns the kind of the engine and the paths of all fields. It drops the documents that are not compared.
func (o *oddThings) prepareFor(t *testing.T, e Engine) (live.Engine, []string) {
	engine := live.Postgres
	if _, ok := e.Searcher.(*search.Store); ok {
		engine = live.Elasticsearch
		o.dropUnindexedYears(t, e)
	}
	paths := slices.Sorted(maps.Keys(oddPaths))
	for _, c := range o.columns {
		paths = append(paths, c.name)
	}
	long := query.Filter{Field: query.IgnoredField, Op: query.In, Values: []string{"note.keyword"}}
	if engine == live.Elasticsearch && e.found(t, []query.Filter{long}) == nil {
		t.Log("the server does not list long texts as unindexed, so fields with one are not compared")
		paths = slices.DeleteFunc(paths, func(path string) bool {
			return slices.Contains([]string{"word", "note", "note.keyword", "tags", "parent.word"}, path)
		})
	}
	return engine, paths
}

func (o *oddThings) filters(t *testing.T, e Engine) {
	engine, paths := o.prepareFor(t, e)
	compared, inGroups, groups := 0, 0, e.hasGroups(t)
	for range o.rounds {
		filters := make([]query.Filter, pick(o.random, []int{1, 1, 1, 2, 3}))
		for i := range filters {
			filters[i] = o.condition(pick(o.random, paths))
		}
		if groups && len(filters) > 1 && o.random.IntN(2) == 0 {
			filters = []query.Filter{{Op: query.Group, Not: o.random.IntN(3) == 0, Alternatives: [][]query.Filter{filters[:1], filters[1:]}}}
		}
		f, err := live.CompileFilter(o.view, engine, filters, nil)
		if errors.Is(err, query.ErrBadQuery) {
			continue
		}
		must(t, err)
		compared++
		found := e.found(t, filters)
		matches := f.Matches
		if refused := e.refusedFor(t, query.Query{Filters: filters}); refused != nil {
			matches = func(body []byte) bool {
				id := valuesAt(views.Document{Body: body}, "id")[0]
				return slices.Contains(refused, id) && slices.Contains(found, id) || !slices.Contains(refused, id) && f.Matches(body)
			}
		}
		if filters[0].IsGroup() {
			inGroups += len(found)
		}
		o.wantSelected(t, filters, query.Leaves(filters...)[0].Field, matches, found)
		o.wantEqualities(t, filters, f)
	}
	if groups && inGroups == 0 {
		t.Error("no group has found a document")
	}
	if compared < o.rounds/2 {
		t.Errorf("only %d of %d filters were accepted", compared, o.rounds)
	}
}

// refusedFor returns the documents with unindexed values for which the API refuses a search.
func (e Engine) refusedFor(t *testing.T, q query.Query) []string {
	store, ok := e.Searcher.(*search.Store)
	if !ok {
		return nil
	}
	if _, err := store.CheckIndexed(t.Context(), q); !errors.Is(err, query.ErrBadQuery) {
		must(t, err)
		return nil
	}
	ignored := query.Filter{Field: query.IgnoredField, Op: query.In}
	for _, path := range q.Paths() {
		ignored.Values = append(ignored.Values, path, path+".keyword")
	}
	return e.found(t, []query.Filter{ignored})
}

// hasGroups reports whether the engine accepts groups in filters. One that uses search.Fields refuses them.
func (e Engine) hasGroups(t *testing.T) bool {
	filters, err := query.ParseFilters("(word:a | word:b)")
	must(t, err)
	if _, err = e.Searcher.Search(t.Context(), query.Query{Filters: filters, NoHits: true}); errors.Is(err, query.ErrBadQuery) {
		t.Logf("groups are not compared: %v", err)
		return false
	}
	must(t, err)
	return true
}

// dropUnindexedYears leaves out the documents with a year BC if the server indexes none, as OpenSearch 3 does. A Filter
// does not know the release of the server, and compares such years.
func (o *oddThings) dropUnindexedYears(t *testing.T, e Engine) {
	for _, path := range []string{"day", "local", "at"} {
		if len(e.found(t, []query.Filter{{Field: path, Op: query.Lt, Values: []string{"0001-01-01"}}})) > 0 {
			return
		}
	}
	t.Log("the server does not index years BC, so documents with one are not compared")
	o.docs = slices.DeleteFunc(o.docs, func(doc views.Document) bool { return bytes.Contains(doc.Body, []byte(` BC"`)) })
}

// condition returns a random condition on a field. It may not fit the field's type.
func (o *oddThings) condition(path string) query.Filter {
	ops := []query.Op{query.In, query.In, query.In, query.Gt, query.Gte, query.Lt, query.Lte, query.Exists, query.Prefix}
	f := query.Filter{Field: path, Op: pick(o.random, ops), Not: o.random.IntN(4) == 0}
	if f.Op != query.Exists {
		f.Values = []string{pick(o.random, o.asked(path))}
	}
	for f.Op == query.In && o.random.IntN(2) == 0 {
		f.Values = append(f.Values, pick(o.random, o.asked(path)))
	}
	return f
}

func (o *oddThings) rules(t *testing.T, e Engine) {
	paths := []string{"word", "note", "mail", "mood", "uid", "flag", "small", "big", "tags", "counts", "owners", "parent.mail", "children.mood", "children.counts"}
	compared := 0
	for range o.rounds / 5 {
		var rows []string
		claims := map[string]any{}
		for i, at := range o.random.Perm(len(paths))[:1+o.random.IntN(3)] {
			asked := o.asked(paths[at])
			claims[fmt.Sprint("c", i)] = []any{pick(o.random, asked), pick(o.random, asked), pick(o.random, asked)}
			rows = append(rows, fmt.Sprintf("%s: user.c%d", paths[at], i))
		}
		if outer := o.random.IntN(2); len(rows) > 2 {
			rows = append(rows[:outer], "any: [{"+strings.Join(rows[outer:], "}, {")+"}]")
		}
		defs, err := views.Parse("things.yaml", fmt.Appendf(nil, "%saccess: [{rule: r, rows: {%s}, fields: all}]", things, strings.Join(rows, ", ")))
		must(t, err)
		grant, ok := rules.New(defs[0].Rules()).Grant(o.view, claims)
		if !ok || grant.Empty() != nil { // a claim has no value
			continue
		}
		filters := grant.Filters()
		compared++
		o.wantSelected(t, filters, query.Leaves(filters...)[0].Field, grant.Matches, e.found(t, filters))
	}
	if compared < o.rounds/20 {
		t.Errorf("only %d rules have applied", compared)
	}
}

// found returns the ids that a search finds.
func (e Engine) found(t *testing.T, filters []query.Filter) (ids []string) {
	t.Helper()
	result, err := e.Searcher.Search(t.Context(), query.Query{Filters: slices.Clone(filters), Size: thingsCount, SinglePage: true})
	if err != nil {
		t.Fatalf("%.80q: %v", filters, err)
	}
	for _, hit := range result.Hits {
		ids = append(ids, hit.ID)
	}
	return ids
}

// wantSelected checks that exactly the found documents match. A failure shows the values at a path.
func (o *oddThings) wantSelected(t *testing.T, query any, path string, matches func([]byte) bool, found []string) {
	t.Helper()
	for _, doc := range o.docs {
		if want := slices.Contains(found, doc.ID); matches(doc.Body) != want {
			t.Errorf("%.80q: document %s with %.60q: the sink finds it: %t", query, doc.ID, valuesAt(doc, strings.TrimSuffix(path, ".keyword")), want)
			return
		}
	}
}

// wantEqualities checks that the hub, which indexes a subscription by an equality, offers it every matching document.
func (o *oddThings) wantEqualities(t *testing.T, query any, f *live.Filter) {
	t.Helper()
	for _, doc := range o.docs {
		for _, e := range f.Equalities() {
			has := func(value string) bool { return slices.Contains(e.Values, value) }
			if f.Matches(doc.Body) && !slices.ContainsFunc(valuesAt(doc, e.Field), has) {
				t.Errorf("%.80q: document %s matches, but its %s has none of %.60q", query, doc.ID, e.Field, e.Values)
			}
		}
	}
}

func valuesAt(doc views.Document, path string) (values []string) {
	live.EachValue(doc.Body, path, func(value []byte) { values = append(values, string(value)) })
	return values
}

// Lookup is the method of a sink that reads a page of a lookup. It returns the ids of the page.
type Lookup func(ctx context.Context, lookup, value string, limit int) (ids []string, err error)

// RunLookups checks that the filter of a live lookup selects what the sink finds. open returns an empty store.
func RunLookups(t *testing.T, open func(t *testing.T, view *views.View) (sink.Store, Lookup)) {
	o := newOddThings(t)
	store, lookUp := open(t, o.view)
	fill(t, store, o.view.Hash(), o.docs)
	hits := 0
	for range o.rounds {
		lookup, like := pick(o.random, o.view.Cache().Lookups), pick(o.random, o.docs)
		values := make([]string, len(lookup.Fields))
		for i, path := range lookup.Fields {
			choices := valuesAt(like, path)
			if len(choices) == 0 || o.random.IntN(4) == 0 {
				choices = o.asked(path)
			}
			values[i] = cmp.Or(pick(o.random, choices), "x") // the API refuses an empty value
		}
		f, err := live.FilterOfLookup(o.view, lookup, values)
		must(t, err)
		found, err := lookUp(t.Context(), lookup.Name(), lookup.Value(values...), thingsCount)
		must(t, err)
		hits += len(found)
		query := slices.Concat(lookup.Fields, values)
		o.wantSelected(t, query, lookup.Fields[0], f.Matches, found)
		o.wantEqualities(t, query, f)
	}
	if hits < o.rounds {
		t.Errorf("%d lookups have found only %d documents", o.rounds, hits)
	}
}
