package verify

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

const (
	copyAttempts = 3        // each under a snapshot of its own
	copyTables   = 4        // at once
	copyCache    = 48 << 20 // memory of the copy, in bytes
	copyMemTable = 16 << 20
	// copyTimeout limits all attempts together, because their snapshots keep vacuum from removing dead rows.
	copyTimeout = 6 * time.Hour
)

var errCopyTooLong = errors.New("the copy of the source was ended to release its snapshot; verify against the mirror instead")

// Source is a Truth whose points are copies of the view's tables in the source. Each copy is taken under one snapshot.
// It is in a mirror of its own, which is removed with the point. The mirror of the deployment is not used.
type Source struct {
	Config  cdc.Config
	View    *views.View
	Tables  []*row.Schema  // at least those of the view, registered in Schemas
	Schemas mirror.Schemas //
	// Folds are tables that the source does not have. They are made of the copies of others. Optional.
	Folds map[uint32]Fold
	Dir   string // of the copy: what is in it is removed
	Log   *slog.Logger
}

// Fold makes a table in a mirror.
type Fold struct {
	Of   uint32 // the table that it is made of, which is complete then
	Make func(ctx context.Context, m *mirror.Mirror) error
}

// copied returns the tables to copy: those of the view that the source has, and those that its other tables are made
// of.
func (s *Source) copied() (tables []uint32) {
	for _, oid := range s.View.Tables() {
		if fold, ok := s.Folds[oid]; ok {
			oid = fold.Of
		}
		if !slices.Contains(tables, oid) {
			tables = append(tables, oid)
		}
	}
	return tables
}

// At implements Truth. Tables that are rewritten meanwhile are copied again.
func (s *Source) At(ctx context.Context, copied func(rows int64)) (*Point, error) {
	return s.copyWithin(ctx, copyTimeout, copied)
}

func (s *Source) copyWithin(ctx context.Context, limit time.Duration, copied func(rows int64)) (*Point, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errCopyTooLong)
	defer cancel()
	for attempt := 1; ; attempt++ {
		p, err := s.copy(ctx, copied)
		if err != nil && errors.Is(context.Cause(ctx), errCopyTooLong) {
			return nil, fmt.Errorf("after %v: %w", limit, errCopyTooLong)
		}
		if err == nil || ctx.Err() != nil || attempt == copyAttempts {
			return p, err
		}
		if !errors.Is(err, cdc.ErrRewritten) && !errors.Is(err, cdc.ErrSnapshotGone) && !cdc.Retryable(err) {
			return nil, err
		}
		s.Log.Warn("copy of the source restarted", "view", s.View.Name(), "error", err)
	}
}

func (s *Source) copy(ctx context.Context, copied func(rows int64)) (*Point, error) {
	session, err := cdc.OpenSession(ctx, s.Config)
	if err != nil {
		return nil, fmt.Errorf("open snapshot: %w", err)
	}
	defer func() {
		if err := session.Close(); err != nil {
			s.Log.Warn("snapshot not closed cleanly", "error", err)
		}
	}()
	if err := os.RemoveAll(s.Dir); err != nil {
		return nil, fmt.Errorf("remove an older copy: %w", err)
	}
	m, err := mirror.Open(mirror.Config{Dir: s.Dir, CacheSize: copyCache, MemTableSize: copyMemTable}, s.Schemas, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.Dir))
	}
	remove := func() error { return errors.Join(m.Close(), os.RemoveAll(s.Dir)) }
	if err := s.fill(ctx, session, m, copied); err != nil {
		return nil, errors.Join(err, remove())
	}
	snapshot, err := m.Snapshot(ctx)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("take a snapshot: %w", err), remove())
	}
	return &Point{
		Snapshot: snapshot, LSN: session.ConsistentPoint(),
		close: func() error { return errors.Join(snapshot.Close(), remove()) },
	}, nil
}

// fill copies the view's tables into an empty mirror.
func (s *Source) fill(ctx context.Context, session *cdc.Session, m *mirror.Mirror, copied func(rows int64)) error {
	if err := m.EnsureIndexes(ctx, s.View.Indexes()); err != nil {
		return err
	}
	point := session.ConsistentPoint()
	var rows atomic.Int64
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(copyTables)
	for _, oid := range s.copied() {
		schema, err := s.table(oid)
		if err != nil {
			return errors.Join(err, g.Wait())
		}
		if err := m.StartLoad(schema, []mirror.LoadRange{{}}); err != nil {
			return errors.Join(err, g.Wait())
		}
		g.Go(func() error {
			var count int64
			bulk := m.Bulk(oid, schema, point)
			defer bulk.Close()
			err := session.Copy(gctx, schema, cdc.Range{}, func(batch []row.Row) error {
				count += int64(len(batch))
				copied(rows.Add(int64(len(batch))))
				return bulk.Add(gctx, batch)
			})
			if err == nil {
				err = bulk.Flush(gctx)
			}
			if err != nil {
				return err
			}
			return m.FinishRange(oid, 0, point, count)
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	m.Advance(point)
	for _, oid := range s.copied() {
		if err := m.FinishLoad(ctx, oid); err != nil {
			return err
		}
	}
	for _, oid := range s.View.Tables() {
		if fold, ok := s.Folds[oid]; ok {
			if err := fold.Make(ctx, m); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Source) table(oid uint32) (*row.Schema, error) {
	for _, t := range s.Tables {
		if t.OID == oid {
			return t, nil
		}
	}
	return nil, fmt.Errorf("table %d of view %s is not known", oid, s.View.Name())
}
