package ingest

import (
	"bytes"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// withheld keeps changes of the event store out of the journal while earlier events are missing. The comparison then
// finds both, in the order of their keys, and so of each stream. The pump's turn guards it.
type withheld struct {
	after   []byte   // changes up to this key pass, because the comparison has passed it
	collect bool     // a pass of the comparison has begun, and does not see later changes
	keys    [][]byte // of these changes
}

// withheldKeysMax limits withheld.keys. Beyond it, the pass is repeated.
const withheldKeysMax = 1 << 16

// withhold removes the changes that must wait from parts.
func (p *Pump) withhold(parts []journal.Part) {
	if len(p.withheld) == 0 {
		return
	}
	for i := range parts {
		parts[i].Events = slices.DeleteFunc(parts[i].Events, func(ev event.Event) bool {
			return ev.Schema != nil && p.withheld[ev.Schema.OID] != nil && p.withheld[ev.Schema.OID].takes(keysOf(&ev))
		})
	}
}

// takes reports whether a change of rows with these keys must wait.
func (w *withheld) takes(keys [][]byte) bool {
	if len(keys) == 0 || bytes.Compare(slices.MinFunc(keys, bytes.Compare), w.after) <= 0 {
		return false
	}
	if w.collect = w.collect && len(w.keys) < withheldKeysMax; w.collect {
		w.keys = append(w.keys, keys...)
	}
	return true
}

// merge returns the keys of a pass that ended at last, together with those that it has not seen, in order.
func (w *withheld) merge(keys [][]byte, last []byte) [][]byte {
	for _, key := range w.keys {
		if last == nil || bytes.Compare(key, last) <= 0 {
			keys = append(keys, key)
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

// setWithheld withholds all changes of a table if its task needs that, and otherwise none.
func (t *Tables) setWithheld(oid uint32, task recoveryTask) {
	if s, ok := t.registry.Latest(oid); !ok || t.pump.roleOf(s) != EventStore {
		return
	}
	t.pump.between(func() {
		delete(t.pump.withheld, oid)
		if task.state.hasStaleRows() && task.gap >= gapOfTable && t.mirror.Loaded(oid) {
			t.pump.withheld[oid] = &withheld{}
		}
	})
}
