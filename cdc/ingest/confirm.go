package ingest

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/broadcast"
)

// Check is a check of the catalog that Watch has completed. The mirror and WatchConfig.Changed know of every change
// that it has found. It is immutable.
type Check struct {
	cdc.Moment
	Tables map[uint32]CheckedTable // the captured ones, by OID
	// Partial is true if the check captured new tables that it did not pass to WatchConfig.Changed.
	Partial bool

	number uint64
}

// CheckedTable is the result of a Check for one table.
type CheckedTable struct {
	TableState
	Sign   *cdc.Sign // nil if the table is gone
	Failed bool      // it may have a change that was not handled
	// Altered is a position after the last change of its columns. Before it, the stream may have unseen columns.
	Altered pglogrepl.LSN
}

// checks has the last Check. It is safe for concurrent use.
type checks struct {
	begun atomic.Uint64 // the number of the last one that has begun

	mu      sync.Mutex
	last    Check
	changed broadcast.Signal
}

// LastCheck returns the last completed check, and a channel that is closed after the next. Before the first, the result
// has no tables.
func (t *Tables) LastCheck() (Check, <-chan struct{}) {
	c := &t.checks
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last, c.changed.Next()
}

// CheckNow is like Look, and blocks until a check that began after the call is complete.
func (t *Tables) CheckNow(ctx context.Context) error {
	before := t.checks.begun.Load()
	t.Look()
	return broadcast.Until(ctx, t.LastCheck, func(c Check) bool { return c.number > before })
}

// publishCheck makes a check the result of LastCheck.
func (w *watcher) publishCheck(number uint64, states []TableState, partial bool) {
	signs, moment := w.catalog.Signs()
	check := Check{Moment: moment, Tables: make(map[uint32]CheckedTable, len(states)), Partial: partial, number: number}
	for _, s := range states {
		check.Tables[s.OID] = CheckedTable{TableState: s, Sign: signs[s.OID], Failed: w.failed[s.OID] != "", Altered: w.altered[s.OID]}
	}
	c := &w.checks
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = check
	c.changed.Notify()
}

// HasUnseen reports whether the stream has named a partition or columns of a table that no check has dealt with. The
// catalog may show no trace of them.
func (t *Tables) HasUnseen(oid uint32) bool {
	s := &t.pump.unseen
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.unseen[oid].columns || len(s.unseen[oid].partitions) > 0
}
