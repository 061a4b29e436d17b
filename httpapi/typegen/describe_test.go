package typegen

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// describedTable returns a table with a column for each kind of value. The first column is its key.
func describedTable() *row.Schema {
	integer := row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}
	numeric := func(precision, scale int32) row.Type {
		return row.Type{OID: 1700, Mod: 4 + precision<<16 + scale&0x7ff, Name: "numeric", Class: row.Numeric}
	}
	return &row.Schema{ID: 1, Version: 1, OID: 100, Namespace: "public", Name: "things", Identity: 'd', Key: []int{0}, Columns: []row.Column{
		{Name: "id", Type: integer, NotNull: true},
		{Name: "parent", Type: integer},
		{Name: "name", Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}, NotNull: true},
		{Name: "big", Type: row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}},
		{Name: "short", Type: numeric(15, 2)},
		{Name: "long", Type: numeric(16, 2)},
		{Name: "round", Type: numeric(2, -20)},
		{Name: "float", Type: row.Type{OID: 701, Mod: -1, Name: "double precision", Class: row.Float}},
		{Name: "doc", Type: row.Type{OID: 3802, Mod: -1, Name: "jsonb", Class: row.JSON}},
		{Name: "ints", Type: row.Type{OID: 1007, Mod: -1, Name: "integer[]", Class: row.Array, Elem: &integer}},
		{Name: "pairs", Type: row.Type{OID: 9001, Mod: -1, Name: "public.hstore", Class: row.HStore}},
		{Name: "vector", Type: row.Type{OID: 9002, Mod: 3, Name: "public.vector", Class: row.Vector}, NotNull: true},
		{Name: "shape", Type: row.Type{OID: 9003, Mod: -1, Name: "public.geometry", Class: row.Geometry}, NotNull: true},
	}}
}

// typeScriptOf returns the types of some views. A view with rules is described by its first one.
func typeScriptOf(t *testing.T, yaml string) string {
	t.Helper()
	defs, err := views.Parse("test.yaml", []byte(yaml))
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := views.Compile(defs, []*row.Schema{describedTable()})
	if err != nil {
		t.Fatal(err)
	}
	var m Model
	for i, view := range compiled {
		var rule *views.Rule
		if rules := defs[i].Rules(); len(rules) > 0 {
			rule, m.Rule = &rules[0], rules[0].Name
		}
		m.Views = append(m.Views, Describe(view, rule))
	}
	return string(TypeScript(m))
}

// wantLines checks that a text has each line of want, at any indentation.
func wantLines(t *testing.T, text, want string) {
	t.Helper()
	have := map[string]bool{}
	for line := range strings.Lines(text) {
		have[strings.TrimSpace(line)] = true
	}
	for line := range strings.Lines(strings.TrimSpace(want)) {
		if !have[strings.TrimSpace(line)] {
			t.Errorf("the line %s is missing in:\n%s", strings.TrimSpace(line), text)
		}
	}
}

func TestTypeScriptFields(t *testing.T) {
	for definition, want := range map[string]string{
		"{column: id}":     "number",
		"{column: big}":    "Int64 | null",
		"{column: short}":  `number | "NaN" | null`,
		"{column: long}":   "Decimal | null",
		"{column: round}":  "Decimal | null",
		"{column: float}":  "Float | null",
		"{column: doc}":    "Json",
		"{column: ints}":   "SqlArray<number> | null",
		"{column: vector}": "number[]",
		"{column: shape}":  "{ type: string; [member: string]: Json } | string",

		"{one: things, on: {id: parent}, value: name}":   "string | null",
		"{one: things, on: {id: parent}, fields: [id]}":  "ThingF | null",
		"{many: things, on: {parent: id}, fields: [id]}": "ThingF[]",
		"{many: things, on: {parent: id}, value: name}":  "string[]",
		"{many: things, on: {parent: id}, value: big}":   "(Int64 | null)[]",
		"{many: things, on: {parent: id}, value: ints}":  "(SqlArray<number> | null)[]",

		"{count: kids}":               "number",
		"{sum: kids.id}":              "Int64 | null",
		"{avg: kids.id}":              "Decimal | null",
		"{merge: kids.name, by: set}": "string[]",
		"{cel: row.name}":             "string | null",
		"{cel: row.id * 1.5}":         "Decimal | null",
		`{cel: "[row.name]"}`:         "(string | null)[] | null",
		`{cel: "[[row.name]]"}`:       "SqlArray<string> | null",
	} {
		wantLines(t, typeScriptOf(t, "{view: thing, from: things, cache: {}, fields: {id: , f: "+definition+
			", kids: {many: things, on: {parent: id}, hidden: true}}}"), "f: "+want+";")
	}
}

func TestTypeScriptGroupsAndUnions(t *testing.T) {
	wantLines(t, typeScriptOf(t, "{view: g, from: things, group_by: {parent: , name: }, fields: [parent, name], cache: {}}"), `
		parent: number | null;
		name: string;`)
	wantLines(t, typeScriptOf(t, `
view: u
union:
  a: {from: things, fields: {id: , name: , list: {column: ints}, up: {one: things, on: {id: parent}, fields: [short]}}}
  b: {from: things, fields: {id: {column: big}, list: {many: things, on: {parent: id}, value: id}}}
cache: {}`), `
		id: Int64 | null;
		name?: string;
		list: SqlArray<number> | null;
		up?: UUp | null;
		short: number | "NaN" | null;`)
}

func TestTypeScriptOfRule(t *testing.T) {
	got := typeScriptOf(t, `
view: thing
from: things
fields:
  id:
  name: {as: text}
  secret: {column: big}
  up: {one: things, on: {id: parent}, fields: {name: , secret: {column: big}}}
cache: {lookups: [id, secret, parent, [up.name, id], [id, up.secret]]}
search: {}
access: [{rule: reader, rows: all, fields: [id, name, up.name]}]`)
	const want = `// Code generated by lanternist types. DO NOT EDIT.
// It has what the rule "reader" shows.

export interface Views {
  thing: {
    document: Thing;
    lookups:
      | { id: "number" }
      | { "up.name": "text"; id: "number" };
    search: {
      id: "number";
      name: "exists";
      "up.name": "text";
    };
    history: false;
  };
}

export interface Thing {
  id: number;
  name: string;
  up: ThingUp | null;
}

export interface ThingUp {
  name: string;
}
`
	if got != want {
		t.Errorf("got:\n%s", got)
	}
}

func TestTypeScriptNames(t *testing.T) {
	wantLines(t, typeScriptOf(t, `
view: a
from: things
fields:
  class: {column: id}
  "\"\\ é😀\n": {column: id}
  "${x}": {column: pairs}
  b: {one: things, on: {id: parent}, fields: [id]}
search: {}
---
{view: a_b, from: things, fields: [id], cache: {}}
---
{view: views, from: things, fields: [id], search: {dynamic: true}}`), `
		class: number;
		"\"\\ \u00e9\ud83d\ude00\u000a": number;
		`+"[path: `\\${x}.${string}`]: \"any\";"+`
		b: AB_2 | null;
		document: AB;
		document: Views_2;
		search: never;
		search: Record<string, "any">;`)
}
