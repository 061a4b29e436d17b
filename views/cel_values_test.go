package views

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/row"
)

// typedWorld has a product with two order items, and a customer with one order.
func typedWorld(t *testing.T, v *View) *world {
	w := newWorld(t, v)
	w.commit(
		w.insert("customers", record{"id": "1", "email": "Ann@Example.com"}),
		w.insert("products", record{"id": "1", "code": "ab   "}),
		w.insert("orders", record{"id": "1", "customer_id": "1", "total": "19.90", "took": "10 days", "note": `{"b": 1.0, "a": 2}`}),
		w.insert("order_items", record{"order_id": "1", "line_no": "1", "product_id": "1", "price": "1.50"}),
		w.insert("order_items", record{"order_id": "1", "line_no": "2", "price": "2.00"}),
	)
	return w
}

const typedJoins = `c: {one: customers, on: {id: customer_id}, hidden: true, fields: {email: }},
	prices: {many: order_items, on: {order_id: id}, value: price, hidden: true},
	items: {many: order_items, on: {order_id: id}, hidden: true, fields: {
		cost: {cel: row.price, hidden: true}, code: {one: products, on: {id: product_id}, value: code}}},
	mail: {cel: "coalesce(doc.c.email, '')", hidden: true}, most: {max: items.cost, hidden: true}`

func TestExpressionsKnowTheirColumns(t *testing.T) {
	for _, c := range []struct {
		text, released, sql, warning string
		rebuilt                      bool
	}{
		{"row.status == 'paid' || row.total > 1", "true", "true", "", false},
		{"row.took > '7 days'", "true", "true", "", true},
		{"doc.c.email == 'ann@example.com' && doc.mail in ['ANN@example.com']", "true", "true", "", true},
		{"doc.items.exists(i, i.code == 'ab')", "true", "true", "", true},
		{"size(doc.items[0].code)", "5", "2", "size gets a character(n)", false},
		{"row.note.deleted == null", "null", "true", "null if row.note.deleted is missing", false},
		{"row.total", "19.9", "19.90", "{column: total} keeps the type", false},
		{"doc.prices", "[1.5,2]", "[1.50,2.00]", "{list: prices.price} keeps the type", false},
		{"doc.most", "2", "2.00", "", false},
		{"doc.items.map(i, i.cost * 2)", "[3,4]", "[3,4]", "", false},
		{"row.note", `{"a":2,"b":1}`, `{"b": 1.0, "a": 2}`, "", false},
	} {
		for setting, want := range map[string]string{"": c.released, "values: sql, ": c.sql} {
			v := compileView(t, fmt.Sprintf("{view: v, from: orders, search: , %sfields: {%s, e: {cel: %q}}}", setting, typedJoins, c.text))
			if got := typedWorld(t, v).compose(v, "1"); got != `{"e":`+want+`}` {
				t.Errorf("%s%s: %s, want %s", setting, c.text, got, want)
			}
			warnings := fmt.Sprint(v.warnings)
			if setting == "" && (!strings.Contains(warnings, c.warning) || c.rebuilt != (len(v.dependencies) > 0)) || setting != "" && len(v.warnings) > 0 {
				t.Errorf("%s%s: warnings %s, dependencies %q", setting, c.text, warnings, v.dependencies)
			}
		}
	}
}

func TestNamedColumnKeepsItsType(t *testing.T) {
	v := compileView(t, "{view: v, from: orders, search: , values: sql, fields: {"+typedJoins+", a: {cel: row.total}, b: {cel: doc.c.email}, t: {cel: row.tags}}}")
	var got []row.Type
	for _, f := range v.Fields() {
		got = append(got, f.Type)
	}
	if !slices.Equal(got, []row.Type{testTypes["money"], testTypes["citext"], testTypes["texts"]}) || v.UntypedFields() != nil {
		t.Errorf("types %v, untyped %v", got, v.UntypedFields())
	}
}

func TestLiteralThatIsNoValue(t *testing.T) {
	const rest = "from: orders\nsearch:\nfields: [id]\nwhere: \"row.took > 'long'\"\n"
	if v := compileView(t, "view: v\n"+rest); len(v.warnings) != 1 || v.warnings[0].Line != 5 {
		t.Errorf("warnings: %v", v.warnings)
	}
	defs, err := Parse("v.yaml", []byte("view: v\n"+rest+"values: sql\n"))
	if err == nil {
		_, err = Compile(defs, catalog)
	}
	if !strings.Contains(fmt.Sprint(err), "v.yaml:5") {
		t.Errorf("error: %v", err)
	}
}

// Values that are equal and look different must not make a merge depend on the order of its rows.
func TestMergeFunctionComparesByType(t *testing.T) {
	v := compileView(t, `{view: v, from: customers, search: , fields: {
		o: {many: orders, on: {customer_id: id}, hidden: true, fields: [id]}, longest: {merge: o.took, cel: "a > b ? a : b"}}}`)
	w := typedWorld(t, v)
	w.commit(w.insert("orders", record{"id": "2", "customer_id": "1", "took": "7 days"}), w.insert("orders", record{"id": "3", "customer_id": "1", "took": "240:00:00"}))
	if got := w.compose(v, "1"); got != `{"longest":"240:00:00"}` {
		t.Error(got)
	}
}

func TestAggregateOfAChoiceAmongColumns(t *testing.T) {
	const view = `{view: v, from: customers, search: , %s fields: {longest: {max: o.time},
		o: {many: orders, on: {customer_id: id}, hidden: true, fields: {time: {cel: "coalesce(row.took, '7 days')"}}}}}`
	v := compileView(t, fmt.Sprintf(view, "values: sql,"))
	w := typedWorld(t, v)
	w.commit(w.insert("orders", record{"id": "2", "customer_id": "1"}))
	if got := w.compose(v, "1"); got != `{"longest":"10 days"}` {
		t.Error(got)
	}
	if got := fmt.Sprint(compileView(t, fmt.Sprintf(view, "")).warnings); !strings.Contains(got, "time is compared as a text, and not as interval") {
		t.Errorf("warnings: %s", got)
	}
}
