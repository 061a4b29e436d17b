package consumers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/trust"
)

const (
	// pollInterval is how often a run that waits checks the mirror.
	pollInterval = 250 * time.Millisecond
	// snapshotWait is how long Next waits for the mirror. The consumer gets no changes meanwhile.
	snapshotWait = 250 * time.Millisecond
)

var _ stream.ExistingRows = (*Sender)(nil)

// Wait implements stream.ExistingRows.
func (s *Sender) Wait(ctx context.Context) {
	var poll <-chan time.Time
	if s.run.Load().running() {
		poll = time.After(pollInterval)
	}
	select {
	case <-s.started:
	case <-poll:
	case <-ctx.Done():
	}
}

// Next implements stream.ExistingRows. It blocks while the history of the event store is due, and cannot be read.
func (s *Sender) Next(ctx context.Context, atLeast event.Offset) (*stream.Chunk, error) {
	for r := s.run.Load(); r.running() && ctx.Err() == nil; r = s.run.Load() {
		if chunk, err := s.next(ctx, r, atLeast); chunk != nil || err != nil || !r.isHistory() {
			return chunk, err
		}
		s.Wait(ctx)
	}
	return nil, context.Cause(ctx)
}

// next reads from the first unfinished table that the mirror has.
func (s *Sender) next(ctx context.Context, r *run, atLeast event.Offset) (*stream.Chunk, error) {
	captured := s.parts.Tables()
	for i, c := range r.Tables {
		if !c.unfinished() {
			continue
		}
		t, found := c.find(captured)
		if !found {
			c.State, c.After = RunRemoved, nil
			return s.chunk(r, i, c, atLeast, nil), nil
		}
		if loadedAt, obstacle := s.loaded(t); obstacle == "" {
			if c.OID != t.Schema.OID || c.LoadedAt != loadedAt {
				c = cursor{Name: c.Name, OID: t.Schema.OID, LoadedAt: loadedAt}
			}
			return s.read(ctx, r, i, c, atLeast)
		}
	}
	return nil, nil
}

// loaded returns the position of a table's load, or why the mirror does not have its present rows.
func (s *Sender) loaded(t Table) (at pglogrepl.LSN, obstacle string) {
	if t.Problem != "" {
		return 0, t.Problem
	}
	sent := slices.DeleteFunc(slices.Clone(t.Schema.Columns), func(c row.Column) bool { return slices.Contains(t.Secrets, c.Name) })
	switch rows := trust.OfTable(s.parts.Mirror, t.Schema.OID); {
	case len(t.Schema.Key) == 0:
		return 0, "the table has no primary key"
	case t.HasEvents && rows.Comparing:
		return 0, "the table is being compared with the source"
	case rows.Lacks(sent...):
		return 0, "columns that were unused are not loaded yet"
	}
	complete := s.parts.Mirror.Loaded(t.Schema.OID) // false before the rows of a dropped table are gone
	state, _, err := s.parts.Mirror.LoadState(t.Schema.OID)
	switch {
	case err != nil:
		return 0, err.Error()
	case !complete || !state.Complete:
		return 0, "the table is not loaded yet"
	}
	return state.LoadedAt, ""
}

// read returns the chunk after a cursor. It returns nil if the mirror is not ready, or has dropped the table meanwhile.
func (s *Sender) read(ctx context.Context, r *run, i int, c cursor, atLeast event.Offset) (_ *stream.Chunk, err error) {
	erasures, _ := s.parts.Journal.Forgotten()
	snapshot, ok := s.snapshot(ctx, atLeast)
	if !ok {
		return nil, nil
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	t, found := c.find(s.parts.Tables()) // again, so that no row of the snapshot has a newer definition
	if !found || t.Schema.OID != c.OID {
		return nil, nil
	}
	if loadedAt, obstacle := s.loaded(t); obstacle != "" || loadedAt != c.LoadedAt {
		return nil, nil
	}
	if err := s.count(snapshot, r, c.OID); err != nil {
		return nil, err
	}
	rows, err := s.scan(snapshot, t.Schema, r.Started, &c)
	if err != nil {
		return nil, fmt.Errorf("read existing rows of %s: %w", c.Name, err)
	}
	chunk := s.chunk(r, i, c, snapshot.Progress().Offset, rows)
	chunk.Stale = func() bool {
		now, _ := s.parts.Journal.Forgotten()
		return now != erasures || s.run.Load() != r
	}
	if r.isHistory() {
		err = s.toHistory(ctx, chunk, c, atLeast)
	}
	return chunk, err
}

// chunk returns a chunk after whose delivery table i has the given cursor.
func (s *Sender) chunk(r *run, i int, c cursor, at event.Offset, rows []event.Event) *stream.Chunk {
	return &stream.Chunk{
		At: at, Rows: rows, Stale: func() bool { return s.run.Load() != r },
		Done: func(ctx context.Context) error { return s.advance(ctx, r, i, c) },
	}
}

// snapshot waits until the mirror has reached an offset, and takes a snapshot. The mirror is behind the journal for a
// moment after each append, and during a large transaction. It reports false after snapshotWait.
func (s *Sender) snapshot(ctx context.Context, atLeast event.Offset) (*mirror.Snapshot, bool) {
	ctx, cancel := context.WithTimeout(ctx, snapshotWait)
	defer cancel()
	if broadcast.Until(ctx, s.parts.Mirror.Progress, func(at mirror.Progress) bool { return at.Offset >= atLeast }) != nil {
		return nil, false
	}
	snapshot, err := s.parts.Mirror.Snapshot(ctx)
	return snapshot, err == nil // its only error is the end of ctx
}

// scan returns the rows of one chunk as events, and moves the cursor behind them.
func (s *Sender) scan(snapshot *mirror.Snapshot, table *row.Schema, started time.Time, c *cursor) (rows []event.Event, err error) {
	var last []byte
	size, more := 0, false
	err = snapshot.ScanAfter(table, c.After, func(key []byte, rec mirror.Record) error {
		if more = len(rows) == s.cfg.ChunkRows || size >= s.cfg.ChunkBytes; more {
			return mirror.ErrStop
		}
		rows = append(rows, event.Event{
			Op: event.Existing, Offset: snapshot.Progress().Offset, Schema: table, After: rec.Row,
			Transaction: &event.Transaction{CommitLSN: rec.LSN, CommitTime: started},
		})
		last, size = append(last[:0], key...), size+len(rec.Row)
		return nil
	})
	c.Name, c.State, c.After, c.Rows = table.QualifiedName(), RunRunning, last, c.Rows+int64(len(rows))
	if !more {
		c.State, c.After = RunDone, nil
	}
	return rows, err
}

// count records the number of rows of the table that is being sent, and of those that have none yet.
func (s *Sender) count(snapshot *mirror.Snapshot, r *run, sending uint32) error {
	oids := []uint32{sending}
	for _, c := range r.Tables {
		if _, counted := s.counts.Load(c.OID); !counted && c.unfinished() && s.parts.Mirror.Loaded(c.OID) {
			oids = append(oids, c.OID)
		}
	}
	for _, oid := range oids {
		n, err := snapshot.Count(oid)
		if err != nil {
			return err
		}
		s.counts.Store(oid, n)
	}
	return nil
}
