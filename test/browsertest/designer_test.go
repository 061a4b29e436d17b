package browsertest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/testplan"
)

// designView creates a view with two joins and reads its documents. It types no YAML until that is done.
func designView(u *user) {
	began := time.Now()
	u.open("designer", "Designer")
	u.choose("One document for each row of", "orders")
	for _, join := range []string{"customer one", "order_items many"} {
		u.reach(join)
		u.press(" ")
	}
	u.see(".preview", "email", "line_no")
	u.activate("Save and apply")
	u.see("dialog pre", "+ orders_view", "the view is new: built from about")
	u.confirm("Add orders_view?", "Add")
	u.see(".outcome", "Saved as views/orders_view.yaml and applied")
	spent := time.Since(began)
	u.inspect("designer")
	began = time.Now()
	u.activate("Read its documents")
	u.see("h1", "Search")
	u.activate("1")
	u.see("h1", "orders_view / 1")
	u.see("main", "postgres: same", "email", "line_no")
	u.Logf("from the empty designer to a document: %v", (spent + time.Since(began)).Round(time.Millisecond))

	u.open("designer/orders_view", "Designer")
	u.see(".join:has(:checked)", "customer", "order_items")
	u.await(yamlHas("\n  id:\n"))
	u.fill("YAML", "view: orders_view\nfrom: public.orders\nsearch: {}\nfields: {totl: }")
	u.see(".notice", "Line 4", "total")
	u.fill("YAML", "view: orders_view\nfrom: public.orders\nsearch: {}\nfields: {amount: {column: total}}")
	u.see(".preview", "amount")
	u.activate("Save and apply")
	u.see("dialog pre", "~ orders_view", "amount")
	u.confirm("Replace orders_view?", "Replace")
	u.see(".outcome", "and applied")
	u.awaitAnswer("/v1/views/orders_view/1", `{"amount":`)

	u.fill("YAML", "view: orders_view\nfrom: public.orders\nsearch: {}\nfields: {x: {cel: '1 / (row.id - 1)'}}")
	u.activate("Save and apply")
	u.confirm("Replace orders_view?", "Replace")
	u.see("[role=alert]", "division by zero")
	u.open("views/orders_view", "Views")
	u.see(".problem", "is not live: it lacks 1 document")
	u.open("designer/orders_view", "Designer")
	u.activate("Discard the draft") // for the definition that is live
	u.activate("Save and apply")
	u.confirm("Replace orders_view?", "Replace")
	u.see(".outcome", "and applied")
}

// yamlHas returns a condition: the designer's editor has a text.
func yamlHas(text string) string {
	return `document.querySelector("textarea")?.value.includes(` + asJSON(text) + ")"
}

// tick changes a checkbox.
func (u *user) tick(name string) {
	u.Helper()
	u.await(`!document.querySelector("fieldset:disabled")`)
	u.reach(name)
	u.press(" ")
}

// mixYAMLAndPickers edits a view both ways. Its expression fails for most rows, but not for the first ones.
func mixYAMLAndPickers(u *user) {
	const expression = "  odd:\n    cel: >\n      row.id <= 50\n        ? row.id : 1 / 0\n"
	u.open("designer", "Designer")
	u.fill("YAML", "view: partial\nfrom: orders\nfields:\n  id:\n"+expression+"search: {}\n")
	u.see(".notice", "cannot be composed", "division by zero")
	u.see(".picker", "Only in the YAML: odd")
	u.tick("status")
	u.tick("products many through order_items")
	u.await(yamlHas("  id:\n  status:\n"))
	u.await(yamlHas("    through: public.order_items\n    on: {order_id: id}\n    to: {id: product_id}\n"))
	u.await(yamlHas("      row.id <= 50\n        ? row.id : 1 / 0\n"))
	u.see(".preview", "status", "sku")
	u.activate("Save and apply")
	u.see("dialog", "cannot be composed")
	u.inspect("plan")
	u.confirm("Add partial?", "Cancel")
}

// keepShortFieldsAndGroups checks that the checkboxes keep a short list and its options, and leave groups alone.
func keepShortFieldsAndGroups(u *user) {
	const buyer = `{buyer: {one: customers, on: {id: customer_id}, when: "row.id > 0", fields: [name]}}`
	u.open("designer", "Designer")
	u.fill("YAML", "view: short\nfrom: orders\nfields: [id, {total: {hidden: true}}, "+buyer+"]\nsearch: {}\n")
	u.see(".picker", "Only in the YAML: total")
	u.tick("status")
	u.await(yamlHas("  id:\n  status:\n  total: {hidden: true}\n"))
	u.await(yamlHas(`when: "row.id > 0", fields: [name]}`))
	u.see(".preview", "status", "buyer")

	u.open("views/daily_sales", "Views")
	u.open("designer/daily_sales", "Designer")
	u.see("fieldset", "This view has group_by")
	u.await(`!document.querySelector("fieldset input")`)
	u.see(".preview", "revenue")
}

// TestDesignerWithManyTables opens the designer on a schema of 90 tables. Most of them join the same table.
func TestDesignerWithManyTables(t *testing.T) {
	testplan.Subject(t, "tools/console")
	program := findChromium(t)
	schema := `CREATE TABLE catalogue_product (id int PRIMARY KEY, title text, upc text, structure text, rating float8);
		INSERT INTO catalogue_product SELECT i, 'The Shellcoder''s Handbook, part ' || i, '978-0-7645-4468-' || i, 'standalone',
			CASE WHEN i <= 40 THEN 4 END FROM generate_series(1, 209) i;`
	for i := range 38 {
		schema += fmt.Sprintf(`CREATE TABLE catalogue_attributeoption%[1]d (id int PRIMARY KEY, name text);
			CREATE TABLE catalogue_productattributevalue_value_multi_option%[1]d (id int PRIMARY KEY,
				product_id int REFERENCES catalogue_product, option_id int REFERENCES catalogue_attributeoption%[1]d);`, i)
	}
	const view = "view: rated\nfrom: catalogue_product\nsearch: {}\n" +
		`fields: {title: , upc: , structure: {as: keyword}, stars: {cel: "100 / (has(row.rating) ? 1 : 0)"}}` // fails without a rating
	u := &user{t, deployWith(t, shop.Size{Customers: 5, Products: 5, Orders: 5}, "", schema, map[string]string{"rated": view}), startChromium(t, program)}
	defer u.finish()
	u.resize(1280, 800)
	u.signIn()

	u.open("designer", "Designer")
	u.see(".preview", "Shellcoder")
	u.await(`document.querySelectorAll(".join").length < 10`)
	u.fill("Filter 76 joins", "option17 through")
	u.await(`document.querySelectorAll(".join").length === 1`)
	u.tick("catalogue_attributeoption17 many through")
	u.see(".preview", "catalogue_attributeoption17")
	u.fill("Filter 76 joins", "multi")
	u.await(`document.querySelector("textarea").offsetWidth > 500`)
	u.reach("YAML")
	u.await(`document.querySelector(".preview").getBoundingClientRect().top > 0`)
	u.inspect("many-tables")

	u.open("views/rated", "Views")
	u.see(".badge", "169 dead letters")
	u.see(".facts", "Documents40", "Dead letters169")
	u.inspect("parked-view")
	u.open("views/rated/41", "rated / 41")
	u.see(".badge.bad", "postgres: dead letter")
	u.see(".panes", "The journal has no older changes")
	u.inspect("parked-document")

	u.open("search/rated?q=handbook", "Search")
	u.see("mark", "Handbook")
	u.see("td", "Shellcoder's")
	u.await(noBrokenWord)
	u.open("relays", "Relays")
	u.see(".card:has(.notice)", "relay.warehouse", "No event has matched")
	u.open("schemas", "Schemas")
	u.see(".list a", "multi_option17")
	u.await(noBrokenWord)
	u.screenshot("many-schemas", 1280)
}

func TestDesignerWritesLikeInit(t *testing.T) {
	testplan.Subject(t, "tools/console")
	program := findChromium(t)
	const schema = `CREATE TABLE teams (id int PRIMARY KEY, scan bytea, rules_pdf text);
		CREATE TABLE games (id int PRIMARY KEY, "guestId" int REFERENCES teams, host int REFERENCES teams)`
	u := &user{t, deployWith(t, shop.Size{Customers: 5, Products: 5, Orders: 5}, "", schema, nil), startChromium(t, program)}
	defer u.finish()
	u.signIn()
	u.open("designer", "Designer")
	u.choose("One document for each row of", "games")
	u.see(".join", "guest one", "host_row one")
	u.choose("One document for each row of", "teams")
	u.see(".join", "games many", "games_by_host many")
	u.await(yamlHas("from: public.teams\nfields:\n  id:\nsearch:"))
}

// noBrokenWord is a condition: no word in a table or a list is split between lines.
const noBrokenWord = `[...document.querySelectorAll("td, td *, .list a *")].flatMap((e) => [...e.childNodes])
	.filter((node) => node.nodeType === Node.TEXT_NODE)
	.every((node) => [...node.data.matchAll(/[a-z\d]+/gi)].every((word) => {
		const range = new Range();
		range.setStart(node, word.index);
		range.setEnd(node, word.index + word[0].length);
		return range.getClientRects().length <= 1;
	}))`

func refuseDefinitions(u *user) {
	view := func(name, fields string) string {
		return "view: " + name + "\nfrom: public.orders\nsearch: {}\nfields: {" + fields + "}\n"
	}
	files := func() int {
		entries, err := os.ReadDir(filepath.Join(u.dir, "views"))
		must(u.T, err)
		return len(entries)
	}
	before := files()
	for _, c := range []struct {
		request string
		body    object
		status  int
		want    string
	}{
		{"POST /v1/preview", object{"yaml": view("a", "id: "), "ids": []string{"5", "0"}}, 200, `[{"id":"5","document":{"id":5}},{"id":"0"}]`},
		{"POST /v1/preview", object{"yaml": view("a", `id: , x: {cel: "1 / (doc.id - 1)"}`)}, 200, "division by zero"},
		{"POST /v1/preview", object{"yaml": ""}, 200, "no view is declared"},
		{"POST /v1/preview", object{"yaml": "view: [a"}, 200, "YAML"},
		{"POST /v1/preview", object{"yaml": view("a", "id: ") + "---\n" + view("b", "id: ")}, 200, "a second view"},
		{"POST /v1/preview", object{"yaml": view("a", "id: "), "limit": 21}, 422, "limit"},
		{"PUT /v1/definitions/a", object{"yaml": view("a", "idd: ")}, 422, "line 4"},
		{"PUT /v1/definitions/a", object{"yaml": view("b", "id: ")}, 422, "the path names"},
		{"PUT /v1/definitions/a%2Fb", object{"yaml": view("a/b", "id: ")}, 422, "line 1"},
		{"PUT /v1/definitions/order_summary", object{"yaml": view("order_summary", "id: ")}, 409, "exists"},
		{"GET /v1/views/order_summary/0/sources", nil, http.StatusOK, `"rows":[]`},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		if status, body := u.send(u.T, method, path, c.body); status != c.status || !strings.Contains(body, c.want) {
			u.Errorf("%s %v: %d %s; want %d %s", c.request, c.body, status, body, c.status, c.want)
		}
	}
	if files() != before {
		u.Error("a refused definition has left a file")
	}
}

// keepDraft leaves the designer and reloads it.
func keepDraft(u *user) {
	u.open("designer", "Designer")
	u.choose("One document for each row of", "articles")
	u.fill("Document", "12")
	u.see(".preview", "part 12")
	u.choose("One document for each row of", "showroom")
	u.see(".preview", "Leather sofa") // it has no row 12
	u.fill("Name of the view", "my_draft")
	if got := u.read(painted + `.then(() => document.querySelector("a[download]").download)`); got != "my_draft.yaml" {
		u.Errorf("the download is named %v", got)
	}
	u.open("views", "Views")
	u.open("designer", "Designer")
	u.await(yamlHas("view: my_draft"))
	u.reload()
	u.await(yamlHas("view: my_draft"))
	u.inspect("designer-draft")
	u.activate("Discard the draft")
	u.await("!" + yamlHas("my_draft"))
	u.reload()
	u.await(yamlHas("view: "))
	u.miss("unsaved draft")
}
