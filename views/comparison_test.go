package views

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	celtypes "cel.dev/cel-go/common/types"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
)

var ignoringCase = row.Collation{Locale: "und-u-ks-level2", ICU: true, Nondeterministic: true}

// comparedType is a type in SQL and in the catalog. Types with the same values are joined to each other.
type comparedType struct {
	sql    string
	typ    row.Type
	values string
}

func comparedTypes() []comparedType {
	const (
		texts     = `'ab', 'AB', 'ab ', 'Äb', 'äb', E'a\u0308b', 'abab', 'b', ''`
		numbers   = `'7', '7.0', '7.00', '70', '0', '0.0', '-7'`
		intervals = `'1 day', '24 hours', '30 days', '1 mon', '1 day -24 hours', '0', '-1 day', '-24 hours'`
	)
	text := func(name, base string, mod int32, collation row.Collation) row.Type {
		return row.Type{Class: row.String, Name: name, Base: base, Mod: mod, Collation: collation}
	}
	var bytes row.Collation
	return []comparedType{
		{"text", text("text", "", -1, bytes), texts},
		{"varchar", text("character varying", "", -1, bytes), texts},
		{"char(4)", text("character", "", 8, bytes), texts},
		{"bpchar", text("character", "", -1, bytes), texts},
		{"code", text("public.code", "character", 10, bytes), texts},
		{"citext", text("public.citext", "", -1, bytes), texts},
		{"email", text("public.email", "public.citext", -1, bytes), texts},
		{"text COLLATE ci", text("text", "", -1, ignoringCase), texts},
		{"char(4) COLLATE ci", text("character", "", 8, ignoringCase), texts},
		{"integer", testTypes["int"], numbers},
		{"numeric", testTypes["numeric"], numbers},
		{"numeric(10,2)", testTypes["money"], numbers},
		{"float8", testTypes["float"], `'0', '-0', '1.5', 'NaN', '1e30'`},
		{"interval", testTypes["interval"], intervals},
		{"timetz", row.Type{Class: row.Time, Name: "time with time zone", Mod: -1}, `'12:00+00', '13:00+01', '12:00+00'`},
	}
}

// comparedTables has two tables for each of comparedTypes, in Postgres and in a mirror. In tN the column v has the values
// and each row an id. In kN, v is the primary key, and parent has another spelling of the next key.
type comparedTables struct {
	*world
	conn    *pgx.Conn
	catalog []*row.Schema
	inserts map[string][]*event.Event
}

func newComparedTables(t *testing.T) *comparedTables {
	db := devstack.Postgres(t, devstack.WithLocale(devstack.LocaleLibc))
	c := &comparedTables{world: newWorld(t), conn: db.Conn(t.Context()), inserts: map[string][]*event.Event{}}
	sql := `CREATE EXTENSION citext; CREATE DOMAIN email AS citext; CREATE DOMAIN code AS char(6);
		CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);`
	for i, typ := range comparedTypes() {
		value := "v::" + strings.TrimSuffix(typ.sql, " COLLATE ci")
		if typ.typ.Class == row.Int {
			value = "v::numeric"
		}
		sql += fmt.Sprintf(`CREATE TABLE t%[1]d (id int PRIMARY KEY, v %[2]s); CREATE TABLE k%[1]d (id int, v %[2]s PRIMARY KEY, parent %[2]s);
			INSERT INTO t%[1]d SELECT id, %[3]s FROM unnest(ARRAY[%[4]s, NULL]) WITH ORDINALITY u(v, id);
			INSERT INTO k%[1]d SELECT id, v FROM t%[1]d WHERE v IS NOT NULL ON CONFLICT DO NOTHING;
			UPDATE k%[1]d k SET parent = (SELECT t.v FROM t%[1]d t JOIN k%[1]d p USING (v) WHERE p.id > k.id ORDER BY p.id, t.id DESC LIMIT 1);`,
			i, typ.sql, value, typ.values)
		id := uint32(200 + 2*i)
		plain := table(id, id, fmt.Sprint("t", i), "*id int", "v text")
		keyed := table(id+1, id+1, fmt.Sprint("k", i), "id int", "*v text", "parent text")
		plain.Columns[1].Type, keyed.Columns[1].Type, keyed.Columns[2].Type = typ.typ, typ.typ, typ.typ
		c.catalog = append(c.catalog, plain, keyed)
	}
	if _, err := c.conn.Exec(t.Context(), sql); err != nil {
		t.Fatal(err)
	}
	var all []*event.Event
	for _, s := range c.catalog {
		c.schemas[s.ID], c.inserts[s.Name] = s, insertsOf(t, c.conn, s)
		all = append(all, c.inserts[s.Name]...)
	}
	c.commit(all...)
	return c
}

func compileFor(t testing.TB, tables []*row.Schema, text string) (*View, error) {
	t.Helper()
	defs, err := Parse("v.yaml", []byte("{view: v, cache: {}, "+text+"}"))
	if err != nil {
		t.Fatal(err)
	}
	list, err := Compile(defs, tables)
	if err != nil {
		return nil, err
	}
	return list[0], nil
}

// joinCase is a view whose field j lists the ids of rows of a table, and the query for the pairs of a root's id and these.
type joinCase struct {
	view, joined, query string
}

// checkJoins compares the joined rows of each document with Postgres, and checks that each of them affects it.
func (c *comparedTables) checkJoins(t *testing.T, cases []joinCase) {
	var list []*View
	var indexes []mirror.Index
	for _, each := range cases {
		v, err := compileFor(t, c.catalog, each.view)
		if err != nil {
			t.Fatalf("%s: %v", each.view, err)
		}
		list, indexes = append(list, v), append(indexes, v.Indexes()...)
	}
	if err := c.mirror.EnsureIndexes(t.Context(), indexes); err != nil {
		t.Fatal(err)
	}
	for i, each := range cases {
		rows, _ := c.conn.Query(t.Context(), "SELECT format('%s', root), array_remove(array_agg(DISTINCT id ORDER BY id), NULL) FROM ("+
			each.query+`) q(root, id) WHERE root IS NOT NULL GROUP BY root`) // CollectRows returns the error
		want, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct {
			Root string
			IDs  []int
		}])
		if err != nil || len(want) == 0 {
			t.Fatalf("%s: %d rows, %v", each.query, len(want), err)
		}
		for _, doc := range want {
			if doc.Root == "" && list[i].group != nil {
				doc.Root = emptyPart
			} else if list[i].group != nil {
				doc.Root = partEscaper.Replace(doc.Root)
			}
			c.checkJoined(t, list[i], each, list[i].StoredID(doc.Root), doc.IDs)
		}
	}
}

func (c *comparedTables) checkJoined(t *testing.T, v *View, each joinCase, id string, joined []int) {
	if strings.Contains(each.view, "ancestors") {
		slices.Reverse(joined) // from the top down
	}
	want := `{"j":` + strings.ReplaceAll(fmt.Sprint(joined), " ", ",") + "}"
	if got := c.compose(v, id); got != want {
		t.Errorf("%s\ndocument %q is %s, want %s", each.view, id, got, want)
	}
	for _, ev := range c.inserts[each.joined] {
		isJoined := func(n int) bool { return string(ev.After.Column(0).Text) == fmt.Sprint(n) }
		if affected, _ := c.affected(v, []*event.Event{ev}); slices.ContainsFunc(joined, isJoined) && !slices.Contains(affected, id) {
			t.Errorf("%s\nrow %s affects %q, and not %q", each.view, ev.After.Column(0).Text, affected, id)
		}
	}
}

func TestGroupShowsTheSpellingOfARow(t *testing.T) {
	c, types := newComparedTables(t), comparedTypes()
	for _, each := range []struct{ typ, setting, want string }{
		{"email", "", "AB"}, {"text COLLATE ci", "", "AB"}, {"citext", "", "ab"},
		{"email", "rows: {where: row.id != 2},", "ab"},
	} {
		table := slices.IndexFunc(types, func(t comparedType) bool { return t.sql == each.typ })
		v, err := compileFor(t, c.catalog, fmt.Sprintf("from: t%d, group_by: [v], %s fields: [v]", table, each.setting))
		if err != nil {
			t.Fatal(err)
		}
		if err := c.mirror.EnsureIndexes(t.Context(), v.Indexes()); err != nil {
			t.Fatal(err)
		}
		if got := c.compose(v, "ab"); got != `{"v":"`+each.want+`"}` || !slices.Equal(v.IDFields().Names, []string{"v"}) {
			t.Errorf("%+v: got %s, with the id in %q", each, got, v.IDFields().Names)
		}
	}
}

func TestEqualityAgreesWithPostgres(t *testing.T) {
	c, types := newComparedTables(t), comparedTypes()
	var cases []joinCase
	add := func(view, joined, query string, args ...any) {
		cases = append(cases, joinCase{fmt.Sprintf(view, args...), fmt.Sprintf(joined, args...), fmt.Sprintf(query, args...)})
	}
	for i, a := range types {
		for k, b := range types {
			if a.values != b.values {
				continue
			}
			for _, tables := range [][2]string{{"t", "k"}, {"k", "t"}} {
				add("from: %[1]s%[2]d, fields: {j: {many: %[3]s%[4]d, on: {v: v}, order_by: id, value: id}}", "%[3]s%[4]d",
					"SELECT a.%[5]s, b.id FROM %[1]s%[2]d a LEFT JOIN %[3]s%[4]d b ON b.v = a.v",
					tables[0], i, tables[1], k, map[string]string{"t": "id", "k": "v"}[tables[0]])
			}
		}
		add("from: t%[1]d, group_by: [v], fields: {j: {many: t%[1]d, on: {v: v}, value: id}}", "t%[1]d",
			"SELECT v, id FROM t%[1]d", i)
		add("from: t%[1]d, fields: {j: {many: t%[1]d, through: k%[1]d, on: {v: v}, to: {v: parent}, value: id}}", "t%[1]d",
			"SELECT a.id, b.id FROM t%[1]d a LEFT JOIN k%[1]d l ON l.v = a.v LEFT JOIN t%[1]d b ON b.v = l.parent", i)
		add("from: t%[1]d, fields: {j: {ancestors: k%[1]d, on: {v: v}, parent: parent, value: id}}", "k%[1]d",
			"SELECT a.id, b.id FROM t%[1]d a LEFT JOIN k%[1]d l ON l.v = a.v LEFT JOIN k%[1]d b ON b.id >= l.id", i)
		if a.typ.Class != row.String {
			continue
		}
		for form, sql := range map[string]string{
			"lower(v)": "b.v = lower(a.v)", "text(v)": "b.v = a.v::text", "prefixes(v, 2)": "length(a.v) >= 2 AND b.v = left(a.v, 2) OR length(a.v) = 4 AND b.v = a.v::text",
		} {
			add(`from: t%[1]d, fields: {j: {many: t0, on: {v: "%[2]s"}, order_by: id, value: id}}`, "t%[4]d",
				"SELECT a.id, b.id FROM t%[1]d a LEFT JOIN t0 b ON %[3]s", i, form, sql, 0)
		}
	}
	c.checkJoins(t, cases)

	for i, typ := range types {
		var lookup Lookup
		lookup.setTypes([]*row.Type{&typ.typ})
		rows, _ := c.conn.Query(t.Context(), fmt.Sprintf(
			"SELECT format('%%s', a.v), format('%%s', b.v), a.v = b.v FROM t%[1]d a, t%[1]d b WHERE a.v::text <> '' AND b.v::text <> ''", i))
		var a, b string
		var equal bool
		if _, err := pgx.ForEachRow(rows, []any{&a, &b, &equal}, func() error {
			if (lookup.Value(a) == lookup.Value(b)) != equal {
				t.Errorf("%s: %q and %q are %q and %q in a lookup", typ.sql, a, b, lookup.Value(a), lookup.Value(b))
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
}

// people returns a table whose columns have the given types, and a primary key k.
func people(key, other row.Type) []*row.Schema {
	s := table(200, 200, "people", "*k text", "v text")
	s.Columns[0].Type, s.Columns[1].Type = key, other
	return []*row.Schema{s}
}

// The base of a domain and the collation decide about refusals and rules, but are no part of the hash.
func TestComparisonsOfDomainsAndCollations(t *testing.T) {
	const (
		join      = "from: people, fields: {j: {one: people, on: {k: v}, value: v}}"
		lowerJoin = `from: people, fields: {j: {one: people, on: {"lower(k)": "lower(v)"}, value: v}}`
		tree      = "from: people, fields: {j: {ancestors: people, on: {k: k}, parent: v, value: v}}"
		group     = `from: people, group_by: [v], fields: {v: , j: {one: people, on: {"lower(k)": "lower(v)"}, value: v}}`
	)
	text, citext, char := testTypes["text"], testTypes["citext"], testTypes["char5"]
	email, code, ci, tailored := citext, char, text, text
	email.Name, email.Base, code.Name, code.Base = "public.email", citext.Name, "public.code", char.Name
	ci.Collation, tailored.Collation = ignoringCase, row.Collation{Locale: "und", ICU: true, Nondeterministic: true, Tailored: true}
	for _, c := range []struct {
		view       string
		key, other row.Type
		hasRules   bool
		message    string
	}{
		{join, text, text, false, ""},
		{join, citext, citext, false, ""},
		{join, code, code, false, ""},
		{tree, citext, citext, false, ""},
		{tree, char, char, false, ""},
		{join, email, text, false, "case matters"},
		{join, tailored, text, false, "write lower() on both sides"},
		{lowerJoin, text, tailored, true, ""},
		{group, text, tailored, true, `write "lower(v)"`},
		{join, email, email, true, ""},
		{join, code, text, true, ""},
		{join, text, ci, true, ""},
		{lowerJoin, code, text, true, ""},
		{tree, code, text, true, ""},
		{tree, text, ci, false, "ancestors compare values as the primary key"},
		{group, text, email, true, ""},
		{group, text, ci, true, ""},
	} {
		name := fmt.Sprintf("%s with %+v and %+v", c.view, c.key, c.other)
		v, err := compileFor(t, people(c.key, c.other), c.view)
		if refused := c.message != "" && c.message != "case matters"; refused || err != nil {
			if !refused || !strings.Contains(fmt.Sprint(err), c.message) {
				t.Errorf("%s: %v, want %q", name, err, c.message)
			}
			continue
		}
		warned := slices.ContainsFunc(v.Warnings(), func(p Problem) bool {
			return strings.Contains(p.Text, c.message) && !strings.Contains(p.Text, "ordered by their bytes")
		})
		if warned != (c.message != "") || len(v.dependencies) > 0 != c.hasRules {
			t.Errorf("%s: warnings %v, dependencies %q", name, v.Warnings(), v.dependencies)
		}
		if c.view == join && v.root.joins[0].unique == (c.other.Collation == ignoringCase) {
			t.Errorf("%s: unique is %t", name, v.root.joins[0].unique)
		}
		bare := func(t row.Type) row.Type { t.Base, t.Collation = "", row.Collation{}; return t }
		if was, err := compileFor(t, people(bare(c.key), bare(c.other)), c.view); err != nil || was.Hash() != v.Hash() {
			t.Errorf("%s has another hash: %v", name, err)
		}
	}
}

func TestLookupNamesItsEquality(t *testing.T) {
	ci := testTypes["text"]
	ci.Collation = ignoringCase
	for _, from := range []string{"from: people, fields: [k, v]", "union: {a: {from: people, fields: [k, v]}, b: {from: people, fields: [k, v]}}"} {
		defs, err := Parse("v.yaml", []byte("{view: v, "+from+", cache: {lookups: [k, v, [k, v]]}}"))
		if err != nil {
			t.Fatal(err)
		}
		compile := func(other row.Type) *View {
			list, err := Compile(defs, people(testTypes["citext"], other))
			if err != nil {
				t.Fatal(err)
			}
			return list[0]
		}
		for want, v := range map[string]*View{"k+v~~ a:b": compile(ci), "k+v~ a:B": compile(testTypes["text"])} {
			if l := v.Cache().Lookups[2]; l.Name()+" "+l.Value("A", "B") != want {
				t.Errorf("%s: %s has %q, want %s", from, l.Name(), l.Value("A", "B"), want)
			}
		}
	}
}

func TestLookupOfATypeWithoutEquality(t *testing.T) {
	tailored := testTypes["text"]
	tailored.Collation = row.Collation{Locale: "und", ICU: true, Nondeterministic: true, Tailored: true}
	for _, typ := range []row.Type{tailored, {Name: "numrange", Class: row.Range, Mod: -1}} {
		for text, want := range map[string]string{
			"fields: [v]":                         "problem",
			`fields: {v: {cel: "string(row.v)"}}`: "nothing",
		} {
			defs, err := Parse("v.yaml", []byte("{view: v, from: people, cache: {lookups: [v]}, "+text+"}"))
			if err != nil {
				t.Fatal(err)
			}
			list, err := Compile(defs, people(testTypes["int"], typ))
			got := "nothing"
			if err != nil {
				got = "problem"
			} else if len(list[0].Warnings()) > 0 {
				got = "warning"
			}
			if got != want {
				t.Errorf("%s of %s: %s, want %s; %v", text, typ.Name, got, want, err)
			}
		}
	}
}

func TestPrefixOfCitextIsText(t *testing.T) {
	const join = `from: people, fields: {j: {many: people, on: {k: "prefixes(v, 1)"}, value: v}}`
	v, err := compileFor(t, people(testTypes["citext"], testTypes["citext"]), join)
	if err != nil {
		t.Fatal(err)
	}
	if v.root.joins[0].target.down.forms[0].Lower {
		t.Error("the join ignores case")
	}
}

func TestLookupOfComputedBytes(t *testing.T) {
	if got, err := lookupCEL(celtypes.Bytes{0, 0xff}); err != nil || got != `\x00ff` {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestStoredID(t *testing.T) {
	const uuid = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
	for _, c := range []struct{ typ, id, ofRow, ofGroup string }{
		{"int", "7.0", "7", "7"},
		{"int", "+007", "7", "7"},
		{"int", "7.5", "7.5", "7.5"},
		{"int", "seven", "seven", "seven"},
		{"money", "7", "7.00", "7.00"},
		{"money", "7.001", "7.001", "7.001"},
		{"numeric", "7.0", "7.0", "7"},
		{"uuid", strings.ToUpper(uuid), uuid, uuid},
		{"char5", "ab", "ab   ", "ab   "},
		{"citext", "Ab", "Ab", "ab"},
		{"text", "7.0 ", "7.0 ", "7.0 "},
		{"bool", "true", "t", "t"},
		{"interval", "24 hours", "24:00:00", "1 day"},
		{"interval", "-1 years -2 mons +3 days", "-1 years -2 mons +3 days", ""},
		{"cash", "-1234567.5", "-$1,234,567.50", "-$1,234,567.50"},
		{"cash", "123", "$123.00", "$123.00"},
		{"cash", "$1,000.00", "$1,000.00", "$1,000.00"},
		{"timestamptz", "2026-01-31T12%3A00%3A00.50+02%3A00", "", "2026-01-31 10%3A00%3A00.5+00"},
		{"int", "%N", "%N", "%N"},
	} {
		typ := testTypes[c.typ]
		if c.typ == "cash" {
			typ = row.Type{Name: "money", Class: row.Money, Mod: -1}
		}
		tables := people(typ, typ)
		for _, view := range []struct{ text, prefix, want string }{
			{"from: people, fields: [v]", "", c.ofRow},
			{"union: {a: {from: people, fields: [v]}, b: {from: people, fields: [v]}}", "b:", c.ofRow},
			{"from: people, group_by: [v], fields: [v]", "", c.ofGroup},
		} {
			v, err := compileFor(t, tables, view.text)
			if err != nil {
				t.Fatal(err)
			}
			if several := v.group == nil && slices.Contains([]string{"numeric", "citext", "interval"}, c.typ); v.HasSpellings() != several || v.NeedsExactIDs() {
				t.Errorf("%s, %s: HasSpellings is not %t, or the view needs exact ids", view.text, c.typ, several)
			}
			if got := v.StoredID(view.prefix + c.id); view.want != "" && got != view.prefix+view.want {
				t.Errorf("%s, %s: id %q is %q, want %q", view.text, c.typ, c.id, got, view.want)
			}
		}
	}
}

func TestGeneratedKeyHasAdviceForKeys(t *testing.T) {
	tables := people(testTypes["int"], testTypes["int"])
	tables[0].Unsent = []row.Unsent{{Name: "day", Generated: true}}
	_, err := compileFor(t, tables, "from: people, group_by: [day], fields: [day]")
	if err == nil || !strings.Contains(err.Error(), "use the columns that it is computed from") || strings.Contains(err.Error(), "cel field") {
		t.Errorf("got %v", err)
	}
}
