package folds

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// checkInterval is how often Run checks whether a table must be built: the event store may have been loaded again.
const checkInterval = 250 * time.Millisecond

// Turns runs a function between two deliveries of the pump, as ingest.Pump.Do does.
type Turns func(context.Context, func(context.Context) error) error

// After returns a position of the source after another one. The mirror will reach it even if the source is idle.
type After func(context.Context, pglogrepl.LSN) (pglogrepl.LSN, error)

// Run builds the tables that are not complete, or that were made from another load of the event store, until ctx ends.
func (s *Set) Run(ctx context.Context, between Turns, after After) error {
	waits := backoff.New(backoff.Config{})
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()
	for {
		err := s.buildAll(ctx, between, after)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil:
			s.log.Warn("fold not built, trying again", "error", err)
			if err := waits.Wait(ctx); err != nil {
				return err
			}
			continue
		}
		waits.Reset()
		select {
		case <-tick.C:
		case <-s.wake:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (s *Set) buildAll(ctx context.Context, between Turns, after After) error {
	for _, t := range s.all() {
		if _, loaded := s.load(); !loaded || s.current(t) {
			if err := s.findFailed(ctx, t, between); err != nil {
				return fmt.Errorf("find failed rows of fold %s: %w", t.Name, err)
			}
			continue
		}
		if err := s.buildUnlessLeaving(ctx, t, between, after); err != nil {
			return fmt.Errorf("build fold %s: %w", t.Name, err)
		}
	}
	return nil
}

// errReloaded means that the event store is being loaded again.
var errReloaded = errors.New("the event store is being loaded again")

// build loads a table again, as ingest loads those of the source. First, new events begin to change the table. Then
// rows are loaded from a snapshot that is taken after that, and replace only older ones.
func (s *Set) build(ctx context.Context, t *table, between Turns, after After) error {
	began := time.Now()
	t.built.Store(false)
	t.searched.Store(false)
	var of record
	var dropped pglogrepl.LSN
	err := between(ctx, func(ctx context.Context) error {
		var loaded bool
		if of, loaded = s.load(); !loaded {
			return errReloaded
		}
		t.live = false
		if err := s.mirror.DropTable(t.schema.OID); err != nil {
			return err
		}
		progress, _ := s.mirror.Progress()
		dropped = progress.LSN
		of.OID, of.Hash = t.schema.OID, t.Hash()
		if err := s.put(ctx, t, of); err != nil {
			return err
		}
		if err := s.mirror.StartLoad(t.schema, []mirror.LoadRange{{}}); err != nil {
			return err
		}
		clear(t.absent)
		t.live = true
		return nil
	})
	if err != nil {
		return err
	}
	l, err := t.fill(ctx, s.mirror, of.Events)
	if err != nil {
		return err
	}
	if now, loaded := s.load(); !loaded || now.Events != of.Events || now.LoadedAt != of.LoadedAt {
		return errReloaded // the snapshot may be of a table that was dropped
	}
	// Views recognize the new load by its position. So it must be after every position that they may have reached.
	point, err := after(ctx, dropped)
	if err != nil {
		return err
	}
	if err := l.finish(ctx, s.mirror, max(point, l.point)); err != nil {
		return err
	}
	t.built.Store(true)
	s.log.Info("fold built", "fold", t.Name, "streams", l.rows, "events", l.count, "failed", l.failed, "took", time.Since(began).Round(time.Millisecond))
	return nil
}

// Fill builds the table of a fold in another mirror, from the event store that is there. oid is the fold's table, and
// events that of the event store.
func (s *Set) Fill(ctx context.Context, m *mirror.Mirror, oid, events uint32) error {
	for _, t := range s.all() {
		if t.schema.OID != oid {
			continue
		}
		if err := m.StartLoad(t.schema, []mirror.LoadRange{{}}); err != nil {
			return err
		}
		l, err := t.fill(ctx, m, events)
		if err != nil {
			return fmt.Errorf("fold %s: %w", t.Name, err)
		}
		return l.finish(ctx, m, l.point)
	}
	return fmt.Errorf("table %d does not belong to a fold", oid)
}

// fill loads the rows of a table whose load has begun, from a snapshot of the mirror as it is now.
func (t *table) fill(ctx context.Context, m *mirror.Mirror, events uint32) (l *loader, err error) {
	snapshot, err := m.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	l = &loader{table: t, events: events, snapshot: snapshot, point: snapshot.Progress().LSN}
	l.bulk = m.Bulk(t.schema.OID, t.schema, l.point)
	defer l.bulk.Close()
	return l, l.run(ctx)
}

// finish completes the table as soon as the mirror has reached point, and records point as the position of the load.
func (l *loader) finish(ctx context.Context, m *mirror.Mirror, point pglogrepl.LSN) error {
	if err := m.FinishRange(l.schema.OID, 0, point, l.rows); err != nil {
		return err
	}
	return m.FinishLoad(ctx, l.schema.OID)
}

// loader folds every stream of a snapshot.
type loader struct {
	*table
	events   uint32 // the event store's table
	snapshot *mirror.Snapshot
	point    pglogrepl.LSN
	bulk     *mirror.Bulk

	stream []byte  // that is being read, as keys begin with it
	is     row.Row // its row, after the events that were read; nil if they make no row

	rows, count, failed int64
}

// run reads all streams of the category, which are stored side by side, each in the order of its versions.
func (l *loader) run(ctx context.Context) error {
	prefix := []byte(l.Category + "-")
	err := l.snapshot.Scan(l.events, prefix, func(key []byte, rec mirror.Record) error {
		if l.stream == nil || !bytes.HasPrefix(key, l.stream) {
			if err := l.end(ctx); err != nil {
				return err
			}
			_, rest, _ := row.CutPart(key)
			l.stream = append(l.stream[:0], key[:len(key)-len(rest)]...)
		}
		e, err := envelopes.ReadStored(rec.Schema, bytes.Clone(rec.Row)) // a fold written in Go may keep what it is given
		if err != nil {
			return err
		}
		l.count++
		l.is = l.next(l.is, e)
		return nil
	})
	if err == nil {
		err = l.end(ctx)
	}
	if err == nil {
		err = l.bulk.Flush(ctx)
	}
	return err
}

// end loads the row of the stream that was read.
func (l *loader) end(ctx context.Context) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	is := l.is
	if l.is = nil; is == nil {
		return nil
	}
	l.rows++
	return l.bulk.Add(ctx, []row.Row{is})
}

// next returns the row after one more event. Failures are counted, and logged when the table is built.
func (l *loader) next(is row.Row, e *envelopes.StoredEvent) row.Row {
	next, err := l.Next(is, e)
	if err != nil {
		l.failed++
		l.failures.Add(1)
	}
	return next
}
