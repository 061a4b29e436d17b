package ingest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
)

// loadSession is the part of a load that is done under one snapshot.
type loadSession struct {
	*Loader
	*cdc.Session
	asked time.Time               // before the snapshot was taken: a table that was added later is not read from it
	began time.Time               // when the snapshot was requested: the source may hold it while it waits for open transactions
	stale atomic.Bool             // the snapshot, or the source, is gone
	end   func()                  // ends the snapshot, once
	over  context.CancelCauseFunc // ends what is being read

	// guarded by mu
	taken   int  // number of pieces
	reads   int  // pieces being read
	ranges  int  // ranges that were read to their end
	overdue bool // the session has lasted long enough
	ended   bool // nothing is read any more
}

// errSessionEnded ends the reading of a range when its session has lasted long enough. The range is read again in another
// session.
var errSessionEnded = errors.New("the session is over")

// session copies pieces under one snapshot, and then ends the snapshot. It stops when no piece may be copied now, the
// session has lasted long enough, or the snapshot cannot be used any more. It returns only errors that end the load.
func (l *Loader) session(ctx context.Context, under *cdc.Session, asked time.Time, completing *errgroup.Group) error {
	s := &loadSession{Loader: l, Session: under, asked: asked, began: asked}
	s.end = sync.OnceFunc(s.close)
	defer s.end()
	l.mu.Lock()
	l.sessions++
	l.mu.Unlock()
	l.log.Info("snapshot opened", "at", under.ConsistentPoint().String())
	return s.run(ctx, completing)
}

// close ends the snapshot.
func (s *loadSession) close() {
	if err := s.Close(); err != nil {
		s.log.Warn("snapshot not closed cleanly", "error", err)
	}
	held := time.Since(s.began)
	s.mu.Lock()
	s.longest = max(s.longest, held)
	s.mu.Unlock()
	s.log.Info("snapshot closed", "at", s.ConsistentPoint().String(), "held", held.Round(time.Millisecond))
}

func (s *loadSession) run(ctx context.Context, completing *errgroup.Group) error {
	g, gctx := errgroup.WithContext(ctx)
	reading, over := context.WithCancelCause(gctx)
	defer over(nil)
	s.over = over
	clock := time.AfterFunc(s.cfg.Session-endAhead(s.cfg.Session)-time.Since(s.began), s.lastedLongEnough)
	defer clock.Stop()
	for range s.cfg.Workers {
		g.Go(func() error {
			for p, ok := s.next(); ok && gctx.Err() == nil; p, ok = s.next() {
				tctx, release := p.table.within(gctx)
				err := s.load(tctx, reading, p)
				release()
				if errors.Is(err, errSessionEnded) {
					s.putBack(p)
					s.release(p, false)
					continue
				}
				s.release(p, err == nil)
				if err := s.handleError(gctx, p.table, err); err != nil {
					return err
				}
				s.settle(ctx, p.table, completing)
			}
			return context.Cause(gctx)
		})
	}
	return g.Wait()
}

// endAhead returns how long before its end a session stops reading, so that the snapshot ends in time.
func endAhead(session time.Duration) time.Duration { return min(session/10, time.Second) }

// lastedLongEnough stops the reading if the session has completed a range. If not, the session continues until it has,
// because a range that takes longer than a session would never be completed.
func (s *loadSession) lastedLongEnough() {
	s.mu.Lock()
	s.overdue = true
	further := s.ranges > 0
	s.mu.Unlock()
	if further {
		s.cutOff()
	}
}

// cutOff ends the snapshot and everything that is being read under it. It does not wait for rows on their way into the
// mirror. They come from a COPY, and the source holds its snapshot until the last row is taken or the connection is
// closed.
func (s *loadSession) cutOff() {
	s.over(errSessionEnded)
	if err := s.Abort(); err != nil {
		s.log.Warn("snapshot not closed cleanly", "error", err)
	}
	s.end()
}

// putBack returns a range, so that another session reads it. It does not matter whether the rows read so far are in the
// mirror.
func (s *loadSession) putBack(p piece) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := p.table; t.planned && !t.removed() {
		t.todo = append([]piece{p}, t.todo...)
	}
	s.log.Debug("range interrupted", "table", p.table.name(), "range", p.index)
}

// unplanned returns the tables whose remaining pieces are unknown and that may be read now. They are busy until
// release.
func (l *Loader) unplanned() (tables []*table) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	for _, t := range l.tables {
		if t.state == reading && !t.planned && !t.removed() && !t.due.After(now) {
			t.busy++
			t.users++
			tables = append(tables, t)
		}
	}
	return tables
}

// next returns a piece to be copied, or false if all pieces are taken.
func (s *loadSession) next() (piece, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.due()
	if t == nil {
		return piece{}, false
	}
	p := t.todo[0]
	t.todo = t.todo[1:]
	t.busy++
	t.users++
	s.taken++
	s.reads++
	s.log.Debug("range begun", "table", t.name(), "range", p.index, "refill", len(p.keys), "snapshot_age", time.Since(s.began))
	return p, true
}

// due returns a table that has a piece to be copied in this session, or nil. A session does not begin a piece that is
// likely to end when the session is too old. The first piece may begin at any age, so that each session makes progress.
func (s *loadSession) due() *table {
	age := time.Since(s.began)
	if s.ended || s.overdue && s.ranges > 0 || s.stale.Load() || age > s.cfg.Session-min(s.rangeTook, s.cfg.Session/2) && s.taken > 0 {
		return nil
	}
	for _, t := range s.tables {
		if t.state == reading && t.planned && !t.removed() && !t.due.After(s.asked) && len(t.todo) > 0 {
			return t
		}
	}
	return nil
}

// pieceRead records that a piece has been read, or will not be. After the last piece it ends the snapshot, which is not
// needed to write the rows into the mirror.
func (s *loadSession) pieceRead() {
	s.mu.Lock()
	s.reads--
	s.ended = s.ended || s.reads == 0 && s.due() == nil
	ended := s.ended
	s.mu.Unlock()
	if ended {
		s.end()
	}
}

// release ends the work on a piece. A piece that was copied resets the error and the waits of its table.
func (l *Loader) release(p piece, copied bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p.table.busy--
	p.table.users--
	if p.table.removed() {
		l.change()
	}
	if copied && p.table.planned {
		p.table.err = nil
		p.table.waits.Reset()
	}
}

// handleError handles an error of reading a table. It returns only errors that end the load.
func (s *loadSession) handleError(ctx context.Context, t *table, err error) error {
	switch {
	case err == nil || t.removed():
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case isFatal(err) && !ofTable(err):
		return err
	}
	if lost(err) {
		s.stale.Store(true)
	}
	s.putOff(t, err, s.began)
	return nil
}

// putOff delays a table, which is then read again, beginning with its definition. Ranges that were recorded as done
// stay done. If the table was put off after since, nothing changes, because another worker had the same error.
func (l *Loader) putOff(t *table, err error, since time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t.todo = nil
	if t.removed() || t.due.After(since) {
		return
	}
	t.planned, t.err = false, err
	wait := t.waits.Next()
	t.due = time.Now().Add(wait)
	l.log.Warn("load of table postponed", "table", t.name(), "error", err, "attempts", t.waits.Attempts(), "again_in", wait.Round(time.Millisecond))
}

// lost reports whether an error of the source means that the snapshot or the server is gone, and not that one table has
// a problem.
func lost(err error) bool {
	if errors.Is(err, cdc.ErrSnapshotGone) {
		return true
	}
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		return len(refusal.Code) == 5 && (refusal.Code[:2] == "08" || refusal.Code[:3] == "57P")
	}
	return cdc.Retryable(err) && !errors.Is(err, cdc.ErrRewritten) && !errors.Is(err, pgx.ErrNoRows)
}

// settle starts the completion of a table if everything of it is read.
func (l *Loader) settle(ctx context.Context, t *table, completing *errgroup.Group) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if t.state == reading && t.planned && !t.removed() && len(t.todo) == 0 && t.busy == 0 {
		t.state, t.err = finishing, nil
		t.users++
		completing.Go(func() error { return l.finish(ctx, t) })
	}
}

// slowRange is how long a range may take, without the waits for LoadConfig.Rate, before it is logged at level info
// instead of debug.
const slowRange = 5 * time.Second

// load copies one piece. It durably records a range as done after the range's rows are in the mirror. It returns
// errOver if reading ends before the range does.
func (s *loadSession) load(ctx, reading context.Context, p piece) error {
	read := sync.OnceFunc(s.pieceRead)
	defer read()
	if err := s.checkWidth(ctx, reading, p); err != nil {
		return err
	}
	if p.keys != nil {
		return s.refill(ctx, reading, p)
	}
	copying, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	defer context.AfterFunc(reading, func() { stop(context.Cause(reading)) })()
	began, point, t := time.Now(), s.ConsistentPoint(), p.table
	bulk := s.mirror.Bulk(p.schema.OID, p.schema, point)
	defer bulk.Close()
	var count int64
	var paced, took time.Duration
	err := s.copyRange(copying, p, func(rows []row.Row) error {
		from := time.Now()
		if err := s.pace(copying, len(rows)); err != nil {
			return err
		}
		paced += time.Since(from)
		if err := bulk.Add(ctx, rows); err != nil {
			return &fatal{err}
		}
		took += time.Since(from)
		count += int64(len(rows))
		s.count(t, int64(len(rows)))
		return nil
	})
	copied := time.Since(began)
	if err == nil {
		s.rangeRead()
	}
	read()
	if err != nil && !isFatal(err) && errors.Is(context.Cause(reading), errSessionEnded) {
		s.count(t, -count)
		return errSessionEnded
	}
	if err == nil {
		if err = bulk.Flush(ctx); err != nil {
			err = &fatal{err}
		}
	}
	if err != nil {
		s.count(t, -count) // they are read again
		return fmt.Errorf("load %s: %w", p, err)
	}
	from := time.Now()
	if err := s.mirror.FinishRange(p.schema.OID, p.index, point, count); err != nil {
		return &fatal{fmt.Errorf("load %s: %w", p, err)}
	}
	s.reached(t, nil)
	s.tookRange(copied)
	level := slog.LevelDebug
	if time.Since(began)-paced > slowRange {
		level = slog.LevelInfo
	}
	spent := bulk.Spent()
	s.log.Log(ctx, level, "range loaded", "table", t.name(), "range", p.index, "rows", count, "took", time.Since(began), "source", copied-took,
		"paced", paced, "waiting", spent.Waiting, "writing", spent.Writing, "ingesting", spent.Ingesting,
		"one_by_one", spent.OneByOne, "loading", spent.Loading, "syncing", time.Since(from))
	return nil
}

func (s *loadSession) copyRange(ctx context.Context, p piece, rows func([]row.Row) error) error {
	if p.table.scope != nil {
		return s.CopyScope(ctx, p.schema, p.table.scope, rows)
	}
	return s.Copy(ctx, p.schema, p.rng, rows)
}

// refill copies the rows of a piece's keys.
func (s *loadSession) refill(ctx, reading context.Context, p piece) error {
	// The stream must reach this snapshot before the table is complete, also after a crash. So the snapshot's position
	// is recorded with a range before the rows are written.
	state, _, err := s.mirror.LoadState(p.schema.OID)
	if err != nil || len(state.Ranges) == 0 {
		return &fatal{fmt.Errorf("load %s: read load state: %d ranges, %w", p, len(state.Ranges), err)}
	}
	if err := s.mirror.FinishRange(p.schema.OID, 0, s.ConsistentPoint(), state.Ranges[0].Rows); err != nil {
		return &fatal{fmt.Errorf("load %s: %w", p, err)}
	}
	keys := make([][]string, len(p.keys))
	for i, key := range p.keys {
		for _, part := range row.SplitKey(key) {
			keys[i] = append(keys[i], string(part))
		}
	}
	err = s.CopyKeys(ctx, p.schema, keys, func(rows []row.Row) error { // they were counted before
		if err := s.pace(ctx, len(rows)); err != nil {
			return err
		}
		if err := s.mirror.Load(p.schema.OID, p.schema, s.ConsistentPoint(), rows); err != nil {
			return &fatal{err}
		}
		return nil
	})
	switch {
	case err != nil && !isFatal(err) && errors.Is(context.Cause(reading), errSessionEnded):
		return errSessionEnded
	case err != nil:
		return fmt.Errorf("load %s: %w", p, err)
	}
	s.reached(p.table, p.keys)
	return nil
}

// rangeRead records that a range was read to its end. An overdue session then ends.
func (s *loadSession) rangeRead() {
	s.mu.Lock()
	s.ranges++
	overdue := s.overdue
	s.mu.Unlock()
	if overdue {
		s.cutOff()
	}
}

// reached records that rows of this snapshot are in the table. Keys that were read again need no refill.
func (s *loadSession) reached(t *table, keys [][]byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.until = max(t.until, s.ConsistentPoint())
	if keys != nil {
		t.refill = nil
	}
}

// tookRange records how long a range took to be read. The weight of a slow range decreases with each faster one.
func (s *loadSession) tookRange(took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rangeTook = max(took, s.rangeTook*3/4)
}

func (s *loadSession) count(t *table, rows int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.rows += rows
}
