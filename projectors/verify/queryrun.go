package verify

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
)

// spoolLimits bound the rows of a query, and the ids of a sink.
var spoolLimits = spoolBounds{Memory: 32 << 20, File: 64 << 30}

// queryRate is the default rate of RunQuery, which cannot see whether live changes are late.
const queryRate = 5000

// RunQuery compares the documents in each sink with the rows of a query. The query runs in this process, so the
// daemon never runs a caller's SQL. It runs again, up to four times, for the documents that differ. rate and progress
// are as for Run. A mistake in the query is marked as bad input.
func RunQuery(ctx context.Context, stored Stored, q Query, rate int, progress func(Progress)) (*Result, error) {
	o, err := Options{Rate: cmp.Or(rate, queryRate)}.withDefaults()
	if err != nil {
		return nil, err
	}
	if _, err := stored.Describe(ctx, 0); err != nil { // a missing view or daemon is reported before the source is asked
		return nil, err
	}
	lsn, err := cdc.FlushLSN(ctx, q.Source)
	if err != nil {
		return nil, err
	}
	view, err := stored.Describe(ctx, lsn) // after a migration, the view may be about to change
	if err != nil {
		return nil, err
	}
	var c Comparison
	for _, s := range view.Sinks {
		c.Sinks = append(c.Sinks, Sink{Name: s.Name})
	}
	o.Against = AgainstQuery
	r := &queryRun{run: newRun(c, o, progress), stored: stored, query: q, description: view}
	if err := r.compareAll(ctx); err != nil {
		return nil, err
	}
	if err := r.conclude(ctx); err != nil {
		return nil, err
	}
	return &r.result, nil
}

// queryRun is one comparison with a query. Its run counts, and has only the names of the sinks.
type queryRun struct {
	*run
	stored      Stored
	query       Query
	description *Description
	layout      *layout
}

// compareAll compares every row and every document once.
func (r *queryRun) compareAll(ctx context.Context) (err error) {
	rows := newSpool(spoolLimits)
	defer func() { err = errors.Join(err, rows.Close()) }()
	lsn, count, err := r.selectRows(ctx, rows, func(string) bool { return true })
	if err != nil {
		return err
	}
	r.result.LSN = lsn.String()
	r.result.FieldsWithoutColumn, r.result.ColumnsWithoutField = r.layout.withoutColumn, r.layout.withoutField
	for i := range r.sinks {
		if err := r.compareSink(ctx, i, rows, count); err != nil {
			return err
		}
	}
	return nil
}

func (r *queryRun) compareSink(ctx context.Context, sink int, rows *spool, count int64) (err error) {
	ids := newSpool(spoolLimits)
	defer func() { err = errors.Join(err, ids.Close()) }()
	r.enter(Listing, count)
	listed := int64(0)
	err = r.stored.IDs(ctx, r.sinks[sink].Name, func(id string) error {
		listed++
		r.done(listed)
		return ids.Add(id, nil)
	})
	if err != nil {
		return fmt.Errorf("list documents of the %s sink: %w", r.sinks[sink].Name, err)
	}
	r.enter(Comparing, count)
	return r.merge(ctx, sink, rows, ids, false, r.recordFirst)
}

// conclude compares the suspects again, and counts.
func (r *queryRun) conclude(ctx context.Context) error {
	found, first := make([][]finding, len(r.sinks)), r.cloneSuspects()
	steady := steadyDifferences{seen: map[suspect][]uint64{}}
	for round := 1; round <= settleSource && !r.settled(); round++ {
		again := r.recordAgain(r.cloneSuspects(), found)
		saw := func(t task, sink int, s *observation) error {
			if !s.wrong() {
				return again(t, sink, s)
			}
			fields, isSteady := steady.observe(suspect{sink, t.id}, s.difference(t.id))
			switch {
			case round < settleSource:
			case s.held.Version != 0 && s.held.Version == first[sink][t.id].version:
				s.certain = true // its row changes at each point, as with now(), but the document was never written
			case isSteady:
				s.certain, s.fields = true, fields
			}
			return again(t, sink, s)
		}
		if err := r.compareSuspects(ctx, saw); err != nil {
			return err
		}
	}
	for i := range r.sinks {
		s := &r.result.Sinks[i]
		s.Unsettled, s.DeadLetters = int64(len(r.suspects[i])), r.description.Sinks[i].DeadLetters
		unsettled := slices.Sorted(maps.Keys(r.suspects[i]))
		s.UnsettledIDs = unsettled[:min(len(unsettled), shownMax)]
		if r.count(i, found[i], nil); s.Unconfirmed > 0 && s.Left() == 0 {
			return fmt.Errorf("over %d documents in the %s sink have changed during the comparison; raise the rate, or compare under fewer writes", suspectsMax, s.Sink)
		}
	}
	return nil
}

// compareSuspects compares each suspect once more, at a new point.
func (r *queryRun) compareSuspects(ctx context.Context, saw observer) (err error) {
	rows := newSpool(spoolLimits)
	defer func() { err = errors.Join(err, rows.Close()) }()
	_, _, err = r.selectRows(ctx, rows, func(id string) bool {
		return slices.ContainsFunc(r.suspects, func(suspects map[string]fingerprint) bool {
			_, ok := suspects[id]
			return ok
		})
	})
	if err != nil {
		return err
	}
	r.enter(Settling, r.progress.Suspects)
	for i := range r.sinks {
		ids := newSpool(spoolLimits)
		for id := range r.suspects[i] {
			if err := ids.Add(id, nil); err != nil {
				return errors.Join(err, ids.Close())
			}
		}
		if err := errors.Join(r.merge(ctx, i, rows, ids, true, saw), ids.Close()); err != nil {
			return err
		}
	}
	return nil
}

// selectRows runs the query, and adds the documents of the wanted ids to rows. It returns when all sinks have reached
// the position of the query, with that position and the number of all rows.
func (r *queryRun) selectRows(ctx context.Context, rows *spool, wanted func(id string) bool) (lsn pglogrepl.LSN, count int64, err error) {
	r.enter(Copying, 0)
	var document []byte
	lsn, err = r.query.run(ctx, cdc.Select{
		Columns: func(columns []row.Column) (err error) {
			if r.layout, err = newLayout(r.description, columns); err != nil {
				return r.query.mistake(0, "%v", err)
			}
			return nil
		},
		Row: func(values [][]byte) error {
			r.layout.respell(values)
			id, err := r.layout.idOf(values)
			if err != nil {
				return r.query.mistake(0, "%v", err)
			}
			count++
			if r.done(count); !wanted(id) {
				return nil
			}
			document = r.layout.appendDocument(document[:0], values)
			return rows.Add(id, bytes.Clone(document))
		},
	})
	if err != nil {
		return 0, 0, err
	}
	return lsn, count, r.await(ctx, lsn)
}

// await waits until all sinks have reached a position.
func (r *queryRun) await(ctx context.Context, lsn pglogrepl.LSN) error {
	r.enter(Waiting, 0)
	now, err := r.stored.Describe(ctx, lsn)
	if err != nil {
		return err
	}
	sameSinks := slices.EqualFunc(now.Sinks, r.description.Sinks, func(a, b SinkState) bool { return a.Name == b.Name })
	if now.Hash != r.description.Hash || !sameSinks {
		return errors.New("the view has changed during the comparison; run it again")
	}
	r.description = now
	return nil
}
