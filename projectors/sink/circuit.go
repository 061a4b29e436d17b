package sink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/broadcast"
)

// ErrUnanswered in the chain of an error means that the sink gave no answer: it could not be reached, took too long, or
// gave no usable session. Any answer, even a refusal, shows that the sink can still be read.
var ErrUnanswered = errors.New("no answer")

// Unanswered puts ErrUnanswered into the chain of an error, and leaves its text as it is.
func Unanswered(err error) error {
	if err == nil || errors.Is(err, ErrUnanswered) {
		return err
	}
	return &unanswered{err}
}

type unanswered struct{ err error }

func (e *unanswered) Error() string        { return e.err.Error() }
func (e *unanswered) Unwrap() error        { return e.err }
func (e *unanswered) Is(target error) bool { return target == ErrUnanswered }

// OpenError is returned to a reader while the sink does not answer.
type OpenError struct {
	Since      time.Time
	RetryAfter time.Duration // until the sink is asked again
	Cause      error         // of the last failed attempt
}

// Error implements error.
func (e *OpenError) Error() string {
	return fmt.Sprintf("the sink has not answered since %s: %v", e.Since.UTC().Format(time.RFC3339), e.Cause)
}

// Unwrap returns the cause.
func (e *OpenError) Unwrap() error { return e.Cause }

// CircuitState reports whether calls go through to a sink.
type CircuitState string

// The states of a Circuit.
const (
	CircuitClosed   CircuitState = "closed"    // calls go through
	CircuitOpen     CircuitState = "open"      // no call goes through until the next probe
	CircuitHalfOpen CircuitState = "half-open" // only the probe goes through
)

// CircuitStates has all states.
var CircuitStates = []CircuitState{CircuitClosed, CircuitOpen, CircuitHalfOpen}

// CircuitConfig bounds a Circuit. Zero fields have their defaults.
type CircuitConfig struct {
	// Failures is how many calls must fail in a row, of all projectors together, before the circuit opens. Default 5.
	Failures int
	// Pauses sets the pauses between probes. Default 200ms to 15s.
	Pauses backoff.Config
	// ReadPauses sets the pauses between the probes of readers. Default: Pauses.
	ReadPauses backoff.Config
}

// Circuit is a circuit breaker: it stops calls to a sink that does not work. It opens after CircuitConfig.Failures
// calls in a row that failed as a whole, with a transient error. While it is open, only one of the waiting calls at a
// time goes through, as a probe, with growing pauses. A probe that writes has a single document. The first success
// closes the circuit.
//
// An error that only one view gets does not count as a failure of the sink:
//   - If the sink answers and has several projectors, two of them must be failing before the circuit opens.
//   - An open circuit delays only projectors whose own last call has failed.
//   - If another projector has succeeded since a projector began to fail, its failures no longer count. It repeats its
//     calls with pauses of its own.
//
// Readers have a circuit of their own within it, which only ErrUnanswered opens, because a sink that refuses writes can
// still be read. Readers do not wait: they get an OpenError.
//
// The runners of one sink in a process share one Circuit (Config.Circuit) with the sink's readers. It is safe for
// concurrent use.
type Circuit struct {
	failuresMax int

	mu      sync.Mutex
	writes  breaker
	reads   breaker
	members int // running projectors
	// failing has the projectors whose last call has failed, by name. The value is true if another projector has
	// succeeded since.
	failing map[string]bool
	readAt  time.Time        // of the last read that was answered
	changed broadcast.Signal // notified when a probe has ended, or the circuit has opened or closed
}

// NewCircuit returns a closed circuit.
func NewCircuit(cfg CircuitConfig) *Circuit {
	cfg.Failures = cmp.Or(cfg.Failures, 5)
	cfg.Pauses.Min = cmp.Or(cfg.Pauses.Min, 200*time.Millisecond)
	return &Circuit{
		failuresMax: cfg.Failures, failing: map[string]bool{},
		writes: breaker{pauses: backoff.New(cfg.Pauses)}, reads: breaker{pauses: backoff.New(cmp.Or(cfg.ReadPauses, cfg.Pauses))},
	}
}

// breaker is the state of the circuit for writers or for readers. Callers hold the circuit's lock. Times are compared
// by the monotonic clock.
type breaker struct {
	open     bool
	failures int       // in a row
	first    time.Time // of them
	since    time.Time // when it opened
	reason   error     // of the last failure
	pauses   backoff.Backoff
	next     time.Time // earliest time of the next probe
	probing  bool
	opened   uint64 // how often it has opened
	probes   uint64
}

// failed records a failure and reports whether it opened the circuit.
func (b *breaker) failed(err error, probe bool, most int) (tripped bool) {
	now := time.Now()
	if b.failures++; b.failures == 1 {
		b.first = now
	}
	b.reason = err
	switch {
	case !b.open && b.failures >= most:
		b.trip(now)
		return true
	case b.open && probe:
		b.next = now.Add(b.pauses.Next())
	}
	return false
}

func (b *breaker) trip(now time.Time) {
	b.open, b.since = true, now
	b.opened++
	b.next = now.Add(b.pauses.Next())
}

// succeeded records a success and reports whether it closed the circuit.
func (b *breaker) succeeded() (healed bool) {
	healed = b.open
	b.open, b.failures, b.first, b.since, b.reason = false, 0, time.Time{}, time.Time{}, nil
	b.pauses.Reset()
	return healed
}

// admit reports whether a call may be made, and whether it is the probe.
func (b *breaker) admit(now time.Time) (admitted, probe bool) {
	if !b.open {
		return true, false
	}
	if b.probing || now.Before(b.next) {
		return false, false
	}
	b.probing = true
	b.probes++
	return true, true
}

func (b *breaker) state() CircuitState {
	switch {
	case !b.open:
		return CircuitClosed
	case b.probing:
		return CircuitHalfOpen
	}
	return CircuitOpen
}

// Join counts a projector as a user of the circuit, until the returned function is called.
func (c *Circuit) Join(projector string) (leave func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members++
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.members--
		delete(c.failing, projector)
	}
}

// Enter waits until a call may be made; Leave or GiveUp must follow. A probe should be a small call. If the call has to
// wait, Enter calls blocked once with the reason. The error is the context's cause.
func (c *Circuit) Enter(ctx context.Context, projector string, blocked func(error)) (probe bool, err error) {
	for {
		c.mu.Lock()
		now := time.Now()
		admitted, probe := true, false
		if c.counts(projector) {
			admitted, probe = c.writes.admit(now)
		}
		wait, reason, changed := c.writes.next.Sub(now), c.writes.reason, c.changed.Next()
		probing := c.writes.probing
		c.mu.Unlock()
		if admitted {
			return probe, nil
		}
		if blocked != nil {
			blocked(reason)
			blocked = nil
		}
		if err := c.await(ctx, wait, probing, changed); err != nil {
			return false, err
		}
	}
}

// await waits until the next probe is due or the circuit changes. While another call is the probe, it waits only for a
// change.
func (c *Circuit) await(ctx context.Context, wait time.Duration, probing bool, changed <-chan struct{}) error {
	var due <-chan time.Time
	if !probing {
		due = time.After(wait)
	}
	select {
	case <-due:
	case <-changed:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}

// Leave records the result of a call: nil if the sink answered it, else why it must be repeated.
func (c *Circuit) Leave(projector string, probe bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if probe {
		c.writes.probing = false
	}
	changed := probe
	if err == nil {
		changed = c.writes.succeeded() || changed
		c.reads.succeeded()
		delete(c.failing, projector)
		for other := range c.failing {
			c.failing[other] = true
		}
	} else if c.failed(projector, probe, err) {
		changed = true
		// No read was answered since the first failure, so open the readers' circuit before they time out too.
		if errors.Is(err, ErrUnanswered) && c.readAt.Before(c.writes.first) && !c.reads.open {
			c.reads.reason = err
			c.reads.trip(time.Now())
		}
	}
	if changed {
		c.changed.Notify()
	}
}

// failed records the failure of a projector's call, and reports whether it opened the circuit. The caller holds mu.
func (c *Circuit) failed(projector string, probe bool, err error) (tripped bool) {
	if c.failing[projector] {
		return false
	}
	c.failing[projector] = false
	most := c.failuresMax
	if c.members > 1 && len(c.failing) == 1 && !errors.Is(err, ErrUnanswered) {
		most = math.MaxInt
	}
	if !c.writes.failed(err, probe, most) {
		return false
	}
	for other := range c.failing {
		c.failing[other] = false // the sink may be the cause after all
	}
	return true
}

// counts reports whether a projector is failing, and the sink may be the cause. The caller holds mu.
func (c *Circuit) counts(projector string) bool {
	alone, failing := c.failing[projector]
	return failing && !alone
}

// GiveUp records that a call was not made, or that its caller stopped waiting for the result.
func (c *Circuit) GiveUp(probe bool) {
	if !probe {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.writes.probing = false
	c.changed.Notify()
}

// Holds reports whether the calls of a projector wait for a probe.
func (c *Circuit) Holds(projector string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.writes.open && c.counts(projector)
}

// Works reports whether the circuit is closed and the projector is not failing persistently on its own.
func (c *Circuit) Works(projector string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	alone, failing := c.failing[projector]
	return !c.writes.open && !alone && (!failing || c.writes.failures < c.failuresMax)
}

// Read calls ask. While the sink does not answer readers, it returns an OpenError instead. With a nil Circuit it always
// calls ask.
func (c *Circuit) Read(ctx context.Context, ask func() error) error {
	if c == nil {
		return ask()
	}
	probe, err := c.admitReader()
	if err != nil {
		return err
	}
	answered := false
	defer func() { // also if ask panics: the probe must end
		if !answered {
			c.readerLeft(probe)
		}
	}()
	err = ask()
	answered = true
	if errors.Is(ctx.Err(), context.Canceled) { // the caller did not wait for the answer
		c.readerLeft(probe)
		return err
	}
	c.wasRead(probe, err)
	return err
}

// pingTimeout is how long a sink has for an answer after a search has timed out.
const pingTimeout = time.Second

// Search is Read for a call whose cost depends on the caller's query. Its timeout counts as a failure only if ping
// fails, too. Otherwise the slow searches of one caller would open the circuit for all.
func (c *Circuit) Search(ctx context.Context, ping func(context.Context) error, ask func() error) error {
	var asked error
	refused := c.Read(ctx, func() error {
		if asked = ask(); c == nil || !errors.Is(asked, context.DeadlineExceeded) {
			return asked
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), pingTimeout)
		defer cancel()
		return ping(ctx)
	})
	return cmp.Or(asked, refused)
}

func (c *Circuit) admitReader() (probe bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	admitted, probe := c.reads.admit(now)
	if !admitted {
		return false, &OpenError{Since: c.reads.since, RetryAfter: max(0, c.reads.next.Sub(now)), Cause: c.reads.reason}
	}
	return probe, nil
}

func (c *Circuit) readerLeft(probe bool) {
	if probe {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.reads.probing = false
	}
}

func (c *Circuit) wasRead(probe bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if probe {
		c.reads.probing = false
	}
	// An exceeded deadline counts as a failure. Readers can share one request, so a reader's own deadline may pass before
	// that request returns ErrUnanswered.
	if errors.Is(err, ErrUnanswered) || errors.Is(err, context.DeadlineExceeded) {
		c.reads.failed(err, probe, c.failuresMax)
		return
	}
	c.reads.succeeded()
	c.readAt = time.Now()
}

// CircuitStatus is a circuit at one moment.
type CircuitStatus struct {
	State CircuitState `json:"state"`
	// Reads is the state of the circuit for readers. Only a sink that gives no answer opens it.
	Reads    CircuitState `json:"reads"`
	Since    time.Time    `json:"since,omitzero"` // when the circuit opened, for writers or else for readers
	Failures int          `json:"failures"`       // in a row
	Error    string       `json:"error,omitempty"`
	Opened   uint64       `json:"opened"` // how often it has opened since the process started
	Probes   uint64       `json:"probes"` // how often the sink was tried while it was open
}

// Status returns the circuit's state now.
func (c *Circuit) Status() CircuitStatus {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := CircuitStatus{
		State: c.writes.state(), Reads: c.reads.state(), Since: c.writes.since, Failures: c.writes.failures,
		Opened: c.writes.opened, Probes: c.writes.probes + c.reads.probes,
	}
	reason := c.writes.reason
	if s.State == CircuitClosed && s.Reads != CircuitClosed {
		s.Since, reason = c.reads.since, c.reads.reason
	}
	if reason != nil && (s.State != CircuitClosed || s.Reads != CircuitClosed) {
		s.Error = reason.Error()
	}
	return s
}
