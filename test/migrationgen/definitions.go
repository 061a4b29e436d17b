package migrationgen

// definition is a view, in YAML and in SQL.
//
// The YAML refers to <table> and <table.column> by their first names. <table.column?> is only shown, so its field is
// null after a drop. <table.column~> is the input of a computed value: after a drop it is null, or the view pauses.
// Without any other column, the view must pause. The SQL reads tables that have the first names, and a column doc_id.
type definition struct {
	name       string
	branches   []*branch // only a union has several
	tenants    bool
	restricted bool
}

type branch struct {
	name          string
	from          clause // its SQL has the alias r
	fields, where []clause
	leftOut       []clause // fields that changeFields may add
}

// clause is a part of a view. The YAML of a field begins with its name.
type clause struct{ yaml, sql string }

func from(table string) clause { return clause{"from: <" + table + ">", table} }

func shown(table, column string) clause {
	return clause{column + ": {column: <" + table + "." + column + "?>}", "r." + column}
}

// list returns SQL for the JSON array of the values of a query.
func list(query string) string { return "to_jsonb(ARRAY(" + query + "))" }

// definitions returns new copies of all views by name.
func definitions() map[string]*definition {
	all := map[string]*definition{}
	for _, d := range []*definition{
		itemView(), ownerView(), taggedView(), treeView(), stateView(), logView(), dailyView(), unionView(), invoiceView(),
	} {
		all[d.name] = d
	}
	return all
}

func single(name string, from clause, fields ...clause) *definition {
	return &definition{name: name, branches: []*branch{{from: from, fields: fields}}}
}

func ownerOf(table string) clause {
	return clause{
		"owner: {one: <owners>, on: {<owners.id>: <" + table + ".owner_id>}, fields: {name: {column: <owners.name?>}}}",
		"(SELECT jsonb_build_object('name', name) FROM owners WHERE id = r.owner_id)",
	}
}

func inStock(table string) []clause {
	return []clause{{`where: "row.<` + table + `.stock> != 2 || row.<` + table + `.stock> == null"`, "r.stock IS DISTINCT FROM 2"}}
}

func itemView() *definition {
	d := single("item", from("items"), shown("items", "code"), shown("items", "title"), shown("items", "price"),
		shown("items", "state"), shown("items", "body"), shown("items", "seen"), ownerOf("items"),
		clause{`ranked: {cel: "row.<items.rank~> != null"}`, "r.rank IS NOT NULL"})
	d.branches[0].where = inStock("items")
	return d
}

func ownerView() *definition {
	const items = "many: <items>, on: {<items.owner_id>: <owners.id>}"
	d := single("owner", from("owners"), shown("owners", "code"), shown("owners", "name"),
		clause{"region: {column: <owners.region>}", "r.region"},
		clause{
			"best: {" + items + ", order_by: [-<items.rank>, code], limit: 1, fields: {code: , title: {column: <items.title?>}}}",
			list("SELECT jsonb_build_object('code', code, 'title', title) FROM items WHERE owner_id = r.id " +
				"ORDER BY rank DESC, code LIMIT 1"),
		},
		clause{
			"worth: {sum: stocked.<items.price~>}\nstocked: {" + items + `, where: "row.<items.stock> != 2 || row.<items.stock> == null", hidden: true}`,
			"(SELECT sum(price) FROM items WHERE owner_id = r.id AND stock IS DISTINCT FROM 2)",
		})
	d.restricted = true
	return d
}

func taggedView() *definition {
	return single("tagged", from("items"), shown("items", "code"), shown("items", "id"), clause{
		"tags: {many: <tags>, through: <links>, on: {<links.item_id>: <items.id>}, to: {<tags.id>: <links.tag_id>}, " +
			"order_by: code, value: <tags.label?>}",
		list("SELECT label FROM tags WHERE id IN (SELECT tag_id FROM links WHERE item_id = r.id) ORDER BY code"),
	})
}

func treeView() *definition {
	return single("tree", from("owners"), shown("owners", "code"), clause{
		"path: {ancestors: <owners>, on: {<owners.id>: <owners.id>}, parent: <owners.parent_id>, value: <owners.name?>}",
		list("WITH RECURSIVE up AS (SELECT r.name, r.parent_id, ARRAY[r.id] AS passed UNION ALL " +
			"SELECT o.name, o.parent_id, passed || o.id FROM up JOIN owners o ON o.id = up.parent_id AND o.id <> ALL (passed)) " +
			"SELECT name FROM up ORDER BY cardinality(passed) DESC"),
	})
}

// grouped returns a view with the count of the rows for each value of key, and the sum of a column.
func grouped(name, table, key, summed string) *definition {
	return single(name,
		clause{
			"from: <" + table + ">\ngroup_by: {key: <" + table + "." + key + ">}",
			"(SELECT coalesce(" + key + "::text, '%N') AS doc_id, " + key + " AS key, count(*), sum(" + summed + ") " +
				"FROM " + table + " GROUP BY " + key + ")",
		},
		clause{"key:", "r.key"}, clause{"count: {count: rows}", "r.count"},
		clause{"sum: {sum: rows.<" + table + "." + summed + "~>}", "r.sum"})
}

func stateView() *definition { return grouped("by_state", "items", "state", "price") }
func dailyView() *definition { return grouped("daily", "logs", "day", "qty") }

func logView() *definition {
	return single("log", from("logs"), shown("logs", "code"), shown("logs", "qty"), shown("logs", "state"), clause{
		"item: {one: <items>, on: {<items.id>: <logs.item_id>}, value: <items.title?>}",
		"(SELECT title FROM items WHERE id = r.item_id)",
	})
}

func unionView() *definition {
	return &definition{name: "site", branches: []*branch{
		{name: "item", from: from("items"), where: inStock("items"), fields: []clause{
			shown("items", "code"), shown("items", "title"), {"label: {column: <items.body?>}", "r.body"},
		}},
		{name: "tag", from: from("tags"), fields: []clause{shown("tags", "code"), shown("tags", "label")}},
	}}
}

func invoiceView() *definition {
	d := single("invoice", from("invoices"), shown("invoices", "code"), shown("invoices", "total"), ownerOf("invoices"),
		clause{
			"lines: {many: <lines>, on: {<lines.invoice_id>: <invoices.id>}, order_by: code, value: <lines.memo?>}",
			list("SELECT memo FROM lines WHERE invoice_id = r.id ORDER BY code"),
		})
	d.tenants, d.branches[0].where = true, inStock("invoices")
	return d
}
