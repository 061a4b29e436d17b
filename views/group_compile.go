package views

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

const (
	maxGroupKeys = 8
	rowsName     = "rows" // of the hidden join from a group to its rows
)

// groupRoot compiles the keys and the fields of a view with group_by. It sets no root if a key has a problem.
func (c *compiler) groupRoot(v *View, table *row.Schema) {
	c.refuseGroupVersion()
	g := c.groupKeys(table)
	if g == nil {
		return
	}
	v.group = g
	v.setRoots(g)
	v.root = c.object(g.schema, nil, "")
	delete(v.byTable, table.OID) // changes of the table reach the root through rows
	v.root.group = g
	v.root.useKey() // slot i is key i
	v.root.own = v.root.keySlots
	c.fields(v.root, c.groupFields())
	g.rows = v.root.joins[0]
	g.connectRows()
	for _, o := range v.objects {
		if o.parent == v.root && o != g.rows.target {
			c.connectToKeys(g, o)
		}
	}
}

// refuseGroupVersion reports a version, and continues without it.
func (c *compiler) refuseGroupVersion() {
	w := c.def.versionField
	if w.text == "" {
		return
	}
	c.failf(w.line, "version %q: a view with group_by cannot have a version, because no single row counts the changes of a group; "+
		"to read your own write, pass its position with after", w.text)
	def := *c.def
	def.versionField = word{}
	c.def = &def
}

// groupKeys returns a group with its keys and its virtual schema, or nil after a problem.
func (c *compiler) groupKeys(table *row.Schema) *group {
	defs := c.def.group.keys
	if len(defs) > maxGroupKeys {
		c.failf(defs[maxGroupKeys].name.line, "group_by may have up to %d keys, and has %d; "+
			"show a column that depends on the other keys with a join or with {min: rows.COLUMN}", maxGroupKeys, len(defs))
		return nil
	}
	g := &group{
		view: c.def.Name, table: table, places: map[*object][]int{},
		schema: &row.Schema{OID: table.OID, Namespace: table.Namespace, Name: table.Name},
	}
	var terms []term
	for _, def := range defs {
		if t, ok := c.groupKey(table, def); ok {
			terms = append(terms, t)
			g.schema.Key = append(g.schema.Key, len(g.keys))
			g.schema.Columns = append(g.schema.Columns, row.Column{Name: def.name.text, Type: t.typ})
			g.keys = append(g.keys, groupKey{column: t.column, form: t.key().Untyped(), by: t.by, line: def.term.line})
		}
	}
	if len(g.keys) < len(defs) {
		return nil
	}
	c.dependsOnComparisons("group_by", terms)
	return g
}

// groupKey compiles one key. The id of a group has the text that the key's form gives to all of its equal values.
func (c *compiler) groupKey(table *row.Schema, def groupKeyDef) (term, bool) {
	of, name, w := &object{schema: table, lines: map[string]int{}}, def.name.text, def.term
	if join, _, dotted := strings.Cut(columnIn(of, w.text), "."); dotted && of.column(columnIn(of, w.text)) < 0 {
		if slices.Contains(joinNames(c.def.fields), join) || slices.Contains(joinNames(c.def.group.fields), join) {
			c.failf(w.line, "group_by %q: groups over joined columns, such as %s, are not supported; a key is a column of %s. %s",
				name, w.text, table.QualifiedName(), groupInSearch(columnIn(of, w.text)))
			return term{}, false
		}
	}
	t, ok := c.term(of, w)
	switch by := comparisonOf(&t.typ, &t.typ); {
	case !ok:
	case t.form.Several():
		c.failf(w.line, "group_by %q: %s gives several values, and a row can be in only one group", name, w.text)
	case by.refusal != "":
		c.failf(w.line, "group_by %q: rows cannot be grouped by %s (%s): %s", name, t.qualified(of), typeName(&t.typ), notGroupable(of, t, by))
	default:
		if by.inexact != nil && !t.form.Lower {
			c.failf(w.line, "group_by %q: texts are compared by their bytes, because %v; to ignore case, write %q",
				name, by.inexact, keyform.Form{Lower: true}.Format(table.Columns[t.column].Name))
		}
		t.by = by.left
		return t, true
	}
	return term{}, false
}

// notGroupable explains why a term that cannot be compared cannot be a key. For JSON it suggests a form instead.
func notGroupable(of *object, t term, by comparison) string {
	if t.typ.Class != row.JSON {
		return by.refusal
	}
	member := keyform.Form{JSON: true, Path: "MEMBER\x00"}
	return fmt.Sprintf("name one of its members, as in %q", member.Format(of.schema.Columns[t.column].Name))
}

// groupFields returns the hidden join "rows", without its columns, followed by the fields of the view.
func (c *compiler) groupFields() []*fieldDef {
	d := c.def.group
	defs := []*fieldDef{{
		name: word{rowsName, d.line}, kind: joinField, hidden: true,
		join: &joinDef{many: true, hidden: true, table: c.def.from, fields: d.fields, where: d.where},
	}}
	for _, def := range c.def.fields {
		if def.name.text == rowsName {
			c.failf(def.name.line, "a field cannot be called rows, which means the rows of the group; write row_count: {count: rows}, for example")
			continue
		}
		defs = append(defs, def)
	}
	return defs
}

// spellKey makes a field show a group key as a row spells it, if equal texts can have different letters. It chooses the
// first spelling in byte order. A plain citext stays in lower case.
func (c *compiler) spellKey(o *object, f *field) {
	if o.group == nil || f == nil || f.typ.Class != row.String || isNarrow(&f.typ) {
		return
	}
	k, rows := o.group.keys[f.slot], o.joins[0]
	if k.form != k.by || k.by.Rules() == "" {
		return
	}
	f.kind, f.spellsKey = aggregateField, true
	f.aggregate = &aggregate{op: "min", join: rows, joins: []*join{rows}, slot: rows.target.slot(k.column), of: f.typ, typ: f.typ}
	c.dependsOn("spelling of " + f.name)
}

// connectRows joins the table to the virtual root on all keys, in their order. Unlike in other joins, null equals null.
// It uses an index even if the primary key would suffice, so that groups are always found in the same way.
func (g *group) connectRows() {
	o := g.rows.target
	o.own = nil
	for i, k := range g.keys {
		o.names(g.column(i), k.line)
		o.own = append(o.own, o.slot(k.column))
	}
	index := g.indexOf(g.keys)
	o.down = access{kind: byIndex, index: index, source: o.parent.keySlots}
	o.up = access{kind: byKey, index: mirror.Index{OID: g.table.OID, Nulls: true}, source: o.own, forms: index.Forms}
}

// indexOf returns the index of the table that has these keys, including null.
func (g *group) indexOf(keys []groupKey) mirror.Index {
	index := mirror.Index{OID: g.table.OID, Nulls: true}
	for _, k := range keys {
		index.Columns, index.Forms = append(index.Columns, g.table.Columns[k.column].Name), append(index.Forms, k.form)
	}
	index.Forms = unlessPlain(index.Forms)
	return index.In(g.table)
}

// connectToKeys makes a row of o find the groups that join it. The virtual rows are not stored, so it uses an index of the
// table that begins with the values of the join, and continues with the other keys.
func (c *compiler) connectToKeys(g *group, o *object) {
	if o.up.kind == byKey && !o.up.converts {
		return // the values are the key of the group
	}
	var keys []groupKey
	for i, name := range o.up.index.Columns {
		k, form := g.keys[g.schema.Column(name)], o.up.index.Form(i)
		both, ok := k.form.Then(form)
		switch {
		case form.Several():
			c.failf(o.line, "%s: a join from a key of group_by cannot use a form with several values", form.Format(name))
		case ok:
			k.form = both
		default:
			c.failf(o.line, "%s: key %q is a form already; add the form of %s as another key of group_by, and join from that",
				form.Format(name), name, g.table.Columns[k.column].Name)
		}
		keys = append(keys, k)
	}
	for _, k := range g.keys {
		at := slices.IndexFunc(keys, func(have groupKey) bool { return have.column == k.column && have.form == k.form })
		if at < 0 {
			at, keys = len(keys), append(keys, k)
		}
		g.places[o] = append(g.places[o], at)
	}
	o.up.kind, o.up.index = byIndex, g.indexOf(keys)
}

// notAKey returns the message for a name that is no column of the virtual root.
func (g *group) notAKey(name string) string {
	keys := columnNames(g.schema)
	text := fmt.Sprintf("%q is not a key of group_by (%s)", name, strings.Join(keys, ", "))
	if g.table.Column(name) < 0 {
		return text + suggestion(name, keys)
	}
	return fmt.Sprintf("%s: add it there, or use it in an aggregate such as {max: rows.%s}, or in rows: {where: …}", text, name)
}
