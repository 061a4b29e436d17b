package views

import (
	"encoding/binary"
	"sync"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// climber walks from a changed row up to the root rows, through the mirror. Its memory is reused.
type climber struct {
	snapshot *mirror.Snapshot
	first    func([]byte) bool // see View.Affected
	emit     func([]byte) error

	before, after row.Row     // of the event; nil when it has no such row
	old, new      []row.Value // the slots of one object in them
	levels        []*level
	gaveUp        bool // a row had too many values to climb from each
}

// level is one step of a climb. Its functions are made once, so that a climb allocates nothing.
type level struct {
	climber *climber
	depth   int
	object  *object // whose parent rows are being read
	seek    []byte
	keys    keyform.Keys
	values  []row.Value
	onRow   func(key []byte, rec mirror.Record) error

	// Only for a step down a tree. object is then the object whose own rows are being read.
	top     *level // where the descent began
	onChild func(key []byte, rec mirror.Record) error
}

var climbers = sync.Pool{New: func() any { return &climber{} }}

func (w *climber) begin(s *mirror.Snapshot, first func([]byte) bool, emit func([]byte) error, ev *event.Event) {
	w.snapshot, w.first, w.emit = s, first, emit
	w.before, w.after, w.gaveUp = ev.Before, ev.After, false
}

func (w *climber) release() {
	w.snapshot, w.first, w.emit, w.before, w.after = nil, nil, nil, nil, nil
	climbers.Put(w)
}

// level returns the memory for a depth.
func (w *climber) level(depth int) *level {
	for len(w.levels) <= depth {
		l := &level{climber: w, depth: len(w.levels)}
		l.onRow, l.onChild = l.parentRow, l.childRow
		w.levels = append(w.levels, l)
	}
	return w.levels[depth]
}

// climb emits the root keys above a row of o. values has the slots of the row.
func (w *climber) climb(o *object, values []row.Value, depth int) error {
	l := w.level(depth)
	var ok bool
	switch {
	case o.parent == nil:
		if l.seek, ok = appendSought(l.seek[:0], values, o.keySlots); !ok {
			return nil
		}
		return w.emit(l.seek)
	case o.tree != nil:
		return l.descend(o, values, l)
	}
	return l.up(o, values)
}

// up continues the climb from the rows of the parent that join a row of o.
func (l *level) up(o *object, values []row.Value) error {
	if !o.up.several {
		var ok bool
		if l.seek, ok = o.up.appendValues(l.seek[:0], values); !ok {
			return nil
		}
		return l.readParents(o)
	}
	if !o.up.setKeys(&l.keys, values) {
		l.climber.gaveUp = true
	}
	for i := range l.keys.Len() {
		l.seek = append(l.seek[:0], l.keys.At(i)...)
		if err := l.readParents(o); err != nil {
			return err
		}
	}
	return nil
}

// readParents continues the climb from the rows of the parent of o that have the values in seek.
func (l *level) readParents(o *object) error {
	w, belowRoot := l.climber, o.parent.parent == nil
	if belowRoot && o.up.kind == byKey && !o.up.converts { // no read is needed: Compose checks whether the row exists
		return w.emit(l.seek)
	}
	if !l.isFirst(o.number) {
		return nil
	}
	if g := o.parent.group; g != nil {
		return g.climb(w.snapshot, o, l.seek, w.emit)
	}
	if belowRoot && o.up.kind == byIndex {
		return w.snapshot.LookupKeys(o.up.index, l.seek, w.emit)
	}
	l.object = o
	return readAccess(w.snapshot, &o.up, l.seek, l.onRow)
}

// isFirst reports whether the values in seek are new for the join with this number.
func (l *level) isFirst(number uint32) bool {
	if l.climber.first == nil {
		return true
	}
	sought := len(l.seek)
	l.seek = binary.LittleEndian.AppendUint32(l.seek, number)
	first := l.climber.first(l.seek)
	l.seek = l.seek[:sought]
	return first
}

// parentRow continues the climb from a row of the parent.
func (l *level) parentRow(key []byte, rec mirror.Record) error {
	parent := l.object.parent
	if parent.parent == nil {
		return l.climber.emit(key)
	}
	if err := parent.checkColumns(rec.Schema); err != nil {
		return err
	}
	l.values = parent.appendSlots(l.values[:0], rec.Row, rec.Schema)
	return l.climber.climb(parent, l.values, l.depth+1)
}
