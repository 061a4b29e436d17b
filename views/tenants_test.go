package views

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

const allOrders = `
view: all_orders
schemas: {like: "tenant_*", field: tenant}
from: orders
fields:
  id:
  version:
  lines: {many: lines, on: {order_id: id}, value: id}
  customer: {one: public.customers, on: {id: customer_id}, value: name}
version: version
cache: {lookups: [[tenant, id]]}
`

// withTenants returns the table of customers, and for each schema its orders and lines.
func withTenants(schemas ...string) []*row.Schema {
	tables := []*row.Schema{customers}
	for i, schema := range schemas {
		n := uint32(1000 + 2*i)
		own := []*row.Schema{table(n, n, "orders", "*id int", "version int", "customer_id int"), table(n+1, n+1, "lines", "*id int", "order_id int")}
		own[0].Namespace, own[1].Namespace = schema, schema
		tables = append(tables, own...)
	}
	return tables
}

func compileTenants(t *testing.T, text string, tables []*row.Schema) *View {
	t.Helper()
	v, err := compileWith(text, tables)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestTenants(t *testing.T) {
	tables := withTenants("tenant_a", `tenant_"b":é`, "other")
	v := compileTenants(t, allOrders, tables)
	w := newWorld(t)
	for _, s := range tables {
		w.schemas[s.ID] = s
	}
	if err := w.mirror.EnsureIndexes(t.Context(), v.Indexes()); err != nil {
		t.Fatal(err)
	}
	insert := func(i int, r record) *event.Event {
		return &event.Event{Op: event.Insert, Schema: tables[i], After: encode(tables[i], r)}
	}
	order := record{"id": "7", "version": "1", "customer_id": "1"}
	w.commit(insert(1, order), insert(3, order), insert(5, order))
	if ids, _ := w.affected(v, w.commit(insert(2, record{"id": "5", "order_id": "7"}))); fmt.Sprint(ids) != "[tenant_a:7]" {
		t.Errorf("a line of one tenant affects %v", ids)
	}
	if ids, _ := w.affected(v, w.commit(w.insert("customers", record{"id": "1", "name": "Ann"}))); len(ids) != 2 {
		t.Errorf("a row of a shared table affects %v", ids)
	}
	want := map[string]string{
		"tenant_a:7":       `{"tenant":"tenant_a","id":7,"version":1,"lines":[5],"customer":"Ann"}`,
		`tenant_"b"%3Aé:7`: `{"tenant":"tenant_\"b\":é","id":7,"version":1,"lines":[],"customer":"Ann"}`,
	}
	if got := unionDocuments(w, v); !maps.Equal(got, want) {
		t.Errorf("documents %v", got)
	}
	if got := w.document(v, "tenant_a:7").Lookups; v.Version() != "version" || fmt.Sprint(got) != "[tenant_a:7]" {
		t.Errorf("version %q, lookups %v", v.Version(), got)
	}
}

func TestStoredDefinitionKeepsItsTenants(t *testing.T) {
	before, after := withTenants("tenant_a", "tenant_\"b\n"), withTenants("tenant_a", "tenant_\"b\n", "tenant_c")
	old, next := compileTenants(t, allOrders, before), compileTenants(t, allOrders, after)
	if old.Hash() == next.Hash() || next.Continues(old) {
		t.Error("a new tenant does not change the view")
	}
	if stored := compileTenants(t, old.Stored(), after); !stored.Same(old) || stored.Source() != old.Source() || stored.Stored() != old.Stored() {
		t.Errorf("the stored text compiles for %q:\n%s", stored.Branches(), old.Stored())
	}
	fixed, err := old.Fixed("then")
	if err != nil || !slices.Equal(fixed.Branches(), old.Branches()) {
		t.Errorf("fixed: %v", err)
	}
	if plain := compileView(t, orderSummary); plain.Stored() != plain.Source()+"edition: 2027\n" {
		t.Errorf("a view without schemas stores\n%s", plain.Stored())
	}
}

func TestChangedTableOfATenant(t *testing.T) {
	tables := withTenants("tenant_a", "tenant_b")
	v := compileTenants(t, allOrders, tables)
	if got := v.Conflicts(map[uint32]*row.Schema{tables[4].OID: nil}).Open; len(got) != 1 || got[0].Error() != "test.yaml:8: table tenant_b.lines no longer exists" {
		t.Errorf("conflicts %v", got)
	}
	if !compileTenants(t, allOrders, withTenants("tenant_a", "tenant_b")).Continues(v) {
		t.Error("the same tables do not continue the view")
	}
}

func TestTenantProblems(t *testing.T) {
	many := make([]string, branchesMax+1)
	for i := range many {
		many[i] = fmt.Sprint("tenant_", i)
	}
	two, retyped := withTenants("tenant_a", "tenant_b"), withTenants("tenant_a", "tenant_b")
	retyped[4].Columns[0].Type = testTypes["uuid"]
	for _, c := range []struct {
		from, to string
		tables   []*row.Schema
		want     string
	}{
		{"value: id", "value: di", two, `test.yaml:8: column "di" is not in tenant_a.lines`},
		{"", "", two[:4], `test.yaml:8: table "tenant_b.lines" is not among the captured tables`},
		{"", "", retyped, `test.yaml:8: field "lines" is a list of integer in branch tenant_a and a list of uuid in branch tenant_b`},
		{"from: orders", "from: order", two, `did you mean "tenant_a.orders"`},
		{"", "", withTenants("other"), `test.yaml:3: no captured table is in a schema like "tenant_*"; add "tenant_*.*" to source.tables`},
		{"", "", withTenants(many...), `test.yaml:3: 1001 schemas are like "tenant_*", and a view may have up to 1000`},
	} {
		_, err := compileWith(strings.Replace(allOrders, c.from, c.to, 1), c.tables)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%v\nwant only %s", err, c.want)
		}
	}
	v := compileTenants(t, allOrders, slices.Delete(two, 3, 4))
	if w := v.Warnings(); len(w) != 1 || !strings.HasSuffix(w[0].Text, "no captured table orders: tenant_b") {
		t.Errorf("warnings %v", w)
	}
	if v := compileTenants(t, allOrders, withTenants(many[:branchesMax]...)); len(v.Branches()) != branchesMax {
		t.Errorf("%d branches", len(v.Branches()))
	}
}
