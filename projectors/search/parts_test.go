package search_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
	"github.com/lanternist/lanternist/views/typed"
)

// The functions has and compares state in SQL what ~ and a comparison with a number mean.
const contactsScript = `CREATE FUNCTION pick(VARIADIC text[]) RETURNS text VOLATILE RETURN $1[floor(random() * (cardinality($1) + 1))::int];
CREATE FUNCTION piece() RETURNS text VOLATILE RETURN pick('Globex', 'obe', 'bex', 'Émile', 'emi', '50%', 'a_b', 'a*b', 'axb', 'c\d', '"', ' ', 'Жук', 'ЖУ',
  'イヤホン', 'ワイ', '手机', '🍕', '', 'x@y.org');
CREATE FUNCTION phrase() RETURNS text VOLATILE RETURN piece() || concat(piece(), piece());
CREATE FUNCTION scalar() RETURNS jsonb VOLATILE RETURN pick('9', '9.0', '10', '2', '-3', '-20', '-3.5', '0', '0.05', '9.5', '100', '9007199254740993',
  '9007199254740992', '1e30', '-1e30', '1e400', '1e-30', '"9"', '"10"', '"2026-01-31"', '"skipped"', '""', 'true', 'null')::jsonb;
CREATE FUNCTION answers() RETURNS jsonb VOLATILE RETURN CASE WHEN random() < 0.9 THEN jsonb_build_object('score', scalar(),
  'page', jsonb_build_object('all', jsonb_build_array(scalar(), scalar())), 'n', pick('1', '2.5', '10', '-4')::numeric,
  'twice', jsonb_build_array(pick('5', '7')::int, 5, '5'::text)) END;
CREATE TABLE contacts AS SELECT id, phrase() AS name, phrase() AS email, ARRAY[phrase(), piece()] AS tags, answers() AS data FROM generate_series(100, 219) AS id;
UPDATE contacts SET name = repeat('pad ', 10000) || name, email = repeat('長', 12000) || email WHERE id < 103;
CREATE TABLE calls AS SELECT id, 100 + floor(random() * 120)::int AS contact_id, phrase() AS topic, pick('1', '2')::int AS line, answers() AS data
  FROM generate_series(1, 200) AS id;
CREATE FUNCTION plain(text) RETURNS text RETURN translate($1, 'Éé', 'Ee');
CREATE FUNCTION has(text, text) RETURNS bool RETURN plain($1) COLLATE "en-x-icu" ILIKE '%' || regexp_replace(plain($2), '[\\%_]', '\\\&', 'g') || '%';
CREATE FUNCTION at(jsonb, text) RETURNS TABLE (number numeric, text text) LANGUAGE sql AS $$
  SELECT CASE jsonb_typeof(v) WHEN 'number' THEN v::numeric END, v #>> '{}' FROM jsonb_path_query($1, ('$.' || $2 || '[*]')::jsonpath) AS v $$;
CREATE FUNCTION compares(jsonb, text, op text, bound text) RETURNS bool RETURN (SELECT CASE
  WHEN op = ':' THEN bool_or(number = bound::numeric OR text = bound)
  ELSE coalesce(bool_or(CASE sign(number - bound::numeric) WHEN 1 THEN op ^@ '>' WHEN -1 THEN op ^@ '<' WHEN 0 THEN op LIKE '_=' END),
    bool_or(CASE WHEN text COLLATE "C" > bound THEN op ^@ '>' WHEN text COLLATE "C" < bound THEN op ^@ '<' WHEN text = bound THEN op LIKE '_=' END)
      FILTER (WHERE text ~ '^[0-9-]')) END FROM at($1, $2))`

const contactsDocuments = `SELECT id::text, (to_jsonb(c) || jsonb_build_object('calls', ARRAY(
  SELECT to_jsonb(l) - 'id' - 'contact_id' FROM calls AS l WHERE contact_id = c.id)))::text FROM contacts AS c ORDER BY id`

func contactsView(t *testing.T, sections string) *views.View {
	t.Helper()
	text := func(name string) row.Column { return sinktest.Column(name, "text", row.String) }
	integer := func(name string) row.Column { return sinktest.Column(name, "integer", row.Int) }
	data, tags := sinktest.Column("data", "jsonb", row.JSON), row.Column{Name: "tags", Type: row.Type{Name: "text[]", Class: row.Array, Elem: new(text("").Type)}}
	return sinktest.Compile(t, `
view: contacts
from: public.contacts
fields: {id: , name: , email: {as: keyword}, tags: , data: {as: flattened},
  calls: {many: public.calls, on: {contact_id: id}, fields: {topic: , line: , data: {as: flattened}}}}
search: {settings: {number_of_shards: 3}, mappings: {calls: {type: nested}}}
`+sections,
		&row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "contacts", Key: []int{0}, Identity: 'd',
			Columns: []row.Column{integer("id"), text("name"), text("email"), tags, data}},
		&row.Schema{ID: 2, Version: 1, OID: 103, Namespace: "public", Name: "calls", Key: []int{0}, Identity: 'd',
			Columns: []row.Column{integer("id"), integer("contact_id"), text("topic"), integer("line"), data}})
}

// contacts has the same rows in a table and in an engine.
type contacts struct {
	*testing.T
	random *rand.Rand
	conn   *pgx.Conn
	view   *views.View
	engine sinktest.Engine
	docs   []idAndBody
}

// condition is a filter and its SQL.
type condition struct{ filter, sql string }

func (c *contacts) part(field, column string) condition {
	text := []rune(choose(c.random, "GLOBEX", "lobexobe", "obebex", "émi", "Emile", "50%", "0%a", "a_b", "a*b", `c\d"`, "x @", "жукжу", "イヤホンワイ", "手机🍕", "@y.o", "長glo", "d Émi"))
	from := c.random.IntN(len(text))
	value := string(text[from : from+c.random.IntN(len(text)-from+1)])
	return condition{query.Filter{Field: field, Op: query.Contains, Values: []string{value}}.String(), fmt.Sprintf("has(%s, '%s')", column, value)}
}

func (c *contacts) comparison(column string) condition {
	path, op := choose(c.random, "score", "score", "page.all", "missing"), choose(c.random, ":", ">", ">=", "<", "<=")
	bound := choose(c.random, "9", "9.00", "10", "-3", "-3.25", "0", "-0", ".05", "2026", "9007199254740993", "1e30", "1e399", "-1e2", "1e-31")
	return condition{"data." + path + op + bound, fmt.Sprintf("compares(%s, '%s', '%s', '%s')", column, path, op, bound)}
}

func (c *contacts) signed(one condition) condition {
	if c.random.IntN(4) == 0 {
		return condition{"-" + one.filter, "(" + one.sql + ") IS NOT TRUE"}
	}
	return one
}

func (c *contacts) ofCall() condition {
	return choose(c.random, c.part("topic", "topic"), c.comparison("l.data"), condition{"line:1", "line = 1"})
}

func (c *contacts) leaf() condition {
	const anyCall = "EXISTS (SELECT FROM calls AS l WHERE contact_id = c.id AND %s)"
	tag, call, other := c.part("tags", "tag"), c.ofCall(), c.signed(c.ofCall())
	return c.signed(choose(c.random, c.part("name", "name"), c.part("email", "email"), c.comparison("c.data"), c.comparison("c.data"),
		condition{tag.filter, "EXISTS (SELECT FROM unnest(tags) AS tag WHERE " + tag.sql + ")"},
		condition{"(calls." + call.filter + " | id:0)", fmt.Sprintf(anyCall, call.sql)},
		condition{"calls{" + call.filter + " " + other.filter + "}", fmt.Sprintf(anyCall, call.sql+" AND "+other.sql)}))
}

func (c *contacts) column(sql string) []string {
	c.Helper()
	var list []string
	for _, r := range selectAll[struct{ Text string }](c.T, c.conn, sql) {
		list = append(list, r.Text)
	}
	return list
}

func (c *contacts) parse(expression string) []query.Filter {
	c.Helper()
	filters, err := query.ParseFilters(expression)
	if err != nil {
		c.Fatal(err)
	}
	return filters
}

// find returns the ids of all pages, and the first result.
func (c *contacts) find(q query.Query) (ids []string, first *query.Result) {
	c.Helper()
	for {
		result, err := c.engine.Searcher.Search(c.Context(), q)
		if err != nil {
			c.Fatalf("%v %v: %v", q.Filters, q.Sort, err)
		}
		if first == nil {
			first = result
		}
		for _, hit := range result.Hits {
			ids = append(ids, hit.ID)
		}
		if q.Cursor = result.Cursor; q.Cursor == "" {
			return ids, first
		}
	}
}

func (c *contacts) want(what, got, want any) {
	c.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		c.Errorf("%v:\n got %v\nwant %v", what, got, want)
	}
}

func everyField(string) bool { return true }

func (c *contacts) filters() {
	for i := range 250 {
		a, b := c.leaf(), c.leaf()
		one := choose(c.random, a, a, c.signed(condition{"(" + a.filter + " | " + b.filter + ")", a.sql + " OR " + b.sql}))
		q := query.Query{Filters: c.parse(one.filter), Sort: []query.Sort{{Field: "id"}}, Size: 200, SinglePage: true}
		if i%3 == 0 {
			q.Restriction = &query.Restriction{Visible: everyField}
		}
		got, result := c.find(q)
		want := c.column("SELECT id::text FROM contacts AS c WHERE " + one.sql + " ORDER BY id")
		c.want(one.filter, fmt.Sprint(got, result.Notes), fmt.Sprint(want, []string{}))
		if strings.Contains(one.filter, "calls") || strings.Contains(one.filter, "data.") {
			continue // a live query refuses nested lists and paths in JSON
		}
		live, err := live.CompileFilter(c.view, choose(c.random, live.Postgres, live.Elasticsearch), q.Filters, nil)
		if err != nil {
			c.Fatal(err)
		}
		got = nil
		for _, d := range c.docs {
			if live.Matches(d.Body) {
				got = append(got, d.ID)
			}
		}
		c.want("live "+one.filter, got, want)
	}
}

// sorts compares the first number of each hit. Documents without one come last.
func (c *contacts) sorts() {
	for _, s := range []struct{ filter, field, values string }{
		{"", "data.score", "at(c.data, 'score')"},
		{"", "data.page.all", "at(c.data, 'page.all')"},
		{"", "calls.data.score", "calls AS l, at(l.data, 'score') WHERE contact_id = c.id"},
		{"calls.line:1", "calls.data.score", "calls AS l, at(l.data, 'score') WHERE contact_id = c.id AND line = 1"},
	} {
		for first, direction := range map[string]string{"min": "ASC", "max": "DESC"} {
			q := query.Query{Filters: c.parse(s.filter), Sort: []query.Sort{{Field: s.field, Descending: first == "max"}}, Size: 25}
			q.Restriction = choose(c.random, nil, &query.Restriction{Visible: everyField})
			ids, result := c.find(q)
			c.want(s.field+" hits", len(slices.Compact(slices.Sorted(slices.Values(ids)))), result.Total)
			numbers := fmt.Sprintf(`SELECT coalesce(trim_scale(v)::text, 'none') FROM (SELECT n, (SELECT %s(number) FROM %s) AS v FROM contacts AS c
JOIN unnest('{%s}'::int[]) WITH ORDINALITY AS hits (id, n) USING (id)) AS t ORDER BY `, first, s.values, strings.Join(ids, ","))
			c.want(q.Sort, c.column(numbers+"n"), c.column(numbers+"v "+direction+" NULLS LAST"))
		}
	}
}

func statsText(s query.Stats) string { return fmt.Sprint(s.Count, s.Min, s.Max, s.Sum) }

func (c *contacts) summaries() {
	const stats = "concat_ws(' ', count(number), coalesce(min(number), 0)::float8, coalesce(max(number), 0)::float8, coalesce(sum(number), 0)::float8)"
	for _, path := range []string{"n", "twice", "missing"} {
		one := c.leaf()
		rows := fmt.Sprintf(" FROM contacts AS c LEFT JOIN at(c.data, '%s') ON true WHERE %s", path, one.sql)
		_, result := c.find(query.Query{Filters: c.parse(one.filter), NoHits: true, Stats: []string{"data." + path}})
		c.want(path+" of "+one.filter, statsText(result.Stats[0]), c.column("SELECT " + stats + rows)[0])
	}
	for _, g := range []struct{ key, order, field, sql string }{
		{"id", "-sum(data.twice)", "data.twice", "contacts AS c LEFT JOIN at(data, 'twice') ON true GROUP BY id ORDER BY sum(number) DESC NULLS LAST, id"},
		{"id", "key", "calls.data.n", "contacts AS c LEFT JOIN (calls CROSS JOIN at(calls.data, 'n')) ON contact_id = c.id GROUP BY c.id ORDER BY c.id"},
		{"calls.line", "key", "calls.data.n", "calls LEFT JOIN at(data, 'n') ON true GROUP BY line ORDER BY line"},
	} {
		grouping, err := query.ParseGrouping(g.key, g.order, []string{g.field}, 30)
		if err != nil {
			c.Fatal(err)
		}
		_, result := c.find(query.Query{NoHits: true, Grouping: grouping})
		var got []string
		for _, group := range result.Grouped.Groups {
			got = append(got, statsText(group.Stats[0]))
		}
		c.want(g.field+" by "+g.key, got, c.column("SELECT "+stats+" FROM "+g.sql+" LIMIT 30"))
	}
	for _, r := range [][3]string{
		{"", "data.page.all", "at(c.data, 'page.all') WHERE true"},
		{"", "calls.data.score", "calls AS l, at(l.data, 'score') WHERE contact_id = c.id"},
		{"calls.line:2", "calls.data.score", "calls AS l, at(l.data, 'score') WHERE contact_id = c.id AND line = 2"},
	} {
		_, result := c.find(query.Query{Filters: c.parse(r[0]), NoHits: true, Ranges: []query.Ranges{{Field: r[1], Bounds: []string{"-3", "9", "10"}}}})
		c.want(r, result.Ranges[0].Counts, c.column(`SELECT (SELECT count(*) FROM contacts AS c WHERE EXISTS (SELECT FROM `+r[2]+` AND number <@ part))::text
FROM unnest('{"(,-3)","[-3,9)","[9,10)","[10,)"}'::numrange[]) AS part`))
	}
}

// countedPaths compares facets, groups and the order of texts on paths.
func (c *contacts) countedPaths() {
	for _, p := range [][3]string{
		{"", "data.n", "contacts AS c LEFT JOIN at(data, 'n') ON true"},
		{"", "data.twice", "contacts AS c LEFT JOIN at(data, 'twice') ON text IS NOT NULL"},
		{"", "calls.data.n", "contacts AS c JOIN calls ON contact_id = c.id LEFT JOIN at(calls.data, 'n') ON true"},
		{"calls.line:1", "calls.data.n", "contacts AS c JOIN calls ON contact_id = c.id AND line = 1 LEFT JOIN at(calls.data, 'n') ON true"},
	} {
		groups := &query.Grouping{Keys: []query.GroupKey{{Field: p[1]}}, Order: query.GroupOrder{By: query.ByKey}}
		_, result := c.find(query.Query{Filters: c.parse(p[0]), NoHits: true, Facets: []string{p[1]}, Grouping: groups})
		var grouped, counted []string
		for _, group := range result.Grouped.Groups {
			grouped = append(grouped, fmt.Sprintf("%s %d", group.Key[0], group.Count))
		}
		for _, bucket := range result.Facets[0].Buckets {
			counted = append(counted, fmt.Sprintf("%s %d", bucket.Value, bucket.Count))
		}
		sql := "SELECT coalesce(to_json(text)::text, 'null') || ' ' || count(DISTINCT c.id) FROM " + p[2] + " GROUP BY text "
		c.want(p, grouped, c.column(sql+"ORDER BY text::numeric"))
		c.want(p, counted, c.column(sql+`HAVING text IS NOT NULL ORDER BY count(DISTINCT c.id) DESC, text COLLATE "C"`))
	}
	ids, _ := c.find(query.Query{Filters: c.parse(`data.score:skipped,true,2026-01-31`), Sort: []query.Sort{{Field: "data.score"}, {Field: "id"}}, Size: 7})
	c.want("the order of texts", ids, c.column(`SELECT id::text FROM contacts WHERE data ->> 'score' IN ('skipped', 'true', '2026-01-31')
ORDER BY data ->> 'score' COLLATE "C", id`))
}

// compareParts compares ~ and the numbers in JSON with SQL.
func compareParts(t *testing.T, open func(*testing.T, *views.View) sinktest.Engine) {
	t.Helper()
	seed := testplan.Seed(t)
	c := &contacts{T: t, random: rand.New(rand.NewPCG(seed, 0)), conn: devstack.Postgres(t).Conn(t.Context())}
	if _, err := c.conn.Exec(t.Context(), fmt.Sprintf("SELECT setseed(%d / 1e6); %s", seed%1e6, contactsScript)); err != nil {
		t.Fatal(err)
	}
	c.view = contactsView(t, "contains: [name, email, tags, calls.topic]\naccess: prepared\n"+choose(c.random, "", "postgres: {indexes: [data]}"))
	c.engine, c.docs = open(t, c.view), selectAll[idAndBody](t, c.conn, contactsDocuments)
	publish(t, c.engine, c.view, c.docs)
	_, all := c.find(query.Query{Size: 200, Sort: []query.Sort{{Field: "id"}}})
	for i, hit := range all.Hits {
		if !bytes.Equal(hit.Source, c.docs[i].Body) {
			t.Fatalf("document %s has changed: %.500s", hit.ID, hit.Source)
		}
	}
	c.filters()
	c.sorts()
	c.summaries()
	c.countedPaths()
}

func TestPartsAndNumbersEqualSQL(t *testing.T) {
	t.Run("postgres", func(t *testing.T) { compareParts(t, inPostgres) })
	t.Run("elasticsearch", func(t *testing.T) { compareParts(t, engineOf(open)) })
}

// findParts checks the parts of words in a typed text.
func findParts(t *testing.T, open func(*testing.T, *views.View) sinktest.Engine) {
	t.Helper()
	c := &contacts{T: t, view: contactsView(t, "contains: [name, email]\naccess: prepared\ntext: {language: german, fields: {name: 3, email: 1, tags: 1}}")}
	for id, body := range []string{
		`"name":"Kinderfahrrad rot"`, `"tags":["ein altes Fahrrad"]`, `"tags":["Fahrradhelm"]`, `"tags":["Damenfahrrad"]`, `"email":"herrenfahrräder@globex.com"`,
		`"name":"ワイヤレスイヤホン RS2548X"`, `"name":"RS2549 X1548"`,
	} {
		c.docs = append(c.docs, idAndBody{fmt.Sprint(id), fmt.Appendf(nil, `{"id":%d,%s}`, id, body)})
	}
	c.engine = open(t, c.view)
	publish(t, c.engine, c.view, c.docs)
	box := searchbox.Box{Engine: c.engine.Searcher.Search}
	withoutEmail := &query.Restriction{Visible: func(path string) bool { return path != "email" }}
	for _, s := range []struct {
		text, want string
		query      query.Query
	}{
		{text: "fahrrad ", want: "1 0:Kinderfahrrad 4:herrenfahrräder"},
		{text: "fahrrad", want: "1 2 0:Kinderfahrrad 4:herrenfahrräder"},
		{text: "fahrrad", want: "1 2 0:Kinderfahrrad 4:herrenfahrräder", query: query.Query{Restriction: &query.Restriction{Visible: everyField}}},
		{text: "fahrrad", want: "1 2 0:Kinderfahrrad", query: query.Query{Restriction: withoutEmail}},
		{text: "fahrrad", want: "4:herrenfahrräder", query: query.Query{In: []string{"email"}}},
		{text: "fahrrad", want: "1 2", query: query.Query{In: []string{"tags"}}},
		{text: "kinder rot", want: "0:Kinderfahrrad"},
		{text: "イヤホン", want: "5:ワイヤレスイヤホン"}, {text: "ホン", want: "5:ワイヤレスイヤホン"}, {text: "2548 ", want: "5:RS2548X"},
		{text: "obex", want: "4:globex"}, {text: "obex", query: query.Query{Restriction: withoutEmail}}, {text: "ob "},
	} {
		s.query.Typed, s.query.Highlight = &typed.Input{Text: s.text, Prefix: true}, true
		answer, err := box.Search(t.Context(), searchbox.Request{Query: s.query})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, hit := range answer.Hits {
			if _, marked, ok := strings.Cut(fmt.Sprint(hit.Highlight["name"], hit.Highlight["email"]), "<em>"); ok {
				hit.ID += ":" + marked[:strings.Index(marked, "<")]
			}
			got = append(got, hit.ID)
		}
		c.want(fmt.Sprintf("%q %+v", s.text, s.query), strings.Join(got, " ")+answer.Corrected, s.want)
	}
	for expression, fix := range map[string]string{"tags~ad": `"contains: [tags]"`, "data.name~ad": "a field with cel", "name~a:b": `name~"a:b"`} {
		_, err := c.engine.Searcher.Search(t.Context(), query.Query{Filters: c.parse(expression)})
		if !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), fix) {
			t.Errorf("%s: %v; want a refusal with %s", expression, err, fix)
		}
	}
}

func TestPartsInText(t *testing.T) {
	t.Run("postgres", func(t *testing.T) { findParts(t, inPostgres) })
	t.Run("elasticsearch", func(t *testing.T) { findParts(t, engineOf(open)) })
}
