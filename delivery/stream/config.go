package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/deadletter"
)

// Config configures a Projector. Zero fields have their defaults.
type Config struct {
	// Name names the projector in status, logs and dead letters, its checkpoint and its claim on the journal. Required,
	// unique.
	Name string
	// Start is where to begin when there is no checkpoint. Default: the beginning of what the journal and its archive
	// hold.
	Start Position
	// GapAtExpiry hands on a gap in the place of the events after the checkpoint that are no longer stored. Default false:
	// Run fails.
	GapAtExpiry bool
	// Filter selects the events that are handed on. Default: all.
	Filter Filter
	// Select returns a function that narrows Filter: events for which it returns false are not handed on, except gaps of
	// all tables. Each reader of the journal calls Select once, so the function need not be safe for concurrent use.
	// Default: none.
	Select func() func(*event.Event) bool
	// Admit returns an error for a selected event that cannot be handled as long as the configuration or a table stays as
	// it is. The projector finishes the earlier events, and waits before this one until Admit returns nil. The status has
	// the error and its sink.Hint. A replay ends with it. Admit must be safe for concurrent use. Default: none.
	Admit func(*event.Event) error
	// Existing supplies rows of tables that are handed on between the events of the journal. Default: none.
	Existing ExistingRows
	// Confirm is called before each call of the handler. In a cluster, it blocks while another process may have replaced
	// this one, and returns an error that wraps journal.ErrFenced if one has. Run then returns that error. Default: none.
	Confirm func(context.Context) error
	// Prepare is called by each Run before it hands on an event. It is repeated after a transient error, which the status
	// shows. Default: none.
	Prepare func(context.Context) error

	// BatchEvents is how many events a slice has at most. Default 1,000.
	BatchEvents int
	// BatchBytes is the size of events, in bytes, at which a slice is full. One event may exceed it. Default 4 MiB.
	BatchBytes int
	// CheckpointInterval is the least time between two checkpoints. It bounds what is handed on again after a crash.
	// Default 250ms.
	CheckpointInterval time.Duration
	// StopTimeout bounds the last checkpoint when the projector stops. Default 5s.
	StopTimeout time.Duration
	// Backoff spaces repeated attempts. Default 50ms to 15s.
	Backoff backoff.Config

	// OnRefusal is the action for an event that the handler refuses permanently. Default Stop.
	OnRefusal Refusal
	// MaxAttempts is how often an event is offered to the handler before it is parked. Default 3.
	MaxAttempts int
	// HoldEvents is how many events may be held at once: those that were refused, and those that wait behind them. At
	// this number the projector stops until some are redriven or discarded. Default 10,000.
	HoldEvents int
	// Order returns what an event concerns. Events that concern the same thing are handed on in order, also if one is
	// refused. An event with an empty Order is independent of all others. Default: the row, before and after the change;
	// for a TRUNCATE, and for events of tables without a key, the whole table.
	Order func(context.Context, *event.Event) (Order, error)
	// Source names the database in the payloads of dead letters.
	Source event.Source
	// Retry tries some dead letters again without a redrive. It needs the refusal Hold. Default: none.
	Retry *Retry
	// Document returns the document whose whole state an event gives, or nil, and the payload of its dead letter. The
	// letter is removed when a later event of that document is held, which is then handed on in its place. An event
	// without a document that concerns a whole group, such as a gap, replaces all. It needs Order. Default: none.
	Document func(*event.Event) (_ *deadletter.Sent, payload []byte)
}

// Order names what an event concerns. Two events are handed on in order if they have a key in common, or if one concerns
// the whole of a group that the other is within or concerns, too.
type Order struct {
	Keys   []string
	Within []string // groups that the event belongs to
	Whole  []string // groups that it concerns as a whole
}

// Refusal is an action for an event that is refused permanently.
type Refusal uint8

// The actions for a refused event.
const (
	// Stop stops the projector before the event. The event and all later ones are handed on when it runs again.
	Stop Refusal = iota
	// Park keeps the event as a dead letter and continues, also with later events of the same row. It suits handlers
	// that do not depend on their order.
	Park
	// Hold keeps the event as a dead letter. Later events of the same row wait behind it until it is redriven or
	// discarded. Events of other rows are handed on.
	Hold
)

func (c Config) withDefaults() Config {
	c.BatchEvents = cmp.Or(c.BatchEvents, 1000)
	c.BatchBytes = cmp.Or(c.BatchBytes, 4<<20)
	c.CheckpointInterval = cmp.Or(c.CheckpointInterval, 250*time.Millisecond)
	c.StopTimeout = cmp.Or(c.StopTimeout, 5*time.Second)
	c.MaxAttempts = cmp.Or(c.MaxAttempts, 3)
	c.HoldEvents = cmp.Or(c.HoldEvents, 10_000)
	return c
}

// validate names every problem at once.
func (c Config) validate() error {
	var errs []error
	if c.Name == "" {
		errs = append(errs, errors.New("projector has no name"))
	}
	if c.OnRefusal > Hold {
		errs = append(errs, fmt.Errorf("on refusal: there is no way %d", c.OnRefusal))
	}
	if r := c.Retry; r != nil && (c.OnRefusal != Hold || r.Temporary == nil || r.Send == nil || r.First <= 0) {
		errs = append(errs, errors.New("retry needs the refusal Hold, Temporary, Send and a positive First"))
	}
	if c.Document != nil && (c.OnRefusal != Hold || c.Order == nil) {
		errs = append(errs, errors.New("document needs the refusal Hold, and Order"))
	}
	return errors.Join(append(errs, c.Filter.Validate())...)
}
