package mirror

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/keyvalue"
)

// Checkpoint describes a copy of the mirror in a folder of its own. The copy has the tables after a whole number of
// transactions. Open opens it as a mirror at Progress.
type Checkpoint struct {
	Progress Progress
	Tables   []CheckpointTable // in ascending order of OID
	Held     time.Duration     // how long commits waited for it
}

// CheckpointTable is one table of a checkpoint.
type CheckpointTable struct {
	OID  uint32
	Name string
	// Complete is true if all rows of the table are there. Rows of an incomplete table are only of use to its load.
	Complete bool
	// LoadedAt is the newest consistent point that the table was loaded from. Its earlier state is not known.
	LoadedAt pglogrepl.LSN
	Rows     int64 // about how many
}

// Checkpoint copies the mirror to dir, which must not exist and must be on the disk of the mirror. Files are linked,
// not copied. So a checkpoint takes little time, and little space as long as the mirror keeps the same files.
//
// Inside a large transaction Checkpoint waits for its end. Commits, and the beginning and end of loads, wait while
// Checkpoint links the files and copies what was written since a flush just before.
func (m *Mirror) Checkpoint(ctx context.Context, dir string) (*Checkpoint, error) {
	for {
		// Flush first, so that little is left to copy while commits wait.
		if err := m.db.Flush(); err != nil {
			return nil, fmt.Errorf("checkpoint mirror: flush: %w", err)
		}
		c, changed, err := m.tryCheckpoint(dir)
		if err != nil {
			return nil, fmt.Errorf("checkpoint mirror to %s: %w", dir, err)
		}
		if c != nil {
			return c, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, fmt.Errorf("checkpoint mirror: wait for the end of a large transaction: %w", context.Cause(ctx))
		}
	}
}

// tryCheckpoint takes a checkpoint. Inside a transaction, it returns nil and a channel to wait on.
func (m *Mirror) tryCheckpoint(dir string) (*Checkpoint, <-chan struct{}, error) {
	m.writer.Lock() // no load begins or ends
	defer m.writer.Unlock()
	tables := m.Describe()
	m.commit.Lock()
	defer m.commit.Unlock()
	if !m.pos.whole {
		return nil, m.changed.Next(), nil
	}
	began := time.Now()
	if err := keyvalue.Pebble(m.db).Checkpoint(dir, pebble.WithFlushedWAL()); err != nil {
		return nil, nil, err
	}
	return &Checkpoint{Progress: m.pos.progress, Tables: tables, Held: time.Since(began)}, nil, nil
}

// Describe returns a description of each table, in ascending order of OID. It waits for tables that are being changed.
func (m *Mirror) Describe() []CheckpointTable {
	all := m.allTables()
	tables := make([]CheckpointTable, 0, len(all))
	for _, t := range all {
		tables = append(tables, t.describe())
	}
	slices.SortFunc(tables, func(a, b CheckpointTable) int { return cmp.Compare(a.OID, b.OID) })
	return tables
}

func (t *table) describe() CheckpointTable {
	t.mu.Lock()
	defer t.mu.Unlock()
	d := CheckpointTable{OID: t.oid, Name: t.state.Name, Complete: t.state.Complete, Rows: t.rows}
	for _, r := range t.state.Ranges {
		d.LoadedAt = max(d.LoadedAt, r.ConsistentPoint)
	}
	return d
}
