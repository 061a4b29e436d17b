package ingest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// scratch has new copies of the tables that are being compared. They are loaded, and follow the stream, like those of the
// mirror.
type scratch struct {
	mirror *mirror.Mirror
	loader *Loader
	ctx    context.Context // ends with the loader, and has its error
	stop   func()          // ends the loader, and waits for it

	tables map[uint32]scratchTable // guarded by the pump's turn
}

// scratchTable selects the changes that a copy gets. Changes before since could bring rows that were later removed
// without an event.
type scratchTable struct {
	since pglogrepl.LSN
	scope *cdc.Scope
}

// scratchSpace opens a scratch for its first user, and removes it after the last.
type scratchSpace struct {
	mu    sync.Mutex
	users int
	open  atomic.Pointer[scratch] // written with mu
}

// withCopy loads a table into the scratch, and calls use with the mirror that has it.
func (t *Tables) withCopy(ctx context.Context, table *row.Schema, of scratchTable, use func(*mirror.Mirror) error) (err error) {
	s, err := t.acquireScratch()
	if err != nil {
		return err
	}
	defer func() {
		removed := s.loader.Remove(context.WithoutCancel(ctx), table.OID)
		t.pump.between(func() { delete(s.tables, table.OID) })
		err = errors.Join(err, removed, s.mirror.DropTable(table.OID), t.releaseScratch())
	}()
	t.pump.between(func() { s.tables[table.OID] = of })
	s.loader.add(of.scope, table)
	if err := s.await(ctx, table.OID); err != nil {
		return err
	}
	return use(s.mirror)
}

func (t *Tables) acquireScratch() (*scratch, error) {
	t.space.mu.Lock()
	defer t.space.mu.Unlock()
	if t.space.users == 0 {
		m, err := t.mirror.OpenScratch()
		if err != nil {
			return nil, err
		}
		loader := NewLoader(t.loader.cfg, t.source, t.registry, m, t.loader.ask, t.log.With("for", "comparison"))
		loader.bucket = t.loader.bucket
		ctx, cancel := context.WithCancelCause(context.Background())
		var running sync.WaitGroup
		running.Go(func() { cancel(loader.Run(ctx)) })
		s := &scratch{mirror: m, loader: loader, ctx: ctx, stop: func() { cancel(nil); running.Wait() }, tables: map[uint32]scratchTable{}}
		t.pump.between(func() { t.pump.scratch = s })
		t.space.open.Store(s)
	}
	t.space.users++
	return t.space.open.Load(), nil
}

func (t *Tables) releaseScratch() error {
	t.space.mu.Lock()
	defer t.space.mu.Unlock()
	if t.space.users--; t.space.users > 0 {
		return nil
	}
	t.space.open.Swap(nil).stop()
	t.pump.between(func() { t.pump.scratch = nil })
	return t.mirror.RemoveScratch()
}

// Failing returns the tables that cannot be read for their comparison now. It does not block.
func (t *Tables) Failing() []TableError {
	if s := t.space.open.Load(); s != nil {
		return s.loader.Progress().Failing
	}
	return nil
}

// failureCheck is how often a comparison checks that its copy can still be completed.
const failureCheck = time.Second

// await blocks until the copy of a table is complete.
func (s *scratch) await(ctx context.Context, oid uint32) error {
	tick := time.NewTicker(failureCheck)
	defer tick.Stop()
	for changed := s.loader.changed.Next(); !s.mirror.Loaded(oid); changed = s.loader.changed.Next() {
		select {
		case <-changed:
		case <-tick.C:
			if why := s.mirror.Forsaken()[oid]; why != "" {
				return errors.New(why)
			}
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// follow applies changes to the copies, before the mirror gets them. A complete copy fills in their unchanged values.
// The mirror's may be stale, and an update could move them to a key that has been compared already.
func (s *scratch) follow(parts []journal.Part, last *cdc.Transaction) error {
	batch := s.mirror.Begin()
	defer batch.Discard()
	for ev := range eventsOf(parts) {
		if !s.wants(ev) {
			continue
		}
		own := *ev
		if err := batch.Apply(&own); err != nil {
			return fmt.Errorf("copy for a comparison: %w", err)
		}
		if s.mirror.Loaded(ev.Schema.OID) {
			ev.After = own.After
		}
	}
	return batch.Commit(0, last.EndLSN, last.Last)
}

func (s *scratch) wants(ev *event.Event) bool {
	if ev.Schema == nil {
		return false
	}
	t, ok := s.tables[ev.Schema.OID]
	if !ok || ev.Transaction.CommitLSN < t.since {
		return false
	}
	return t.scope == nil || ev.Op == event.Truncate || slices.ContainsFunc(keysOf(ev), t.scope.Contains)
}

// keysOf returns the keys of an event's rows.
func keysOf(ev *event.Event) (keys [][]byte) {
	for _, r := range [2]row.Row{ev.Before, ev.After} {
		if r == nil {
			continue
		}
		if key, ok := ev.Schema.AppendKey(nil, r); ok {
			keys = append(keys, key)
		}
	}
	return keys
}
