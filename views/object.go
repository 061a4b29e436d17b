package views

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/lanternist/lanternist/internal/row"
)

// object is one table at one place in a view: the root, a joined table, or a link table between the two.
// A table that the view uses twice is two objects.
type object struct {
	schema *row.Schema // of the catalog
	path   string      // "" for the root, "items", "items.product"
	parent *object
	number uint32 // among the view's objects
	isLink bool   // a link table: it has no fields, and one child
	tenant string // the tenant whose own table it is, or ""

	line      int            // where the definition names the table
	lines     map[string]int // where it first names a column
	slots     []slot         // the columns that the view uses here; other columns of a row are ignored
	slotNames map[string]int // index into slots by column name
	keySlots  []int          // slots of the primary key in its order; only where rows are ordered or named by it
	shown     []int          // the slot of each place that only shows a column
	inputs    []int          // the slot of each other use of a column

	fields  []*field // in document order; nil for a link table
	joins   []*join
	exprs   []*field // the fields that CEL computes
	typ     string   // CEL type name of the object
	rowType string   // CEL type name of its rows

	down access // finds this object's rows for a row of parent; the values come from parent
	up   access // finds parent's rows for a row of this object; the values come from this object
	own  []int  // slots of the columns that rows of this object are found by: those of down, or the root's key

	tree  *tree  // set if the rows are ancestors
	group *group // set for the virtual root of a view with group_by

	takesAny   bool // of a shown one join that has neither order_by nor where to choose among several rows
	guardsFold bool // the last slot is the error of a fold's row

	layouts atomic.Pointer[[]layout]
}

// slot is a used column.
type slot struct {
	name   string
	typ    row.Type
	column row.Column
	line   int // where the definition first names it; 0 when it does not
}

// slot returns the index of the slot for a column of the table, and adds the slot if there is none. It is called only
// during compilation.
func (o *object) slot(column int) int { return o.input(o.addSlot(column)) }

// input records that a slot is used for more than showing its value, and returns the slot.
func (o *object) input(slot int) int {
	o.inputs = append(o.inputs, slot)
	return slot
}

// shownSlot is like slot, for a place that only shows the column.
func (o *object) shownSlot(column int) int {
	slot := o.addSlot(column)
	o.shown = append(o.shown, slot)
	return slot
}

func (o *object) addSlot(column int) int {
	c := o.schema.Columns[column]
	if i, ok := o.slotNames[c.Name]; ok {
		return i
	}
	i := len(o.slots)
	o.slots = append(o.slots, slot{c.Name, c.Type, c, o.lines[c.Name]})
	o.slotNames[c.Name] = i
	return i
}

// names records the first line in which the definition names a column.
func (o *object) names(column string, line int) {
	if o.lines[column] == 0 {
		o.lines[column] = line
	}
	if i, ok := o.slotNames[column]; ok && o.slots[i].line == 0 {
		o.slots[i].line = line
	}
}

// useKey makes slots for the primary key.
func (o *object) useKey() {
	if o.keySlots != nil {
		return
	}
	for _, column := range o.schema.Key {
		o.keySlots = append(o.keySlots, o.slot(column))
	}
}

// column returns the index of the named column in the catalog's table, or -1.
func (o *object) column(name string) int { return o.schema.Column(name) }

// layout maps the columns of one version of the table to the object's slots.
type layout struct {
	schema  *row.Schema
	slots   []int32     // by column, up to the last one that is used; -1 for one that is not
	missing []row.Value // by slot: the value in rows that do not have the column
	twins   [][2]int32  // a slot, and the earlier one that has the same column under another name
	gone    error       // a column no longer exists: the documents of such rows cannot be found
	misfit  error       // why such rows cannot be composed: gone, or a type of another kind
}

// ErrMisfit is wrapped by errors of Compose and Affected if the view cannot read the version of the table that a row
// has: a column that it uses no longer exists, or has a type of another kind. The view must be compiled against that
// version, which may not be possible.
var ErrMisfit = errors.New("table has changed under the view")

// maxLayouts bounds the cache of layouts. A table rarely has more than a few versions among its rows.
const maxLayouts = 32

// layout returns the layout for rows of schema s. It finds columns by number, or by name, once for each version.
func (o *object) layout(s *row.Schema) *layout {
	known := o.layouts.Load()
	if known != nil {
		for i := range *known {
			if (*known)[i].schema == s {
				return &(*known)[i]
			}
		}
	}
	made := layout{schema: s, missing: make([]row.Value, len(o.slots))}
	for i := range o.slots {
		made.place(i, &o.slots[i])
	}
	if o.isOfOtherEra(s) {
		made.gone = fmt.Errorf("%w: %s was replaced in a failover, a restore or a move", ErrMisfit, o.schema.QualifiedName())
		made.misfit = made.gone
	}
	if made.misfit == nil && o.hasNewerLabels(s) {
		made.misfit = fmt.Errorf("%w: an enum of %s has a new label", ErrMisfit, s.QualifiedName())
	}
	var next []layout
	if known != nil && len(*known) < maxLayouts {
		next = slices.Clone(*known)
	}
	next = append(next, made)
	o.layouts.Store(&next) // a layout lost to a concurrent store is made again
	return &made
}

// isOfOtherEra reports whether a definition has the OID of the object's table, but describes another table. Only
// registered definitions have an era.
func (o *object) isOfOtherEra(s *row.Schema) bool {
	return s.Era != o.schema.Era && s.ID != 0 && o.schema.ID != 0
}

// tableIn returns the definition of the object's table among the newest ones, or nil if it no longer exists.
func (o *object) tableIn(latest map[uint32]*row.Schema) (now *row.Schema, known bool) {
	if now, known = latest[o.schema.OID]; now != nil && o.isOfOtherEra(now) {
		return nil, true
	}
	return now, known
}

// place finds a slot's column.
func (l *layout) place(i int, s *slot) {
	at, presence := l.schema.Locate(&s.column)
	if presence != row.Dropped && !l.schema.Keeps(&s.column) {
		l.missing[i], l.misfit = row.Value{Kind: row.Unchanged}, notStored(s.name, l.schema)
		return
	}
	l.missing[i] = row.Value{Kind: row.Null}
	for len(l.slots) <= at {
		l.slots = append(l.slots, -1)
	}
	if at >= 0 && l.slots[at] >= 0 {
		l.twins = append(l.twins, [2]int32{int32(i), l.slots[at]})
	} else if at >= 0 {
		l.slots[at] = int32(i)
	}
	switch {
	case presence == row.NotYet || presence == row.Nameless:
		l.missing[i] = s.column.Default()
	case presence == row.Dropped:
		l.gone = fmt.Errorf("%w: column %s of %s no longer exists", ErrMisfit, s.name, l.schema.QualifiedName())
		l.misfit = l.gone
	case presence == row.Present && !sameKind(&s.typ, &l.schema.Columns[at].Type):
		l.misfit = fmt.Errorf("%w: column %s of %s is %s, and was %s", ErrMisfit, s.name, l.schema.QualifiedName(), l.schema.Columns[at].Type.Name, s.typ.Name)
	}
}

// notStored returns the error for a row that was stored while a column was unused.
func notStored(column string, table *row.Schema) error {
	return fmt.Errorf("%w: with source.columns: used, %s was stored without %s", ErrMisfit, table.QualifiedName(), column)
}

// sameKind reports whether values of two types are written as JSON in the same way.
func sameKind(a, b *row.Type) bool {
	if a.Class != b.Class || (a.Elem == nil) != (b.Elem == nil) {
		return false
	}
	return a.Elem == nil || sameKind(a.Elem, b.Elem)
}

// checkColumns returns an error if the documents that a row of schema s affects cannot be found.
func (o *object) checkColumns(s *row.Schema) error { return o.layout(s).gone }

// checkTypes returns an error if documents cannot be made of rows of schema s.
func (o *object) checkTypes(s *row.Schema) error { return o.layout(s).misfit }

// appendSlots appends the values of the object's slots in a row of schema s to dst; nothing when there is no row.
func (o *object) appendSlots(dst []row.Value, r row.Row, s *row.Schema) []row.Value {
	if r == nil {
		return dst
	}
	l := o.layout(s)
	from := len(dst)
	dst = append(dst, l.missing...)
	r.Pick(dst[from:], l.slots)
	for _, twin := range l.twins {
		dst[from+int(twin[0])] = dst[from+int(twin[1])]
	}
	return dst
}
