package views

import (
	"strings"
	"testing"
	"time"
)

// TestExpressionsThatMayBeNull compiles conditionals that give a value or null.
func TestExpressionsThatMayBeNull(t *testing.T) {
	for expression, typ := range map[string]string{
		"has(row.note) ? string(row.note.email) : null":                      "text",
		"row.total > 10 ? 'big' : null":                                      "text",
		"has(row.note) ? (row.note.paid == true ? 1 : 2) : null":             "bigint",
		"has(row.note) ? dyn([1]) : null":                                    "jsonb",
		"has(row.status) ? row.status : null":                                "text",
		"row.total > 10 ? 1.5 : (has(row.note) ? double(row.note.x) : null)": "double precision",
	} {
		v := compileViews(t, "view: v\nfrom: public.orders\nfields: {id: , x: {cel: \""+expression+"\"}}\nsearch:\ncache: {ttl: 36500d}\n")[0]
		if got := v.Fields()[1].Type.Name; got != typ {
			t.Errorf("%s has type %s, want %s", expression, got, typ)
		}
		if got := v.Cache().TTL; got != 36500*24*time.Hour {
			t.Errorf("the ttl of 36500d is %v", got)
		}
	}
	defs, err := Parse("v.yaml", []byte("view: v\nfrom: public.orders\nfields: {id: , x: {cel: \"has(row.note) ? [1] : null\"}}\nsearch:\n"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Compile(defs, catalog); err == nil || !strings.Contains(err.Error(), "write dyn(…) around the value that is not null") {
		t.Errorf("a list or null: %v", err)
	}
}

// Order 12 has no customer, no note and no tags.
func TestNullInDocuments(t *testing.T) {
	const customer = "c: {one: customers, on: {id: customer_id}, hidden: true, fields: {name: }}, "
	for rest, want := range map[string]string{
		`{e: {cel: "row.customer_id + 1"}}`:                            `{"e":null}`,
		`{e: {cel: "row.?customer_id.orValue(0) + 1"}}`:                `{"e":1}`,
		`{e: {cel: "row.note.gift"}}`:                                  `{"e":null}`,
		`{e: {cel: "row.tags.map(t, t + '!')"}}`:                       `{"e":null}`,
		`{` + customer + `e: {cel: "doc.c.name.upperAscii()"}}`:        `{"e":null}`,
		`{` + customer + `e: {cel: "coalesce(doc.c.name, 'nobody')"}}`: `{"e":"nobody"}`,
		`{e: {cel: "row.customer_id * 2"}, f: {cel: "doc.e == null"}}`: `{"e":null,"f":true}`,
		`{id: }, where: "row.customer_id > 1"`:                         "",
		`{id: }, where: "row.note.gift != true"`:                       `{"id":12}`,
		`{id: }, where: "row.customer_id > 1 || row.customer_id != 1"`: `{"id":12}`,
	} {
		v := compileView(t, "{view: v, from: orders, search: , fields: "+rest+"}")
		if got := string(openShop(t, v).document(v, "12").Body); got != want {
			t.Errorf("%s: %s, want %s", rest, got, want)
		}
	}
}

// A comparison with null must not choose the winner of a merge.
func TestMergeFunctionRefusesNull(t *testing.T) {
	v := compileView(t, `{view: v, from: orders, search: , fields: {
		items: {many: order_items, on: {order_id: id}, fields: {line_no: }}, top: {merge: items, cel: "a.price >= b.price ? a : b"}}}`)
	s := openShop(t, v).snapshot()
	defer s.Close()
	if _, err := v.Composer().Compose(s, []byte(textKey("10"))); err == nil || !strings.Contains(err.Error(), "b.price is null; give it a default with coalesce") {
		t.Errorf("error: %v", err)
	}
}

func TestListWithInfiniteTime(t *testing.T) {
	for _, list := range []string{
		`t: {many: payments, on: {order_id: id}, value: paid_at, hidden: true}`,
		`p: {many: payments, on: {order_id: id}, fields: {paid_at: }, hidden: true}, t: {merge: p.paid_at, by: set, hidden: true}`,
	} {
		for expression, want := range map[string]string{
			"timestamp('2026-01-01T00:00:00Z') in doc.t":             `{"e":false}`,
			"size(doc.t.distinct())":                                 `{"e":2}`,
			"doc.t.all(x, x != null)":                                `{"e":true}`,
			"doc.t.sort()":                                           `{"e":["-infinity","infinity"]}`,
			"doc.t.filter(x, x > timestamp('2026-01-01T00:00:00Z'))": `{"e":["infinity"]}`,
		} {
			v := compileView(t, `{view: v, from: orders, search: , fields: {`+list+`, e: {cel: "`+expression+`"}}}`)
			w := openShop(t, v)
			w.commit(
				w.insert("payments", record{"id": "00000000-0000-0000-0000-000000000004", "order_id": "12", "paid_at": "infinity"}),
				w.insert("payments", record{"id": "00000000-0000-0000-0000-000000000005", "order_id": "12", "paid_at": "-infinity"}),
			)
			s := w.snapshot()
			doc, err := v.Composer().Compose(s, []byte(textKey("12")))
			w.succeeds(s.Close())
			if err != nil || string(doc.Body) != want {
				t.Errorf("%s of %s: %s, %v; want %q", expression, list, doc.Body, err, want)
			}
		}
	}
}
