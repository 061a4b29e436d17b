package ingest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/mirror"
)

// stateOfTable is the state of a table's load.
type stateOfTable int

const (
	reading   stateOfTable = iota // something is still to be read from a snapshot
	finishing                     // all is read; the stream has not reached the snapshots yet
	complete
)

// table is a table that is being loaded. The Loader's mu guards it.
type table struct {
	schema  *row.Schema
	scope   *cdc.Scope // the only rows that are loaded, as one range; nil for all. It never changes
	state   stateOfTable
	planned bool    // todo has what is left
	todo    []piece // pieces that were not begun
	busy    int     // pieces being copied

	ctx    context.Context // ends when the table is removed
	cancel context.CancelCauseFunc
	users  int // goroutines that work on it; none begins after it was removed

	due   time.Time // not read before this time, nor from a snapshot that was requested before it
	waits backoff.Backoff
	err   error // why it waits; nil when it does not

	refill         [][]byte      // keys of rows that the ranges missed; see mirror.UnfilledError
	until          pglogrepl.LSN // the newest snapshot that was read
	rows, estimate int64
}

// errRemoved is the cause with which the context of a removed table ends.
var errRemoved = errors.New("the table was removed")

func newTable(s *row.Schema, due time.Time, retry backoff.Config) *table {
	t := &table{schema: s, due: due, waits: backoff.New(retry)}
	t.ctx, t.cancel = context.WithCancelCause(context.Background())
	return t
}

// remove prevents new work on the table, and ends the work in progress.
func (t *table) remove() {
	t.cancel(errRemoved)
	t.todo, t.planned = nil, false
}

func (t *table) removed() bool { return t.ctx.Err() != nil }

// within returns a context that also ends when the table is removed, and a function that releases it.
func (t *table) within(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(t.ctx, func() { cancel(errRemoved) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

func (t *table) name() string { return t.schema.QualifiedName() }

// piece is a range of a table, or some of its keys, that has not been loaded.
type piece struct {
	table  *table
	schema *row.Schema
	index  int
	rng    cdc.Range
	keys   [][]byte // instead of a range
}

func (p piece) String() string {
	if p.keys != nil {
		return fmt.Sprintf("%d keys of %s", len(p.keys), p.schema.QualifiedName())
	}
	return fmt.Sprintf("%s range %d", p.schema.QualifiedName(), p.index)
}

// fatal is an error that a new snapshot cannot resolve, such as an error of the mirror.
type fatal struct{ error }

func (e *fatal) Unwrap() error { return e.error }

func isFatal(err error) bool { return errors.As(err, new(*fatal)) }

// planAll determines what is left of the tables that may be read now. It holds no snapshot, because dividing large
// tables takes long. It reports whether there is something to read.
func (l *Loader) planAll(ctx context.Context, completing *errgroup.Group) (bool, error) {
	var failed error
	var planner *cdc.Planner // nil while there is no connection that can be used
	defer func() {
		if planner != nil {
			planner.Close()
		}
	}()
	for _, t := range l.unplanned() {
		if failed == nil {
			planner, failed = l.planOne(ctx, planner, t)
		}
		l.release(piece{table: t}, false)
		l.settle(ctx, t, completing)
	}
	if failed != nil {
		return false, failed
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.tables, func(t *table) bool { return t.state == reading && t.planned && len(t.todo) > 0 }), nil
}

// planOne plans a table, or puts it off. It connects if p is nil, and returns the planner for the next table. It
// returns an error only if that is not an error of this table.
func (l *Loader) planOne(ctx context.Context, p *cdc.Planner, t *table) (*cdc.Planner, error) {
	tctx, done := t.within(ctx)
	defer done()
	var err error
	if p == nil {
		p, err = cdc.OpenPlanner(tctx, l.source)
	}
	connected := p != nil
	if connected {
		if err = l.plan(tctx, p, t); err != nil {
			p.Close() // a context that ended leaves it unusable
			p = nil
		}
	}
	switch {
	case err == nil || t.removed():
		return p, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case !connected || !ofTable(err) && (isFatal(err) || lost(err)):
		return nil, err
	}
	l.putOff(t, err, time.Now())
	return nil, nil
}

// ofTable reports whether an error of the mirror concerns only one table, whose definition has changed. This table is
// loaded from the beginning; the others are not affected. On a follower, the table also waits until the leader has
// registered its definition.
func ofTable(err error) bool {
	return errors.Is(err, mirror.ErrForsaken) || errors.Is(err, mirror.ErrKeyChanged) || errors.Is(err, mirror.ErrNoKey) ||
		errors.Is(err, schemas.ErrNotRegistered)
}

// plan determines what is left of a table.
func (l *Loader) plan(ctx context.Context, s *cdc.Planner, t *table) error {
	schema := t.schema
	if t.err != nil {
		now, err := s.Definition(ctx, schema)
		if err != nil {
			return err
		}
		if schema, err = l.registry.Register(ctx, now); err != nil {
			return &fatal{fmt.Errorf("register %s: %w", now.QualifiedName(), err)}
		}
	}
	estimate, err := s.EstimateRows(ctx, schema)
	if err != nil {
		return fmt.Errorf("estimate rows: %w", err)
	}
	state, begun, err := l.mirror.LoadState(schema.OID)
	if err != nil {
		return &fatal{fmt.Errorf("read load state of %s: %w", schema.QualifiedName(), err)}
	}
	if !begun {
		if state, err = l.begin(ctx, s, schema, t.scope); err != nil {
			return err
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	t.schema, t.planned, t.estimate, t.rows, t.todo = schema, true, estimate, 0, nil
	for i, r := range state.Ranges {
		t.until = max(t.until, r.ConsistentPoint)
		if r.Done {
			t.rows += r.Rows
			continue
		}
		t.todo = append(t.todo, piece{table: t, schema: schema, index: i, rng: cdc.Range{From: r.From, To: r.To}})
	}
	if t.refill != nil {
		t.todo = append(t.todo, piece{table: t, schema: schema, keys: t.refill})
	}
	return nil
}

// begin divides a table into ranges.
func (l *Loader) begin(ctx context.Context, s *cdc.Planner, schema *row.Schema, scope *cdc.Scope) (_ mirror.LoadState, err error) {
	ranges := []cdc.Range{{}}
	if scope == nil {
		ranges, err = s.Ranges(ctx, schema, l.cfg.RangeRows)
	}
	if err != nil {
		return mirror.LoadState{}, fmt.Errorf("divide into ranges: %w", err)
	}
	planned := make([]mirror.LoadRange, len(ranges))
	for i, r := range ranges {
		planned[i] = mirror.LoadRange{From: r.From, To: r.To}
	}
	if err := l.mirror.StartLoad(schema, planned); err != nil {
		return mirror.LoadState{}, &fatal{fmt.Errorf("start load of %s: %w", schema.QualifiedName(), err)}
	}
	l.log.Info("table divided", "table", schema.QualifiedName(), "ranges", len(ranges))
	state, _, err := l.mirror.LoadState(schema.OID)
	return state, err
}

// finish waits until the stream has reached every snapshot that the table was read under, and then completes it. Rows
// with values that no snapshot had are read once more.
func (l *Loader) finish(ctx context.Context, t *table) error {
	ctx, release := t.within(ctx)
	defer release()
	err := l.complete(ctx, t)
	var unfilled *mirror.UnfilledError
	l.mu.Lock()
	defer l.mu.Unlock()
	t.users--
	switch {
	case t.removed():
		err = nil
	case err == nil:
		t.state, t.refill = complete, nil
	case ofTable(err):
		t.state, t.planned, t.err, t.due = reading, false, err, time.Now().Add(t.waits.Next())
		err = nil
	case errors.As(err, &unfilled):
		l.log.Info("rows moved between snapshots", "table", t.name(), "rows", len(unfilled.Keys))
		t.state, t.refill, t.planned = reading, unfilled.Keys, false
		err = nil
	}
	l.change()
	return err
}

func (l *Loader) complete(ctx context.Context, t *table) error {
	l.mu.Lock()
	until := t.until
	l.mu.Unlock()
	for {
		progress, moved := l.mirror.Progress()
		if progress.LSN >= until {
			break
		}
		l.ask(until)
		select {
		case <-moved:
		case <-time.After(askAgain):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	if err := l.mirror.FinishLoad(ctx, t.schema.OID); err != nil {
		return fmt.Errorf("finish load of %s: %w", t.name(), err)
	}
	return nil
}
