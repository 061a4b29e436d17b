package views

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestKeysAndConcatenationsEqualSQL(t *testing.T) {
	const grouped = `(SELECT coalesce(jsonb_object_agg(k, CASE jsonb_array_length(l) WHEN 1 THEN l -> 0 ELSE l END), '{}') FROM (SELECT `
	sqlCase{
		tables: []*row.Schema{
			table(21, 121, "goods", "*id int", "parent int"),
			table(22, 122, "facts", "*id int", "good int", "kind int", "number money", "words text"),
			table(23, 123, "kinds", "*id int", "code text"),
		},
		data: `
INSERT INTO goods SELECT i, pick(20) FROM generate_series(1, 20) i;
INSERT INTO facts SELECT i, pick(18), pick(5), pick(pick(9)) * 1.25, 'w"' || pick(3) FROM generate_series(1, 80) i;
INSERT INTO kinds VALUES (1, 'colour'), (2, 'a "b".c'), (3, ''), (4, 'null')`,
		view: `
view: v
from: goods
fields:
  plain: {many: facts, on: {good: id}, key: kind, value: number, order_by: -id}
  named:
    many: facts
    on: {good: id}
    key: code
    value: content
    fields:
      code: {one: kinds, on: {id: kind}, value: code}
      content: {cel: "coalesce(dyn(row.kind), dyn(row.words))"}
  n: {count: named}
  own: {many: facts, on: {good: id}, hidden: true, fields: [id, words]}
  inherited: {many: facts, on: {good: parent}, hidden: true, fields: [id, words]}
  first: {many: facts, on: {id: id}, hidden: true, fields: [id, words]}
  ids: {cel: "(doc.own + doc.inherited + doc.first).map(f, f.id)"}
search: {}`,
		query: `SELECT g.id, jsonb_build_object(
  'plain', ` + grouped + `kind, jsonb_agg(number ORDER BY id DESC) FROM facts WHERE good = g.id AND kind IS NOT NULL GROUP BY 1) AS x (k, l)),
  'named', ` + grouped + `code, jsonb_agg(kind) FROM facts JOIN kinds ON kinds.id = kind WHERE good = g.id AND code <> '' GROUP BY 1) AS x (k, l)),
  'n', (SELECT count(*) FROM facts WHERE good = g.id),
  'ids', ARRAY(SELECT id FROM facts WHERE good = g.id ORDER BY 1) || ARRAY(SELECT id FROM facts WHERE good = g.parent ORDER BY 1) || g.id)
FROM goods g`,
	}.check(t)
}

func TestWrongKeys(t *testing.T) {
	for fields, want := range map[string]string{
		"x: {ITEMS, key: qty}":                                           "has key, but no value",
		"x: {ITEMS, key: qyt, value: price}":                             `did you mean "qty"?`,
		"x: {ITEMS, key: k, value: price, fields: {k: {cel: '[1]'}}}":    "is not one value",
		"x: {ITEMS, key: qty, value: price, as: nested}":                 "takes only as: nested",
		"x: {ITEMS, fields: [qty], as: keyword}":                         "takes only as: nested",
		"x: {one: customers, on: {id: customer_id}, key: id, value: id}": "only a many join",

		"a: {ITEMS, fields: [qty]}, b: {ITEMS, fields: [price]}, x: {cel: doc.a + doc.b}": "give both joins the same fields",
	} {
		defs, err := Parse("v.yaml", []byte(orderView(fields)))
		if err == nil {
			_, err = Compile(defs, catalog)
		}
		if err == nil || !strings.Contains(err.Error(), want) || strings.Count(err.Error(), "v.yaml:") != 1 {
			t.Errorf("%s:\n%v, want only %s", fields, err, want)
		}
	}
}

func TestComputedNestedLists(t *testing.T) {
	const joins = "a: {ITEMS, hidden: true, fields: {n: {column: qty}}}, b: {ITEMS, hidden: true, fields: {n: {cel: row.qty + 1}}}, "
	v := compileView(t, orderView(joins+"x: {cel: doc.a + doc.b, as: nested}, y: {cel: '[1]', as: nested}"))
	if f := fieldAt(v.Fields(), "x.n"); f == nil || f.Type.Name != "bigint" {
		t.Errorf("the field of an integer and a bigint is %+v", f)
	}
	if warnings := v.Warnings(); len(warnings) != 1 || !strings.Contains(warnings[0].Text, `"y" has as: nested`) {
		t.Errorf("the warnings are %v", warnings)
	}
}

func TestKeyedObjectShowsItsColumns(t *testing.T) {
	v, swapped := compileView(t, orderView("x: {ITEMS, key: qty, value: price}")), compileView(t, orderView("x: {ITEMS, key: price, value: qty, fields: [qty, price]}"))
	if paths := v.FieldsOf(func(*row.Schema) []string { return []string{"price"} }); !slices.Contains(paths, "x") {
		t.Errorf("the fields of the value's column are %v", paths)
	}
	if paths := compileView(t, orderView("x: {ITEMS, key: qty, value: v, fields: {v: {cel: dyn(row.price)}}}")).UntypedFields(); paths != nil {
		t.Errorf("%v count as not indexed", paths)
	}
	if v.Hash() == swapped.Hash() {
		t.Error("the hash does not tell the key from the value")
	}
}
