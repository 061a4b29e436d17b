package cluster

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// ClosedError is the error of a backend or store that was closed. Its text names the servers.
type ClosedError string

func (e ClosedError) Error() string { return "the connection to " + string(e) + " is closed" }

// Is makes it the error that users of a journal and of a control store expect.
func (ClosedError) Is(target error) bool {
	return target == journal.ErrClosed || target == control.ErrClosed
}

// Opened has what the control stores and logs of all backends share.
type Opened struct {
	// Life ends when the store or its backend is closed.
	Life   context.Context
	end    context.CancelCauseFunc
	fence  Fence
	closed ClosedError
}

// Open returns a store that writes under a fence. backend ends when the backend is closed.
func Open(backend context.Context, fence Fence, closed ClosedError) Opened {
	life, end := context.WithCancelCause(backend)
	return Opened{Life: life, end: end, fence: fence, closed: closed}
}

// Close ends the store's requests. The backend stays open.
func (o Opened) Close() error {
	o.end(o.closed)
	return nil
}

// Writer returns the duty under which the store writes.
func (o Opened) Writer() (Duty, error) {
	if o.Life.Err() != nil {
		return Duty{}, o.closed
	}
	d := o.fence()
	if d.Term == 0 {
		return d, ErrNoDuty
	}
	return d, nil
}

// JournalWriter is like Writer, but accepts only the duty that writes the journal.
func (o Opened) JournalWriter() (Duty, error) {
	d, err := o.Writer()
	if err == nil && d.Name != Source {
		return d, fmt.Errorf("%w: the journal needs duty %s, not %s", ErrNoDuty, Source, d.Name)
	}
	return d, err
}

// ControlWriter has the writing methods of a control store. The function stores changes under the store's fence.
type ControlWriter func(context.Context, []control.Op) error

// Put implements control.Store.
func (w ControlWriter) Put(ctx context.Context, key string, value []byte) error {
	if err := w(ctx, []control.Op{{Key: key, Value: value}}); err != nil {
		return fmt.Errorf("put control %q: %w", key, err)
	}
	return nil
}

// Delete implements control.Store.
func (w ControlWriter) Delete(ctx context.Context, key string) error {
	if err := w(ctx, []control.Op{{Key: key, Delete: true}}); err != nil {
		return fmt.Errorf("delete control %q: %w", key, err)
	}
	return nil
}

// Apply implements control.Batcher.
func (w ControlWriter) Apply(ctx context.Context, ops []control.Op) error {
	if err := w(ctx, ops); err != nil {
		return fmt.Errorf("change control: %w", err)
	}
	return nil
}
