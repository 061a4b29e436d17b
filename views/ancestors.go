package views

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// maxLevels is the largest number of ancestors, including the row that the join finds.
const maxLevels = 64

// descentNumber is added to an object's number to identify the descent through its tree; see level.isFirst.
const descentNumber = 1 << 31

// tree connects the rows of a table that refers to itself.
type tree struct {
	parent   access // finds the row that a row refers to; it seeks the same columns as the object's down
	children access // finds the rows that refer to a row
}

// ancestors compiles the tree of an object that is connected to its parent by the pairs of on.
func (c *compiler) ancestors(o *object, d *joinDef, on termPairs) {
	key, table := o.schema.Key, o.schema.QualifiedName()
	names := strings.Join(o.schema.KeyNames(), ", ")
	switch {
	case !on.givesKeyOf(o):
		c.failf(d.table.line, "ancestors begin at one row: on must give one value for each column of the primary key of %s (%s)", table, names)
		return
	case len(d.parent) != len(key):
		c.failf(d.table.line, "parent must name one column for each column of the primary key of %s (%s), in that order", table, names)
		return
	}
	var keys, parents []term
	for i, w := range d.parent {
		k := columnTerm(o, key[i])
		p, ok := c.term(o, w)
		switch {
		case !ok:
		case p.form != (keyform.Form{}):
			c.failf(w.line, "parent must be a column of %s, not a form such as %s", table, w.text)
		case c.equate(w.line, o, &k, o, &p):
			at := on.indexOf(key[i])
			c.compareAsKey(w.line, o, [2]*term{&k, &p}, [2]*term{&on.joined[at], &on.from[at]})
			keys, parents = append(keys, k), append(parents, p)
		}
	}
	if len(keys) < len(key) {
		return
	}
	if slices.EqualFunc(keys, parents, func(k, p term) bool { return k.column == p.column }) {
		c.failf(d.parent[0].line, "parent is the primary key of %s itself; name the column that refers to it, such as parent_id", table)
		return
	}
	on.link(o, o.parent)
	c.dependsOnComparisons("ancestors "+o.path, slices.Concat(keys, parents))
	o.tree = &tree{parent: newAccess(o, keys, o, parents), children: newAccess(o, parents, o, keys)}
}

// compareAsKey makes the pairs parent and on compare values as the primary key does, like a foreign key. Each value
// then finds at most one row, and both pairs use the same index. The first term of each pair is the key's column.
func (c *compiler) compareAsKey(line int, o *object, parent, on [2]*term) {
	key, t := parent[0], parent[0].typ
	if own := comparisonOf(&t, &t).left; key.key().Untyped() == own && on[0].key().Untyped() == own {
		return
	}
	by := looseForm(t)
	for _, pair := range [][2]*term{parent, on} {
		if was := pair[0].key(); t.Class == row.String && (was.Lower != by.Lower || was.Casing != by.Casing || was.Equal != by.Equal) {
			c.failf(line, "ancestors compare values as the primary key %s does, and = in SQL compares them in another way; "+
				"give the columns of on and parent the type and the collation of that key", key.qualified(o))
		}
		pair[0].by, pair[1].by = by, by
	}
}

// readAncestors reads the rows of an ancestors join from the top down. The walk ends at null, at a missing row, or
// before a repeated row. It ignores the join's filter.
func (c *Composer) readAncestors(j *join, parent []row.Value) error {
	o := j.target
	var chain [][]byte // encoded values of the rows, from the bottom up
	var values []row.Value
	var next []byte
	var found, more bool
	step := func(_ []byte, rec mirror.Record) error {
		if err := o.checkTypes(rec.Schema); err != nil {
			return err
		}
		values = o.appendSlots(values[:0], rec.Row, rec.Schema)
		next, more = o.tree.parent.appendValues(nil, values)
		found = true
		return nil
	}
	next, more = o.down.appendValues(nil, parent)
	for more && !slices.ContainsFunc(chain, func(seen []byte) bool { return bytes.Equal(seen, next) }) {
		sought := next
		found, more = false, false
		if err := c.seekRows(o, sought, step); err != nil {
			return err
		}
		if found {
			chain = append(chain, sought)
		}
		if len(chain) > maxLevels {
			return fmt.Errorf("%w: %s has more than %d levels", ErrTooLarge, o.path, maxLevels)
		}
	}
	for _, sought := range slices.Backward(chain) {
		if err := c.fetch(o, sought); err != nil {
			return err
		}
	}
	return nil
}

// descend climbs from a row of a tree, and from the rows below it whose ancestors it can change. The descent began at
// the level top. Each row has one parent, so a cycle can only lead back to the row of that level.
func (l *level) descend(o *object, values []row.Value, top *level) error {
	var ok bool
	if l.seek, ok = o.tree.children.appendValues(l.seek[:0], values); !ok {
		return nil
	}
	if l == top && !l.isFirst(o.number|descentNumber) || l != top && bytes.Equal(l.seek, top.seek) {
		return nil
	}
	if err := l.climber.level(l.depth+1).up(o, values); err != nil {
		return err
	}
	if l.depth-top.depth == maxLevels { // the top row can make this row too deep, but affects no row below it
		return nil
	}
	l.object, l.top = o, top
	return readAccess(l.climber.snapshot, &o.tree.children, l.seek, l.onChild)
}

// childRow continues the descent from a row of the tree.
func (l *level) childRow(_ []byte, rec mirror.Record) error {
	if err := l.object.checkColumns(rec.Schema); err != nil {
		return err
	}
	l.values = l.object.appendSlots(l.values[:0], rec.Row, rec.Schema)
	return l.climber.level(l.depth+1).descend(l.object, l.values, l.top)
}
