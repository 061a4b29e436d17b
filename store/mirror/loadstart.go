package mirror

import (
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/row"
)

// LoadRange is a range of a table's primary key that is loaded separately, with the result of its load.
type LoadRange struct {
	From            []string      `json:"from,omitempty"`             // values of the key columns, included; nil: from the beginning
	To              []string      `json:"to,omitempty"`               // excluded; nil: to the end
	Done            bool          `json:"done,omitempty"`             //
	Rows            int64         `json:"rows,omitempty"`             // loaded, when Done
	ConsistentPoint pglogrepl.LSN `json:"consistent_point,omitempty"` // of the snapshot it was loaded from, when Done
}

// LoadState is the progress of a table's initial load.
type LoadState struct {
	Ranges   []LoadRange
	Complete bool
	// LoadedAt is the consistent point of the newest snapshot that a complete table was loaded from. Documents that
	// were composed at a progress with a lower LSN have rows of an earlier load, or none. No event describes the
	// difference. A table that is a copy of another mirror's load has the values of that load: see Loads.
	LoadedAt pglogrepl.LSN
	// LoadedBy is a time of the source's clock between LoadedAt and the end of that load. It is zero if that is not known.
	LoadedBy time.Time
	// CopiedAt is the newest snapshot of a table that is a copy of another mirror's load, and otherwise 0.
	CopiedAt pglogrepl.LSN
}

// StartLoad begins the initial load of a table, durably. Rows that the stream has already brought are kept.
//
// A table that was loaded before, or whose key columns have changed, is loaded again: its rows are dropped, and only
// snapshots of sessions opened after StartLoad are accepted. If a load has already begun, StartLoad returns ErrLoading;
// see LoadState. StartLoad waits for the current batch.
func (m *Mirror) StartLoad(schema *row.Schema, ranges []LoadRange) error {
	m.writer.Lock()
	defer m.writer.Unlock()
	t := m.table(schema.OID)
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := m.startLoad(t, schema, ranges); err != nil {
		return fmt.Errorf("start load of %s: %w", schema.QualifiedName(), err)
	}
	return nil
}

func (m *Mirror) startLoad(t *table, schema *row.Schema, ranges []LoadRange) error {
	if t.state.Failure != "" {
		return fmt.Errorf("%w: %s", ErrForsaken, t.state.Failure)
	}
	if len(schema.Key) == 0 {
		return fmt.Errorf("%w: no primary key and no replica identity index", ErrNoKey)
	}
	kv := m.db.NewBatch()
	defer kv.Close()
	s := &t.stage
	s.begin(kv, &arena{})
	committed := false
	defer func() { s.end(committed) }()

	otherKey := t.state.Key != nil && !t.state.sameKey(schema)
	anew := t.state.Complete || otherKey
	if t.state.Started && !anew {
		return fmt.Errorf("%w: it has begun already", ErrLoading)
	}
	*s.edit() = tableState{Name: schema.QualifiedName(), Key: schema.KeyNames(), KeyNumbers: keyNumbers(schema), Started: true,
		Ranges: slices.Clone(ranges), TruncatedAt: t.state.TruncatedAt}
	load := t.load
	if anew {
		s.edit().TruncatedAt, s.edit().Floor = 0, m.floor()
		load = newLoading()
		if err := s.clear(); err != nil {
			return err
		}
		if err := s.clearMarks(); err != nil {
			return err
		}
	}
	if err := s.seal(); err != nil {
		return err
	}
	// A reader that does not find the rows must also find that the table is not loaded.
	complete := t.complete.Swap(false)
	if err := kv.Commit(pebble.Sync); err != nil {
		t.complete.Store(complete)
		return err
	}
	committed = true
	t.load = load
	t.current = nil
	return nil
}

// floor returns the lowest consistent point at which a snapshot has every change that the mirror has applied.
func (m *Mirror) floor() pglogrepl.LSN {
	m.commit.Lock()
	defer m.commit.Unlock()
	return max(m.pos.progress.LSN, m.pos.applied+1)
}

// LoadState returns the progress of a table's initial load, and reports whether it was ever begun. It does not block.
func (m *Mirror) LoadState(oid uint32) (LoadState, bool, error) {
	shown := m.shownState(oid)
	if shown == nil {
		return LoadState{}, false, nil
	}
	return LoadState{Ranges: slices.Clone(shown.Ranges), Complete: shown.Complete, LoadedAt: shown.LoadedAt, LoadedBy: shown.LoadedBy, CopiedAt: shown.CopiedAt}, true, nil
}

// Loaded reports whether the table's initial load is complete. It does not block.
func (m *Mirror) Loaded(oid uint32) bool {
	t := m.known(oid)
	return t != nil && t.complete.Load()
}
