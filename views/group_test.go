package views

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// groupedOrders returns a view of orders that contains the given lines. They begin at line 3 of the view.
func groupedOrders(lines string) string { return "view: v\nfrom: orders\n" + lines + "\ncache: {}\n" }

// sale returns an order of 1.50 on 29 March 2026.
func sale(id int, customer, status string) record {
	return record{"id": strconv.Itoa(id), "customer_id": customer, "status": status, "total": "1.50", "created_at": "2026-03-29 21:59:59+00"}
}

func TestGroupProblems(t *testing.T) {
	const count = "\nfields: {n: {count: rows}}"
	nine := "a: id, b: id, c: id, d: id, e: id, f: id, g: id, h: id, i: id"
	for _, c := range []struct{ text, want string }{
		{groupedOrders("group_by: [status]\nfields: [status, total]"), `:4: column "total" is not a key of group_by (status): add it there, or use it in an aggregate such as {max: rows.total}`},
		{groupedOrders("group_by: [status]\nfields: [staus]"), `:4: column "staus" is not a key of group_by (status); did you mean "status"?`},
		{groupedOrders("group_by: [status]\nfields: {c: {one: customers, on: {id: customer_id}, value: name}}"), `:4: column "customer_id" is not a key of group_by`},
		{groupedOrders("group_by: [status]" + count + "\nwhere: row.total > 5"), `column "total" is not a key of group_by`},
		{groupedOrders("group_by: [status]" + count + "\nversion: n"), `:5: version "n": a view with group_by cannot have a version`},
		{groupedOrders("group_by: [status]\nfields: {status: , rows: {count: rows}}"), ":4: a field cannot be called rows"},
		{groupedOrders("group_by: {" + nine + "}" + count), ":3: group_by may have up to 8 keys, and has 9"},
		{groupedOrders("group_by: [staus]" + count), `:3: column "staus" is not in public.orders; did you mean "status"?`},
		{groupedOrders("group_by: {land: c.country}\nfields: {c: {one: customers, on: {id: customer_id}, value: name}}"), ":3: group_by \"land\": groups over joined columns"},
		{groupedOrders("group_by: {land: c.country}\nfields: {c: {one: customers, on: {id: customer_id}, fields: [name]}}"), "/search?group_by=c.country&size=0"},
		{groupedOrders("group_by: [c.country]\nfields: {n: {count: rows}}"), "/search?group_by=c.country&size=0"},
		{groupedOrders("group_by: {band: {cel: 'row.id / 10'}}\nfields: {n: {count: rows}}"), "/search?group_by=band&size=0"},
		{groupedOrders("group_by: {tag: each(tags)}" + count), "a row can be in only one group"},
		{groupedOrders("group_by: [note]" + count), `as in "json(note, MEMBER)"`},
		{groupedOrders("group_by: [tags]" + count), "rows cannot be grouped by public.orders.tags (text[])"},
		{
			groupedOrders("group_by: {day: day(created_at)}\nfields: {p: {many: payments, on: {month(paid_at): month(day)}, value: id}}"),
			`:4: month(day): key "day" is a form already; add the form of created_at as another key`,
		},
		{
			groupedOrders("group_by: [status]\nfields: {c: {many: customers, on: {name: 'prefixes(status, 2)'}, value: id}}"),
			"cannot use a form with several values",
		},
	} {
		defs, err := Parse("v.yaml", []byte(c.text))
		if err == nil {
			_, err = Compile(defs, catalog)
		}
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s\nhas the problems\n%v\nwant only\n%s", c.text, err, c.want)
		}
	}
}

func TestGroupIDs(t *testing.T) {
	list := compileViews(t, groupViews)
	two, one := list[0], list[2]
	for v, ids := range map[*View][]string{
		one: {"paid", "%N", "%E", "%25N", "%25E", "a%3Ab", "007", "\x1f"},
		two: {"2026-01-31:7", "%N:%N", ":7", "%N:", ":"},
	} {
		keys := map[string]bool{}
		for _, id := range ids {
			key, err := v.Key(id)
			if err != nil || v.ID(key) != id || keys[string(key)] {
				t.Errorf("%s: id %q has key %q, whose id is %q: %v", v.Name(), id, key, v.ID(key), err)
			}
			keys[string(key)] = true
		}
	}
	for v, ids := range map[*View][]string{one: {"", "a:b", "100%", "%n", "x%N", "a\x00"}, two: {"7", "1:2:3", "%E:7"}} {
		for _, id := range ids {
			if key, err := v.Key(id); err == nil {
				t.Errorf("%s: id %q has key %q, want an error", v.Name(), id, key)
			}
		}
	}
}

// A join from the first keys, or from all, needs no second index.
func TestGroupIndexes(t *testing.T) {
	const fields = "\nfields: {c: {one: customers, on: {id: customer_id}, value: name}}"
	for keys, want := range map[string]string{
		"[customer_id]":         "[102[customer_id or null]]",
		"[customer_id, status]": "[102[customer_id or null status or null]]",
		"[status, customer_id]": "[102[customer_id or null status or null] 102[status or null customer_id or null]]",
	} {
		v := compileView(t, groupedOrders("group_by: "+keys+fields))
		if got := fmt.Sprint(v.Indexes()); got != want {
			t.Errorf("%s: indexes %s, want %s", keys, got, want)
		}
		if v.Root() != orders || !v.IsRoot(orders.OID) || v.ByRow() || !slices.Equal(v.Schemas(), []*row.Schema{orders, customers}) {
			t.Errorf("%s: root %v, tables %v", keys, v.Root(), v.Schemas())
		}
	}
}

func TestGroupsAffected(t *testing.T) {
	v := compileViews(t, groupViews)[0]
	w := newWorld(t, v)
	w.commit(w.insert("orders", sale(1, "1", "paid")), w.insert("orders", sale(2, "2", "paid")), w.insert("orders", record{"id": "3", "customer_id": "1"}))
	for _, c := range []struct {
		name   string
		change func() *event.Event
		want   string
	}{
		{"a customer", func() *event.Event { return w.insert("customers", record{"id": "1"}) }, "%N:1 2026-03-29:1"},
		{"an unused column", func() *event.Event { return w.update("orders", textKey("1"), record{"note": "{}"}) }, ""},
		{"a total", func() *event.Event { return w.update("orders", textKey("1"), record{"total": "2.00"}) }, "2026-03-29:1"},
		{"a key", func() *event.Event { return w.update("orders", textKey("1"), record{"customer_id": "NULL"}) }, "2026-03-29:%N 2026-03-29:1"},
		{"a deletion", func() *event.Event { return w.remove("orders", textKey("3")) }, "%N:1"},
	} {
		if ids, all := w.affected(v, w.commit(c.change())); all || strings.Join(ids, " ") != c.want {
			t.Errorf("%s affects %q (all: %t), want %s", c.name, ids, all, c.want)
		}
	}
	s := w.snapshot()
	defer s.Close()
	for id, want := range map[string]bool{"2026-03-29:%N": true, "2026-03-29:2": true, "2026-03-29:1": false, "%N:1": false, "no day:x": false} {
		key, err := v.Key(id)
		if err != nil {
			t.Fatal(err)
		}
		if exists, err := v.Exists(s, key); exists != want || err != nil || (w.compose(v, id) != "") != want {
			t.Errorf("group %s exists: %t, %v; its document is %q", id, exists, err, w.compose(v, id))
		}
	}
	if n, err := v.Estimate(s); n != 2 || err != nil {
		t.Errorf("%d groups, %v; want 2", n, err)
	}
}

// The old group of a row whose key was erased cannot be named, and its id must not stay in a sink.
func TestGroupWithErasedKey(t *testing.T) {
	v := compileViews(t, groupViews)[2]
	w := newWorld(t, v)
	values := encode(orders, sale(1, "1", "paid")).Values(nil)
	values[orders.Column("status")] = row.Value{Kind: row.Erased}
	erased := row.New(values...)
	for _, ev := range []*event.Event{
		{Op: event.Delete, Schema: orders, Before: erased, BeforeComplete: true},
		{Op: event.Update, Schema: orders, Before: erased, After: erased, BeforeComplete: true},
	} {
		if _, all := w.affected(v, []*event.Event{ev}); !all {
			t.Errorf("%v does not affect all documents", ev.Op)
		}
	}
}

func TestGroupByPersonalColumn(t *testing.T) {
	v := compileView(t, "view: v\nfrom: customers\ngroup_by:\n  country:\n  mail: lower(email)\nfields: {who: {min: rows.name}}\ncache: {}")
	personal := func(names ...string) func(*row.Schema) []string {
		return func(*row.Schema) []string { return names }
	}
	if err := v.CheckPersonal(personal("name", "mail")); err != nil {
		t.Errorf("no key is personal: %v", err)
	}
	err := v.CheckPersonal(personal("email"))
	if want := `views/test.yaml:5: column "email" of public.customers is personal`; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
	if got := v.FieldsOf(personal("name")); !slices.Equal(got, []string{"who"}) {
		t.Errorf("fields that show the name: %q", got)
	}
}

func TestGroupsInPreview(t *testing.T) {
	v := compileViews(t, groupViews)[0]
	w := newWorld(t) // without indexes
	w.commit(w.insert("customers", record{"id": "2", "name": "Ada"}), w.insert("orders", sale(1, "10", "paid")),
		w.insert("orders", sale(2, "2", "paid")), w.insert("orders", sale(3, "2", "paid")), w.insert("orders", record{"id": "4"}))
	s := w.snapshot()
	defer s.Close()
	p, want := v.Preview(t.Context(), s, 100, 1<<20), expectedGroups(w, v.Name())
	var ids []string
	err := p.Keys(func(key []byte, _ mirror.Record) error {
		doc, err := p.Compose(key)
		if ids = append(ids, doc.ID); string(doc.Body) != want[doc.ID] {
			t.Errorf("group %s is %s, want %s", doc.ID, doc.Body, want[doc.ID])
		}
		return err
	})
	if err != nil || !slices.Equal(ids, []string{"%N:%N", "2026-03-29:2", "2026-03-29:10"}) || len(p.Partial()) > 0 {
		t.Errorf("groups %q, %v; partial: %q", ids, err, p.Partial())
	}
	if n, err := v.Estimate(s); n != 4 || err != nil {
		t.Errorf("estimate %d, %v; want the number of rows", n, err)
	}
	p = v.Preview(t.Context(), s, 2, 1<<20)
	if err := p.Keys(func([]byte, mirror.Record) error { return mirror.ErrStop }); err != nil || !slices.Equal(p.Partial(), []string{"public.orders"}) {
		t.Errorf("with room for two rows: %v; partial: %q", err, p.Partial())
	}
}

func TestGroupOrigins(t *testing.T) {
	v := compileViews(t, groupViews)[0]
	w := newWorld(t, v)
	w.commit(w.insert("customers", record{"id": "2", "name": "Ada"}), w.insert("orders", sale(1, "2", "paid")),
		w.insert("orders", sale(2, "2", "draft")), w.insert("orders", sale(3, "2", "paid")), w.insert("orders", sale(4, "3", "paid")))
	s := w.snapshot()
	defer s.Close()
	doc, origins, err := v.Composer().Origins(s, row.KeyOf("2026-03-29", "2"), 10)
	if err != nil || doc.Body == nil {
		t.Fatalf("document %s, %v", doc.Body, err)
	}
	var got []string
	for _, o := range origins {
		got = append(got, fmt.Sprint(o.Table.Name, o.Key, o.Fields))
	}
	if want := []string{"orders[1] [orders revenue]", "orders[3] [orders revenue]", "customers[2] [customer]"}; !slices.Equal(got, want) {
		t.Errorf("origins %q, want %q", got, want)
	}
}

// The rows of a group can have computed fields and joins, and a change of a joined row reaches the group.
func TestGroupWithFieldsOfRows(t *testing.T) {
	v := compileView(t, `
view: v
from: order_items
group_by: [order_id]
rows:
  fields:
    twice: {cel: "row.qty * 2"}
    product: {one: products, on: {id: product_id}, fields: [sku]}
fields:
  order_id:
  pieces: {sum: rows.twice}
  first: {min: rows.product.sku}
cache: {lookups: [order_id]}
`)
	w := newWorld(t, v)
	w.commit(w.insert("order_items", record{"order_id": "1", "line_no": "1", "qty": "2", "product_id": "5"}),
		w.insert("order_items", record{"order_id": "1", "line_no": "2", "qty": "3"}),
		w.insert("order_items", record{"order_id": "2", "line_no": "1", "qty": "9"}))
	if ids, _ := w.affected(v, w.commit(w.insert("products", record{"id": "5", "sku": "A"}))); !slices.Equal(ids, []string{"1"}) {
		t.Errorf("the product affects %q", ids)
	}
	if doc := w.document(v, "1"); string(doc.Body) != `{"order_id":1,"pieces":10,"first":"A"}` || doc.Lookups[0] != "1" {
		t.Errorf("document %s, lookups %q", doc.Body, doc.Lookups)
	}
}

func TestGroupsAndChangedTables(t *testing.T) {
	v := compileView(t, groupedOrders("group_by:\n  day: day(created_at)\nfields: {day: , n: {count: rows}}"))
	changed := func(change func(*row.Schema)) *row.Schema {
		s := *orders
		s.ID, s.Version, s.Columns = 50, 2, slices.Clone(s.Columns)
		change(&s)
		return &s
	}
	added := changed(func(s *row.Schema) {
		s.Columns = slices.Insert(s.Columns, 1, row.Column{Name: "day", Type: testTypes["int"]})
	})
	if found := v.Conflicts(map[uint32]*row.Schema{orders.OID: added}).All(); len(found) > 0 {
		t.Errorf("an added column conflicts: %v", found)
	}
	w := newWorld(t, v)
	w.commit(w.insert("orders", sale(1, "1", "paid")))
	w.schemas[added.ID] = added
	w.commit(w.insert("orders", sale(2, "1", "paid")))
	if got, want := w.compose(v, "2026-03-29"), `{"day":"2026-03-29","n":2}`; got != want {
		t.Errorf("rows of two versions give %s, want %s", got, want)
	}
	for want, now := range map[string]*row.Schema{
		`:4: column "created_at" of public.orders no longer exists`: changed(func(s *row.Schema) { s.Columns = s.Columns[:4] }),
		`:4: column "created_at" of public.orders was timestamp`:    changed(func(s *row.Schema) { s.Columns[4].Type = testTypes["date"] }),
	} {
		if found := v.Conflicts(map[uint32]*row.Schema{orders.OID: now}).All(); len(found) != 1 || !strings.Contains(found.Error(), want) {
			t.Errorf("conflicts %v, want only %s", found, want)
		}
	}
	fixed, err := v.Fixed("then")
	if err != nil || w.compose(fixed, "2026-03-29") != w.compose(v, "2026-03-29") {
		t.Errorf("the view cannot be compiled from its own tables: %v", err)
	}
}
