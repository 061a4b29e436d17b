package ingest

import (
	"context"
	"errors"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// A recovered transaction has at most chunkRows differences, because the stream waits while they are read. One of the
// event store has fewer, which leaves room for derived changes.
const chunkRows, chunkEvents = 2048, 256

var errChangedAgain = errors.New("the table was changed again during its comparison")

// chunker appends the differences of a comparison in the order of their keys. It finds keys beside the stream, and reads
// their rows again with the pump's turn. So a difference is never older than an earlier event.
type chunker struct {
	*recoveryRun
	comparison  *mirror.Comparison
	valid       func() bool // reports whether both tables can still be compared
	rows, bytes int         // limits of a chunk
	context     []byte      // of its transaction; may be nil

	after []byte // the last key that is done
	done  bool
}

func (r *recoveryRun) appendDifferences(ctx context.Context, comparison *mirror.Comparison, valid func() bool) error {
	c := &chunker{recoveryRun: r, comparison: comparison, valid: valid, rows: chunkRows, bytes: max(1, r.pump.cfg.MaxBatch/2)}
	if r.pump.roleOf(r.table) == EventStore {
		c.rows = chunkEvents
	}
	if comparison.OldTable == nil && r.task.state != tableNew && r.pump.roleOf(r.table) == Outbox {
		c.context = []byte(repeatedContext)
	}
	for !c.done {
		if err := c.next(ctx); err != nil {
			return err
		}
	}
	return nil
}

// next makes one pass, and appends its differences.
func (c *chunker) next(ctx context.Context) error {
	var pass *mirror.Pass
	var held *withheld
	err := c.pump.Do(ctx, func(context.Context) (err error) {
		if !c.valid() {
			return errChangedAgain
		}
		if held = c.pump.withheld[c.table.OID]; held != nil {
			held.collect, held.keys = true, nil
		}
		pass, err = c.comparison.Begin(c.after)
		return err
	})
	if err != nil {
		return err
	}
	keys, last, err := pass.Keys(c.rows, c.bytes)
	if err != nil {
		return err
	}
	if len(keys) == 0 && held == nil {
		c.after, c.done = last, last == nil
		return nil
	}
	return c.inserter.insert(ctx, &insertion{context: c.context, events: func(end pglogrepl.LSN) ([]event.Event, error) {
		if held != nil {
			return c.release(held, keys, last, end)
		}
		return c.chunk(keys, last, end)
	}})
}

// release is chunk for a table whose changes are withheld. Changes of the keys that are done pass afterwards.
func (c *chunker) release(held *withheld, keys [][]byte, last []byte, end pglogrepl.LSN) ([]event.Event, error) {
	if !held.collect {
		return nil, nil
	}
	events, err := c.chunk(held.merge(keys, last), last, end)
	if held.after = c.after; c.done {
		delete(c.pump.withheld, c.table.OID)
	}
	return events, err
}

// chunk returns the current differences of the keys of a pass that ended at last. The caller has the pump's turn.
func (c *chunker) chunk(keys [][]byte, last []byte, end pglogrepl.LSN) (events []event.Event, err error) {
	if !c.valid() {
		return nil, errChangedAgain
	}
	now, err := c.comparison.Begin(nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, now.Close()) }()
	size := 0
	for i, key := range keys {
		if size >= c.bytes || len(events) >= c.rows {
			last = keys[i-1]
			break
		}
		ev, differs, err := now.Difference(key)
		if err != nil {
			return nil, err
		}
		if differs {
			events, size = append(events, c.changesOf(ev)...), size+journal.EncodedEventSize(&ev)
		}
	}
	c.after, c.done = last, last == nil
	if len(events) == 0 {
		return nil, nil
	}
	c.differences += len(events)
	return c.withGap(events, end)
}
