package sink

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/store/journal"
)

// Lease is the right to write a view. One process holds it at a time. It is safe for concurrent use.
type Lease interface {
	// Term returns a number above 0 that increases with each change of the holder.
	Term() uint64
	// Confirm returns nil if this process held the lease a moment ago, and blocks while that is unknown. It returns an
	// error that wraps journal.ErrFenced if the lease is lost. It is called before each write, so it must be cheap.
	Confirm(ctx context.Context) error
	// Raise makes the term greater than above. It compares and replaces the stored term in one step, and returns an
	// error that wraps journal.ErrFenced if the lease has another holder.
	Raise(ctx context.Context, above uint64) error
}

// TermError means that a sink has refused a change because it has a higher term. It wraps journal.ErrFenced.
type TermError struct {
	Term   uint64 // of the change
	Stored uint64 // in the sink
}

// Error implements error.
func (e *TermError) Error() string {
	return fmt.Sprintf("the sink has term %d and refuses term %d", e.Stored, e.Term)
}

// Unwrap returns journal.ErrFenced.
func (e *TermError) Unwrap() error { return journal.ErrFenced }

// Fence makes the holder of a lease the only writer of a store. With a nil lease it does nothing. A Runner and Fill
// call it themselves; other callers need it before they drop a view.
//
// The sink may have a higher term than a valid lease, because the daemon's state was restored or created again. Then
// Fence raises the lease's term. A replaced holder cannot do that, because Lease.Raise refuses it.
func Fence(ctx context.Context, store Store, lease Lease) error {
	if lease == nil {
		return nil
	}
	for {
		if err := lease.Confirm(ctx); err != nil {
			return err
		}
		store.UseTerm(lease.Term())
		err := store.Fence(ctx)
		refusal, refused := errors.AsType[*TermError](err)
		if !refused {
			return err
		}
		if lease.Term() > refusal.Stored { // the projector of another sink has raised it
			continue
		}
		if err := lease.Confirm(ctx); err != nil {
			return err
		}
		if err := lease.Raise(ctx, refusal.Stored); err != nil {
			return fmt.Errorf("raise the term above %d: %w", refusal.Stored, err)
		}
	}
}
