package stream

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Handler handles events. Its calls never overlap.
type Handler interface {
	// Handle handles consecutive events of the journal. If it returns nil, all of them are handled, durably if that
	// matters, because they may never be handed on again. If it returns an error, none need be handled, and all are
	// handed on again. sink.Class determines what an error means: after a transient one, the same events are
	// repeated until they are handled. After a PartialError or a PendingError, only the events that it names are handed
	// on again. The slice is valid only during the call. Its events and their rows stay valid, and must not be changed.
	Handle(ctx context.Context, events []event.Event) error
}

// PartialError is returned by a Handler that has handled all events but some. The handled ones are not handed on again.
// It is permanent.
type PartialError struct {
	Refused []RefusedEvent // in ascending order; at least one
	// Left are the indexes of events that were not handled because they must wait for a refused one. They are handed on
	// after it.
	Left []int
}

// RefusedEvent is an event that was refused permanently.
type RefusedEvent struct {
	Index int // in the slice
	Err   error
}

// Error implements error.
func (e *PartialError) Error() string {
	if len(e.Refused) == 1 {
		return e.Refused[0].Err.Error()
	}
	return fmt.Sprintf("%d events were refused, the first because: %v", len(e.Refused), e.Refused[0].Err)
}

// Unwrap returns a permanent error.
func (e *PartialError) Unwrap() error { return sink.Permanentf("%w", e.Refused[0].Err) }

// HandlerFunc is a function that is a Handler.
type HandlerFunc func(ctx context.Context, events []event.Event) error

// Handle implements Handler.
func (f HandlerFunc) Handle(ctx context.Context, events []event.Event) error { return f(ctx, events) }

type replayKey struct{}

// Replaying reports whether the events are handed on again by a Replay. ctx is the context with which Handle is called.
// The same events may have been handled before, and later ones, too.
func Replaying(ctx context.Context) bool {
	replaying, _ := ctx.Value(replayKey{}).(bool)
	return replaying
}

type redriveKey struct{}

// Redriving reports whether the event is that of a dead letter, or has waited behind one. ctx is the context with which
// Handle is called. No other events are handed on until the redrive ends.
func Redriving(ctx context.Context) bool { return ctx.Value(redriveKey{}) != nil }
