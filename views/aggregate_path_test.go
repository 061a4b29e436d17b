package views

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

func TestValuesAndListsEqualSQL(t *testing.T) {
	const (
		items  = "FROM orders o JOIN order_items i ON order_id = o.id"
		goods  = items + " JOIN goods g ON g.id = product_id WHERE customer_id = c.id"
		latest = "(SELECT id FROM orders WHERE customer_id = c.id ORDER BY day DESC, id LIMIT 1)"
	)
	sqlCase{
		tables: []*row.Schema{
			table(21, 121, "clients", "*id int"),
			table(22, 122, "orders", "*id int", "customer_id int", "day date", "good_id int"),
			table(23, 123, "order_items", "*order_id int", "*line_no int", "product_id int", "qty int"),
			table(24, 124, "goods", "*id int", "price money", "since date", "tags texts", "note jsonb"),
		},
		data: `
INSERT INTO clients SELECT generate_series(1, 20);
INSERT INTO orders SELECT i, pick(pick(18)), '2026-01-01'::date + pick(9), pick(10) FROM generate_series(1, 100) i;
INSERT INTO order_items SELECT o, l, pick(10), pick(5) FROM generate_series(1, 95) o, generate_series(1, o % 5) l;
INSERT INTO goods SELECT i, pick(3) * 4.5, '2020-01-01'::date + pick(4), ARRAY['a', i::text], jsonb_build_object('n', i) FROM generate_series(1, 8) i`,
		view: `
view: v
from: clients
fields:
  latest:
    one: orders
    on: {customer_id: id}
    order_by: -day
    hidden: true
    fields:
      good: &good {one: goods, on: {id: good_id}, hidden: true}
      items: {many: order_items, on: {order_id: id}, hidden: true}
      day: {cel: "row.id * 2"}
  orders:
    many: orders
    on: {customer_id: id}
    order_by: -day
    limit: 1
    hidden: true
    fields:
      good: *good
      price: {value: good.price}
      items: {many: order_items, on: {order_id: id}, order_by: qty, limit: 1, fields: {good: {one: goods, on: {id: product_id}, value: since}}}
  large:
    many: orders
    on: {customer_id: id}
    hidden: true
    fields: {items: {many: order_items, on: {order_id: id}, fields: {good: {one: goods, on: {id: product_id}, value: since}}}}
  since: {value: latest.good.since}
  price: {value: latest.good.price}
  tags: {value: latest.good.tags}
  note: {value: latest.good.note}
  twice: {value: latest.day}
  quantities: {list: latest.items.qty}
  all: {list: orders.items.good}
  prices: {list: orders.price}
  days: {list: large.items.good, distinct: true}
  different: {list: large.items.good.price, distinct: true}
  n: {count: large}
  spent: {sum: orders.price}
  dear: {cel: "doc.different.filter(p, p > 5).size()"}
search: {}`,
		query: `
SELECT c.id, jsonb_build_object('since', g.since, 'price', g.price, 'tags', g.tags, 'note', g.note, 'twice', l.id * 2,
  'quantities', ARRAY(SELECT qty FROM order_items WHERE order_id = l.id ORDER BY line_no),
  'all', coalesce((SELECT array_agg(since ORDER BY day DESC, o.id, qty, line_no) ` + goods + `), '{}'),
  'prices', ARRAY(SELECT price FROM orders o LEFT JOIN goods g ON g.id = good_id WHERE customer_id = c.id ORDER BY day DESC, o.id),
  'days', coalesce((SELECT array_agg(DISTINCT since) ` + goods + `), '{}'),
  'different', coalesce((SELECT array_agg(DISTINCT price) ` + goods + `), '{}'),
  'n', (SELECT count(*) FROM orders WHERE customer_id = c.id),
  'spent', (SELECT sum(price) FROM orders JOIN goods g ON g.id = good_id WHERE customer_id = c.id),
  'dear', (SELECT count(DISTINCT price) ` + goods + ` AND price > 5))
FROM clients c LEFT JOIN orders l ON l.id = ` + latest + ` LEFT JOIN goods g ON g.id = l.good_id`,
	}.check(t)
}

const pathJoins = `c: {one: customers, on: {id: customer_id}, hidden: true},
  j: {ITEMS, hidden: true, fields: {p: {one: products, on: {id: product_id}, hidden: true}}}, `

func TestWrongPaths(t *testing.T) {
	for fields, want := range map[string]string{
		"x: {value: j.p.name}":                     "j can have several rows; write {list: j.p.name}",
		"x: {value: status}":                       "write {column: status}",
		"x: {value: c}":                            "value needs a column, such as {value: c.id}",
		"x: {value: c.nmae}":                       `did you mean "name"?`,
		"x: {value: c.name, distinct: true}":       "only count and list take distinct",
		"x: {value: name, on: {id: id}}":           "has value, but neither one nor many",
		"x: {list: j.qty, value: c.name}":          "is both list and value",
		"x: {list: j.p.name}, y: {cel: doc.x + 1}": "CEL",

		"o: {one: orders, on: {id: id}, fields: {j: {ITEMS, hidden: true}, l: {list: j.qty}}}, x: {max: o.l}": "l is not one value",
	} {
		defs, err := Parse("v.yaml", []byte(orderView(pathJoins+fields)))
		if err == nil {
			_, err = Compile(defs, catalog)
		}
		if err == nil || !strings.Contains(err.Error(), want) || strings.Count(err.Error(), "v.yaml:") != 1 {
			t.Errorf("%s:\n%v, want only %s", fields, err, want)
		}
	}
}

func TestPathsKeepTheirColumn(t *testing.T) {
	v := compileView(t, orderView(pathJoins+"vip: {value: c.vip}, name: {value: c.name}, prices: {list: j.price}, ids: {list: j.p.id}"))
	for path, want := range map[string]Field{
		"vip": {Type: testTypes["bool"]}, "prices": {Type: testTypes["money"], Many: true},
	} {
		if got := fieldAt(v.Fields(), path); got.Type != want.Type || got.Many != want.Many {
			t.Errorf("%s is %+v", path, got)
		}
	}
	for path, want := range map[string]Traits{"vip": {Null: true}, "prices": {NullElements: true}, "ids": {}} {
		if got := v.Traits(path); got != want {
			t.Errorf("%s has the traits %+v, want %+v", path, got, want)
		}
	}
	personal := v.FieldsOf(func(*row.Schema) []string { return []string{"vip", "price"} })
	if want := []string{"vip", "prices"}; !slices.Equal(personal, want) {
		t.Errorf("%q show the columns, want %q", personal, want)
	}
}

func TestLookupByPath(t *testing.T) {
	text := "view: v\nfrom: orders\nfields: {c: {one: customers, on: {id: customer_id}, hidden: true}, vip: {value: c.vip}}\ncache: {lookups: [vip]}"
	v := compileView(t, text)
	w := newWorld(t, v)
	w.commit(w.insert("orders", record{"id": "1", "customer_id": "7"}))
	if got := w.document(v, "1").Lookups[0]; got != "" {
		t.Errorf("null is found by %q", got)
	}
	if ids, _ := w.affected(v, w.commit(w.insert("customers", record{"id": "7", "vip": "t"}))); !slices.Equal(ids, []string{"1"}) {
		t.Errorf("the customer affects %q", ids)
	}
	if got := w.document(v, "1").Lookups[0]; got != "true" {
		t.Errorf("true is found by %q", got)
	}
	defs, err := Parse("v.yaml", []byte(strings.Replace(text, "value:", "list:", 1)))
	w.succeeds(err)
	if _, err := Compile(defs, catalog); err == nil || !strings.Contains(err.Error(), "vip is not one value") {
		t.Errorf("a lookup by a list: %v", err)
	}
}

func TestListsOfALargeParent(t *testing.T) {
	const rows = 5000
	distinct := compileView(t, orderView("j: {ITEMS, hidden: true}, x: {list: j.discount, distinct: true}"))
	all := compileView(t, orderView("j: {ITEMS, hidden: true}, x: {list: j.discount}"))
	if notes := distinct.ScannedJoins(); len(notes) != 1 || !strings.Contains(notes[0].Text, "a list is made of them") {
		t.Errorf("notes: %v", notes)
	}
	w := newSummarizedWorld(t, mirror.Config{}, distinct, all)
	w.commit(w.insert("orders", record{"id": "1"}))
	w.fill(orderItems, rows, func(i int) record {
		return record{"order_id": "1", "line_no": strconv.Itoa(i), "discount": []string{"1.00", "10", "1.0", "9"}[i%4]}
	})
	for range 2 { // without a summary, and with one
		composer := reducingAfter(distinct, 10).Composer()
		composer.Limit(64 << 10)
		if got, err := w.scanned(composer, "1"); err != nil || !strings.HasSuffix(got, `"x":[1.0,9,10]}`) {
			t.Errorf("distinct values: %s, %v", got, err)
		}
		w.fillSummaries(-1)
	}
	composer := all.Composer()
	composer.Limit(64 << 10)
	if _, err := w.scanned(composer, "1"); !errors.Is(err, ErrTooLarge) {
		t.Errorf("all values: %v", err)
	}
}

func TestPathsInGroupsUnionsAndRules(t *testing.T) {
	list := compileViews(t, `
view: grouped
from: orders
group_by: [customer_id]
fields:
  c: {one: customers, on: {id: customer_id}, hidden: true}
  name: {value: c.name}
  statuses: {list: rows.status, distinct: true}
  ids: {list: rows.id}
search: {}
access:
  - {rule: own, rows: {name: user.name, statuses: user.statuses}, fields: all}
---
view: both
union:
  c: {from: customers, fields: {o: {many: orders, on: {customer_id: id}, hidden: true}, words: {list: o.status}}}
  o: {from: orders, fields: {words: {column: tags}}}
search: {}`)
	w := newWorld(t, list...)
	w.commit(w.insert("customers", record{"id": "7", "name": "Ann"}), w.insert("orders", record{"id": "10", "customer_id": "7", "status": "paid"}),
		w.insert("orders", record{"id": "9", "customer_id": "7"}), w.insert("orders", record{"id": "8", "customer_id": "7", "status": "paid"}))
	if got, want := w.compose(list[0], "7"), `{"name":"Ann","statuses":["paid",null],"ids":[8,9,10]}`; got != want {
		t.Errorf("the group is %s, want %s", got, want)
	}
	if got, want := w.compose(list[1], "c:7"), `"words":["paid",null,"paid"]`; !strings.Contains(got, want) || !fieldAt(list[1].Fields(), "words").Many {
		t.Errorf("the branch has %s, want the list %s", got, want)
	}
}

func TestPathsAreInHashAndOutline(t *testing.T) {
	hashes, outlines := map[string]bool{}, map[string]bool{}
	fields := []string{
		"{value: c.name}", "{list: c.name}", "{list: c.name, distinct: true}", "{min: c.name}",
		"{ITEMS, order_by: qty, value: qty}", "{ITEMS, order_by: qty nulls first, value: qty}",
	}
	for _, field := range fields {
		v := compileView(t, orderView(pathJoins+"x: "+field))
		hashes[v.Hash()], outlines[fmt.Sprint(v.Outline())] = true, true
	}
	if len(hashes) != len(fields) || len(outlines) != len(fields) {
		t.Errorf("%d fields have %d hashes and %d outlines", len(fields), len(hashes), len(outlines))
	}
}

func TestPathsAndNullsFollowARename(t *testing.T) {
	const text = `from: a
fields:
  first: {one: b, on: {a_id: id}, order_by: -old nulls last, hidden: true}
  all: {many: b, on: {a_id: id}, hidden: true}
  x: {value: first.old}
  y: {list: all.old, distinct: true}`
	m := newMigrations(t)
	m.set(1, "public.a", "id")
	m.set(2, "public.b", "id a_id old")
	v, err := m.compile(text, nil)
	if err != nil {
		t.Fatal(err)
	}
	m.set(2, "public.b", "id a_id new")
	followed, err := m.compile(text, v)
	if err != nil || followed.Hash() != v.Hash() {
		t.Fatalf("the view does not follow the rename: %v", err)
	}
	if corrected, err := m.compile(strings.ReplaceAll(text, "old", "new"), followed); err != nil || !corrected.Respells(followed) {
		t.Errorf("the corrected file is another view: %v", err)
	}
}
