package views

import (
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
)

// Reads records the values by which a Composer has looked up rows, including lookups that found none. A change that
// matches none of these values does not change the documents. Reads is not safe for concurrent use.
type Reads struct {
	view   *View
	sought map[*object]map[string]struct{}

	old, new []row.Value
	seek     []byte
	keys     keyform.Keys
}

// Reads returns an empty record for the reads of a Composer of the view.
func (v *View) Reads() *Reads { return &Reads{view: v, sought: map[*object]map[string]struct{}{}} }

// Note makes the composer record in the given Reads what it reads from now on. If that is nil, it records nothing.
func (c *Composer) Note(in *Reads) { c.reads = in }

// Reset removes everything that was recorded.
func (r *Reads) Reset() { clear(r.sought) }

// add records that rows of o were looked up by these encoded values.
func (r *Reads) add(o *object, values []byte) {
	of := r.sought[o]
	if of == nil {
		of = map[string]struct{}{}
		r.sought[o] = of
	}
	of[string(values)] = struct{}{}
}

// Touched reports whether a document may differ before and after ev. The reads may have been recorded before or after
// ev.
func (r *Reads) Touched(ev *event.Event) bool {
	if ev.Schema == nil {
		return false
	}
	for _, o := range r.view.byTable[ev.Schema.OID] {
		if len(r.sought[o]) > 0 && (ev.Op == event.Truncate || r.touched(o, ev)) {
			return true
		}
	}
	return false
}

func (r *Reads) touched(o *object, ev *event.Event) bool {
	if o.checkColumns(ev.Schema) != nil || ev.Op != event.Insert && !ev.BeforeComplete {
		return true // the effect is unknown
	}
	r.old, r.new = o.appendSlots(r.old[:0], ev.Before, ev.Schema), o.appendSlots(r.new[:0], ev.After, ev.Schema)
	if ev.Op == event.Update && sameValues(r.old, r.new) {
		return false
	}
	return r.isSought(o, r.old) || r.isSought(o, r.new)
}

// isSought reports whether the recorded lookups find a row with these values.
func (r *Reads) isSought(o *object, values []row.Value) bool {
	if len(values) == 0 {
		return false
	}
	ix := &o.down.index
	for _, i := range o.own {
		switch {
		case values[i].Kind == row.Null && !ix.Nulls:
			return false // nothing is joined to it
		case isUnknown(values[i]):
			return true
		}
	}
	if !ix.Several() {
		var ok bool
		r.seek, ok = appendForms(r.seek[:0], values, o.own, ix.Forms, ix.Nulls)
		_, sought := r.sought[o][string(r.seek)]
		return ok && sought
	}
	if !setKeys(&r.keys, values, o.own, ix.Forms) {
		return true
	}
	for i := range r.keys.Len() {
		if _, sought := r.sought[o][string(r.keys.At(i))]; sought {
			return true
		}
	}
	return false
}
