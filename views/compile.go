package views

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// Compile checks definitions against the tables that are captured and returns a View for each, in order.
// The error is Problems: every mistake in every definition, each with file, line and, where there is one, the
// word that was probably meant. Then no view is returned.
//
// Compile does not repeat the mistakes that Parse has reported. If one of them leaves a definition without a root
// table, the result has no View for it.
func Compile(defs []*Definition, catalog []*row.Schema) ([]*View, error) {
	return CompileContext(context.Background(), defs, catalog)
}

// CompileContext is like Compile, but returns the error of ctx when that ends. Compiling can take long, because it
// tests merge functions.
func CompileContext(ctx context.Context, defs []*Definition, catalog []*row.Schema) ([]*View, error) {
	var problems diag.List
	checkNames(defs, &problems)
	tables := tablesByName(catalog)
	var list []*View
	for _, def := range defs {
		c := &compiler{ctx: ctx, def: def, catalog: catalog, tables: tables, problems: &problems}
		if v := c.viewAfterPrecedent(); v.hash != "" { // only a view that compiled has a hash
			list = append(list, v)
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if err := diag.Err[Problems](problems); err != nil {
		return nil, err
	}
	return list, nil
}

// CheckNames returns Problems if two definitions have the same name. Compile does that, too.
func CheckNames(defs []*Definition) error {
	var problems diag.List
	checkNames(defs, &problems)
	return diag.Err[Problems](problems)
}

// checkNames reports names that two views have, at both places.
func checkNames(defs []*Definition, problems *diag.List) {
	for i, def := range defs {
		for j, other := range defs {
			if i != j && def.Name == other.Name && def.Name != "" {
				problems.Addf(def.File, def.Line, "view %q is also declared at %s:%d", def.Name, other.File, other.Line)
				break
			}
		}
	}
}

// compiler compiles one definition. After a problem it continues, to find the others.
type compiler struct {
	problems *diag.List
	ctx      context.Context
	def      *Definition
	catalog  []*row.Schema
	tables   map[string]*row.Schema // the catalog by qualified name
	scope    *branchScope           // nil unless def is a branch of a union
	survey   *survey                // nil if the result is final
	made     *View
	env      *celTypes

	tableLines map[uint32]int // where each table is named, by OID; the place that was read last
}

func (c *compiler) failf(line int, format string, args ...any) {
	c.problems.Addf(c.def.File, line, format, args...)
}

func (c *compiler) failAs(kind diag.Kind, line int, format string, args ...any) {
	c.problems.Causef(diag.Cause{Kind: kind}, c.def.File, line, format, args...)
}

// view compiles the definition.
func (c *compiler) view() *View {
	v := &View{name: c.def.Name, file: c.def.File, def: c.def, byTable: map[uint32][]*object{}}
	c.made, c.env = v, newCELTypes(c.def.Name)
	if v.tenants = c.def.schemas != nil; v.tenants || len(c.def.union) > 0 {
		c.unionView(v)
		return v
	}
	if c.def.from.text == "" {
		return v
	}
	schema := c.table(c.def.from)
	if schema == nil {
		c.def.eachJoinedTable(c.checkTable)
		return v
	}
	if c.def.group != nil {
		c.groupRoot(v, schema)
	} else {
		c.tableRoot(v, schema)
	}
	if v.root == nil {
		return v
	}
	if c.def.where != nil {
		v.where = c.filter(v.root, c.def.where, true)
	}
	if c.def.versionField.text != "" {
		v.version = c.version(v.root, c.def.versionField)
	}
	if s := c.def.search; s != nil {
		options := s.options
		v.search = &options
		c.searchFields()
	}
	if c.def.cache != nil {
		v.cache = &CacheOptions{TTL: c.def.cache.ttl}
		c.lookups(v.root, c.def.cache)
	}
	c.checkDropped(v)
	if len(*c.problems) > 0 {
		return v
	}
	v.fields = v.root.describe("")
	c.sections()
	if len(*c.problems) > 0 {
		return v
	}
	c.reduce(v)
	v.byRow, v.filtered = len(v.objects) == 1, v.where != nil || c.def.group != nil && c.def.group.where != nil
	c.finish(v)
	return v
}

// sections compiles the sections that name fields of the whole document.
func (c *compiler) sections() {
	if c.def.postgres != nil {
		c.postgres(c.def.postgres)
	}
	if c.def.text != nil {
		c.text(c.def.text)
	}
	if c.def.contains != nil {
		c.contains(c.def.contains)
	}
	if c.def.embedding != nil {
		c.embedding(c.def.embedding)
	}
	for _, a := range c.def.alphabets {
		c.alphabetical(a)
	}
	c.comparedFields()
	c.rules()
}

// tableRoot compiles the fields of a view that has one document for each row of a table.
func (c *compiler) tableRoot(v *View, schema *row.Schema) {
	v.setRoots(&tableRoots{view: v.name, schema: schema})
	v.root = c.object(schema, nil, "")
	v.root.useKey()
	v.root.own = v.root.keySlots
	c.fields(v.root, c.def.fields)
}

// finish sets the fields that are derived from the objects. The view must have no problems.
func (c *compiler) finish(v *View) {
	for _, o := range v.objects {
		o.includeSlots()
		c.dependsOnCurrency(o)
	}
	v.keyIndexes = keyIndexesOf(v)
	v.tables, v.schemas, v.indexes = tablesOf(v.objects), schemasOf(v.objects), indexesOf(v.objects, slices.Clone(v.keyIndexes))
	v.prepared = c.def.prepared()
	c.warnOfCollations(v)
	v.hash, v.binding, v.outline = hashOf(v, c.def), bindingOf(v), outlineOf(v, c.def)
	if c.scope == nil {
		v.source, v.storedSource = c.def.Source(), c.def.StoredSource()
	}
}

// version finds the field that counts the versions of the root row.
func (c *compiler) version(root *object, w word) string {
	var names []string
	for _, f := range root.fields {
		if f.kind != columnField {
			continue
		}
		if f.name != w.text {
			names = append(names, f.name)
			continue
		}
		if f.prefix == nil {
			c.failf(w.line, "version %q is hidden, but readers must find it in the document", w.text)
		}
		if f.typ.Class != row.Int {
			c.failf(w.line, "version %q: %s is not an integer", w.text, f.typ.Name)
		}
		return f.name
	}
	c.failf(w.line, "version %q is not a field that shows a column of the root table%s", w.text, suggestion(w.text, names))
	return ""
}

// object adds an object for a table to the view.
func (c *compiler) object(schema *row.Schema, parent *object, path string) *object {
	o := &object{number: uint32(len(c.made.objects)), schema: schema, parent: parent, path: path, slotNames: map[string]int{}, lines: map[string]int{}, line: c.tableLines[schema.OID]}
	if c.scope != nil {
		o.number += uint32(c.scope.firstObject)
		if c.scope.union.schemas != nil && schema.Namespace == c.scope.schema {
			o.tenant = c.scope.schema
		}
	}
	if c.survey != nil {
		c.survey.objects = append(c.survey.objects, o)
	}
	c.env.add(o)
	c.made.objects = append(c.made.objects, o)
	c.made.byTable[schema.OID] = append(c.made.byTable[schema.OID], o)
	return o
}

// qualified returns the name of a table with its schema. A name without one is in "public", or in the tenant's schema.
func (c *compiler) qualified(name string) string {
	switch {
	case strings.Contains(name, "."):
		return name
	case c.scope != nil:
		return c.scope.schema + "." + name
	}
	return "public." + name
}

// table finds a table of the catalog by its name.
func (c *compiler) table(w word) *row.Schema {
	name := c.qualified(w.text)
	if s := c.tables[name]; s != nil {
		if len(s.Key) == 0 {
			c.failf(w.line, "table %s has no primary key, and no replica identity index in its place", name)
			return nil
		}
		if c.tableLines == nil {
			c.tableLines = map[uint32]int{}
		}
		c.tableLines[s.OID] = w.line
		c.checkComplete(w.line, s)
		return s
	}
	isTenant := c.scope != nil && c.scope.schema != "public"
	if isTenant {
		w.text = name
	}
	var names []string
	for _, s := range c.catalog {
		if !isTenant || s.Namespace == c.scope.schema || s.Namespace == "public" { // not the tables of other tenants
			names = append(names, s.QualifiedName())
		}
	}
	hint, advice := "", "; correct the name, or add the table to source.tables"
	if near, ok := tablename.Nearest(name, names); ok {
		hint, advice = fmt.Sprintf("; did you mean %q?", near), " If not, add it to source.tables"
	}
	ifListed := fmt.Sprintf("table %q does not exist, or is no logged table that can be captured%s", w.text, hint)
	c.problems.Causef(diag.Cause{Kind: diag.NoTable, Table: w.text, Brief: ifListed}, c.def.File, w.line,
		"table %q is not among the captured tables%s%s", w.text, hint, advice)
	return nil
}

// checkTable reports the problems of a table whose join cannot be compiled, because its parent's table is missing.
func (c *compiler) checkTable(w word) { c.table(w) }

// column finds a column of an object's table, or reports that there is none and returns -1.
func (c *compiler) column(o *object, w word) int {
	if w.text == "" {
		return -1
	}
	i := o.column(w.text)
	if i < 0 {
		c.noColumn(o, w)
		return i
	}
	o.names(w.text, w.line)
	return i
}

func (c *compiler) noColumn(o *object, w word) {
	if o.group != nil {
		c.failf(w.line, "column %s", o.group.notAKey(w.text))
		return
	}
	if why := unsent(o.schema, w.text); why != "" {
		c.failf(w.line, "column %q of %s %s", w.text, o.schema.QualifiedName(), why)
		return
	}
	if hint := sqlHint(w.text); hint != "" {
		c.failf(w.line, "%q is not a column of %s: %s", w.text, o.schema.QualifiedName(), hint)
		return
	}
	c.failAs(diag.NoColumn, w.line, "column %q is not in %s%s", w.text, o.schema.QualifiedName(), suggestion(w.text, columnNames(o.schema)))
}

// unsent returns the reason why a column that the table has is not captured, or "".
func unsent(s *row.Schema, name string) string {
	for _, u := range s.Unsent {
		switch {
		case u.Name != name:
		case u.CopyOf != "":
			return "is excluded like " + u.CopyOf + " of source.exclude_columns, because its table has all columns of that one: " +
				"take it out of the view, or name its table in source.tables and restart the daemon"
		case u.Excluded:
			return "is in source.exclude_columns, so the daemon drops its values: take it out of the view, or out of that list"
		case u.Generated:
			return "is generated, and Postgres does not send it: write it as a cel field, or, from Postgres 18 on and when it is stored, " +
				"publish it (ALTER PUBLICATION … SET (publish_generated_columns = stored))"
		default:
			return "is not in the column list of the publication"
		}
	}
	return ""
}

func columnNames(s *row.Schema) []string {
	names := make([]string, len(s.Columns))
	for i, c := range s.Columns {
		names[i] = c.Name
	}
	return names
}

// tablesOf returns the OIDs of the objects' tables, sorted, each once.
func tablesOf(objects []*object) []uint32 {
	var oids []uint32
	for _, o := range objects {
		oids = append(oids, o.schema.OID)
	}
	slices.Sort(oids)
	return slices.Compact(oids)
}
