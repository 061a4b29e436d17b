package relay

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/stream"
)

// patience is how long a call of Handle waits for its last messages before it asks for further events.
const patience = 100 * time.Millisecond

// delivery is a message that was sent at least once. It outlives a call of Handle, and so may its request.
type delivery struct {
	trial
	open   bool // a request is in progress
	stored bool
	dead   bool
}

// answer is the result of a request.
type answer struct {
	delivery *delivery
	err      error
	canceled bool // the context of Handle ended the request, so err does not count as a failure
}

// dispatcher sends the messages of a batch in requests of their own, and repeats each one separately. So a message that
// fails or takes long delays only the events that wait for it. Only sendOne is safe for concurrent use.
type dispatcher struct {
	target   Target
	health   health
	answers  chan answer   // has room for all open requests
	open     int           // requests whose answers were not taken yet
	slots    chan struct{} // has a token for each request in progress, including the retry of a dead letter
	requests sync.WaitGroup
}

func newDispatcher(target Target, h health) *dispatcher {
	limit := target.Capabilities().Concurrency
	return &dispatcher{target: target, health: h, answers: make(chan answer, limit), slots: make(chan struct{}, limit)}
}

func (d *dispatcher) full() bool { return d.open == cap(d.answers) }

// dispatch is one call of Handle.
type dispatch struct {
	*dispatcher
	batch      *batch
	deliveries map[messageRef]*delivery
	stalled    bool
	active     []activeEntry // taken from batch.ready
	attempts   map[int]int   // of refused entries
	failures   int           // of requests during this call
	fatal      error
}

// activeEntry is an entry of the batch, and the delivery of its next message.
type activeEntry struct {
	*delivery
	entry int
}

// send sends a batch until it is finished, or further events could be sent beside its rest. It then returns a
// stream.PendingError. deliveries has the messages that the previous call has left.
func (d *dispatcher) send(ctx context.Context, b *batch, deliveries map[messageRef]*delivery) error {
	c := &dispatch{dispatcher: d, batch: b, deliveries: deliveries, stalled: stream.Stalled(ctx), attempts: map[int]int{}}
	c.resume()
	end := time.Now().Add(patience)
	timer := time.NewTimer(patience)
	defer timer.Stop()
	for {
		for len(d.answers) > 0 {
			c.take(<-d.answers)
		}
		if c.settle(); c.fatal != nil {
			return c.fatal
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		now := time.Now()
		wake := c.start(ctx, now)
		hungry := !d.full() && !c.stalled && !d.health.outage()
		if len(c.active)+len(b.ready) == 0 || !now.Before(end) && (hungry || c.failures+len(b.refused) > 0) {
			return c.result()
		}
		if now.Before(end) && (wake.IsZero() || end.Before(wake)) {
			wake = end
		}
		if timer.Stop(); !wake.IsZero() {
			timer.Reset(wake.Sub(now))
		}
		select {
		case a := <-d.answers:
			c.take(a)
		case <-timer.C:
		case <-ctx.Done():
		}
	}
}

// resume makes the entries active whose messages were sent by earlier calls. It forgets all other deliveries, after their
// requests have ended: a later message must not overtake them.
func (c *dispatch) resume() {
	if len(c.deliveries) == 0 {
		return
	}
	c.batch.ready = slices.DeleteFunc(c.batch.ready, func(n int) bool {
		ref := c.batch.ref(n)
		known := c.deliveries[ref]
		if known != nil {
			c.active = append(c.active, activeEntry{known, n})
			delete(c.deliveries, ref)
		}
		return known != nil
	})
	for _, other := range c.deliveries {
		for other.open {
			c.take(<-c.answers)
		}
	}
	clear(c.deliveries)
	for _, a := range c.active {
		c.deliveries[c.batch.ref(a.entry)] = a.delivery
	}
}

// take records the answer to a request, which may belong to another call.
func (c *dispatch) take(a answer) {
	c.open--
	a.delivery.open = false
	switch {
	case a.err == nil:
		a.delivery.stored = true
		c.health.succeeded()
	case a.canceled:
	case projectors.Class(a.err) == projectors.Fatal:
		c.fatal = a.err
	default:
		c.failures++
		a.delivery.dead = c.health.failed(&a.delivery.trial, a.err, time.Now(), c.heldBy(a.delivery))
	}
}

// heldBy returns what a message holds up, if it is the only one that can be sent.
func (c *dispatch) heldBy(d *delivery) hold {
	switch {
	case len(c.batch.ready) > 0 || len(c.active) != 1 || c.active[0].delivery != d:
		return holdsNothing
	case c.stalled:
		return holdsRelay
	case c.batch.entries[c.active[0].entry].followers > 0:
		return holdsFollowers
	}
	return holdsNothing
}

// settle passes the messages that are stored or dead to the batch.
func (c *dispatch) settle() {
	c.active = slices.DeleteFunc(c.active, func(a activeEntry) bool {
		if !a.stored && !a.dead {
			return false
		}
		delete(c.deliveries, c.batch.ref(a.entry))
		if a.stored {
			c.batch.markStored(a.entry)
		} else {
			c.batch.refused[a.entry], c.attempts[a.entry] = asRefusal(a.err), a.tries
		}
		return true
	})
}

// start begins the requests that are due. It returns when the next one is, or the zero time if that depends on an answer.
func (c *dispatch) start(ctx context.Context, now time.Time) (wake time.Time) {
	for !c.full() {
		retry, retryAt := c.nextRetry()
		fresh, freshAt := len(c.batch.ready) > 0, c.health.opensAt(false)
		switch {
		case retry != nil && !retryAt.After(now) && (!fresh || !c.health.outage()):
			c.request(ctx, *retry, now)
		case fresh && !freshAt.After(now):
			c.request(ctx, c.activate(), now)
		case fresh && (retry == nil || freshAt.Before(retryAt)):
			return freshAt
		default:
			return retryAt
		}
	}
	return time.Time{}
}

// nextRetry returns the message that is repeated next, and when. It returns nil and the zero time if there is none.
func (c *dispatch) nextRetry() (next *activeEntry, at time.Time) {
	for i := range c.active {
		if a := &c.active[i]; !a.open && (next == nil || a.due.Before(next.due)) {
			next = a
		}
	}
	if next == nil {
		return nil, at
	}
	return next, later(next.due, c.health.opensAt(true))
}

// activate takes the first ready entry. During an outage it takes any, because the first ones may all be at fault.
func (c *dispatch) activate() activeEntry {
	ready := c.batch.ready
	if c.health.outage() {
		i := rand.IntN(len(ready))
		ready[0], ready[i] = ready[i], ready[0]
	}
	a := activeEntry{&delivery{}, ready[0]}
	c.batch.ready, c.active = ready[1:], append(c.active, a)
	c.deliveries[c.batch.ref(a.entry)] = a.delivery
	return a
}

// request sends the next message of an entry in the background.
func (c *dispatch) request(ctx context.Context, a activeEntry, now time.Time) {
	m := *c.batch.message(a.entry)
	m.Headers = slices.Clone(m.Headers) // the batch may be reset meanwhile
	c.health.began(&a.trial, now)
	a.open = true
	c.open++
	d := c.dispatcher
	d.requests.Go(func() {
		err := d.sendOne(ctx, m)
		d.answers <- answer{a.delivery, err, ctx.Err() != nil}
	})
}

func (d *dispatcher) sendOne(ctx context.Context, m Message) error {
	select {
	case d.slots <- struct{}{}:
		defer func() { <-d.slots }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	rejected, err := d.target.Send(ctx, []Message{m})
	if err == nil && len(rejected) > 0 {
		return rejected[0].Err
	}
	return err
}

// result returns nil if all events are stored, or else what has become of them.
func (c *dispatch) result() error {
	b := c.batch
	e := &stream.PendingError{Pending: b.left(), Failures: c.failures}
	if len(e.Pending)+len(b.refused)+c.failures == 0 {
		return nil
	}
	for _, n := range slices.Sorted(maps.Keys(b.refused)) {
		e.Failed = append(e.Failed, stream.FailedEvent{Index: b.entries[n].index, Err: b.refused[n], Attempts: max(c.attempts[n], 1)})
	}
	var last *activeEntry
	for i := range c.active {
		if a := &c.active[i]; a.err != nil && (last == nil || a.due.After(last.due)) {
			last = a
		}
	}
	if last != nil {
		e.Retrying = fmt.Errorf("message %s: %w", b.message(last.entry).ID, last.err)
	}
	return e
}

// redrive sends a round of a redrive. No other events are sent meanwhile, so nothing can show that a message is at fault.
// To let the redrive end, every failure counts as an attempt, unless the receiver is busy.
func (d *dispatcher) redrive(ctx context.Context, round []Message) (rejected []Rejected, err error) {
	if d.full() {
		select {
		case a := <-d.answers:
			defer func() { d.answers <- a }() // the next call of send takes it
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	for i := range round {
		err := d.sendOne(ctx, round[i])
		if err == nil {
			d.health.succeeded()
			continue
		}
		if ctx.Err() == nil && projectors.Class(err) == projectors.Transient && !errors.Is(err, ErrBusy) {
			err = asRefusal(err)
		}
		rejected = append(rejected, Rejected{Index: i, Err: err})
	}
	return rejected, nil
}
