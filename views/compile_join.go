package views

import (
	"strconv"

	"github.com/lanternist/lanternist/internal/expr/sqlvalue"
	"github.com/lanternist/lanternist/row"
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
		return nil
	}
	target := c.object(schema, from, path)
	connected := (link != nil || d.through.text == "") && c.connect(target, from, pairs)
	if d.ancestors && connected {
		c.ancestors(target, d)
	}
	j := &join{
		name: def.name.text, many: d.many, hidden: d.hidden, link: link, target: target,
		value: -1, limit: d.limit, index: len(o.joins),
		unique:   link == nil && target.down.kind == byKey && !target.down.several && !d.ancestors,
		ownOrder: link == nil && target.down.several && len(d.orderBy) == 0 || d.ancestors,
	}
	o.joins = append(o.joins, j)
	c.joinContent(j, d)
	c.joinOrder(j, d)
	return &field{name: def.name.text, kind: joinField, join: j}
}

// joinContent compiles what a join gives: an object of fields, or one value; and its filters.
func (c *compiler) joinContent(j *join, d *joinDef) {
	c.fields(j.target, d.fields)
	if d.value.text != "" {
		if i := c.column(j.target, d.value); i >= 0 {
			j.value = j.target.shownSlot(i)
		}
	}
	c.joinFilters(j, d)
}

// connect joins child to parent on the given columns or forms. It reports whether all pairs are right.
func (c *compiler) connect(child, parent *object, pairs []pairDef) bool {
	var childTerms, parentTerms []term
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
		childTerms, parentTerms = append(childTerms, a), append(parentTerms, b)
	}
	child.down = newAccess(child, childTerms, parent, parentTerms)
	child.up = newAccess(parent, parentTerms, child, childTerms)
	for _, name := range child.down.index.Columns {
		child.own = append(child.own, child.slotNames[name])
	}
	return len(childTerms) == len(pairs)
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

// equate reports whether two terms can be joined. If both are citext, it changes them to their lower case.
func (c *compiler) equate(line int, child *object, a *term, parent *object, b *term) bool {
	if isCaseless(&a.typ) && isCaseless(&b.typ) {
		a.form.Lower, b.form.Lower = true, true
		return true
	}
	why := notJoinable(&a.typ, &b.typ)
	if why != "" {
		c.failf(line, "%s (%s) cannot be joined to %s (%s): %s%s",
			a.qualified(child), typeName(&a.typ), b.qualified(parent), typeName(&b.typ), why, joinHint(child, a, parent, b))
	}
	return why == ""
}

// swapped reports whether a pair is wrong as it stands, and would be right the other way round.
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

// notJoinable returns the reason why columns of two types cannot be joined, or "" if they can. Rows are found by the
// text of their values, so equal values must have equal texts.
func notJoinable(a, b *row.Type) string {
	if a.Class != b.Class {
		return "the types cannot be compared"
	}
	switch a.Class {
	case row.Int, row.Bool, row.UUID, row.Date, row.Timestamp, row.TimestampTZ, row.Bytea, row.Money:
		return ""
	case row.String:
		if isCaseless(a) || isCaseless(b) {
			return "citext values can be equal and look different"
		}
		if (isPadded(a) || isPadded(b)) && (a.Name != b.Name || a.Mod != b.Mod) {
			return "character(n) is padded with blanks, and can only be joined to the same length"
		}
		return ""
	case row.Numeric:
		if scale(a) != scale(b) || a.Mod < 0 {
			return "numeric can only be joined to the same declared scale, because 1.0 and 1.00 are equal and look different"
		}
		return ""
	case row.Enum, row.Time, row.Network:
		if a.Name != b.Name {
			return "the types are not the same"
		}
		if a.Name == "time with time zone" {
			return "equal values can look different"
		}
		return ""
	}
	return "values of this type can be equal and look different"
}

// scale returns the number of digits after the point from a numeric's modifier.
func scale(t *row.Type) int32 { return (t.Mod - 4) & 0x7ff }

func isPadded(t *row.Type) bool { return sqlvalue.IsPadded(t) }

func isCaseless(t *row.Type) bool { return sqlvalue.IsCaseless(t) }
