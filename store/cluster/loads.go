package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
)

// A LoadKeeper keeps the mirrors of a cluster in agreement about loaded rows, which are not in the journal.
//
// The leader stores a Loads. Before it drops a table, it gives the table a new load number. Before it completes a
// table, it stores the position of that load. A follower drops each table whose number is newer than its mirror's. When
// the leader has completed the table, the follower loads it from a snapshot of its own. This copy gets the position of
// the leader's load, so views, folds and the past continue on it as on the leader's table.
//
// Invariants:
//   - A follower reads the record after it has learned a position of the journal, and before it moves its mirror there.
//     So no mirror has a dropped load at a position that the leader reached after the drop.
//   - A follower accepts a number only when its mirror has reached Loads.Offset. Earlier events may be of a time in
//     which the table was captured before, and would bring rows that nothing removes.
//   - While the leader's table is incomplete, the record has no position for it. Events of that time lack old rows.

// key is the key of the record in the control store.
const key = "cluster/loads"

// LoadsFormat is the version of the record.
const LoadsFormat = 1

// ErrUnreadableLoads means that the record is damaged, or of a newer format.
var ErrUnreadableLoads = errors.New("load numbers cannot be read")

// Loads has the loads of the leader's mirror.
type Loads struct {
	Format   int          `json:"format"`
	Journal  string       `json:"journal"`  // identity
	Revision uint64       `json:"revision"` // increases with each change
	Offset   event.Offset `json:"offset"`   // of the leader's mirror at the last change
	Number   uint64       `json:"number"`   // the newest load number
	First    uint64       `json:"first"`    // the number of the tables that have none of their own
	// Tables has the tables that were ever dropped or completed, by OID.
	Tables map[uint32]TableLoad `json:"tables"`
	// Stopped has the captured tables that the leader cannot follow, in ascending order. Followers do not need them.
	Stopped []uint32 `json:"stopped,omitempty"`
}

// TableLoad is the load of a table.
type TableLoad struct {
	Number uint64        `json:"number,omitempty"`
	At     pglogrepl.LSN `json:"at,omitempty"` // its mirror.LoadState.LoadedAt; 0 while it is not complete
	By     time.Time     `json:"by,omitzero"`  // its LoadedBy
}

// Complete reports whether the leader has all rows of the table.
func (t TableLoad) Complete() bool { return t.At != 0 }

// ReadLoads returns the stored record. It is empty if no leader of a cluster has run.
func ReadLoads(ctx context.Context, store control.Store) (*Loads, error) {
	text, ok, err := store.Get(ctx, key)
	if err != nil {
		return nil, fmt.Errorf("read load numbers: %w", err)
	}
	r := &Loads{Tables: map[uint32]TableLoad{}}
	if !ok {
		return r, nil
	}
	if err := jsonrecord.Decode(text, LoadsFormat, r); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrUnreadableLoads, key, err)
	}
	return r, nil
}

func (r *Loads) write(ctx context.Context, store control.Store) error {
	return jsonrecord.Write(ctx, store, key, r)
}

// Outdated returns the tables of a mirror that belong to another load than the record has.
func (r *Loads) Outdated(m *mirror.Mirror) (oids []uint32, err error) {
	seen, err := m.LoadNumber()
	if err != nil {
		return nil, err
	}
	for _, have := range m.Tables() {
		own, err := loadOf(m, have.OID)
		if err != nil {
			return nil, err
		}
		if t := r.Tables[have.OID]; max(t.Number, r.First) > seen || own.Complete() && own.At != t.At {
			oids = append(oids, have.OID)
		}
	}
	return oids, nil
}

// loadOf returns the load that a mirror has of a table, without a number.
func loadOf(m *mirror.Mirror, oid uint32) (TableLoad, error) {
	state, _, err := m.LoadState(oid)
	if err != nil || !state.Complete {
		return TableLoad{}, err
	}
	t := TableLoad{At: state.LoadedAt, By: state.LoadedBy}
	for _, r := range state.Ranges { // older versions stored only these
		t.At = max(t.At, r.ConsistentPoint)
	}
	return t, nil
}
