package verify

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"
)

// batchesAtOnce is how many requests for documents are under way.
const batchesAtOnce = 2

// expectation is what a query has for one id.
type expectation struct {
	id   string
	want []byte // the first row, or nil
	rows int
}

// merge compares the documents of all ids that are in rows or in ids. With onlyIDs, it leaves out the other rows.
func (r *queryRun) merge(ctx context.Context, sink int, rows, ids *spool, onlyIDs bool, saw observer) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(batchesAtOnce)
	throttle := r.throttle()
	defer throttle.End()
	var batch []expectation
	idBytes, rowBytes := 0, 0
	flush := func() {
		full := batch
		g.Go(func() error { return r.compareBatch(ctx, sink, full, saw) })
		batch, idBytes, rowBytes = nil, 0, 0
	}
	err := pair(rows, ids, func(e expectation, listed bool) error {
		if onlyIDs && !listed {
			return nil
		}
		if len(batch) == batchMax || idBytes+len(e.id) > batchIDs || rowBytes > batchBodies {
			flush()
		}
		batch, idBytes, rowBytes = append(batch, e), idBytes+len(e.id), rowBytes+len(e.want)
		return throttle.Wait(ctx)
	})
	if err == nil {
		flush()
	}
	if failed := g.Wait(); failed != nil {
		return failed // it has also ended the wait for the throttle
	}
	return err
}

// pair visits each id of both spools once, in their order. listed reports whether ids has it.
func pair(rows, ids *spool, visit func(e expectation, listed bool) error) error {
	left, err := rows.Read()
	if err != nil {
		return err
	}
	right, err := ids.Read()
	if err != nil {
		return err
	}
	for {
		var e expectation
		row, hasRow := left.Peek()
		switch id, hasID := right.Peek(); {
		case hasRow && (!hasID || row.Key <= id.Key):
			e.id, e.want = row.Key, row.Value
		case hasID:
			e.id = id.Key
		default:
			return nil
		}
		if e.rows, err = left.Skip(e.id); err != nil {
			return err
		}
		listed, err := right.Skip(e.id)
		if err != nil {
			return err
		}
		if err := visit(e, listed > 0); err != nil {
			return err
		}
	}
}

// compareBatch reads documents, and passes each to saw.
func (r *queryRun) compareBatch(ctx context.Context, sink int, batch []expectation, saw observer) error {
	for len(batch) > 0 {
		ids := make([]string, len(batch))
		for i := range batch {
			ids[i] = batch[i].id
		}
		held, err := r.stored.Get(ctx, r.sinks[sink].Name, ids)
		if err != nil {
			return err
		}
		if len(held) == 0 || len(held) > len(ids) {
			return errors.New("the daemon has answered with other documents than were asked for")
		}
		for i, h := range held {
			if err := saw(task{id: ids[i], sink: sink}, sink, r.observe(batch[i], h)); err != nil {
				return err
			}
		}
		batch = batch[len(held):]
	}
	return nil
}

func (r *queryRun) observe(e expectation, held Held) *observation {
	switch {
	case e.rows > 1:
		// The order of the rows is arbitrary, so the first must not count in the fingerprint.
		held.Expired, held.Foreign = false, fmt.Sprintf("the query has %d rows with this id", e.rows)
		e.want = []byte(held.Foreign)
	case e.want != nil && held.Body != nil:
		held.Body = r.layout.align(held.Body, e.want)
	}
	return &observation{want: e.want, held: held}
}
