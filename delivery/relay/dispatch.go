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

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/projectors/sink"
)

// patience is how long a call of Handle waits for its last messages before it asks for further events.
const patience = 100 * time.Millisecond

// delivery is a message that was sent at least once. It outlives a call of Handle, and so may its request.
type delivery struct {
	trial
	part   int  // the messages with the same number are repeated together; 0 if it is repeated alone
	open   bool // a request is in progress
	stored bool
	dead   bool
}

// answer is the result of a request.
type answer struct {
	deliveries []*delivery
	outcome
	canceled bool // the context of Handle ended the request, so its errors do not count as failures
}

// dispatcher sends the messages of a batch in independent requests. One with several messages is halved after a failure.
// So a message that fails or takes long delays only the events that wait for it. Only call is safe for concurrent use.
type dispatcher struct {
	target   Target
	limits   Capabilities
	health   health
	parts    int           // the last value of delivery.part
	answers  chan answer   // has room for all open requests
	open     int           // requests whose answers were not taken yet
	slots    chan struct{} // has a token for each request in progress, including the retry of a dead letter
	requests sync.WaitGroup
}

func newDispatcher(target Target, h health) *dispatcher {
	limits := target.Capabilities()
	return &dispatcher{target: target, limits: limits, health: h, answers: make(chan answer, limits.Concurrency), slots: make(chan struct{}, limits.Concurrency)}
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
	if a.err == nil && len(a.rejected) < len(a.deliveries) {
		c.health.succeeded()
	}
	var together []*delivery // have failed, and any of them may be the cause
	var cause error
	for i, d := range a.deliveries {
		d.open, d.part = false, 0
		switch err := a.errorOf(i); {
		case err == nil:
			d.stored = true
		case a.canceled:
		case sink.Class(err) == sink.Fatal:
			c.fatal = err
		case sink.Class(err) == sink.Permanent:
			c.fail([]*delivery{d}, err)
		default:
			together, cause = append(together, d), err
		}
	}
	if len(together) > 0 {
		c.fail(together, cause)
	}
}

// fail records the failure of one message, or of several that were sent together.
func (c *dispatch) fail(failed []*delivery, err error) {
	c.failures++
	first := failed[0]
	if len(failed) == 1 {
		first.dead = c.health.failed(&first.trial, err, time.Now(), c.heldBy(first))
		return
	}
	size := len(failed)
	if c.health.failedTogether(&first.trial, err, time.Now()) {
		size = (size + 1) / 2
	}
	for part := range slices.Chunk(failed, size) {
		c.parts++
		for _, d := range part {
			d.trial, d.part = first.trial, c.parts
		}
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
			c.request(ctx, c.partOf(retry), now)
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

// nextRetry returns the waiting message whose retry is due first, and the earliest time at which it may be sent. It
// returns nil and the zero time if no message waits for a retry.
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

// partOf returns the messages that are repeated together with one.
func (c *dispatch) partOf(a *activeEntry) (part []activeEntry) {
	if a.part == 0 {
		return []activeEntry{*a}
	}
	for _, other := range c.active {
		if other.part == a.part {
			part = append(part, other)
		}
	}
	return part
}

// activate takes the first ready entries that fit into a request. During an outage it takes any one, because the first
// ones may all be at fault.
func (c *dispatch) activate() []activeEntry {
	ready, most, first := c.batch.ready, max(c.limits.MaxMessages, 1), len(c.active)
	if c.health.outage() {
		i := rand.IntN(len(ready))
		ready[0], ready[i], most = ready[i], ready[0], 1
	}
	size := 0
	for i, n := range ready[:min(most, len(ready))] {
		if size += c.batch.message(n).Size(); i > 0 && c.limits.MaxRequestBytes > 0 && size > c.limits.MaxRequestBytes {
			break
		}
		a := activeEntry{&delivery{}, n}
		c.batch.ready, c.active = ready[i+1:], append(c.active, a)
		c.deliveries[c.batch.ref(n)] = a.delivery
	}
	return c.active[first:]
}

// request sends the next messages of entries with the same history in the background.
func (c *dispatch) request(ctx context.Context, entries []activeEntry, now time.Time) {
	c.health.began(&entries[0].trial, now)
	messages, deliveries := make([]Message, len(entries)), make([]*delivery, len(entries))
	for i, a := range entries {
		messages[i], deliveries[i] = *c.batch.message(a.entry), a.delivery
		messages[i].Headers = slices.Clone(messages[i].Headers) // the batch may be reset meanwhile
		a.trial, a.open = entries[0].trial, true
	}
	c.open++
	d := c.dispatcher
	d.requests.Go(func() {
		result := d.call(ctx, messages)
		d.answers <- answer{deliveries, result, ctx.Err() != nil}
	})
}

// call sends messages as soon as the target has room for a request.
func (d *dispatcher) call(ctx context.Context, messages []Message) outcome {
	select {
	case d.slots <- struct{}{}:
		defer func() { <-d.slots }()
	case <-ctx.Done():
		return outcome{err: context.Cause(ctx)}
	}
	rejected, err := d.target.Send(ctx, messages)
	return outcome{rejected, err}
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
		err := d.call(ctx, round[i:i+1]).errorOf(0)
		if err == nil {
			d.health.succeeded()
			continue
		}
		if ctx.Err() == nil && sink.Class(err) == sink.Transient && !errors.Is(err, ErrBusy) {
			err = asRefusal(err)
		}
		rejected = append(rejected, Rejected{Index: i, Err: err})
	}
	return rejected, nil
}
