package views

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

const orderSetup = `
CREATE EXTENSION citext;
CREATE TYPE level AS ENUM ('low', 'normal', 'high');
CREATE DOMAIN email AS citext;
CREATE DOMAIN big AS bigint;
CREATE DOMAIN ratio AS real;
CREATE COLLATION "test en" (provider = icu, locale = 'en');
CREATE COLLATION "test und-u-ks-level2" (provider = icu, locale = 'und-u-ks-level2', deterministic = false)`

var english = row.Collation{Locale: "en", ICU: true}

// orderTables returns the tables owners and things. The types of things are those of orderSetup.
func orderTables() []*row.Schema {
	things := table(22, 122, "things", "*id text", "owner_id int", "n int", "took interval", "began timestamptz", "ended timestamptz", "plain text")
	things.Columns[0].Type.Collation = english
	types := map[string]row.Type{
		"name":  {OID: 25, Name: "text", Class: row.String, Collation: english},
		"loose": {OID: 25, Name: "text", Class: row.String, Collation: row.Collation{Locale: "und-u-ks-level2", ICU: true, Nondeterministic: true}},
		"level": {OID: 9001, Name: "public.level", Class: row.Enum, Labels: "low\x00normal\x00high\x00"},
		"email": {OID: 9002, Name: "public.email", Base: "public.citext", Class: row.String},
		"big":   {OID: 9003, Name: "public.big", Base: "bigint", Class: row.Int},
		"ratio": {OID: 9004, Name: "public.ratio", Base: "real", Class: row.Float},
		"cash":  moneyType,
	}
	for _, name := range slices.Sorted(maps.Keys(types)) {
		t := types[name]
		t.Mod = -1
		things.Columns = append(things.Columns, row.Column{Name: name, Type: t})
	}
	return []*row.Schema{table(21, 121, "owners", "*id int"), things}
}

func TestOrdersAndSumsEqualSQL(t *testing.T) {
	var view, query []string
	add := func(field, sql string) {
		name := fmt.Sprintf("f%d", len(view))
		view, query = append(view, "  "+name+": "+field), append(query, "'"+name+"', "+sql)
	}
	const own = " FROM things WHERE owner_id = o.id"
	for by, sql := range map[string]string{
		"name": "name", "-name": "name DESC", "-level": "level DESC", "level nulls first": "level NULLS FIRST",
		"-n NULLS LAST": "n DESC NULLS LAST", "took": "took", "-email": "email DESC", "loose": "loose",
	} {
		add("{many: things, on: {owner_id: id}, order_by: "+by+", limit: 4, value: id}", "ARRAY(SELECT id"+own+" ORDER BY "+sql+", id LIMIT 4)")
	}
	for field, sql := range map[string]string{
		"min: all.name": "min(name)", "max: all.level": "max(level)", "min: all.label": "min(name || '!')", "sum: all.n": "sum(n * 2)",
		"count: all.email, distinct: true": "count(DISTINCT email)", "count: all.loose, distinct: true": "count(DISTINCT loose)",
		"count: all.took, distinct: true": "count(DISTINCT took)", "sum: all.took": "sum(took)", "avg: all.took": "avg(took)",
		"max: all.took":   "(array_agg(took ORDER BY took DESC NULLS LAST, id COLLATE \"C\"))[1]",
		"avg: all.lasted": "avg(ended - began)", "max: all.lasted": "max(ended - began)",
		"sum: all.cash": "sum(cash)::numeric", "sum: all.big": "sum(big)", "avg: all.ratio": "avg(ratio)",
		"list: all.level, distinct: true": "coalesce(array_agg(DISTINCT level), '{}')",
		"list: all.name, distinct: true":  "coalesce(array_agg(DISTINCT name), '{}')",
	} {
		add("{"+field+"}", "(SELECT "+sql+own+")")
	}
	add("{merge: copies.id, by: last_writer, at: [level, id]}", "(SELECT id"+own+" AND level IS NOT NULL ORDER BY level DESC, id DESC LIMIT 1)")
	add("{merge: copies.name, by: set}", "ARRAY(SELECT DISTINCT name"+own+" AND name IS NOT NULL ORDER BY 1)")
	sqlCase{
		tables: orderTables(), setup: orderSetup,
		data: `
SET lc_monetary = 'C';
INSERT INTO owners SELECT generate_series(1, 16);
INSERT INTO things (id, owner_id, n, took, began, ended, name, loose, level, email, big, ratio, cash)
SELECT (ARRAY['a', 'B', 'é', 'Z'])[i % 4 + 1] || i, pick(pick(15)), pick(4),
  (ARRAY['1 mon', '30 days', '720:00', '-1 year 3 days', '10 days', '7 days -00:00:00.000007', '36:00'])[pick(7)]::interval,
  '2026-01-01', '2026-01-01'::timestamptz + (pick(9999) - 999) * interval '61.5 s',
  (ARRAY['apple', 'Apple', 'banana', 'Émile', 'Zebra'])[pick(5)], (ARRAY['ann', 'Ann', 'bob', 'Zoe'])[pick(4)],
  (enum_range(null::level))[pick(3)], (ARRAY['ann', 'ANN', 'bob', 'Zoe'])[pick(4)], 9223372036854775807 - pick(9), 0.1, (pick(999999) - 500000) / 100.0
FROM generate_series(1, 200) i`,
		view: `
view: v
from: owners
search: {}
fields:
  copies: {many: things, on: {owner_id: id}, hidden: true}
  all:
    many: things
    on: {owner_id: id}
    hidden: true
    fields: {n: {cel: "row.n * 2"}, label: {cel: "row.plain == 'x' ? 'x' : row.name + '!'"}, lasted: {cel: "row.ended - row.began"}}
` + strings.Join(view, "\n"),
		query: "SELECT id, jsonb_build_object(" + strings.Join(query, ", ") + ") FROM owners o",
	}.check(t)
}

// compileThings compiles a view of orderTables. THINGS stands for the beginning of a join.
func compileThings(tables []*row.Schema, fields string) (*View, error) {
	fields = strings.ReplaceAll(fields, "THINGS", "many: things, on: {owner_id: id}")
	defs, err := Parse("v.yaml", []byte("view: v\nfrom: owners\nfields: {id: , "+fields+"}\ncache: {}\n"))
	if err != nil {
		return nil, err
	}
	list, err := Compile(defs, tables)
	if err != nil {
		return nil, err
	}
	return list[0], nil
}

func TestOrdersThatDocumentsDependOn(t *testing.T) {
	const hidden = `j: {THINGS, hidden: true, fields: {n: {cel: "row.n + 1"}, label: {cel: "row.name + '!'"}, lasted: {cel: "row.ended - row.began"}}}, `
	for fields, want := range map[string]string{
		"j: {THINGS, hidden: true, order_by: name}":                 "order text en",
		"j: {THINGS, hidden: true, order_by: level}":                "order enum",
		"j: {THINGS, hidden: true, order_by: -n}":                   "",
		"j: {THINGS, hidden: true, order_by: -n nulls last}":        "",
		"j: {THINGS, hidden: true, order_by: [plain, took]}":        "order interval",
		"j: {many: owners, on: {id: id}, order_by: -id, value: id}": "",
		"j: {THINGS, value: n}":                                     "order text en",
		"j: {many: things, on: {id: text(id)}, value: n}":           "",
		hidden + "x: {count: j}":                                    "",
		hidden + "x: {list: j.n}":                                   "order text en",
		hidden + "x: {max: j.level}":                                "order enum",
		hidden + "x: {min: j.email}":                                "order text lower",
		hidden + "x: {min: j.label}":                                "order text en",
		hidden + "x: {min: j.lasted}":                               "order interval",
		hidden + "x: {sum: j.n}":                                    "",
		hidden + "x: {merge: j.level, by: set}":                     "order enum",
	} {
		v, err := compileThings(orderTables(), fields)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(v.dependencies, ", "); len(v.Warnings()) > 0 || !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: warnings %v and rules %q, want %q", fields, v.Warnings(), got, want)
		}
	}
}

func TestRefusedAggregates(t *testing.T) {
	for fields, want := range map[string]string{
		`j: {THINGS, hidden: true, fields: {both: {cel: "row.name + row.plain"}}}, x: {min: j.both}`: "different collations",
		`j: {THINGS, hidden: true, fields: {n: {cel: "row.n + 1"}}}, x: {merge: j.n, by: set}`:       "rename the field",
		`j: {THINGS, hidden: true}, x: {merge: j.email, by: set}`:                                    "can be equal and look different",
	} {
		if _, err := compileThings(orderTables(), fields); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", fields, err, want)
		}
	}
}

func TestAggregatesThatDependOnRules(t *testing.T) {
	for aggregate, want := range map[string]struct {
		typ     string
		depends bool
	}{
		"sum: j.big": {"numeric", true}, "sum: j.ratio": {"real", true}, "sum: j.n": {"bigint", false}, "avg: j.big": {"numeric", false},
		"count: j.email, distinct: true": {"bigint", true}, "count: j.loose, distinct: true": {"bigint", true},
		"count: j.name, distinct: true": {"bigint", false}, "min: j.name": {"text", true},
	} {
		v, err := compileThings(orderTables(), "j: {THINGS, hidden: true}, x: {"+aggregate+"}")
		if err != nil {
			t.Fatal(err)
		}
		if got := v.Fields()[1].Type.Name; got != want.typ || (len(v.dependencies) > 0) != want.depends {
			t.Errorf("%s is %s and depends on %q, want %+v", aggregate, got, v.dependencies, want)
		}
	}
}

func TestColumnNamedLikeAPlaceOfNulls(t *testing.T) {
	tables := orderTables()
	tables[1].Columns[6].Name = "n nulls first"
	v, err := compileThings(tables, "j: {THINGS, order_by: n nulls first, value: id}")
	if err != nil {
		t.Fatal(err)
	}
	if j := v.root.joins[0]; j.order[0].nullsFirst || j.target.slots[j.order[0].slot].name != "n nulls first" {
		t.Errorf("the order is %+v", j.order)
	}
}

func TestNewLabelGivesNewSummaries(t *testing.T) {
	signature := func(labels string) string {
		tables := orderTables()
		tables[1].Columns[tables[1].Column("level")].Type.Labels = labels
		v, err := compileThings(tables, "j: {THINGS, hidden: true}, x: {max: j.level}")
		if err != nil {
			t.Fatal(err)
		}
		return v.Summaries()[0].Signature
	}
	first, again := signature("a\x00c\x00"), signature("a\x00c\x00")
	if first != again || first == signature("a\x00b\x00c\x00") {
		t.Error("the signature does not follow the labels")
	}
}
