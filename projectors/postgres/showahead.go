package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Upcoming is a complete generation that is about to be promoted.
type Upcoming struct {
	Store  *Store // with the generation's definition
	Number int
}

// showRequest is the last call of ShowAhead for a view. It is immutable.
type showRequest struct {
	generation int
	ended      <-chan struct{} // of the call's context
	blocked    error           // the call's sink.ErrBlocked, or nil
}

// isActive reports whether there is a request, and its caller still intends the promotion.
func (q *showRequest) isActive() bool {
	if q == nil {
		return false
	}
	select {
	case <-q.ended:
		return false
	default:
		return true
	}
}

// ShowAhead makes the SQL views show some generations, all in one transaction. No reader can then block their Promote.
// It returns sink.ErrBlocked where one of the promotions would, and for the snapshots that existed at the first call
// with this context. Warnings then has that error, too.
//
// If the context or the process ends before a promotion, Maintain makes the SQL view show the live generation again.
func (c *Client) ShowAhead(ctx context.Context, list []Upcoming) error {
	var names []string
	for _, u := range list {
		names = append(names, u.Store.view)
		if q := u.Store.ahead.Load(); !q.isActive() || q.generation != u.Number {
			if err := u.Store.noteSnapshots(ctx, u.Number); err != nil {
				return fmt.Errorf("list snapshots: %w", classify(err))
			}
		}
	}
	request := func(blocked error) {
		for _, u := range list {
			u.Store.ahead.Store(&showRequest{u.Number, ctx.Done(), blocked})
		}
	}
	bounded, cancel := c.bounded(ctx)
	defer cancel()
	err := c.locking(bounded, promoteWait, names, func(tx *pgx.Conn) error {
		if err := showAll(bounded, tx, list); err != nil {
			return err
		}
		request(nil) // before a repair gets the locks
		return nil
	})
	if err == nil {
		return nil
	}
	for _, u := range list {
		u.Store.distrust()
	}
	if errors.Is(err, sink.ErrBlocked) {
		request(err)
	}
	return fmt.Errorf("switch the SQL views: %w", err)
}

// showAll requests no exclusive lock before it has examined all SQL views, because readers would wait behind it in vain.
func showAll(ctx context.Context, tx *pgx.Conn, list []Upcoming) error {
	records := make([]*record, len(list))
	for i, u := range list {
		var err error
		if records[i], err = u.Store.admitAhead(ctx, tx, u.Number); err != nil {
			return err
		}
	}
	for i, r := range records {
		if r == nil {
			continue
		}
		if err := list[i].Store.showAndWarn(ctx, tx, r, false); err != nil {
			return err
		}
	}
	return nil
}

// admitAhead returns a generation unless a reader keeps the SQL view from showing it. It returns nil if no SQL view has to
// be replaced, or if the generation is lost, which Promote reports.
func (s *Store) admitAhead(ctx context.Context, tx *pgx.Conn, number int) (*record, error) {
	tables, err := s.tables(ctx, tx)
	if err != nil || !slices.Contains(tables, tableName(s.view, number)) {
		return nil, err
	}
	if err := s.holdTerm(ctx, tx, s.term.Load()); err != nil {
		return nil, err
	}
	r, present, err := s.beginShowing(ctx, tx, number)
	if errors.Is(err, sink.ErrNoGeneration) || err == nil && (!present.exists || present.reads(r.table)) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return r, s.yieldToReaders(ctx, tx, s.view)
}

// hide makes the SQL view show the live generation, or none, if it shows another one that is to be removed.
func (s *Store) hide(ctx context.Context, tx *pgx.Conn, r *record) error {
	if err := s.lockSQLView(ctx, tx); err != nil {
		return err
	}
	s.endRequest(r.Number)
	present, err := s.readSQLView(ctx, tx)
	if err != nil || !present.reads(r.table) {
		return err
	}
	records, err := s.records(ctx, tx)
	if err != nil {
		return err
	}
	tables, err := s.tables(ctx, tx)
	if err != nil {
		return err
	}
	live := slices.IndexFunc(records, func(other *record) bool { return other.Live && slices.Contains(tables, other.table) })
	if live < 0 {
		return s.detachSQLView(ctx, tx, []string{r.table})
	}
	s.examined.Store(nil)
	_, err = s.show(ctx, tx, records[live], false) // the next Maintain publishes the warnings
	return err
}

// endRequest forgets the call of ShowAhead for a generation.
func (s *Store) endRequest(number int) {
	if q := s.ahead.Load(); q != nil && q.generation == number {
		s.ahead.CompareAndSwap(q, nil)
	}
}
