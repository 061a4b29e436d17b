package process

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
)

// undoWith evaluates the undo of a step again. It sees the columns that the step keeps, and the others as the step has
// seen them. undoWith returns nil if nothing changes. s may be nil.
func (d *decider) undoWith(s *State, kept map[string]json.RawMessage) *Undo {
	if s == nil || s.Do == nil || len(kept) == 0 || d.at.undoOf(s.Name) < 0 {
		return nil
	}
	earlier := maps.Clone(d.at.Undo[d.at.undoOf(s.Name)].Earlier)
	maps.DeleteFunc(earlier, func(name string, _ json.RawMessage) bool { return kept[name] != nil })
	v := d.values()
	v.Columns = merge(merge(d.at.Columns, earlier), kept)
	undo := s.Do.undoing(s.Name, v)
	if undo != nil {
		undo.Earlier = earlier
	}
	return undo
}

// completeUndo gives the undo of a step what its "until" keeps. The record that leaves the step sets the columns.
func (d *decider) completeUndo(s *State, kept map[string]json.RawMessage) {
	undo := d.undoWith(s, kept)
	if undo == nil {
		return
	}
	changes := SortedJSON(undo.Request) != SortedJSON(d.at.Undo[d.at.undoOf(s.Name)].Request)
	for name := range kept {
		changes = changes || d.at.Columns[name] != nil // a corrected undo would see the old value
	}
	if changes {
		undo.Earlier = merge(undo.Earlier, kept)
		d.record(heard, Record{Input: d.in.Type, Undo: undo})
	}
}

// untilOf returns the current step or member that an event completes, with its reaction, or nil.
func (d *decider) untilOf(in Input) (*State, *Reaction) {
	if s := d.process.State(d.at.State); s != nil {
		if all := d.process.reactionsTo(d.at, s, in); len(all) > 0 && all[0].Completes {
			return cmp.Or(all[0].Member, s), all[0]
		}
	}
	return nil, nil
}

// feedsUndo reports whether an event has columns for an undo that waits for an open call.
func (d *decider) feedsUndo(in Input) bool {
	_, r := d.untilOf(in)
	return r != nil && len(r.Set) > 0 && d.at.withdrawn() != "" && !d.isUndoing()
}

// keepForUndo sets the columns of the "until" events that have waited in vain for the end of their step. The first event
// of a step counts.
func (d *decider) keepForUndo() {
	defer func(in Input) { d.in = in }(d.in)
	seen := map[*State]bool{}
	for _, in := range slices.Clone(d.at.Kept) {
		s, r := d.untilOf(in)
		if r == nil || len(r.Set) == 0 || d.at.undoOf(s.Name) < 0 {
			continue
		}
		d.in = in
		change := Record{Input: in.Type}
		if !seen[s] {
			if columns, err := assign(d.process, r.Set, d.values()); err != nil {
				change.Reason = Printable(err.Error())
			} else {
				change.Columns, change.Undo, seen[s] = columns, d.undoWith(s, columns), true
			}
		}
		d.record(heard, change)
	}
}
