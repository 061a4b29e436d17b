package viewgen

import (
	"strings"
)

// View is a random view.
type View struct {
	Name    string
	roots   []*root // only a union can have several
	tenants bool    // it has schemas
	field   string  // that has the tenant's name, or ""
}

// root is a table whose rows have documents, or the groups of one.
type root struct {
	*object
	where  *expr
	branch string // its name in a union, or ""
	group  *group // or nil
}

func (g *generator) view(name string) *View {
	g.joins, g.inUnion = pick(g, []int{0, 2, 3, 3, 4, 5}), false
	v := &View{Name: name}
	switch t := pick(g, g.made.tables); {
	case t.tenant && g.sometimes(85, "view: schemas"):
		v.tenants, v.roots = true, []*root{g.root(t)}
		if g.sometimes(60, "view: field of schemas") {
			v.field = "tenant"
		}
	case g.with(Groups, 25, "view: group_by"):
		v.roots = []*root{g.group(t)}
	case g.with(Unions, 20, "view: union"):
		g.inUnion = true
		for range g.between(2, 3) {
			g.joins = g.between(0, 2)
			r := g.root(pick(g, g.made.tables))
			r.branch = g.name("b")
			g.add(r.object, combine(stringResult, "'"+r.branch+"'", "'"+r.branch+"'::text")).name = "kind"
			v.roots = append(v.roots, r)
		}
	default:
		v.roots = []*root{g.root(t)}
	}
	return v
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
	options, schema := []option{{key: "view", text: v.Name}}, tenants[0]+"."
	if v.tenants {
		schemas := option{key: "schemas", nested: []option{{key: "like", text: `"tenant_*"`}}}
		if v.field != "" {
			schemas.nested = append(schemas.nested, option{key: "field", text: v.field})
		}
		options, schema = append(options, schemas), ""
	}
	if v.roots[0].branch == "" {
		options = append(options, v.roots[0].options()...)
	} else {
		union := option{key: "union"}
		for _, r := range v.roots {
			union.nested = append(union.nested, option{key: r.branch, nested: r.options()})
		}
		options = append(options, union)
	}
	var b strings.Builder
	writeOptions(&b, append(options, option{key: "search", text: "{}"}), "")
	return strings.ReplaceAll(b.String(), anyTenant, schema)
}

// SQL returns a query with a row for each document: its id, and its JSON as text.
func (v *View) SQL() string {
	var queries []string
	if v.tenants {
		for _, schema := range tenants {
			r := *v.roots[0]
			if o := *r.object; v.field != "" {
				o.fields = append([]*field{{name: v.field, value: constant("", literal(schema))}}, o.fields...)
				r.object = &o
			}
			queries = append(queries, r.query(schema, schema))
		}
	} else {
		queries = texts(v.roots, func(r *root) string { return r.query(r.branch, tenants[0]) })
	}
	return strings.Join(queries, "\nUNION ALL\n")
}

func (r *root) options() []option {
	options := []option{{key: "from", text: r.table.reference()}}
	if r.group != nil {
		options = r.group.options()
	}
	return append(append(options, r.fieldsOption()), r.where.option("where")...)
}

// query returns the query of the documents of a branch, which may be "". It reads the tables of one tenant.
func (r *root) query(branch, tenant string) string {
	from, id := r.table.reference(), r.alias+"."+r.table.key[0].name+"::text"
	switch {
	case r.group != nil:
		from, id = r.group.groups(), r.group.id()
	case len(r.table.key) > 1:
		id = strings.Join(texts(r.table.key, func(c *column) string { return escaped(r.alias + "." + c.name) }), " || ':' || ")
	}
	if branch != "" {
		id = literal(branch+":") + " || " + id
	}
	query := "SELECT " + id + ", " + r.json() + "::text\nFROM " + from + " " + r.alias + " WHERE " + r.where.holds()
	return strings.ReplaceAll(query, anyTenant, tenant+".")
}

// escaped returns the SQL for a value as a part of an id.
func escaped(sql string) string {
	return "replace(replace((" + sql + ")::text, '%', '%25'), ':', '%3A')"
}

// option is a key of a YAML mapping. Its value is a text in YAML, or another mapping.
type option struct {
	key, text string
	nested    []option
	item      bool // it is an element of a list
}

func writeOptions(b *strings.Builder, options []option, indent string) {
	for _, o := range options {
		if o.item && len(o.nested) == 0 {
			b.WriteString(indent + "- " + o.key + "\n")
			continue
		}
		if o.item {
			b.WriteString(indent + "- " + o.key + ":\n")
			writeOptions(b, o.nested, indent+"    ")
			continue
		}
		b.WriteString(strings.TrimRight(indent+o.key+": "+o.text, " ") + "\n")
		writeOptions(b, o.nested, indent+"  ")
	}
}

// list returns a list in YAML.
func list(items []string) string { return "[" + strings.Join(items, ", ") + "]" }
