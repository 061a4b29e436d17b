package viewgen

import (
	"slices"
	"strings"
)

// object is a row of a table in a document.
type object struct {
	table  *table
	alias  string // in SQL
	parent *object
	fields []*field
	short  bool // its fields are written as a list
}

// field is a member of an object.
type field struct {
	name   string
	hidden bool
	value  value
}

// value is the definition of a field.
type value interface {
	options(name string) []option
	// sql returns an expression over the alias of the field's object.
	sql() string
	// kind returns the kind of a single value, or nil for an object or a list.
	kind() *kind
}

func (g *generator) object(t *table, parent *object) *object {
	return &object{table: t, alias: g.name("r"), parent: parent}
}

func (o *object) depth() int {
	if o.parent == nil {
		return 0
	}
	return 1 + o.parent.depth()
}

// belowLarge reports whether the object or one above it is of a large table.
func (o *object) belowLarge() bool { return o != nil && (o.table.large || o.parent.belowLarge()) }

// fields draws the fields of an object. The first one is not hidden.
func (g *generator) fields(o *object) {
	for range g.between(1, 3) {
		g.columnField(o, g.column(o.table, anyKind))
	}
	for n := 0; g.joins > 0 && o.depth() < 3 && (n == 0 && o.parent == nil || g.chance(45)); n++ {
		g.joins--
		g.joinFields(o)
	}
	for g.chance(30) {
		g.count("field: cel")
		g.add(o, g.expression(scope{o, g.chance(60)}))
	}
	o.short = g.with(Short, 40, "field: short list")
	for _, f := range o.fields[1:] {
		if _, isJoin := f.value.(*join); !isJoin && g.with(Short, 15, "field: hidden") {
			f.hidden = true
		}
	}
}

func (g *generator) add(o *object, v value) *field {
	f := &field{name: g.name("f"), value: v}
	o.fields = append(o.fields, f)
	return f
}

func (g *generator) columnField(o *object, c *column) {
	taken := slices.ContainsFunc(o.fields, func(f *field) bool { return f.name == c.name })
	f := g.add(o, columnValue{o, c})
	// Only a name with "_" includes the kind. Other columns of the same name can differ between branches.
	if !taken && g.chance(70) && (!g.inUnion || strings.Contains(c.name, "_")) {
		f.name = c.name
	}
	g.count("field: column")
}

// columnValue is a field that shows a column.
type columnValue struct {
	object *object
	column *column
}

func (v columnValue) options(name string) []option {
	if name == v.column.name {
		return nil
	}
	return []option{{key: "column", text: v.column.name}}
}

func (v columnValue) sql() string { return v.object.alias + "." + v.column.name }
func (v columnValue) kind() *kind { return v.column.kind }

func (f *field) option() option {
	options := f.value.options(f.name)
	if f.hidden {
		options = append(options, option{key: "hidden", text: "true"})
	}
	return option{key: f.name, nested: options}
}

func (o *object) fieldsOption() option {
	fields := option{key: "fields"}
	for _, f := range o.fields {
		member := f.option()
		member.item = o.short
		fields.nested = append(fields.nested, member)
	}
	return fields
}

// json returns the SQL for the object. The type json keeps the order of members and the digits of numbers.
func (o *object) json() string {
	shown := filter(o.fields, func(f *field) bool { return !f.hidden })
	indent := "\n" + strings.Repeat("  ", o.depth()+1)
	return "json_build_object(" + strings.Join(texts(shown, func(f *field) string { return indent + literal(f.name) + ", " + f.value.sql() }), ",") + ")"
}
