package views

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// viewOfOrders returns a view whose line 3 is the given text.
func viewOfOrders(line string) string { return "view: v\nfrom: orders\n" + line + "\nsearch: {}\n" }

const (
	itemsOfOrder = "i: {many: order_items, on: {order_id: id}, hidden: true}"
	twoBranches  = "union: {a: {from: orders, fields: [id]}, b: {from: products, fields: [id]}}"
)

func TestShortFieldsEqualTheMapping(t *testing.T) {
	const join = "c: {one: customers, on: {id: customer_id}, fields: "
	long := compileView(t, viewOfOrders("fields: {id: , status: {as: keyword}, "+join+"{name: }}}"))
	for _, fields := range []string{
		"[id, {status: {as: keyword}}, {" + join + "[name]}}]",
		"[id, {status: {as: keyword}, " + join + "[name]}}]",
		"\n- id\n- status: {as: keyword}\n- " + join + "[name]}",
	} {
		short := compileView(t, viewOfOrders("fields: "+fields))
		if short.Hash() != long.Hash() || !slices.Equal(short.Outline(), long.Outline()) {
			t.Errorf("%s has another hash or outline than the mapping", fields)
		}
		if compileView(t, short.Source()).Hash() != long.Hash() {
			t.Errorf("the source of %s has another hash", fields)
		}
	}
}

func TestEveryFieldCanBeHidden(t *testing.T) {
	v := compileView(t, viewOfOrders(`fields:
  total: {hidden: true}
  `+itemsOfOrder+`
  n: {count: i, hidden: true}
  most: {merge: i.qty, cel: "a > b ? a : b", hidden: true}
  twice: {cel: "doc.n * 2", hidden: true}
  shown: {cel: "doc.twice + doc.most + int(doc.total)"}`))
	if fields := v.Fields(); len(fields) != 1 || fields[0].Name != "shown" {
		t.Errorf("the document has the fields %+v", fields)
	}
}

// Each option changes both the hash and the outline.
func TestOptionsAreInHashAndOutline(t *testing.T) {
	const (
		link = "fields: {p: {many: products, through: order_items, on: {order_id: id}, to: {id: product_id}, value: sku"
		tree = "fields: {p: {on: {id: id}, value: name, "
		sum  = "fields: {id: , " + itemsOfOrder + ", n: "
	)
	texts := []string{"view: v\nsearch: {}\n" + twoBranches}
	for _, change := range [][2]string{{"b: {", "c: {"}, {"products", "customers"}, {"[id]}}", "[id, name]}}"}, {"[id]}}", `[id], where: "row.id > 1"}}`}} {
		texts = append(texts, strings.Replace(texts[0], change[0], change[1], 1))
	}
	for _, line := range []string{
		"fields: [id, total]", "fields: [id, {total: {hidden: true}}]",
		link + "}}", link + `, when: "true"}}`, link + `, where: "true"}}`, link + `, through_where: "true"}}`,
		tree + "many: categories}}", tree + "ancestors: categories, parent: parent_id}}",
		tree + "ancestors: products, parent: category_id}}",
		sum + "{sum: i.qty}}", sum + "{avg: i.qty}}", sum + "{count: i.qty}}", sum + "{count: i.qty, distinct: true}}",
		"fields: [k]\ngroup_by: {k: 'day(created_at)'}", "fields: [k]\ngroup_by: {k: 'month(created_at)'}",
		"fields: [k]\ngroup_by: {k: 'day(created_at)'}\nrows: {where: 'true'}",
		"fields: [k]\ngroup_by: {k: 'day(created_at)'}\nrows: {fields: {x: {cel: '1'}}}",
		"fields: [id]", "fields: [id]\nschemas: {like: 'pub*'}", "fields: [id]\nschemas: {like: 'pub*', field: tenant}",
	} {
		texts = append(texts, viewOfOrders(line))
	}
	var compiled []*View
	for _, text := range texts {
		v := compileView(t, text)
		for i, other := range compiled {
			if v.Hash() == other.Hash() || slices.Equal(v.Outline(), other.Outline()) {
				t.Errorf("the same hash or outline:\n%s\n%s", text, texts[i])
			}
		}
		compiled = append(compiled, v)
	}
}

func TestUses(t *testing.T) {
	const fields = "{c: {one: public.customers, on: {id: id}, value: id}, t: {ancestors: categories, on: {id: id}, parent: parent_id, value: id}}"
	for text, want := range map[string]string{
		"view: v\nsearch: {}\n" + twoBranches:                                      "orders products",
		viewOfOrders("schemas: {like: 'tenant_*'}\nfields: " + fields):             "tenant_*.orders public.customers tenant_*.categories",
		viewOfOrders("group_by: id\nfields: [id]\nrows: {fields: " + fields + "}"): "orders public.customers categories",
	} {
		defs, err := Parse("v.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(defs[0].Uses(), " "); got != want {
			t.Errorf("%s\nuses %s, want %s", text, got, want)
		}
	}
}

// One mistake gets one message. It names the line, and the right form or the missing feature.
func TestOneMessageForOneMistake(t *testing.T) {
	field := func(text string) string { return viewOfOrders("fields: {id: , " + itemsOfOrder + ", x: " + text + "}") }
	join := func(text string) string { return field("{many: products, value: sku, " + text + "}") }
	key := func(text string) string { return viewOfOrders(text + "\nfields: [id]") }
	group := func(text string) string { return viewOfOrders(text + "\nfields: {n: {count: rows}}") }
	union := func(text string) string { return "view: v\nsearch: {}\n" + text }
	for _, c := range [][2]string{
		{viewOfOrders(`fields: "*"`), "would publish columns"},
		{viewOfOrders(`fields: [id, "*"]`), "would publish columns"},
		{viewOfOrders("fields: id, total"), "such as [id, name]"},
		{viewOfOrders("fields: [id, [total]]"), "an item of fields must be a column"},
		{viewOfOrders("fields: [id, id]"), "set twice"},
		{viewOfOrders("fields: [id, customer.name]"), "fields of a join"},
		{viewOfOrders("fields: [id, total as amount]"), "{column: COLUMN}"},
		{viewOfOrders("fields: {id: {hidden: true}}"), "every field here is hidden"},
		{viewOfOrders("select: [id]"), "list the columns in fields"},
		{viewOfOrders("fields: {x: {colum: total}, y: {cel: 'doc.x + 1'}}\nwhere: doc.x > 1\ncache: {lookups: [x.y]}"), `did you mean "column"`},
		{viewOfOrders("fields: {x: {column: totl}, y: {cel: 'doc.x + 1'}}\nwhere: doc.x > 1"), `did you mean "total"`},
		{viewOfOrders("fields: {x: {mny: products, on: {id: id}, value: id}, y: {sum: x.id}}"), `did you mean "many"`},
		{"view: v\nfields: [id]\nform: orders\nsearch: {}", `did you mean "from"`},
		{"view: v\nfields: [id]\nfrom: [orders, products]\nsearch: {}", "union"},
		{"view: v\nfields: [id]\nfrom: orders o join customers c on c.id = o.customer_id\nsearch: {}", "a join is a field"},
		{key("having: count(*) > 1"), "where filters the groups"},
		{key("distinct: true"), "use group_by"},
		{key("order by: id"), "sort and limit them in the search"},
		{key("left join: customers"), "a join is a field"},
		{key("rows: {where: 'true'}"), "has no group_by"},
		{key("schemas: tenant_*"), "{like:"},
		{key("schemas: {like: tenant_%}"), `write "tenant_*"`},
		{key("schemas: {like: pub*, field: id}"), "also declared in fields"},
		{key("where: row.created_at > now()"), "cannot read the clock"},
		{key("where: row.status = 'paid' AND row.id > 1"), "&& for AND"},
		{key("where: row.status IS NOT NULL"), "x != null"},
		{field("{average: i.qty}"), "{avg: items.price}"},
		{field("{median: i.qty}"), "not supported"},
		{field("{sum: i.qty, distinct: true}"), "only count and list take distinct"},
		{field("{sum: i.qty, over: id}"), "window functions"},
		{field("{sum: i.qty, where: row.qty > 1}"), "where of the join"},
		{field("{sum: i.qty * i.price}"), "row.qty * row.price"},
		{field("{sum: total}"), "add group_by"},
		{field(`{count: "*"}`), "{count: i}"},
		{field("{count: distinct i.qty}"), "distinct: true"},
		{field("sum(total)"), "an aggregate is a field"},
		{field("{cel: 'row.id::text'}"), "string(x)"},
		{field("{cel: 'row_number() over (order by id)'}"), "window functions"},
		{field("{descendants: categories, on: {id: id}, parent: parent_id, value: name}"), "descendants are not supported"},
		{field("{ancestors: categories, on: {id: id}, value: name}"), "parent: parent_id"},
		{field("{ancestors: categories, on: {id: id}, parent: parent_id, value: name, limit: 2}"), "whole path"},
		{join("on: {id: id}, parent: id"), "write ancestors: products"},
		{join("on: {id: id}, through_where: 'true'"), "no link table"},
		{join("on: {id: id}, order_by: sku desc"), "- means descending"},
		{join("on: {id: id}, group_by: sku"), "groups within a join"},
		{join("onn: {id: id}"), `has no key "onn"`},
		{join("on: {sku: 'id::text'}"), `"text(id)"`},
		{join(`on: {sku: "note->>'sku'"}`), `"json(meta, member)"`},
		{join("on: {sku: ANY(tags)}"), `"each(tag_ids)"`},
		{join("on: {sku: json(note, sku)}"), "quotation marks"},
		{join("on: {id: '> id'}"), "inequalities"},
		{join("on: {id: {gt: id}}"), "inequalities"},
		{join("on: products.id <= orders.id"), "inequalities"},
		{join(`on: {sku: "'a'"}`), "where or when"},
		{group("group by: status"), "write group_by"},
		{group("group_by: []"), "needs a key"},
		{group("group_by: status, id"), "[status, id]"},
		{group("group_by: [customer.country]"), "joined columns are not supported"},
		{group("group_by: ['day(created_at)']"), "needs a name"},
		{group("group_by: {day: day(created_at, UTC)}"), "quotation marks"},
		{group(`group_by: {day: "date_trunc('day', created_at)"}`), `"day(created_at)"`},
		{group("group_by: {big: {cel: row.total > 5}}"), "expressions are not supported"},
		{group("group_by: status\nschemas: {like: pub*}"), "several schemas are not supported"},
		{viewOfOrders("fields: {n: {sum: total}}\ngroup_by: status"), "{sum: rows.total}"},
		{union("group_by: id\n" + twoBranches), "groups over a union are not supported"},
		{union("where: 'true'\n" + twoBranches), "in each branch"},
		{union("union: [orders, products]"), "mapping of names to branches"},
		{union("union: {a: {fields: [id]}}"), "has no table"},
		{union("union: {a: {from: orders, group_by: id, fields: [id]}}"), "union of groups"},
		{union("union all: {a: {from: orders, fields: [id]}}"), "write union"},
	} {
		defs, parsing := Parse("v.yaml", []byte(c[0]))
		_, compiling := Compile(defs, catalog)
		got := errors.Join(parsing, compiling)
		if got == nil || strings.Contains(got.Error(), "\n") || !strings.HasPrefix(got.Error(), "v.yaml:3: ") || !strings.Contains(got.Error(), c[1]) {
			t.Errorf("%s\ngot %v\nwant one message in line 3 with %s", c[0], got, c[1])
		}
	}
}
