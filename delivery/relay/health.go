package relay

import (
	"cmp"
	"errors"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
)

// A target with Capabilities.Concurrency puts one of these into the chain of a transient error if it applies. Any other
// transient error is probably caused by the message.
var (
	// ErrBusy means that the receiver cannot be reached, or asks for fewer requests. The message is not the cause.
	ErrBusy = errors.New("the receiver takes no requests")
	// ErrUnavailable means that the receiver is probably the cause, as during a deployment.
	ErrUnavailable = errors.New("the receiver is unavailable")
)

const (
	// outageMessages is how many messages must fail, without one being accepted, before no new ones are sent freely.
	outageMessages = 16
	// unavailableAttempts is how many more attempts a message has after ErrUnavailable. During a rolling deployment, a part
	// of all requests fails in this way.
	unavailableAttempts = 10
	// lastAttemptDelay is the least wait before the last attempt. Meanwhile other messages can show that an outage has begun.
	lastAttemptDelay = 3 * time.Second
	// stalledWaits is how many of the longest waits a single message may hold other events.
	stalledWaits = 20
)

// hold is what the only message that can be sent holds up.
type hold int

const (
	holdsNothing   hold = iota // or other messages can be sent
	holdsFollowers             // events that stay in order with it
	holdsRelay                 // the relay cannot read further events
)

// trial is the history of the attempts to send one message.
type trial struct {
	tries    int       // requests that have ended
	failures int       // that count towards a dead letter
	err      error     // of the last request
	since    time.Time // of the first failure
	due      time.Time // of the next attempt

	// Values of health.accepted:
	first, latest uint64 // when the first and the latest request began
	recovered     uint64 // from which the last outage that the message has seen is over

	failingIn, unexplainedIn uint64 // the periods in which health has counted the message
}

// health decides whether a failure is that of a message or of the whole receiver, and when requests are sent. A message is
// at fault only if the receiver has accepted another one since its first attempt. health does no I/O.
type health struct {
	attempts int
	backoff  backoff.Config

	accepted uint64 // messages so far; each begins a new period
	// Numbers of the messages that have failed in this period:
	unexplained int // those since whose first attempt none was accepted
	failing     int // these, and those that have failed during the last outage

	lastOutage uint64 // the last period in which outageMessages have failed; periods are numbered from 1

	probes  backoff.Backoff
	probeAt time.Time // of the next request that is spaced
	pauseTo time.Time // before which nothing is sent
}

func newHealth(attempts int, waits backoff.Config) health {
	waits.Max = max(waits.Min, cmp.Or(waits.Max, backoff.DefaultMax))
	return health{attempts: attempts, backoff: waits, probes: backoff.New(waits)}
}

// outage reports whether the whole receiver fails.
func (h *health) outage() bool { return h.failing >= outageMessages }

// spaced reports whether a first attempt or a retry must wait for the backoff that all messages share.
func (h *health) spaced(retry bool) bool { return h.outage() || retry && h.unexplained > 0 }

// opensAt returns the earliest time of the next first attempt or retry.
func (h *health) opensAt(retry bool) time.Time {
	if h.spaced(retry) {
		return later(h.pauseTo, h.probeAt)
	}
	return h.pauseTo
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// began records that a request is sent.
func (h *health) began(t *trial, now time.Time) {
	if h.spaced(t.tries > 0) {
		h.probeAt = now.Add(h.probes.Next())
	}
	if t.tries > 0 && h.lastOutage > t.latest { // so its last failure may have been the beginning of that outage
		t.failures, t.recovered = min(t.failures, 1), h.lastOutage+outageMessages
	}
	if t.latest = h.accepted; t.tries == 0 {
		t.first = h.accepted
	}
}

// succeeded records that the receiver has accepted a message.
func (h *health) succeeded() {
	h.accepted++
	h.unexplained, h.failing, h.probeAt = 0, 0, time.Time{}
	h.probes.Reset()
}

// failed records a failed request, and reports whether the message is a dead letter. held is what the message holds up
// while no other one can show that the receiver works.
func (h *health) failed(t *trial, err error, now time.Time, held hold) (dead bool) {
	if t.tries, t.err = t.tries+1, err; t.since.IsZero() {
		t.since = now
	}
	if sink.Class(err) == sink.Permanent {
		t.failures++
		t.due = now.Add(h.backoff.After(t.failures))
		return t.failures >= h.attempts
	}
	h.count(t, now)
	if errors.Is(err, ErrBusy) {
		h.pauseTo, t.due = h.probeAt, now.Add(h.backoff.After(t.tries))
		return false
	}
	limit, unavailable := max(h.attempts, 2), errors.Is(err, ErrUnavailable)
	if unavailable {
		limit += unavailableAttempts
	}
	blocks := held == holdsRelay || held == holdsFollowers && !unavailable
	switch {
	case blocks && h.failing == 1 && t.tries >= limit && now.Sub(t.since) >= stalledWaits*h.backoff.Max:
		return true
	case t.latest == t.first || h.outage(): // nothing shows that the receiver has worked meanwhile
		t.failures = 1
	case t.failures+1 < limit:
		t.failures++
	case h.unexplained == 0:
		return true
	}
	if t.due = now.Add(h.backoff.After(t.failures)); t.failures+1 >= limit {
		t.due = later(t.due, now.Add(min(lastAttemptDelay, h.backoff.Max)))
	}
	return false
}

// failedTogether records the transient failure of a request with several messages, whose history is t. It reports whether
// they are sent in halves. Each half must fail after a later success to be suspected, so that one late answer does not
// blame all messages of an outage.
func (h *health) failedTogether(t *trial, err error, now time.Time) (halve bool) {
	due := t.due
	t.failures = 0 // so it is not dead
	if h.failed(t, err, now, holdsNothing); errors.Is(err, ErrBusy) {
		return false
	}
	t.first, t.failures, t.failingIn, t.unexplainedIn = h.accepted, 0, 0, 0
	t.due = due // they keep their place, so the search ends before another begins
	return true
}

// count adds a message that has failed to the signs of an outage.
func (h *health) count(t *trial, now time.Time) {
	period, unexplained := h.accepted+1, t.first == h.accepted
	if unexplained && t.unexplainedIn != period {
		t.unexplainedIn = period
		h.unexplained++
	}
	if (unexplained || h.accepted < t.recovered) && t.failingIn != period {
		t.failingIn = period
		if h.failing++; h.failing == outageMessages {
			h.lastOutage = period
		}
	}
	if errors.Is(t.err, ErrBusy) {
		h.failing = max(h.failing, outageMessages)
	}
	if h.outage() {
		t.recovered = h.accepted + outageMessages
	}
	if h.spaced(true) && !h.probeAt.After(now) {
		h.probeAt = now.Add(h.probes.Next())
	}
}
