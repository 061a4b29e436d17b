package views

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// Affected calls emit with the encoded key of every root row whose document ev may change. The snapshot must be of ev
// or later. A key can be emitted more than once, and its row need not exist. The key is valid only during the call.
// Keys are emitted while the mirror is read, so a row that ten thousand documents use needs no memory for them.
//
// all reports that every document may be affected. Then emit was not called for each of them, and the view must be
// reconciled. This happens after a TRUNCATE, for a changed row whose old values are unknown or erased, and for a row
// with more values than a key form may give.
//
// Many changes of one row that is often joined lead to the same documents. Before Affected reads the rows that join a
// value, it calls first, which reports whether this is the first time for this snapshot. If it is not, the documents
// were emitted before and are skipped. The argument of first identifies the join and the value, and is valid only
// during the call. If first is nil, the rows are read each time.
//
// Affected is safe for concurrent use.
func (v *View) Affected(s *mirror.Snapshot, ev *event.Event, first func(join []byte) bool, emit func(rootKey []byte) error) (all bool, err error) {
	if v.union != nil {
		return v.union.affected(s, ev, first, emit)
	}
	if ev.Schema == nil {
		return false, nil
	}
	objects := v.byTable[ev.Schema.OID]
	if len(objects) == 0 {
		return false, nil
	}
	if ev.Op == event.Truncate {
		return true, nil
	}
	w := climbers.Get().(*climber)
	defer w.release()
	w.begin(s, first, emit, ev)
	for _, o := range objects {
		known, err := w.change(o, ev)
		if err != nil {
			return false, fmt.Errorf("view %s, change %s of %s: %w", v.name, ev.Offset, ev.Schema.QualifiedName(), err)
		}
		all = all || !known
	}
	return all, nil
}

// change emits the root keys above both versions of a changed row, the old and the new. It returns false if values that
// lead to the root rows are unknown.
func (w *climber) change(o *object, ev *event.Event) (known bool, err error) {
	if err := o.checkColumns(ev.Schema); err != nil {
		return true, err
	}
	w.old = o.appendSlots(w.old[:0], w.before, ev.Schema)
	w.new = o.appendSlots(w.new[:0], w.after, ev.Schema)
	complete := ev.Op == event.Insert || ev.BeforeComplete
	if ev.Op == event.Update && complete && sameValues(w.old, w.new) {
		return true, nil
	}
	source := o.source()
	if w.before != nil {
		if err := w.climb(o, w.old, 0); err != nil {
			return true, err
		}
	}
	if w.after != nil && (w.before == nil || !sameSource(w.old, w.new, source)) {
		if err := w.climb(o, w.new, 0); err != nil {
			return true, err
		}
	}
	return w.isKnown(o, ev, complete) && !w.gaveUp, nil
}

// isKnown reports whether the object's join values are known both before and after the change. For a row that is not in
// the mirror, Postgres sends at least the old primary key, unless the key did not change. For a table with another
// replica identity, it sends other columns.
func (w *climber) isKnown(o *object, ev *event.Event, complete bool) bool {
	if ev.Op == event.Delete && w.before == nil {
		return false
	}
	for _, i := range o.source() {
		if w.after != nil && isUnknown(w.new[i]) || w.before != nil && w.old[i].Kind == row.Erased {
			return false
		}
		if complete && (w.before == nil || w.old[i].Kind != row.Unchanged) {
			continue
		}
		if ev.Schema.Identity == 'i' || !isKeyColumn(ev.Schema, &o.slots[i].column) || (w.before != nil && w.old[i].Kind != row.Text) {
			return false
		}
	}
	return true
}

func isKeyColumn(s *row.Schema, c *row.Column) bool {
	at, _ := s.Place(c)
	return slices.Contains(s.Key, at)
}

// source returns the slots of the values that lead to the rows above: for a root, its key.
func (o *object) source() []int {
	if o.parent == nil {
		return o.keySlots
	}
	return o.up.source
}

// sameValues reports whether all used columns are known and equal.
func sameValues(a, b []row.Value) bool {
	for i := range a {
		if isUnknown(a[i]) || !sameValue(a[i], b[i]) {
			return false
		}
	}
	return len(a) == len(b)
}

// isUnknown reports whether the value is unchanged or erased, so that its content is unknown.
func isUnknown(v row.Value) bool { return v.Kind == row.Unchanged || v.Kind == row.Erased }

func sameSource(a, b []row.Value, source []int) bool {
	for _, i := range source {
		if !sameValue(a[i], b[i]) {
			return false
		}
	}
	return true
}

func sameValue(a, b row.Value) bool { return a.Kind == b.Kind && bytes.Equal(a.Text, b.Text) }
