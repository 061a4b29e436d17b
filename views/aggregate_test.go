package views

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

func TestAggregateTypes(t *testing.T) {
	const join = `j: {ITEMS, hidden: true, fields: {discount: {cel: "2"}, twice: {cel: "row.qty * 2"}, amount: {cel: "row.qty * row.price"},
  p: {one: products, on: {id: product_id}, fields: {name: }}}}, `
	for aggregate, want := range map[string]string{
		"avg: j.qty": "numeric", "avg: j.p.weight": "double precision", "sum: j.qty": "bigint", "sum: j.twice": "numeric",
		"max: j.twice": "bigint", "max: j.discount": "bigint", "sum: j.amount": "numeric", "min: j.p.name": "text", "count: j.p": "bigint",
	} {
		if got := compileView(t, orderView(join+"x: {"+aggregate+"}")).Fields()[1].Type.Name; got != want {
			t.Errorf("%s is %s, want %s", aggregate, got, want)
		}
	}
}

func TestWrongAggregatesAndFilters(t *testing.T) {
	const join = `j: {ITEMS, hidden: true, fields: {amount: {cel: "row.qty * 2"}, list: {cel: "[1]"}, any: {cel: "dyn(1)"},
  order: {one: orders, on: {id: order_id}, fields: {id: }}}}, `
	const through = "j: {many: products, through: order_items, on: {order_id: id}, to: {id: product_id}, value: sku, "
	for fields, want := range map[string]string{
		join + "x: {avg: j}":                              "avg needs a column, such as {avg: j.order_id}",
		join + "x: {sum: j.order}":                        "sum needs a column, such as {sum: j.order.id}",
		join + "x: {count: j, distinct: true}":            "a distinct count needs a column",
		join + "x: {avg: j.order.status}":                 `avg of "j.order.status": text is not a number`,
		join + "x: {sum: j.amont}":                        `did you mean "amount"?`,
		join + "x: {sum: j.qtty}":                         `did you mean "qty"?`,
		join + "x: {sum: j.ordr.total}":                   `no join "ordr" is declared in the fields of j; did you mean "order"?`,
		join + "x: {sum: j.qty.total}":                    "qty is not a join",
		join + "x: {sum: j.}":                             "the name of a column must follow",
		join + "x: {max: j.list}":                         "list is not one value",
		join + "x: {sum: j.any}":                          "write int(…), double(…) or string(…)",
		join + "x: {count: j.order.note, distinct: true}": "values of type jsonb can be equal and look different",
		through + `when: "row.id"}`:                       "when must be true or false, and is int",
		through + `when: "doc.id > 1"}`:                   "only row can be used here",
		through + `when: "row.sku == 'a'"}`:               "undefined field 'sku'",
		through + `through_where: "row.qtty > 1"}`:        `did you mean "qty"?`,
		through + `through_where: "row.qty"}`:             "through_where must be true or false",

		`j: {ITEMS, hidden: true, fields: {x: {cel: "row.qtty"}}}, y: {sum: j.x}`: "undefined field 'qtty'",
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

func TestIdentityOfDistinctValues(t *testing.T) {
	for typ, groups := range map[string][][]string{
		"numeric": {{"10", "10.0", "10.00"}, {"1"}, {"100"}, {"0", "0.00", "-0.0"}, {"NaN"}, {"-0.5", "-0.50"}},
		"float":   {{"0", "-0"}, {"1e+100"}, {"1e+10"}},
		"citext":  {{"Åsa", "åSA"}, {"asa"}},
		"text":    {{"a"}, {"A"}, {"a "}},
		"char5":   {{"a    ", "a"}, {" a   "}},
	} {
		defs, err := Parse("v.yaml", []byte("view: v\nfrom: t\ngroup_by: [id]\nfields: {x: {count: rows.x, distinct: true}}\nsearch: {}"))
		if err != nil {
			t.Fatal(err)
		}
		list, err := Compile(defs, []*row.Schema{table(301, 301, "t", "*id int", "x "+typ)})
		if err != nil || len(list[0].dependencies) > 0 {
			t.Fatalf("%s: the count differs from that of releases: %v", typ, err)
		}
		a, seen := list[0].root.fields[1].aggregate, map[string]int{}
		for i, equal := range groups {
			for _, text := range equal {
				seen[string(a.equality.Append(nil, []byte(text)))] = i
			}
		}
		if len(seen) != len(groups) {
			t.Errorf("%s: %v, want %d values", typ, seen, len(groups))
		}
	}
}

const filteredOrders = `
view: v
from: orders
fields:
  id:
  products:
    many: products
    through: order_items
    on: {order_id: id}
    to: {id: product_id}
    when: "row.status == 'paid'"
    through_where: "row.qty > 0"
    where: "doc.category.name != 'secret'"
    hidden: true
    fields:
      category: {one: categories, on: {id: category_id}, fields: {name: }}
      twins: {many: products, on: {sku: sku}, hidden: true}
  twins: {count: products.twins}
search: {}`

// openFiltered returns a world with one order of three products. The filters where and through_where each reject one.
func openFiltered(t *testing.T, v *View) *world {
	w := newWorld(t, v)
	events := []*event.Event{
		w.insert("orders", record{"id": "1", "status": "paid"}),
		w.insert("categories", record{"id": "1", "name": "open"}),
		w.insert("categories", record{"id": "2", "name": "secret"}),
		w.insert("products", record{"id": "4", "sku": "1"}),
	}
	for id, r := range map[string][2]string{"1": {"1", "1"}, "2": {"0", "1"}, "3": {"1", "2"}} {
		events = append(events, w.insert("order_items", record{"order_id": "1", "line_no": id, "product_id": id, "qty": r[0]}),
			w.insert("products", record{"id": id, "sku": id, "category_id": r[1]}))
	}
	w.commit(events...)
	return w
}

func TestChangesOfFilteredColumnsAffectDocuments(t *testing.T) {
	v := compileView(t, filteredOrders)
	w := openFiltered(t, v)
	for _, step := range []struct {
		table, key string
		changes    record
		want       string
	}{
		{"order_items", textKey("1", "2"), record{"qty": "5"}, `{"id":1,"twins":3}`},
		{"categories", textKey("2"), record{"name": "known"}, `{"id":1,"twins":4}`},
		{"products", textKey("4"), record{"sku": "4"}, `{"id":1,"twins":3}`},
		{"orders", textKey("1"), record{"status": "NULL"}, `{"id":1,"twins":0}`},
	} {
		s, c, reads := w.snapshot(), v.Composer(), v.Reads()
		c.Note(reads)
		if _, err := c.Compose(s, row.KeyOf("1")); err != nil || s.Close() != nil {
			t.Fatal(err)
		}
		events := w.commit(w.update(step.table, step.key, step.changes))
		if ids, _ := w.affected(v, events); !slices.Equal(ids, []string{"1"}) || !reads.Touched(events[0]) || w.compose(v, "1") != step.want {
			t.Errorf("%s: affected %v, touched %v, document %s, want %s", step.table, ids, reads.Touched(events[0]), w.compose(v, "1"), step.want)
		}
	}
}

func TestOriginsOfFiltersAndPaths(t *testing.T) {
	want := []string{
		"categories [1] []", "order_items [1 1] []", "order_items [1 3] []", "orders [1] [id]",
		"products [1] [twins]", "products [1] [twins]", "products [4] [twins]",
	}
	for _, held := range []int{maxHeldRows, 0} {
		v := reducingAfter(compileView(t, filteredOrders), held)
		w := openFiltered(t, v)
		s := w.snapshot()
		if _, got := describeDocument(t, scanning(v), s, row.KeyOf("1")); !slices.Equal(got, want) {
			t.Errorf("reduced beyond %d rows: %q, want %q", held, got, want)
		}
		for limit := range len(want) {
			if _, got, err := v.Composer().Origins(s, row.KeyOf("1"), limit); err != nil || len(got) != limit {
				t.Errorf("%d origins, want %d: %v", len(got), limit, err)
			}
		}
		w.commit(w.update("orders", textKey("1"), record{"status": "new"}))
		later := w.snapshot()
		if _, got := describeDocument(t, scanning(v), later, row.KeyOf("1")); len(got) != 1 {
			t.Errorf("although when is false: %q", got)
		}
		if err := errors.Join(s.Close(), later.Close()); err != nil {
			t.Fatal(err)
		}
	}
}
