package shop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"
)

// This file runs random transactions on a database, at a limited rate and on several connections. Its callers define
// the transactions.

// Action is one kind of transaction.
type Action struct {
	Kind   string
	Weight int // how often it is picked, relative to the others
	Run    func(ctx context.Context, tx pgx.Tx, r *rand.Rand) error
}

// LoopConfig has the settings of a loop. The fields of shop.Traffic describe them.
type LoopConfig struct {
	Pool    *pgxpool.Pool
	Workers int
	Rate    int
	Hold    func(context.Context) error
	Seed    uint64
}

// Loop runs actions and counts their results. The zero value is ready to use.
type Loop struct {
	committed  atomic.Int64
	rolledBack atomic.Int64
	conflicts  atomic.Int64
	mu         sync.Mutex
	byKind     map[string]int64
}

// LoopCounts are the transactions of a loop so far.
type LoopCounts struct {
	Committed  int64
	RolledBack int64 // by ErrRollback
	Conflicts  int64 // lost to another worker, and rolled back
	ByKind     map[string]int64
}

// Counts returns the current counts. It may be called at any time.
func (l *Loop) Counts() LoopCounts {
	l.mu.Lock()
	defer l.mu.Unlock()
	kinds := make(map[string]int64, len(l.byKind))
	maps.Copy(kinds, l.byKind)
	return LoopCounts{Committed: l.committed.Load(), RolledBack: l.rolledBack.Load(), Conflicts: l.conflicts.Load(), ByKind: kinds}
}

// Run commits random actions until ctx ends or a transaction fails unexpectedly, and returns the cause.
func (l *Loop) Run(ctx context.Context, cfg LoopConfig, actions []Action) error {
	cfg.Workers = cmp.Or(cfg.Workers, 4)
	cfg.Workers = max(cfg.Workers, 1)
	g, ctx := errgroup.WithContext(ctx)
	for w := range cfg.Workers {
		g.Go(func() error { return l.work(ctx, cfg, actions, rand.New(rand.NewPCG(cfg.Seed, uint64(w)))) })
	}
	if err := g.Wait(); err != nil && ctx.Err() == nil {
		return err
	}
	return context.Cause(ctx)
}

// ErrRollback makes an action's transaction roll back on purpose.
var ErrRollback = errors.New("rolled back on purpose")

func (l *Loop) work(ctx context.Context, cfg LoopConfig, actions []Action, r *rand.Rand) error {
	var tick <-chan time.Time
	if cfg.Rate > 0 {
		ticker := time.NewTicker(time.Second * time.Duration(cfg.Workers) / time.Duration(cfg.Rate))
		defer ticker.Stop()
		tick = ticker.C
	}
	for ctx.Err() == nil {
		if tick != nil {
			select {
			case <-tick:
			case <-ctx.Done():
				return nil
			}
		}
		if cfg.Hold != nil {
			if err := cfg.Hold(ctx); err != nil {
				return err
			}
		}
		a := pick(actions, r)
		err := pgx.BeginFunc(ctx, cfg.Pool, func(tx pgx.Tx) error { return a.Run(ctx, tx, r) })
		if err := l.count(ctx, a.Kind, err); err != nil {
			return fmt.Errorf("traffic %s: %w", a.Kind, err)
		}
	}
	return nil
}

func pick(actions []Action, r *rand.Rand) Action {
	total := 0
	for _, a := range actions {
		total += a.Weight
	}
	n := r.IntN(total)
	for _, a := range actions {
		if n -= a.Weight; n < 0 {
			return a
		}
	}
	panic("unreachable: the weights add up to total")
}

// count counts the result of a transaction. It returns only errors that the traffic does not expect.
func (l *Loop) count(ctx context.Context, kind string, err error) error {
	var pg *pgconn.PgError
	switch {
	case err == nil:
		l.committed.Add(1)
		l.mu.Lock()
		if l.byKind == nil {
			l.byKind = map[string]int64{}
		}
		l.byKind[kind]++
		l.mu.Unlock()
	case errors.Is(err, ErrRollback):
		l.rolledBack.Add(1)
	case ctx.Err() != nil: // interrupted by the end of the traffic
	case errors.As(err, &pg) && (slices.Contains([]string{"40001", "40P01"}, pg.Code) || pg.Code[:2] == "23"):
		l.conflicts.Add(1) // another worker was faster
	default:
		return err
	}
	return nil //nolint:nilerr // counted
}
