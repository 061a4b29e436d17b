package reads

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/httpapi/route"
)

// lastWriteTimeout bounds the writes to a client after its subscription has ended.
const lastWriteTimeout = time.Second

// liveStream is one open live query. One goroutine at a time does all its work.
type liveStream struct {
	route.SSEWriter
	routes  *liveRoutes
	request *liveRequest
	query   *liveQuery
	leave   func() // frees its place

	subscription *live.Subscription
	batch        live.Batch // the next one to send
	hash         string     // ends each event id

	ticketExpires time.Time       // zero without a ticket
	replaced      <-chan struct{} // closed when another stream uses the ticket; nil without a ticket

	// authorize sets the rest.
	expires       time.Time // of the credential or the ticket; zero: never
	hasJWT        bool
	verified      time.Time // when the credential was last verified
	accessChanged <-chan struct{}
	viewsChanged  <-chan struct{}
	claims        claimsBasis
}

// liveEnd is why a stream ends.
type liveEnd struct {
	reason  string         // the label of the metric
	problem *route.Problem // nil if the client should simply reconnect
	broken  bool           // nothing more can be written
	next    *liveQuery     // if it is set, only the subscription ends, and the stream continues with this query
}

// serve answers the request with the stream.
func (st *liveStream) serve(out huma.Context) {
	st.SSEWriter = route.NewSSEWriter(out, st.routes.cfg)
	r, w := humago.Unwrap(out)
	if r.Method != http.MethodHead && st.detach(w, r) {
		return
	}
	defer st.close()
	if r.Method == http.MethodHead {
		out.SetStatus(http.StatusOK)
		return
	}
	st.send(out.Context())
}

// send sends all events, and the reason of their end.
func (st *liveStream) send(ctx context.Context) {
	var end *liveEnd
	for end == nil {
		stop := st.boundLastWrite()
		end = st.run(ctx)
		stop()
		st.subscription.Close()
		if end.next != nil {
			end = st.restart(ctx, end.next)
		}
	}
	st.routes.metrics.ends.WithLabelValues(end.reason).Inc()
	if end.broken {
		return
	}
	if err := st.sendEnd(end); err != nil {
		st.routes.log.Debug("end of a live query not sent", "view", st.request.view, "error", err)
	}
}

// boundLastWrite interrupts a blocked write soon after the subscription ends, as its memory then goes to other queries.
func (st *liveStream) boundLastWrite() (stop func()) {
	done := make(chan struct{})
	forget := context.AfterFunc(st.subscription.Context(), func() {
		defer close(done)
		_ = st.Control.SetWriteDeadline(time.Now().Add(lastWriteTimeout)) // if it fails, the connection is closed
	})
	return func() {
		if !forget() {
			<-done // the response must not be used after its handler
		}
	}
}

// run sends the first batch, and then the later ones and the heartbeats.
func (st *liveStream) run(ctx context.Context) *liveEnd {
	heartbeat := st.routes.cfg.StreamHeartbeat
	timer := time.NewTimer(heartbeat)
	defer timer.Stop()
	for {
		if end := st.sendBatch(ctx); end != nil {
			return end
		}
		if end := st.awaitBatch(ctx, timer, time.Now().Add(heartbeat)); end != nil {
			return end
		}
	}
}

// awaitBatch blocks until the result has changed, or a heartbeat is due. It returns no empty batch before that, because
// the batch would reveal the time of a hidden change.
func (st *liveStream) awaitBatch(ctx context.Context, timer *time.Timer, due time.Time) *liveEnd {
	for {
		timer.Reset(time.Until(earliest(due, st.expires)))
		select {
		case <-st.subscription.Ready():
		case <-timer.C:
		case <-st.accessChanged:
		case <-st.viewsChanged:
		case <-st.claims.changed():
		case <-st.replaced:
		case <-ctx.Done():
		}
		if end := st.mustEnd(ctx); end != nil {
			return end
		}
		var err error
		if st.batch, err = st.subscription.Take(); err != nil {
			return st.endOf(err)
		}
		if !st.batch.Empty() || route.HasExpired(due) {
			return nil
		}
	}
}

// mustEnd returns nil if the client may get more events. It blocks only for an issuer's keys and for changed claims.
func (st *liveStream) mustEnd(ctx context.Context) *liveEnd {
	s := st.routes
	switch {
	case ctx.Err() != nil:
		return endOfRequest(ctx)
	case isClosed(st.replaced):
		return &liveEnd{reason: endReplaced}
	case route.HasExpired(st.ticketExpires):
		return &liveEnd{reason: endExpired, problem: s.cfg.Unauthenticated(errTicket)}
	case route.HasExpired(st.expires):
		return &liveEnd{reason: endExpired, problem: s.cfg.Unauthenticated(route.ErrExpired)}
	}
	for isClosed(st.accessChanged) || isClosed(st.viewsChanged) || st.claims.outdated(ctx) {
		if end := st.recheck(ctx); end != nil {
			return end
		}
	}
	if ended := st.subscription.Context(); ended.Err() != nil {
		return st.endOf(context.Cause(ended))
	}
	if stale, ok := errors.AsType[*route.Problem](st.query.reader.checkAge(ctx, st.query.projector)); ok {
		return &liveEnd{reason: endView, problem: stale}
	}
	return st.verifyAgain(ctx)
}

// endOfRequest returns nil unless the context of a stream has ended.
func endOfRequest(ctx context.Context) *liveEnd {
	switch cause := context.Cause(ctx); {
	case cause == nil:
		return nil
	case errors.Is(cause, context.Canceled):
		return &liveEnd{reason: endClient, broken: true}
	case errors.Is(cause, route.ErrEnding):
		return &liveEnd{reason: endStopping}
	}
	return &liveEnd{reason: endView} // the node has ended it
}

// recheck checks the request as if it were new. It returns nil if the request still means the same query. A changed
// grant restarts the stream. If the configuration has changed too, the stream ends instead: all streams may be
// affected, and their clients then pause before they reconnect.
func (st *liveStream) recheck(ctx context.Context) *liveEnd {
	s := st.routes
	configured := isClosed(st.accessChanged) || isClosed(st.viewsChanged)
	_, reader, err := st.authorize(ctx)
	exists := s.views.Own(st.request.view) != nil
	if !exists && s.views.node != nil { // the view has moved, or the leader knows that it was removed
		return &liveEnd{reason: endView}
	}
	var now *liveQuery
	if err == nil {
		now, err = s.check(ctx, reader, st.request)
	}
	refusal, _ := errors.AsType[*route.Problem](err)
	switch {
	case !exists:
		return &liveEnd{reason: endView, problem: refusal}
	case err != nil:
		return &liveEnd{reason: endAccess, problem: refusal}
	case now.projector != st.query.projector || !now.definition.Same(st.query.definition):
		return &liveEnd{reason: endView}
	case now.key() == st.query.key():
		return nil
	case configured:
		return &liveEnd{reason: endAccess}
	}
	return &liveEnd{next: now}
}

// endOf converts the error that ended the subscription to a liveEnd. A rebuild or a stop sends no problem.
func (st *liveStream) endOf(err error) *liveEnd {
	reason, p := st.routes.hubEnd(st.query, err)
	switch reason {
	case endView, endStopping:
		p = nil
	case endError:
		st.routes.log.Error("live query failed", "view", st.request.view, "error", err)
		p = route.NewProblem(route.CodeInternalError, "the live query has failed; see the log")
	}
	return &liveEnd{reason: reason, problem: p}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// verifyInterval is the least time between two verifications of a stream's JWT.
const verifyInterval = time.Second

// verifyAgain returns nil while the stream's JWT is valid. Heartbeats call it, too.
func (st *liveStream) verifyAgain(ctx context.Context) *liveEnd {
	if !st.hasJWT || time.Since(st.verified) < verifyInterval {
		return nil
	}
	cfg := st.routes.cfg
	if _, err := cfg.Authenticate(ctx, st.request.credential); err != nil {
		return &liveEnd{reason: endAccess, problem: cfg.Unauthenticated(err)}
	}
	st.verified = time.Now()
	return nil
}
