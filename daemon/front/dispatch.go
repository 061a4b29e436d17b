package front

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/cluster"
)

// A held request is tried again when the state changes, and after pauses between these limits.
const (
	pauseMin = 10 * time.Millisecond
	pauseMax = 250 * time.Millisecond
)

// dispatch answers a request, or has another node answer it. It holds the request while no node can.
func (f *Front) dispatch(w http.ResponseWriter, r *http.Request, to destination) {
	if r.Header.Get(originHeader) != "" && !f.IsFromNode(r) { // a node that has just started sends it again
		if r.Pattern == subscriptionRoute {
			f.refuseTicket(w, r)
			return
		}
		refuseForwarded(w, fmt.Sprintf("node %s does not know the sender of the header %s", f.peers.self, originHeader))
		return
	}
	q := f.newRequest(w, r, to)
	if q == nil {
		return
	}
	if to == toLatestJob {
		q.duty = f.dutyOfLatestJob(q)
	}
	s := f.state.Load()
	if q.plain && f.readSinks(q, s, false) || f.try(q, s) {
		return
	}
	if r.Pattern == subscriptionRoute { // it is not held: only the former holder had its ticket
		f.giveUp(q, http.StatusServiceUnavailable, q.why)
		return
	}
	select {
	case f.held <- struct{}{}:
		defer func() { <-f.held }()
	default:
		f.giveUp(q, http.StatusServiceUnavailable, fmt.Sprintf("%d requests are held already", cap(f.held)))
		return
	}
	q.repeated = true
	for pause := pauseMin; f.hold(q, s, pause); pause = min(2*pause, pauseMax) {
		before := s
		s = f.state.Load()
		askSinks := q.plain && (s != before || pause == pauseMax)
		if askSinks && f.readSinks(q, s, false) || f.try(q, s) {
			return
		}
	}
}

// try makes one attempt, and reports whether the request is answered. Otherwise q.why has the reason.
func (f *Front) try(q *request, s *state) bool {
	duty, h := q.target(s)
	switch {
	case q.to == toStepDown && h.self:
		f.port.General().ServeHTTP(q.w, q.next(q.r.Context()))
		return true
	case s.serves(duty):
		return f.serveLocal(q, s, duty)
	case h.self:
		q.why = fmt.Sprintf("node %s holds the duty %s, but cannot answer yet: %s", h.name, duty, f.why())
	case q.origin != "":
		refuseForwarded(q.w, fmt.Sprintf("node %s does not hold the duty %s", f.peers.self, duty))
		return true
	case h.alive:
		return f.forward(q, duty, h)
	case h.name == "":
		q.why = "no node holds the duty " + duty
	default:
		q.why = fmt.Sprintf("node %s holds the duty %s, but sends no heartbeats", h.name, duty)
	}
	return false
}

// target returns the duty whose holder must answer, and that holder.
func (q *request) target(s *state) (string, holder) {
	duty := q.duty
	if duty == "" {
		duty = s.dutyOf(q.view)
	}
	h := s.holders[duty]
	if q.to != toStepDown || h.alive {
		return duty, h
	}
	if to := s.nodes[q.query.Get("to")]; to.alive {
		return cluster.Source, to
	}
	return cluster.Source, holder{self: true} // it refuses the request
}

// hold blocks until the next attempt is due. If it returns false, the request is answered, or its client has gone.
func (f *Front) hold(q *request, s *state, pause time.Duration) bool {
	if left := time.Until(q.until); left > 0 {
		timer := time.NewTimer(min(pause, left))
		defer timer.Stop()
		select {
		case <-s.changed:
			return true
		case <-timer.C:
			return true
		case <-f.closing:
		case <-q.r.Context().Done():
		}
	}
	switch {
	case q.r.Context().Err() != nil:
		route.Refuse(q.w, statusClientGone, 0, "the client has gone")
	case f.isClosing():
		f.giveUp(q, http.StatusServiceUnavailable, fmt.Sprintf("node %s is stopping", f.peers.self))
	case q.write:
		f.giveUp(q, http.StatusServiceUnavailable, q.why)
	case q.plain && f.readSinks(q, f.state.Load(), q.isRestricted()): // the last attempt may have used up the wait
	default:
		f.giveUp(q, http.StatusGatewayTimeout, q.why)
	}
	return false
}

// statusClientGone is the status that metrics count if the client has disconnected.
const statusClientGone = 499

func (f *Front) isClosing() bool {
	select {
	case <-f.closing:
		return true
	default:
		return false
	}
}

// giveUp answers a request that no node has run.
func (f *Front) giveUp(q *request, status int, why string) {
	if q.isRestricted() { // the reason names nodes, addresses and views
		why = "no node can answer now"
	}
	switch {
	case q.origin != "":
		refuseForwarded(q.w, why)
	case q.r.Pattern == subscriptionRoute:
		f.refuseTicket(q.w, q.next(q.r.Context()))
	case q.r.Pattern == statusRoute:
		f.serveStatusWithoutLeader(q.w, why)
	case q.write:
		route.Refuse(q.w, status, time.Second, "nothing was changed: "+why)
	default:
		route.Refuse(q.w, status, time.Second, why)
	}
}

// readSinks answers a read from the sinks, unless this node's Server has the view. It reports false if the holder must
// answer. The holder also answers a bad request while it is alive, because it may have a newer definition of the view.
// The same holds for a dead letter, which may have been resolved.
// A holder whose heartbeats fail reads the sinks like a follower, because its successor ends the Server's connections.
// With refusals, a 503 is an answer, too: it shows a restricted caller whether access.max_staleness is the reason.
func (f *Front) readSinks(q *request, s *state, refusals bool) bool {
	duty, h := q.target(s)
	if s.reader == nil || duty == cluster.Source || s.serves(duty) && f.options.Member.Reachable() {
		return false
	}
	answer := newAttempt(q.w, func(status int, header http.Header) bool {
		switch status {
		case http.StatusNotFound:
			return header.Get("Lanternist-Read-From") != "" // the view exists, and the document does not
		case http.StatusUnprocessableEntity, http.StatusGone:
			return !h.alive
		case http.StatusServiceUnavailable:
			return refusals || !h.alive && header.Get("Lanternist-Outdated") != ""
		}
		return status < http.StatusBadRequest
	})
	answered := answer.run(s.reader, q.next(q.r.Context()))
	f.metrics.readSinks(answered)
	return answered
}

// serveLocal has this node's Server answer. A read that fails because the duty moves is not answered.
func (f *Front) serveLocal(q *request, s *state, duty string) bool {
	ctx := context.WithValue(q.r.Context(), originKey{}, q.origin)
	if !q.write && !q.plain {
		var stop func()
		ctx, stop = f.watch(ctx, q, duty, s.holders[duty], 0)
		defer stop()
	}
	answer := newAttempt(q.w, func(status int, header http.Header) bool {
		if path := header.Get("Location"); path != "" && q.origin != "" {
			header.Del("Location") // the origin adds its own prefix
			header.Set(locationHeader, path)
		}
		now := f.state.Load()
		return q.write || status < http.StatusBadRequest || now.local == s.local && now.serves(duty) && ctx.Err() == nil
	})
	if answer.run(s.local.Handler(), q.next(ctx)) {
		return true
	}
	q.why = fmt.Sprintf("node %s has stopped answering for the duty %s", f.peers.self, duty)
	return false
}

// The causes that end an attempt.
var (
	errMoved    = errors.New("its duty has moved")
	errSilent   = errors.New("it sends no heartbeats")
	errStopping = errors.New("this node is stopping")
)

// watch returns a context that ends a grace period after the duty has moved, or the Front has begun to close. It also
// ends when the request's wait is over and the holder is not alive.
func (f *Front) watch(ctx context.Context, q *request, duty string, h holder, grace time.Duration) (_ context.Context, stop func()) {
	if q.isLive() {
		return f.watchLive(ctx, duty, h)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		cause := f.awaitLoss(ctx, q.until, duty, h)
		if grace > 0 {
			select {
			case <-time.After(grace):
			case <-ctx.Done():
			}
		}
		cancel(cause)
	}()
	return ctx, func() {
		cancel(nil)
		<-done
	}
}

// awaitLoss blocks until no answer can be expected from a holder, and returns the reason.
func (f *Front) awaitLoss(ctx context.Context, until time.Time, duty string, h holder) error {
	for {
		s := f.state.Load()
		now := s.holders[duty]
		if !now.is(h) {
			return errMoved
		}
		var late <-chan time.Time
		if !now.alive {
			late = time.After(time.Until(until))
		}
		select {
		case <-s.changed:
		case <-late:
			return errSilent
		case <-f.closing:
			return errStopping
		case <-ctx.Done():
			return nil
		}
	}
}
