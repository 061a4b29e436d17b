package mirror

import (
	"context"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// isFilledAfterLoad reports whether a Bulk leaves out the entries of the index. The entries of each range of a table
// are spread over the whole index, so the database would merge them several times, and entries with excerpts are large.
// Other indexes are not left out, because earlier versions expect them to be complete.
func (ix *index) isFilledAfterLoad() bool { return len(ix.Include) > 0 }

// noteUnindexed marks a table durably if a Bulk leaves out the entries of one of its indexes. The caller holds mu.
func (m *Mirror) noteUnindexed(t *table) error {
	if !slices.ContainsFunc(t.indexes, (*index).isFilledAfterLoad) {
		return nil
	}
	if t.unindexed++; t.state.Unindexed {
		return nil
	}
	state := t.state
	state.Unindexed = true
	return m.saveState(t, state, nil, pebble.Sync)
}

// fillAfterLoad fills the indexes that lack entries of loaded rows. It returns the value of t.unindexed up to which the
// indexes are complete.
func (m *Mirror) fillAfterLoad(ctx context.Context, t *table) (unindexed int, err error) {
	t.mu.Lock()
	unindexed, lacks := t.unindexed, t.state.Unindexed
	t.mu.Unlock()
	if !lacks {
		return unindexed, nil
	}
	release, err := m.excludeFillings(ctx)
	if err != nil {
		return 0, err
	}
	defer release()
	indexes := slices.DeleteFunc(m.declared.Load().of(t.oid), func(ix *index) bool { return !ix.isFilledAfterLoad() })
	if len(indexes) == 0 {
		return unindexed, nil
	}
	for _, ix := range indexes { // an interrupted filling can have left wrong entries
		if err := m.emptyRange(bounds(spaceIndex, ix.ID)); err != nil {
			return 0, err
		}
	}
	return unindexed, m.beginFilling(t, indexes).run(ctx, nil)
}

// emptyRange deletes the keys from lower to upper. It writes nothing if there are none: files that overlap a
// deleted range must be merged with it.
func (m *Mirror) emptyRange(lower, upper []byte) error {
	it, err := m.db.Iterate(lower, upper)
	if err != nil {
		return err
	}
	found := it.First()
	if err := closeWith(it, it.Error()); err != nil || !found {
		return err
	}
	return m.db.DeleteRange(lower, upper, pebble.NoSync)
}
