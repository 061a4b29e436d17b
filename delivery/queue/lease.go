package queue

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The codes of refused leases.
const (
	Unknown    = "unknown"
	Expired    = "expired"
	OutOfOrder = "out_of_order"
)

var reasons = map[string]string{
	Unknown:    "the queue has no such message; it may be acknowledged already",
	Expired:    "the lease has expired, or this or an earlier message of its key was returned",
	OutOfOrder: "an earlier message of the same key is not acknowledged; acknowledge that one first",
}

// RefusedLease is a lease on which a request had no effect.
type RefusedLease struct {
	LeaseID string `json:"lease_id"`
	Code    string `json:"code" enum:"unknown,expired,out_of_order"`
	Reason  string `json:"reason"`
}

// Ack removes messages. Earlier messages of the same key must be acknowledged before, or in the same call.
func (q *Queue) Ack(ctx context.Context, leases []string) ([]RefusedLease, error) {
	return q.eachLease(ctx, leases, func(_ context.Context, m *message) (string, error) {
		if q.state.groups[m.Key].messages[0] != m {
			return OutOfOrder, nil
		}
		q.state.remove(m)
		q.totals.Acked++
		return "", nil
	})
}

// Nack returns messages to the queue, with all later ones of their keys. They can be pulled after the delay. If delay is
// nil, Config.Backoff decides. The reason appears in the dead letter after the last attempt.
func (q *Queue) Nack(ctx context.Context, leases []string, delay *time.Duration, reason string) ([]RefusedLease, error) {
	return q.eachLease(ctx, leases, func(ctx context.Context, m *message) (string, error) {
		if m.Lease == "" { // it was returned with an earlier message of this call
			return "", nil
		}
		q.totals.Nacked++
		until := q.parts.Now().UTC().Add(q.delay(m, delay))
		return "", q.fail(ctx, m, until, cmp.Or(reason, "a worker returned the message"))
	})
}

func (q *Queue) delay(m *message, wanted *time.Duration) time.Duration {
	if wanted != nil {
		return *wanted
	}
	return q.cfg.Backoff.After(m.Failures + 1)
}

// Extend makes leases end at a duration from now; 0 means Config.Lease. It applies to all leased messages of their keys.
func (q *Queue) Extend(ctx context.Context, leases []string, lease time.Duration) ([]RefusedLease, error) {
	extended := map[string]bool{}
	return q.eachLease(ctx, leases, func(_ context.Context, m *message) (string, error) {
		if extended[m.Key] {
			return "", nil
		}
		extended[m.Key] = true
		g, until := q.state.groups[m.Key], q.parts.Now().UTC().Add(cmp.Or(lease, q.cfg.Lease))
		for _, leased := range g.messages[:g.leased] {
			leased.Until = until
			q.state.save(leased)
		}
		return "", nil
	})
}

// leaseAction changes a leased message, or returns the code of its refusal.
type leaseAction func(context.Context, *message) (code string, err error)

// eachLease calls act for the messages of valid leases, in the order of the queue, and returns the refused leases.
func (q *Queue) eachLease(ctx context.Context, leases []string, act leaseAction) ([]RefusedLease, error) {
	refused := []RefusedLease{}
	err := q.update(ctx, func(ctx context.Context) error {
		valid := map[uint64]string{}
		for _, id := range leases {
			if m, code := q.find(id); m != nil {
				valid[m.Number] = id
			} else {
				refused = append(refused, RefusedLease{id, code, reasons[code]})
			}
		}
		for _, number := range slices.Sorted(maps.Keys(valid)) {
			code, err := act(ctx, q.state.messages[number])
			if err != nil {
				return err
			}
			if code != "" {
				refused = append(refused, RefusedLease{valid[number], code, reasons[code]})
			}
		}
		return nil
	})
	return refused, err
}

// find returns the message of a valid lease, or else the code of the refusal.
func (q *Queue) find(leaseID string) (m *message, code string) {
	digits, token, _ := strings.Cut(leaseID, "-")
	number, err := strconv.ParseUint(digits, 10, 64)
	switch m = q.state.messages[number]; {
	case err != nil || m == nil || token == "":
		return nil, Unknown
	case m.Lease != token || !m.Until.After(q.parts.Now()):
		return nil, Expired
	}
	return m, ""
}

// expire ends the leases and delays that are due.
func (q *Queue) expire(ctx context.Context) error {
	s, now := q.state, q.parts.Now().UnixNano()
	for n := 0; n < maxChores && len(s.timed) > 0 && s.timed[0].rank <= now; {
		m := s.timed[0].messages[0]
		if m.Lease == "" {
			m.Until = time.Time{}
			s.schedule(m)
			continue
		}
		n++
		q.totals.Expired++
		if err := q.fail(ctx, m, time.Time{}, "the lease expired"); err != nil {
			return err
		}
	}
	return nil
}

// fail counts a failure of a leased message, and ends its lease and those of later messages of its key.
func (q *Queue) fail(ctx context.Context, m *message, delayedUntil time.Time, reason string) error {
	for g := q.state.groups[m.Key]; g.leased > 0 && g.messages[g.leased-1] != m; {
		last := g.messages[g.leased-1]
		last.Lease, last.Until = "", time.Time{}
		q.state.save(last)
	}
	m.Lease, m.Until = "", delayedUntil
	if m.Failures++; m.Failures >= q.cfg.Attempts {
		return q.park(ctx, m, reason)
	}
	q.state.save(m)
	return nil
}
