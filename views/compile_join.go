package views

import (
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// joinField compiles a join and everything below it. It returns nil if the joined table is unknown.
func (c *compiler) joinField(o *object, def *fieldDef) *field {
	d := def.join
	path := joinPath(o.path, def.name.text)
	from, pairs := o, d.on
	var link *object
	if d.through.text != "" {
		pairs = d.to
		if schema := c.table(d.through); schema != nil {
			link = c.object(schema, o, path+"(through)")
			link.isLink = true
			c.connect(link, o, d.on)
			from = link
		}
	}
	schema := c.table(d.table)
	if schema == nil {
		eachJoinedTable(d.fields, c.checkTable)
		return nil
	}
	target := c.object(schema, from, path)
	var on termPairs
	if link != nil || d.through.text == "" {
		var ok bool
		if on, ok = c.connect(target, from, pairs); ok && d.ancestors {
			c.ancestors(target, d, on)
		}
	}
	j := &join{
		name: def.name.text, many: d.many, hidden: d.hidden, link: link, target: target,
		value: -1, limit: d.limit, index: len(o.joins),
		unique:   link == nil && !d.ancestors && on.findsOneRow(target),
		ownOrder: link == nil && target.down.several && len(d.orderBy) == 0 || d.ancestors,
	}
	target.takesAny = !j.unique && !d.many && !d.hidden && link == nil && len(d.orderBy) == 0 && d.where == nil
	o.joins = append(o.joins, j)
	c.joinContent(j, d)
	c.joinOrder(j, d)
	return &field{name: def.name.text, kind: joinField, as: def.as, join: j}
}

// ForeignKey is a foreign key of the source: Columns of Table reference RefColumns of RefTable, in order.
// Tables are qualified ("public.orders").
type ForeignKey struct {
	Table      string
	Columns    []string
	RefTable   string
	RefColumns []string
}

// EachJoin visits the joins on plain columns, each as a foreign key of the joined table. at has the join's place and
// name. takesAny reports whether the join shows one of possibly several rows, without a rule that chooses it.
func (v *View) EachJoin(visit func(on ForeignKey, at Problem, takesAny bool)) {
	for _, o := range v.objects {
		if o.parent != nil && o.parent.group == nil && o.tree == nil && !o.down.converts {
			on := ForeignKey{Table: o.schema.QualifiedName(), Columns: o.down.index.Columns, RefTable: o.parent.schema.QualifiedName()}
			for _, slot := range o.down.source {
				on.RefColumns = append(on.RefColumns, o.parent.slots[slot].name)
			}
			visit(on, Problem{File: v.file, Line: o.line, Text: "join " + o.path + " of view " + v.name}, o.takesAny)
		}
	}
}

// joinContent compiles what a join gives: an object of fields, or one value; and its filters.
func (c *compiler) joinContent(j *join, d *joinDef) {
	c.fields(j.target, d.fields)
	if d.value.text != "" {
		if i := c.column(j.target, d.value); i >= 0 {
			j.value = j.target.shownSlot(i)
		}
	}
	if d.member.text != "" {
		c.keyedFields(j, d)
	}
	c.joinFilters(j, d)
}

// connect joins child to parent on the given columns or forms. It returns the terms of both sides, and reports whether
// all pairs are right.
func (c *compiler) connect(child, parent *object, pairs []pairDef) (on termPairs, ok bool) {
	several := parent.isLink && parent.hasSeveral()
	for _, pair := range pairs {
		a, b, ok := c.pair(child, parent, pair)
		if !ok {
			continue
		}
		if a.form.Several() || b.form.Several() {
			if several || a.form.Several() && b.form.Several() {
				c.failf(pair.joined.line, "a join can have only one form with several values, which each() and prefixes() are")
				continue
			}
			several = true
		}
		child.slot(a.column)
		parent.slot(b.column)
		on.joined, on.from = append(on.joined, a), append(on.from, b)
	}
	on.link(child, parent)
	c.dependsOnComparisons("join "+child.path, slices.Concat(on.joined, on.from))
	return on, len(on.joined) == len(pairs)
}

// termPairs has both sides of the pairs of a join.
type termPairs struct{ joined, from []term }

// link sets the accesses between child and parent.
func (on termPairs) link(child, parent *object) {
	child.down = newAccess(child, on.joined, parent, on.from)
	child.up = newAccess(parent, on.from, child, on.joined)
	child.own = nil
	for _, name := range child.down.index.Columns {
		child.own = append(child.own, child.slotNames[name])
	}
}

// indexOf returns the index of the pair that has a column of the joined table, or -1.
func (on termPairs) indexOf(column int) int {
	return slices.IndexFunc(on.joined, func(t term) bool { return t.column == column })
}

// givesKeyOf reports whether the pairs give one value for each column of the object's primary key, and nothing else.
func (on termPairs) givesKeyOf(o *object) bool {
	lacks := func(column int) bool {
		at := on.indexOf(column)
		if at < 0 {
			return true
		}
		form := on.joined[at].form
		form.Trim, form.Casing = false, sqlvalue.SimpleCasing
		form.Lower = form.Lower && !sqlvalue.IsCaseless(&o.schema.Columns[column].Type)
		return !form.Plain()
	}
	return !o.down.several && len(on.joined) == len(o.schema.Key) && !slices.ContainsFunc(o.schema.Key, lacks)
}

// findsOneRow reports whether the pairs give one value for the object's primary key, and compare it at least as strictly
// as that key does.
func (on termPairs) findsOneRow(o *object) bool {
	return on.givesKeyOf(o) && !slices.ContainsFunc(on.joined, func(t term) bool {
		return !t.key().Plain() && t.key().Untyped() != looseForm(o.schema.Columns[t.column].Type)
	})
}

// pair compiles both sides of a pair.
func (c *compiler) pair(child, parent *object, pair pairDef) (a, b term, ok bool) {
	if swapped(child, parent, pair) {
		c.failf(pair.joined.line, "column %q is not in %s: a pair is a column of the joined table, then one of %s; did you mean {%s: %s}?",
			columnIn(child, pair.joined.text), child.schema.QualifiedName(), parent.schema.QualifiedName(),
			flowText(pair.from.text), flowText(pair.joined.text))
		return a, b, false
	}
	a, aOK := c.term(child, pair.joined)
	b, bOK := c.term(parent, pair.from)
	return a, b, aOK && bOK && c.equate(pair.joined.line, child, &a, parent, &b)
}

// swapped reports whether a pair is invalid as written, but would be valid with its sides swapped.
func swapped(child, parent *object, pair pairDef) bool {
	has := func(o *object, w word) bool { return o.column(columnIn(o, w.text)) >= 0 }
	return !has(child, pair.joined) && has(child, pair.from) && has(parent, pair.joined)
}

// typeName returns the name of a type, with its modifier if that matters for a message.
func typeName(t *row.Type) string {
	if t.Class == row.Numeric && t.Mod >= 4 {
		return t.Name + "(" + strconv.Itoa(int((t.Mod-4)>>16&0xffff)) + "," + strconv.Itoa(int(scale(t))) + ")"
	}
	return t.Name
}

// scale returns the number of digits after the point from a numeric's modifier.
func scale(t *row.Type) int32 { return (t.Mod - 4) & 0x7ff }
