package viewgen

import (
	"strings"
)

// View is a random view.
type View struct {
	Name string
	root *root
}

// root is a table whose rows have documents.
type root struct {
	*object
	where *expr
}

func (g *generator) view(name string) *View {
	g.joins = pick(g, []int{0, 2, 3, 3, 4, 5})
	return &View{Name: name, root: g.root(pick(g, g.made.tables))}
}

func (g *generator) root(t *table) *root {
	r := &root{object: g.object(t, nil)}
	g.use(t, t.key[0])
	g.fields(r.object)
	if g.sometimes(30, "view: where") {
		r.where = g.condition(scope{r.object, true}, 1)
	}
	return r
}

// YAML returns the definition of the view.
func (v *View) YAML() string {
	var b strings.Builder
	options := append([]option{{key: "view", text: v.Name}}, v.root.options()...)
	writeOptions(&b, append(options, option{key: "search", text: "{}"}), "")
	return b.String()
}

// SQL returns a query with a row for each document: its id, and its JSON as text.
func (v *View) SQL() string { return v.root.query("") }

func (r *root) options() []option {
	return append([]option{{key: "from", text: r.table.inYAML()}, r.fieldsOption()}, r.where.option("where")...)
}

// query returns the query of the documents, whose ids begin with prefix.
func (r *root) query(prefix string) string {
	id := r.alias + "." + r.table.key[0].name + "::text"
	if len(r.table.key) > 1 {
		id = strings.Join(texts(r.table.key, func(c *column) string { return escaped(r.alias + "." + c.name) }), " || ':' || ")
	}
	return "SELECT " + literal(prefix) + " || " + id + ", " + r.json() + "::text\nFROM " + r.table.inSQL() + " " + r.alias + " WHERE " + r.where.holds()
}

// escaped returns the SQL for a value as a part of an id.
func escaped(sql string) string {
	return "replace(replace((" + sql + ")::text, '%', '%25'), ':', '%3A')"
}

func (t *table) inYAML() string { return "public." + t.name }
func (t *table) inSQL() string  { return "public." + t.name }

// option is a key of a YAML mapping. Its value is a text in YAML, or another mapping.
type option struct {
	key, text string
	nested    []option
}

func writeOptions(b *strings.Builder, options []option, indent string) {
	for _, o := range options {
		b.WriteString(strings.TrimRight(indent+o.key+": "+o.text, " ") + "\n")
		writeOptions(b, o.nested, indent+"  ")
	}
}

// list returns a list in YAML.
func list(items []string) string { return "[" + strings.Join(items, ", ") + "]" }
