package mirror

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// TableInfo describes a table of which the mirror has rows or state.
type TableInfo struct {
	OID    uint32
	Name   string // qualified, as it was when the first change or the load came
	Loaded bool
}

// Tables returns the tables of which the mirror has rows, the state of a load, or only the state that a change has
// left. They are in ascending order of OID. Tables may wait for the current batch.
func (m *Mirror) Tables() []TableInfo {
	var infos []TableInfo
	for _, t := range m.allTables() {
		t.mu.Lock()
		if t.state.Key != nil {
			infos = append(infos, TableInfo{OID: t.oid, Name: t.state.Name, Loaded: t.state.Complete})
		}
		t.mu.Unlock()
	}
	slices.SortFunc(infos, func(a, b TableInfo) int { return cmp.Compare(a.OID, b.OID) })
	return infos
}

// DropTable deletes a table at once and durably: its rows, index entries, summaries, tombstones and the state of its
// load. A later change or StartLoad creates the table again. DropTable also makes all earlier commits durable. So after
// a crash the journal is read from after the drop, and no earlier change comes back.
//
// DropTable waits for the current batch. The caller must make sure that no load of the table is running. Snapshots
// taken before keep their rows, and declared indexes of the table stay declared.
func (m *Mirror) DropTable(oid uint32) error {
	m.writer.Lock()
	defer m.writer.Unlock()
	if m.loads != nil {
		if err := m.loads.Dropping(oid); err != nil {
			return fmt.Errorf("drop table %d from the mirror: %w", oid, err)
		}
	}
	t := m.known(oid)
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := m.dropTable(t); err != nil {
		return fmt.Errorf("drop table %d (%s) from the mirror: %w", oid, t.state.Name, err)
	}
	return nil
}

func (m *Mirror) dropTable(t *table) error {
	kv := m.db.NewBatch()
	defer kv.Close()
	type keyspace struct {
		space space
		id    uint32
	}
	spaces := []keyspace{{spaceRow, t.oid}, {spaceTombstone, t.oid}, {spaceUnfilled, t.oid}}
	if len(t.summaries) > 0 {
		spaces = append(spaces, keyspace{spaceSummary, t.oid})
	}
	for _, ix := range m.declared.Load().Indexes { // also those that a crash left half filled
		if ix.OID == t.oid {
			spaces = append(spaces, keyspace{spaceIndex, ix.ID})
		}
	}
	for _, s := range spaces {
		lower, upper := bounds(s.space, s.id)
		if err := kv.DeleteRange(lower, upper, nil); err != nil {
			return err
		}
	}
	for _, s := range []space{spaceCount, spaceTable} {
		if err := kv.Delete(spaceKey(s, t.oid, nil), nil); err != nil {
			return err
		}
	}
	// A reader that does not find the rows must also find that the table is not loaded.
	complete := t.complete.Swap(false)
	if err := kv.Commit(pebble.Sync); err != nil {
		t.complete.Store(complete)
		return err
	}
	name, rows := t.state.Name, t.rows
	t.forget()
	m.log.Info("table dropped from the mirror", "table", name, "rows", rows)
	return nil
}

// forget resets what is kept in memory of the table, as if nothing were known of it. The caller holds writer and mu.
func (t *table) forget() {
	t.shown.Store(nil)
	t.noteClear()
	t.setSummaries(nil)
	t.state, t.rows, t.load, t.current = tableState{}, 0, newLoading(), nil
	clear(t.plans)
	clear(t.mappings)
}
