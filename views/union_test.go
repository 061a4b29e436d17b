package views

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// siteSearch has two branches with the same root table, and two that join the same table.
const siteSearch = `
view: site_search
union:
  customer: {from: customers, fields: {kind: {cel: "'customer'"}, title: {column: name}}}
  product:
    from: products
    fields:
      kind: {cel: "'product'", as: keyword}
      title: {column: name}
      category: {one: categories, on: {id: category_id}, fields: {name: }}
    where: "row.name != 'hidden'"
  part:
    from: products
    fields: {category: {one: categories, on: {id: category_id}, fields: {id: , name: }}}
  line: {from: order_items, fields: {qty: }}
search:
cache: {lookups: [title, sku, category.name]}
postgres: {indexes: [qty, [kind, title]]}
`

// unionDocuments composes the documents of all keys, by id.
func unionDocuments(w *world, v *View) map[string]string {
	w.t.Helper()
	s := w.snapshot()
	defer s.Close()
	all, c := map[string]string{}, v.Composer()
	err := v.Keys(s, func(key []byte, rec mirror.Record) error {
		doc, err := c.ComposeRow(s, key, rec)
		if back, _ := v.Key(doc.ID); !bytes.Equal(back, key) || !bytes.Equal(doc.Key, key) {
			w.t.Errorf("key %q has id %q, whose key is %q", key, doc.ID, back)
		}
		if doc.Body != nil {
			all[doc.ID] = string(doc.Body)
		}
		return err
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return all
}

func siteWorld(t *testing.T) (*world, *View) {
	v := compileView(t, siteSearch)
	w := newWorld(t, v)
	w.commit(
		w.insert("customers", record{"id": "7", "name": "Ann"}),
		w.insert("categories", record{"id": "7", "name": "Lamps"}),
		w.insert("products", record{"id": "7", "name": "Lantern", "sku": "L7", "category_id": "7"}),
		w.insert("order_items", record{"order_id": "7", "line_no": "1", "qty": "2"}),
	)
	return w, v
}

func TestUnionKeepsEqualKeysApart(t *testing.T) {
	w, v := siteWorld(t)
	want := map[string]string{
		"customer:7": `{"kind":"customer","title":"Ann"}`,
		"product:7":  `{"kind":"product","title":"Lantern","category":{"name":"Lamps"}}`,
		"part:7":     `{"category":{"id":7,"name":"Lamps"}}`,
		"line:7:1":   `{"qty":2}`,
	}
	if got := unionDocuments(w, v); !maps.Equal(got, want) {
		t.Errorf("documents %v", got)
	}
	for id, lookups := range map[string]string{"customer:7": "Ann||", "product:7": "Lantern|L7|Lamps", "part:7": "|L7|Lamps", "line:7:1": "||"} {
		if got := strings.Join(w.document(v, id).Lookups, "|"); got != lookups {
			t.Errorf("lookups of %s are %s, want %s", id, got, lookups)
		}
	}
	if ids, all := w.affected(v, w.commit(w.update("categories", textKey("7"), record{"name": "Light"}))); all || fmt.Sprint(ids) != "[part:7 product:7]" {
		t.Errorf("a category affects %v, all: %v", ids, all)
	}
	if ids, all := w.affected(v, w.commit(w.remove("customers", textKey("7")))); all || fmt.Sprint(ids) != "[customer:7]" {
		t.Errorf("a customer affects %v, all: %v", ids, all)
	}
	if w.compose(v, "customer:7") != "" || w.compose(v, "product:7") == "" {
		t.Errorf("after the customer is deleted: %v", unionDocuments(w, v))
	}
}

func TestUnionTruncateLeavesOtherBranches(t *testing.T) {
	w, v := siteWorld(t)
	if _, all := w.affected(v, w.commit(w.truncate("products"))); !all || !v.IsRoot(products.OID) || v.IsRoot(categories.OID) {
		t.Errorf("all affected: %v; roots %v", all, v.rootOIDs)
	}
	s := w.snapshot()
	defer s.Close()
	for id, want := range map[string]bool{"customer:7": true, "product:7": false, "part:7": false, "line:7:1": true} {
		key, err := v.Key(id)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := v.Exists(s, key); got != want || err != nil {
			t.Errorf("%s exists: %v, %v", id, got, err)
		}
	}
	if n, err := v.Estimate(s); n != 2 || err != nil {
		t.Errorf("estimate %d, %v", n, err)
	}
}

func TestUnionKeys(t *testing.T) {
	w, v := siteWorld(t)
	for id, want := range map[string]string{"7": "has no branch", "prodcut:7": `did you mean "product"`, "line:7": "branch line: ", "part:\x00": "zero byte"} {
		if _, err := v.Key(id); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("id %q: %v, want %s", id, err, want)
		}
	}
	s := w.snapshot()
	defer s.Close()
	visited := 0
	if err := v.Keys(s, func([]byte, mirror.Record) error { visited++; return mirror.ErrStop }); err != nil || visited != 1 {
		t.Errorf("%d keys visited, %v; want to stop at the first", visited, err)
	}
	if doc, err := v.Composer().Compose(s, row.KeyOf("other", "7")); doc.Body != nil || err != nil {
		t.Errorf("a key of no branch has %s, %v", doc.Body, err)
	}
}

func TestUnionReadsPreviewAndOrigins(t *testing.T) {
	w, v := siteWorld(t)
	key, s := row.KeyOf("product", "7"), w.snapshot()
	defer s.Close()
	c, reads := v.Composer(), v.Reads()
	c.Note(reads)
	doc, origins, err := c.Origins(s, key, 10)
	if err != nil || doc.ID != "product:7" || len(origins) != 2 || origins[0].Table != products || origins[1].Table != categories {
		t.Errorf("origins of %s: %+v, %v", doc.ID, origins, err)
	}
	if _, err := c.Compose(s, key); err != nil {
		t.Fatal(err)
	}
	for table, want := range map[string]bool{"customers": false, "products": true, "categories": true} {
		if got := reads.Touched(w.commit(w.update(table, textKey("7"), record{"name": "x"}))[0]); got != want {
			t.Errorf("a change of %s 7 touches the product: %v", table, got)
		}
	}
	if shown, err := v.Preview(context.Background(), s, 100, 1<<20).Compose(key); err != nil || !bytes.Equal(shown.Body, doc.Body) {
		t.Errorf("preview %s, %v", shown.Body, err)
	}
}

func TestUnionByRow(t *testing.T) {
	const text = "view: v\nunion:\n  a: {from: customers, fields: {name: }}\n  b: {from: %s, fields: {name: }}\ncache:\n"
	if compileView(t, fmt.Sprintf(text, "customers")).ByRow() || compileView(t, siteSearch).ByRow() {
		t.Error("a union with joins, or with one table twice, is composed by row")
	}
	v := compileView(t, fmt.Sprintf(text, "products"))
	w := newWorld(t, v)
	ev := w.commit(w.insert("products", record{"id": "7", "name": "Lantern"}))[0]
	var got []string
	told, err := v.Rows(ev, func(key []byte, after row.Row) error {
		doc, err := v.Composer().ComposeRow(nil, key, mirror.Record{Schema: ev.Schema, Row: after})
		got = append(got, doc.ID, string(doc.Body))
		return err
	})
	if !v.ByRow() || !told || err != nil || fmt.Sprint(got) != `[b:7 {"name":"Lantern"}]` {
		t.Errorf("by row %v, told %v, %v: %v", v.ByRow(), told, err, got)
	}
}

// A copy that is updated only through Affected equals the documents of all keys.
func TestUnionFollowsChanges(t *testing.T) {
	v := compileView(t, siteSearch)
	w := newWorld(t, v)
	held := map[string]string{}
	rapid.Check(t, func(r *rapid.T) {
		var events []*event.Event
		for range rapid.IntRange(1, 4).Draw(r, "changes") {
			number := func(what string) string { return strconv.Itoa(rapid.IntRange(1, 4).Draw(r, what)) }
			table := rapid.SampledFrom([]string{"customers", "products", "categories"}).Draw(r, "table")
			values := record{"id": number("id"), "name": rapid.SampledFrom([]string{"a", "b", "hidden"}).Draw(r, "name"), "category_id": number("category")}
			switch rapid.IntRange(0, 4).Draw(r, "op") {
			case 0:
				events = append(events, w.remove(table, textKey(values["id"])))
			case 1, 2:
				events = append(events, w.insert(table, values))
			default:
				events = append(events, w.update(table, textKey(number("old id")), values))
			}
		}
		ids, all := w.affected(v, w.commit(events...))
		for _, id := range ids {
			if held[id] = w.compose(v, id); held[id] == "" {
				delete(held, id)
			}
		}
		if want := unionDocuments(w, v); all || !maps.Equal(held, want) {
			t.Fatalf("all: %v\nthe copy has %v\nwant %v", all, held, want)
		}
	})
}

func TestUnionFields(t *testing.T) {
	v := compileView(t, siteSearch)
	var got []string
	for _, f := range v.Fields() {
		got = append(got, fmt.Sprint(f.Path, "/", f.As, "/", len(f.Children)))
	}
	if want := "[kind/keyword/0 title//0 category//2 qty//0]"; fmt.Sprint(got) != want {
		t.Errorf("fields %v, want %s", got, want)
	}
	if own := v.branches[1].view.fields[2].Children; len(own) != 1 {
		t.Errorf("the branch's own fields were changed: %v", own)
	}
	wide := compileView(t, `
view: v
union:
  a: {from: order_items, fields: {order_id: , price: , tags: {many: products, on: {id: product_id}, value: sku}}}
  b: {from: payments, fields: {order_id: , price: {column: amount}}}
  c: {from: order_items, fields: {price: {column: discount}}}
  d: {from: orders, fields: {tags: }}
cache: {lookups: [price]}
`)
	if f := wide.Fields(); f[0].Type.Name != "bigint" || f[1].Type.Mod != -1 || !f[2].Many || f[2].Type.Class != row.String {
		t.Errorf("fields %+v", f)
	}
	w := newWorld(t, wide)
	w.commit(w.insert("order_items", record{"order_id": "1", "line_no": "1", "price": "1.50", "discount": "1.5"}))
	if a, c := w.document(wide, "a:1:1").Lookups, w.document(wide, "c:1:1").Lookups; !slices.Equal(a, c) || wide.Cache().Lookups[0].Value("1.500") != a[0] {
		t.Errorf("equal numbers have the lookup values %v and %v", a, c)
	}
}

func TestUnionProblems(t *testing.T) {
	for _, c := range []struct{ a, b, sinks, want string }{
		{"{x: {column: id}}", "{x: {column: name}}", "search:", `test.yaml:4: field "x" is integer in branch a and text in branch b`},
		{"{name: {as: keyword}}", "{name: {as: text}}", "search:", `test.yaml:4: field "name" has as: keyword in branch a and as: text in branch b`},
		{"{name: }", "{name: {one: categories, on: {id: category_id}, fields: {id: }}}", "search:", `is text in branch a and an object in branch b`},
		{"{name: }", "{nam: }", "search:", `test.yaml:4: column "nam" is not in public.products`},
		{"{name: }", "{_id: {column: id}}", "search:", `test.yaml:4: field "_id": Elasticsearch reserves`},
		{"{name: }", "{name: }", "cache: {lookups: [nam]}", `test.yaml:5: lookup "nam": neither a field`},
		{"{name: }", "{name: }", "cache: {lookups: [[country, sku]]}", `test.yaml:5: lookup [country, sku]: no branch has all`},
		{"{name: }", "{name: }", "postgres: {indexes: [sku]}", `test.yaml:5: index "sku"`},
	} {
		text := fmt.Sprintf("view: v\nunion:\n  a: {from: customers, fields: %s}\n  b: {from: products, fields: %s}\n%s\n", c.a, c.b, c.sinks)
		if _, err := compileWith(text, catalog); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s%v\nwant %s", text, err, c.want)
		}
	}
}

// compileWith compiles one view with the given tables.
func compileWith(text string, tables []*row.Schema) (*View, error) {
	defs, err := ParseStored("test.yaml", text)
	if err != nil {
		return nil, err
	}
	list, err := Compile(defs, tables)
	if err != nil {
		return nil, err
	}
	return list[0], nil
}
