package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
)

// Prefix begins the names of the projectors of queues. The name of the consumer follows.
const Prefix = "queue."

const (
	// MaxLease is the longest lease or delay that one request can ask for.
	MaxLease = 12 * time.Hour
	// updateTimeout bounds the I/O of one operation.
	updateTimeout = time.Minute
	// maxChores is how many leases expire, or how many events are copied, in one operation.
	maxChores = 100
)

// Config configures a Queue. Consumer and Route are required.
type Config struct {
	Consumer   *consumers.Consumer // names the queue, and decides the types and versions of its events
	Translator relay.Translator    // makes the events
	Route      *relay.Route        // selects events and computes their keys
	// Lease is how long a worker has a message, unless it asks for another time. Default 30s.
	Lease time.Duration
	// Attempts is how often a message may fail before it becomes a dead letter. Default 3.
	Attempts int
	// Backoff bounds the delay after a nack that names none. Default 50ms to 15s.
	Backoff backoff.Config
	// MaxMessages is the number of unacknowledged messages at which further events wait in the journal. Default 100,000.
	MaxMessages int
	// KeepsCopy reports whether the consumer keeps a copy of a table. Only then does a gap that fails hold later
	// changes. Default: it keeps none.
	KeepsCopy func() bool
	// Documents replaces Translator for a consumer with a view. Default none.
	Documents *consumers.DocumentFeed
}

// Parts are the components that a Queue uses.
type Parts struct {
	Journal *journal.Journal
	Schemas journal.Schemas // of the journal, with its sealer
	Control control.Store
	Letters *deadletter.Store
	Now     func() time.Time
}

// Queue has the unacknowledged messages of one consumer. It is safe for concurrent use.
type Queue struct {
	name      string
	parts     Parts
	projector string
	log       *slog.Logger
	published atomic.Pointer[snapshot]
	unfit     atomic.Bool // the last pull has ended with consumers.ErrUnfitView

	lock   chan struct{} // holds a token during an operation, and guards the fields below
	cfg    Config        // Handle also reads it, which never runs during Reconfigure
	closed bool
	state  *state // nil if it must be loaded
	events events
	totals Totals
}

// ErrClosed is the error of all operations after Close.
var ErrClosed = errors.New("the queue was removed")

func (c Config) withDefaults() Config {
	c.Lease = cmp.Or(c.Lease, 30*time.Second)
	c.Attempts = cmp.Or(c.Attempts, 3)
	c.MaxMessages = cmp.Or(c.MaxMessages, 100_000)
	return c
}

// Open loads a queue. From then on, the journal keeps the events of its messages.
func Open(ctx context.Context, cfg Config, parts Parts, log *slog.Logger) (*Queue, error) {
	name := Prefix + cfg.Consumer.Name()
	q := &Queue{
		name: cfg.Consumer.Name(), parts: parts, projector: name, log: log.With("projector", name), lock: make(chan struct{}, 1),
	}
	q.events = events{parts: &q.parts, keys: keysOf(q.Name()), claimant: name + " (messages)"}
	q.configure(cfg)
	q.published.Store(&snapshot{replaced: make(chan struct{})})
	if err := q.update(ctx, q.retain); err != nil {
		q.Close()
		return nil, err
	}
	return q, nil
}

func (q *Queue) configure(cfg Config) {
	if q.cfg, q.events.translator = cfg.withDefaults(), cfg.Translator; cfg.Documents != nil {
		q.events.translator = cfg.Documents
	}
}

// Name returns the name of the queue's consumer.
func (q *Queue) Name() string { return q.name }

// Reconfigure replaces the configuration by one for a consumer of the same name. Messages keep their keys, attempts and
// leases, and workers keep waiting. Handle must not run meanwhile.
func (q *Queue) Reconfigure(ctx context.Context, cfg Config) error {
	return q.update(ctx, func(context.Context) error {
		q.configure(cfg)
		return nil
	})
}

// Close waits for the present operation, refuses all later ones, and ends the claim on the journal. Wait returns.
func (q *Queue) Close() {
	q.lock <- struct{}{}
	defer func() { <-q.lock }()
	q.closed, q.state = true, nil
	q.parts.Journal.Release(q.events.claimant)
	q.publish(ErrClosed)
}

// update runs an operation and stores its changes. Once it has begun, ctx does not end it, because an interrupted write
// would force the queue to be loaded again.
func (q *Queue) update(ctx context.Context, operation func(context.Context) error) error {
	select {
	case q.lock <- struct{}{}:
		defer func() { <-q.lock }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if q.closed {
		return ErrClosed
	}
	err := q.load(ctx)
	if err == nil {
		err = q.apply(context.WithoutCancel(ctx), operation)
	}
	if err != nil {
		q.state, err = nil, fmt.Errorf("queue %s: %w", q.Name(), err)
	}
	q.publish(err)
	return err
}

func (q *Queue) apply(ctx context.Context, operation func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, updateTimeout)
	defer cancel()
	for _, step := range []func(context.Context) error{q.reconcile, q.expire, operation, q.flush} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

const (
	// tickInterval is how often leases, delays and dead letters are checked while there are no requests.
	tickInterval = 100 * time.Millisecond
	// retainTicks is the number of ticks after which the claim on the journal advances.
	retainTicks = 10
)

// Run ends leases and delays, and releases events of the journal, until ctx ends or a store fails. It returns the cause.
// It may be called again.
func (q *Queue) Run(ctx context.Context) error {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for tick := 0; ; tick++ {
		chore := q.copyHeld
		if tick%retainTicks == 0 {
			chore = q.retain
		}
		err := q.update(ctx, chore)
		if err == nil {
			err = q.update(ctx, q.removeReplaced)
		}
		if err != nil {
			if !errors.Is(err, context.Cause(ctx)) {
				q.log.Warn("queue not updated", "error", err)
			}
			return err
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
