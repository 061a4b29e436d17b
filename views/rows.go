package views

import (
	"fmt"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// ByRow reports whether the view has no joins, so that each document is made of one root row. It is false for a union
// in which two branches have the same table.
func (v *View) ByRow() bool { return v.byRow }

// Rows calls emit for every document of a view ByRow that ev may change. It passes the encoded key, and the row that
// the document is made of after ev; nil if there is no such row any more. Both are valid only during the call. Rows
// does not read the mirror.
//
// told is false if the event alone is not enough. Then emit was not called, and Affected and Compose must be used. This
// happens after a TRUNCATE, if a value that the view uses is unknown or erased, and if no document can be made of the
// row's version of the table. Rows is safe for concurrent use.
func (v *View) Rows(ev *event.Event, emit func(rootKey []byte, after row.Row) error) (told bool, err error) {
	if v.union != nil {
		return v.union.rows(ev, emit)
	}
	o := v.root
	if ev.Schema == nil || ev.Schema.OID != o.schema.OID {
		return true, nil
	}
	if ev.Op == event.Truncate || o.checkTypes(ev.Schema) != nil {
		return false, nil
	}
	w := climbers.Get().(*climber)
	defer w.release()
	w.begin(nil, nil, nil, ev)
	w.old, w.new = o.appendSlots(w.old[:0], w.before, ev.Schema), o.appendSlots(w.new[:0], w.after, ev.Schema)
	complete := ev.Op == event.Insert || ev.BeforeComplete
	if !w.isKnown(o, ev, complete) || !areKnown(w.new) {
		return false, nil
	}
	if ev.Op == event.Update && complete && sameValues(w.old, w.new) {
		return true, nil
	}
	l := w.level(0)
	var ok bool
	if w.before != nil && (w.after == nil || !sameSource(w.old, w.new, o.keySlots)) {
		if l.seek, ok = appendSought(l.seek[:0], w.old, o.keySlots); ok {
			err = emit(l.seek, nil)
		}
	}
	if w.after != nil && err == nil {
		if l.seek, ok = appendSought(l.seek[:0], w.new, o.keySlots); ok {
			err = emit(l.seek, ev.After)
		}
	}
	if err != nil {
		return true, fmt.Errorf("view %s, change %s of %s: %w", v.name, ev.Offset, ev.Schema.QualifiedName(), err)
	}
	return true, nil
}

// areKnown reports whether no value is unknown or erased.
func areKnown(values []row.Value) bool {
	for i := range values {
		if values[i].Kind == row.Unchanged || values[i].Kind == row.Erased {
			return false
		}
	}
	return true
}

// ComposeRow is like Compose, but for a root row that the caller already has. A record without a Row means that the row
// does not exist. For a view ByRow the snapshot may be nil. For any other view, the row must be the one in the
// snapshot.
func (c *Composer) ComposeRow(s *mirror.Snapshot, rootKey []byte, rec mirror.Record) (Document, error) {
	if s == nil {
		c.ready()
	} else {
		c.begin(s)
		defer c.end()
	}
	doc := c.newDocument(rootKey)
	defer c.leave(c.view)
	rootKey, ok := c.enter(rootKey)
	if !ok {
		return doc, nil
	}
	if c.reads != nil {
		c.reads.add(c.view.root, rootKey)
	}
	if rec.Row == nil {
		return doc, nil
	}
	return c.compose(doc, rec)
}
