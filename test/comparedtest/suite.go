// Package comparedtest checks that the filters, sorts and rules of a view give the results of
// Postgres, in a search engine and in live queries.
package comparedtest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

const (
	rows       = 40
	definition = `
view: things
from: public.things
fields:
  id:
  span:
  name:
  plain:
  title:
  mail:
  login: {as: keyword}
  code:
  priority:
  lasts:
  host:
  opens:
  calls:
  uid:
  names:
  mails:
  priorities:
  words: {column: name, as: text}
search: {}
alphabetical: {title: sv}
postgres: {indexes: [name, [mail, lasts], mails]}
`
)

// Sink is the engine that the suite tests.
type Sink struct {
	Engine live.Engine
	// Open returns an empty store.
	Open func(t *testing.T, view *views.View) sinktest.Engine
	// Redefined returns a store of the same documents with another definition.
	Redefined func(e sinktest.Engine, view *views.View) sinktest.Engine
}

// suite has the same rows in a table and in a sink.
type suite struct {
	Sink
	random *rand.Rand
	conn   *pgx.Conn
	view   *views.View
	engine sinktest.Engine
	docs   []views.Document
}

// Run runs the suite. LANTERNIST_SEED repeats its rows and queries.
func Run(t *testing.T, sink Sink) {
	s := &suite{Sink: sink, random: rand.New(rand.NewPCG(testplan.Seed(t), 0)), conn: devstack.Postgres(t).Conn(t.Context())}
	s.view = compile(t, schema("low\x00high\x00urgent\x00"))
	s.engine = sink.Open(t, s.view)
	s.fill(t)
	s.newLabel(t)
	t.Run("documents", s.documents)
	t.Run("sorts", s.sorts)
	t.Run("filters", s.filters)
	t.Run("rules", s.rules)
	t.Run("refused", s.refused)
	t.Run("other collation", s.otherCollation)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func compile(t *testing.T, table *row.Schema) *views.View {
	t.Helper()
	return sinktest.Compile(t, definition+"access: prepared", table)
}

// fill creates the table, and makes documents of its rows.
func (s *suite) fill(t *testing.T) {
	script := types + "; CREATE TABLE things (id integer, span numrange"
	for _, c := range columns {
		script += ", " + c.name + " " + c.declared
	}
	for i := range rows {
		script += fmt.Sprintf("); INSERT INTO things VALUES (%d, '[1,%[1]d)'", 100+i)
		for _, c := range columns {
			script += ", " + c.value(s.random)
		}
	}
	_, err := s.conn.Exec(t.Context(), script+")")
	must(t, err)
	for i, body := range s.column(t, "SELECT row_to_json(t)::text FROM (SELECT *, name AS words FROM things) AS t ORDER BY id") {
		s.docs = append(s.docs, views.Document{ID: strconv.Itoa(100 + i), Body: []byte(body)})
	}
}

// column returns the texts that a statement selects.
func (s *suite) column(t *testing.T, sql string) []string {
	t.Helper()
	found, err := s.conn.Query(t.Context(), sql)
	must(t, err)
	texts, err := pgx.CollectRows(found, pgx.RowTo[string])
	must(t, err)
	return texts
}

// found returns the ids on all pages of a query.
func (s *suite) found(t *testing.T, q query.Query) (ids []string) {
	t.Helper()
	for {
		result, err := s.engine.Searcher.Search(t.Context(), q)
		if err != nil {
			t.Fatalf("%.80q %v: %v", q.Filters, q.Sort, err)
		}
		for _, hit := range result.Hits {
			ids = append(ids, hit.ID)
		}
		if q.Cursor = result.Cursor; q.Cursor == "" || len(ids) > rows {
			return ids
		}
	}
}

func (s *suite) matching(matches func(document []byte) bool) (ids []string) {
	for _, doc := range s.docs {
		if matches(doc.Body) {
			ids = append(ids, doc.ID)
		}
	}
	return ids
}

func want(t *testing.T, what string, got, wanted []string) {
	t.Helper()
	if !slices.Equal(got, wanted) {
		t.Errorf("%.200s:\n got %s\nwant %s", what, got, wanted)
	}
}

func everything(string) bool { return true }

// newLabel writes the documents. Those with the label "normal" come after the generation has got a definition with it.
func (s *suite) newLabel(t *testing.T) {
	info := sink.Info{Number: 1, Hash: s.view.Hash(), Epoch: "7-1"}
	g, err := s.engine.Store.Create(t.Context(), info)
	must(t, err)
	write := func(g sink.Generation, docs []views.Document) {
		failures, err := g.Write(t.Context(), 5, docs)
		if must(t, err); len(failures) > 0 {
			t.Fatal(failures[0].Err)
		}
		must(t, s.engine.Store.Promote(t.Context(), 1))
	}
	write(g, slices.DeleteFunc(slices.Clone(s.docs), func(d views.Document) bool { return strings.Contains(string(d.Body), "normal") }))
	q := query.Query{Sort: []query.Sort{{Field: "priority"}}, Size: 2}
	first, err := s.engine.Searcher.Search(t.Context(), q)
	must(t, err)

	earlier := s.engine
	s.view = compile(t, schema(priority.Labels))
	s.engine = s.Redefined(earlier, s.view)
	store := s.engine.Store
	if !store.Fits(earlier.Store) {
		t.Error("a new label must keep the generation")
	}
	must(t, store.Relabel(t.Context(), earlier.Store, info))
	later := slices.DeleteFunc(slices.Clone(s.docs), func(d views.Document) bool { return !strings.Contains(string(d.Body), "normal") })
	write(g, later[:len(later)/2])
	g, err = s.engine.Store.Open(t.Context(), 1)
	must(t, err)
	write(g, later[len(later)/2:])
	q.Cursor = first.Cursor
	if _, err := s.engine.Searcher.Search(t.Context(), q); !errors.Is(err, query.ErrCursorExpired) {
		t.Errorf("a cursor of the earlier labels: %v", err)
	}
}

func (s *suite) otherCollation(t *testing.T) {
	table := schema(priority.Labels)
	table.Columns[table.Column("name")].Type.Collation.Locale = "sv"
	other := compile(t, table)
	if s.Redefined(s.engine, other).Store.Fits(s.engine.Store) {
		t.Error("another collation must need a new generation")
	}
}

// documents checks that readers get no keys.
func (s *suite) documents(t *testing.T) {
	result, err := s.engine.Searcher.Search(t.Context(), query.Query{Sort: []query.Sort{{Field: "id"}}, Size: rows, SinglePage: true})
	must(t, err)
	for i, doc := range s.docs {
		hit, _, err := s.engine.Searcher.Get(t.Context(), doc.ID)
		must(t, err)
		want(t, doc.ID, []string{string(hit.Source), string(result.Hits[i].Source)}, []string{string(doc.Body), string(doc.Body)})
	}
}

func (s *suite) sorts(t *testing.T) {
	for _, c := range columns {
		for _, direction := range []string{"ASC", "DESC"} {
			q := query.Query{Sort: []query.Sort{{Field: c.name, Descending: direction == "DESC"}}, Size: 15}
			tie := "id"
			if s.random.IntN(2) == 0 {
				q.Sort = append(q.Sort, query.Sort{Field: "id"})
			} else { // such an order ends with the id
				q.Restriction, tie = &query.Restriction{Visible: everything}, "id "+direction
			}
			wanted := s.column(t, "SELECT id::text FROM things ORDER BY "+c.sorted(direction)+", "+tie)
			want(t, c.name+" "+direction, s.found(t, q), wanted)
			want(t, "live "+c.name+" "+direction, s.inLiveOrder(t, q.Sort), wanted)
		}
	}
}

// inLiveOrder returns the ids as a live query sorts them.
func (s *suite) inLiveOrder(t *testing.T, sorts []query.Sort) []string {
	order, err := live.CompileOrder(s.view, s.Engine, sorts, nil)
	must(t, err)
	ids, keys := make([]string, len(s.docs)), map[string]string{}
	for i, doc := range s.docs {
		ids[i], keys[doc.ID] = doc.ID, order.Key(doc.ID, doc.Body)
	}
	slices.SortFunc(ids, func(a, b string) int { return strings.Compare(keys[a], keys[b]) })
	return ids
}

var operators = []string{query.In: "=", query.Gt: ">", query.Gte: ">=", query.Lt: "<", query.Lte: "<="}

func (s *suite) filters(t *testing.T) {
	beyondKey := query.Query{Filters: []query.Filter{{Field: "name", Op: query.Gt, Values: []string{long[:150]}}}}
	if _, err := s.engine.Searcher.Search(t.Context(), beyondKey); !errors.Is(err, query.ErrBadQuery) {
		t.Errorf("a bound that is longer than the keys: %v", err)
	}
	for _, c := range columns {
		for _, op := range []query.Op{query.In, query.In, query.In, query.Gt, query.Gte, query.Lt, query.Lte} {
			value := c.literal(s.random)
			// Long texts with the same beginning have no order, and Elasticsearch does not index a long one as it is.
			for len(value) > 100 && (op != query.In || c.typ.Element().Collation == english.Collation) {
				value = c.literal(s.random)
			}
			f := query.Filter{Field: c.name, Op: op, Values: []string{value}, Not: s.random.IntN(4) == 0}
			wanted := s.column(t, fmt.Sprintf("SELECT id::text FROM things WHERE %s <> %t ORDER BY id", c.holds(operators[op]+" "+quote(value)), f.Not))
			found := s.found(t, query.Query{Filters: []query.Filter{f}, Size: rows, SinglePage: true})
			want(t, f.String(), slices.Sorted(slices.Values(found)), wanted)
			live, err := live.CompileFilter(s.view, s.Engine, []query.Filter{f}, nil)
			must(t, err)
			want(t, "live "+f.String(), s.matching(live.Matches), wanted)
			if len(live.Equalities()) > 0 && (c.name == "mail" || c.name == "lasts") {
				t.Errorf("%s: equal values are taken to have one text", c.name)
			}
		}
	}
}

func (s *suite) rules(t *testing.T) {
	for _, test := range [][2]string{
		{"mail", "ANN@x.org"}, {"mails", "Bob@X.org"}, {"login", "ÉMILE"}, {"code", "ab "}, {"name", "APPLE"}, {"priority", "normal"},
	} {
		c, claim := columns[slices.IndexFunc(columns, func(c column) bool { return c.name == test[0] })], map[string]any{"c": test[1]}
		set := rules.New([]views.Rule{{Name: "r", Rows: []views.RuleRow{{Field: c.name, Expression: "user.c"}}, Fields: []string{"id"}}})
		grant, _ := set.Grant(s.view, claim)
		wanted := s.column(t, "SELECT id::text FROM things WHERE "+c.holds("= "+quote(test[1]))+" ORDER BY id")
		want(t, "rule on "+c.name, s.matching(grant.Matches), wanted)
		if values := grant.Conditions()[0].Values; c.name == "code" && values[0] != "ab  " {
			t.Errorf("the rule has %q, and lookups have padded values", values)
		}
		restriction := &query.Restriction{Visible: grant.Visible, Conditions: []query.Filter{{Field: c.name, Values: grant.Conditions()[0].Values}}}
		want(t, "search by a rule on "+c.name, s.found(t, query.Query{Restriction: restriction}), wanted)
		_, err := s.engine.Searcher.Search(t.Context(), query.Query{Restriction: restriction, Sort: []query.Sort{{Field: c.name}}})
		if err == nil || !strings.HasSuffix(err.Error(), fmt.Sprintf("the view has no field %q; it has id", c.name)) {
			t.Errorf("a sort by the hidden field %s: %v", c.name, err)
		}
	}
}

func (s *suite) refused(t *testing.T) {
	for _, test := range [][3]string{
		{"", "span", "cannot be sorted as in SQL: type numrange"},
		{"span>a", "", "cannot be compared as in SQL: type numrange"},
		{"span:a", "", "can be equal and look different"},
		{"", "words", "indexed for full text only"},
		{"priority>hihg", "", `"hihg" is not a label`},
		{"host:nowhere", "", "is not a value of type inet"},
	} {
		filters, err := query.ParseFilters(test[0])
		must(t, err)
		sorts, err := query.ParseSort(test[1])
		must(t, err)
		_, err = s.engine.Searcher.Search(t.Context(), query.Query{Filters: filters, Sort: sorts})
		if !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), test[2]) {
			t.Errorf("%q: %v", test, err)
		}
	}
}
