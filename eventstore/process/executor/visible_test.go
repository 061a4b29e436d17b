package executor

import (
	"cmp"
	"errors"
	"math"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/test/devstack"
)

// whileInvisible calls work with an event that other sessions do not see yet. It commits the event once work waits for
// it, or has returned. For these sessions, an open transaction equals a commit that waits for a standby.
func (r *rig) whileInvisible(work func(event.Envelope) error) {
	ctx := r.t.Context()
	tx, err := r.Pool.Begin(ctx)
	r.must(err)
	defer tx.Rollback(ctx)
	_, err = tx.Exec(ctx, "SELECT shop.send(1, 'order.confirmed')")
	r.must(err)
	var e event.Envelope
	r.must(tx.QueryRow(ctx, "SELECT event_id::text, stream, json_build_object('stream', stream, 'version', version) FROM lanternist.events").
		Scan(&e.ID, &e.Subject, &e.Key))
	observer, err := r.Pool.Acquire(ctx)
	r.must(err)
	defer observer.Release()
	done := make(chan error, 1)
	go func() { done <- work(e) }()
	devstack.Eventually(r.t, time.Minute, func() error {
		waiting, err := observer.Exec(ctx, "SELECT FROM pg_stat_activity WHERE datname = current_database() AND query LIKE 'SELECT virtualtransaction%'")
		if waiting.RowsAffected() == 0 && len(done) == 0 {
			return cmp.Or(err, errors.New("nothing waits for the commit"))
		}
		return nil
	})
	r.must(tx.Commit(ctx))
	r.must(<-done)
}

func TestAnEventThatIsNotVisibleYetIsNotLost(t *testing.T) {
	r := newRig(t, week())
	r.whileInvisible(func(e event.Envelope) error {
		lost := e
		lost.ID = uuid.NewString()
		kept, err := r.deciders[0].Recheck(t.Context(), []event.Envelope{lost, e}, math.MaxInt64, time.Time{})
		if len(kept) != 1 || kept[0].ID != e.ID {
			t.Errorf("kept %v, want only %s", kept, e.ID)
		}
		return err
	})
}

func TestRecoverReadsAnEventThatIsNotVisibleYet(t *testing.T) {
	r := newRig(t, week())
	r.whileInvisible(func(event.Envelope) error { return r.deciders[0].Recover(t.Context(), time.Time{}) })
	r.expect("order_fulfilment-1", "SELECT stream FROM lanternist.instances")
}
