package executor

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// class is what an attempt means for its call.
type class string

const (
	answered class = "answered"
	refused  class = "refused"  // the earlier steps are undone
	failed   class = "failed"   // the call is repeated while it has attempts
	blocked  class = "blocked"  // a configuration error: the call is repeated without using up attempts
	obsolete class = "obsolete" // the instance does not wait for the call any more
	deferred class = "deferred" // the call was leased, and returned without using an attempt
)

// blockedPause is the time between the attempts of a blocked call.
const blockedPause = 30 * time.Second

// outcome is the result of one attempt.
type outcome struct {
	class   class
	status  int // of the response; 0 without one
	answer  json.RawMessage
	reason  string        // for an answer: why it cannot be used
	summary string        // replaces reason in the log if that may quote data
	wait    time.Duration // that the service asks for
	open    bool          // there was no response, so the request may still be running
}

// finish stores the result of a call, or schedules its next attempt.
func (x *Executor) finish(ctx context.Context, c *call, o outcome) error {
	o.reason = process.Printable(o.reason)
	switch {
	case o.class == answered && c.SQL != nil: // stored with the function's effect
		return nil
	case o.class == deferred, o.class == obsolete: // the result of a withdrawn call need not wait for the lease
		return x.release(ctx, c)
	case ctx.Err() != nil: // the next program need not wait for the lease
		brief, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		return x.reschedule(brief, c, outcome{class: failed, reason: "interrupted by a shutdown", open: o.open}, 0)
	case o.class == blocked:
		if !c.blocked {
			x.log.Error("call blocked: correct the configuration", "stream", c.stream, "step", c.Step, "reason", cmp.Or(o.summary, o.reason))
		}
		return x.reschedule(ctx, c, o, blockedPause)
	case o.class == failed && c.attempt < c.Retry.Attempts:
		pause := max(c.Retry.Pause(c.attempt), o.wait)
		return x.reschedule(ctx, c, o, pause+rand.N(pause/8+1))
	case o.class != answered && !c.Undo && (o.open || c.OpenUntil != ""): // the result would begin the undo
		return x.hold(ctx, c, o)
	}
	err := x.submit(ctx, c, o)
	if isRejected(err) && o.class == answered {
		err = x.submit(ctx, c, outcome{class: answered, reason: process.Printable(err.Error())})
	}
	if sqlState(err) == codeGone {
		return nil
	}
	return err
}

// rescheduleQuery also finds a withdrawn call, which has become a timer.
const rescheduleQuery = `UPDATE lanternist.pending SET error = $5, blocked = $6 AND kind = 'call', attempt = attempt - $6::boolean::int,
	due = CASE WHEN kind = 'call' THEN now() + $4::interval WHEN $7 THEN due ELSE greatest(now(), ` + openUntil + `) END,
	content = content || jsonb_build_object('ended', attempt - $6::boolean::int, 'open_until', CASE WHEN $7 THEN due ELSE ` + openUntil + ` END)
	WHERE stream = $1 AND name = $2 AND attempt = $3`

// reschedule ends a lease, unless another caller has taken the call since.
func (x *Executor) reschedule(ctx context.Context, c *call, o outcome, pause time.Duration) error {
	_, err := x.pool.Exec(ctx, rescheduleQuery, c.stream, c.id, c.attempt, pause, o.reason, o.class == blocked, o.open)
	return err
}

// release ends the lease of a deferred call, also during a shutdown. The call stays ahead of newer ones.
func (x *Executor) release(ctx context.Context, c *call) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaseMargin)
	defer cancel()
	_, err := x.pool.Exec(ctx, `UPDATE lanternist.pending SET attempt = attempt - 1,
		due = greatest(now() - interval '1 minute', CASE WHEN kind <> 'call' THEN `+openUntil+` END)
		WHERE stream = $1 AND name = $2 AND attempt = $3`, c.stream, c.id, c.attempt)
	return err
}

// result returns the event that records the outcome.
func (c *call) result(o outcome) (eventstore.Event, error) {
	r := process.Result{Call: c.id, Step: c.Step, Attempt: c.attempt}
	switch {
	case o.class == failed:
		r.Reason, r.Unknown = fmt.Sprintf("no result in %d attempts: %s", c.attempt, o.reason), c.SQL == nil
	case o.class == refused: // an earlier attempt over HTTP may have had an effect
		r.Reason, r.Unknown = o.reason, c.SQL == nil && (c.attempt > 1 || c.Key != c.id)
	case !c.usesAnswer():
	case o.reason != "":
		r.Problem = o.reason
	default:
		c.process.TakeAnswer(&r, o.answer)
	}
	if c.Undo && r.Unknown {
		r.Key, r.Refused = c.Key, o.class == refused
	}
	e, err := r.Event(o.class == answered)
	e.CorrelationID, e.Metadata = c.CorrelationID, c.Metadata
	return e, err
}

func (c *call) usesAnswer() bool { return !c.Undo && c.process.UsesAnswer(c.Step) }

// submission is a result that waits for its transaction.
type submission struct {
	change *change
	done   chan error
}

// submit stores a result together with others that are ready. If their transaction is refused, it stores it alone.
func (x *Executor) submit(ctx context.Context, c *call, o outcome) error {
	e, err := c.result(o)
	if err != nil {
		return err
	}
	if c.SQL != nil {
		_, err := x.pool.Exec(ctx, finishQuery, c.finishArguments(e)...)
		return err
	}
	result := &change{Stream: c.stream, Events: []eventstore.Event{e}, Drop: []string{c.id}}
	if c.Undo && c.Personal && o.class != answered {
		return x.storeWithDigest(ctx, c, result)
	}
	s := &submission{result, make(chan error, 1)}
	select {
	case x.results <- s:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if err = <-s.done; err != nil {
		_, err = x.advance(ctx, result)
	}
	return err
}

// storeResults stores submissions until the context ends. Those that arrive during a transaction share the next one.
func (x *Executor) storeResults(ctx context.Context) {
	for {
		var batch []*submission
		select {
		case s := <-x.results:
			batch = append(batch, s)
		case <-ctx.Done():
			return
		}
		for more := true; more && len(batch) < maxChanges; {
			select {
			case s := <-x.results:
				batch = append(batch, s)
			default:
				more = false
			}
		}
		changes := make([]*change, len(batch))
		for n, s := range batch {
			changes[n] = s.change
		}
		_, err := x.advance(ctx, changes...)
		for _, s := range batch {
			s.done <- err
		}
		underLoad.after(ctx, len(batch))
	}
}
