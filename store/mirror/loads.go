package mirror

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/jackc/pglogrepl"
)

// Loads keeps the loads of several mirrors of one journal in agreement. The mirror calls it between two batches, one
// call at a time. After an error the table stays as it was.
//
// A table that is loaded later, and gets the same events, has the same rows as the table that was loaded first. So both
// may count as one load, and work that was computed from one mirror can continue on the other.
type Loads interface {
	// Dropping is called before DropTable deletes a table, even if the mirror has nothing of it.
	Dropping(oid uint32) error
	// Completing is called before a table becomes complete, with the values of its own load. It returns the LoadedAt and
	// LoadedBy that the table gets.
	Completing(oid uint32, at pglogrepl.LSN, by time.Time) (pglogrepl.LSN, time.Time, error)
}

// ShareLoads makes the mirror call l from now on. It waits for the current batch.
func (m *Mirror) ShareLoads(l Loads) {
	m.writer.Lock()
	defer m.writer.Unlock()
	m.loads = l
}

// SetClock sets the source's clock, from which a load takes its LoadedBy. Default: this machine's.
func (m *Mirror) SetClock(now func() time.Time) {
	m.writer.Lock()
	defer m.writer.Unlock()
	m.clock = now
}

// shareLoad calls Loads.Completing, and changes the state of a table that is a copy. The caller holds writer.
func (m *Mirror) shareLoad(oid uint32, state *tableState) error {
	if m.loads == nil {
		return nil
	}
	at, by, err := m.loads.Completing(oid, state.LoadedAt, state.LoadedBy)
	if state.LoadedBy = by; err != nil || at == state.LoadedAt {
		return err
	}
	state.CopiedAt = state.LoadedAt
	state.LoadedAt, state.Ranges = at, slices.Clone(state.Ranges)
	for i := range state.Ranges {
		state.Ranges[i].ConsistentPoint = at // Describe and Past read these
	}
	return nil
}

// LoadNumber returns what SetLoadNumber has stored, or 0.
func (m *Mirror) LoadNumber() (uint64, error) {
	v, err := m.meta(metaLoads)
	switch {
	case err != nil || v == nil:
		return 0, err
	case len(v) != 8:
		return 0, fmt.Errorf("%w: load number of %d bytes", ErrCorrupt, len(v))
	}
	return binary.BigEndian.Uint64(v), nil
}

// SetLoadNumber durably stores the number of the newest load that the tables agree with. Methods of Loads may call it.
func (m *Mirror) SetLoadNumber(n uint64) error {
	if err := m.db.Set(metaKey(metaLoads), binary.BigEndian.AppendUint64(nil, n), pebble.Sync); err != nil {
		return fmt.Errorf("write mirror load number: %w", err)
	}
	return nil
}
