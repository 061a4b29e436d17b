package mirror

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
)

// stepsBeforeSeek is how many entries of one group are passed one by one. A seek costs about as much as these steps.
const stepsBeforeSeek = 16

// Groups visits each distinct combination of values in an index once, in their order, encoded as for Lookup. It visits
// only those that begin with prefix, which has the values of the index's first columns, or all if prefix is nil. It reads
// no rows, and seeks from one group to the next, so its cost does not depend on the size of the groups.
//
// values is valid only during the visit. A visitor's ErrStop ends the visits without error. Groups returns ErrNoIndex
// when ix is not one that EnsureIndexes had built before the snapshot.
func (s *Snapshot) Groups(ix Index, prefix []byte, visit func(values []byte) error) error {
	have := s.m.find(s.declared, ix)
	if have == nil {
		return fmt.Errorf("%w: %v", ErrNoIndex, ix)
	}
	lower := spaceKey(spaceIndex, have.ID, prefix)
	upper := appendAfter(nil, lower)
	w := groupWalk{columns: len(ix.Columns), visit: visit}
	for {
		err := s.visit(ix.OID, lower, upper, w.entry)
		if !errors.Is(err, errLargeGroup) {
			return err
		}
		lower = appendAfter(lower[:0], w.group)
	}
}

// errLargeGroup ends a range of entries, so that the next one can begin after the current group.
var errLargeGroup = errors.New("group is large")

// groupWalk finds the groups among the entries of an index.
type groupWalk struct {
	columns int
	visit   func(values []byte) error
	group   []byte // what the keys of the current group's entries begin with; empty before the first group
	steps   int    // within the current group
}

func (w *groupWalk) entry(key, _ []byte) error {
	if len(w.group) > 0 && bytes.HasPrefix(key, w.group) {
		if w.steps++; w.steps >= stepsBeforeSeek {
			return errLargeGroup
		}
		return nil
	}
	rowKey := skipParts(key[prefixLen:], w.columns)
	if len(rowKey) == 0 {
		return fmt.Errorf("%w: an index entry has no row's key after its %d values", ErrCorrupt, w.columns)
	}
	w.group, w.steps = append(w.group[:0], key[:len(key)-len(rowKey)]...), 0
	return w.visit(slices.Clip(w.group[prefixLen:]))
}
