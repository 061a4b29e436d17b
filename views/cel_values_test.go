package views

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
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
		text, want string
		hasRules   bool
	}{
		{"row.status == 'paid' || row.total > 1", "true", false},
		{"row.took > '7 days'", "true", true},
		{"doc.c.email == 'ann@example.com' && doc.mail in ['ANN@example.com']", "true", true},
		{"doc.items.exists(i, i.code == 'ab')", "true", true},
		{"size(doc.items[0].code)", "2", false},
		{"row.note.deleted == null", "true", false},
		{"row.total", "19.90", false},
		{"doc.prices", "[1.50,2.00]", false},
		{"doc.most", "2.00", false},
		{"doc.items.map(i, i.cost * 2)", "[3,4]", false},
		{"row.note", `{"b": 1.0, "a": 2}`, false},
	} {
		v := compileView(t, fmt.Sprintf("{view: v, from: orders, search: , fields: {%s, e: {cel: %q}}}", typedJoins, c.text))
		if got := typedWorld(t, v).compose(v, "1"); got != `{"e":`+c.want+`}` {
			t.Errorf("%s: %s, want %s", c.text, got, c.want)
		}
		if len(v.warnings) > 0 || c.hasRules != (len(v.dependencies) > 0) {
			t.Errorf("%s: warnings %v, dependencies %q", c.text, v.warnings, v.dependencies)
		}
	}
}

func TestNamedColumnKeepsItsType(t *testing.T) {
	v := compileView(t, "{view: v, from: orders, search: , fields: {"+typedJoins+", a: {cel: row.total}, b: {cel: doc.c.email}, t: {cel: row.tags}}}")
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
	defs, err := Parse("v.yaml", []byte("view: v\n"+rest))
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
	const view = `{view: v, from: customers, search: , fields: {longest: {max: o.time},
		o: {many: orders, on: {customer_id: id}, hidden: true, fields: {time: {cel: "coalesce(row.took, '7 days')"}}}}}`
	v := compileView(t, view)
	w := typedWorld(t, v)
	w.commit(w.insert("orders", record{"id": "2", "customer_id": "1"}))
	if got := w.compose(v, "1"); got != `{"longest":"10 days"}` {
		t.Error(got)
	}
}
