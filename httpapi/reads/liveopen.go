package reads

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/mirror"
)

// authorize checks the credential against the present keys and rules, and returns the caller's reader of the view. It
// records when they must be checked again. Its error is a Problem.
func (st *liveStream) authorize(ctx context.Context) (*access.Principal, *viewReader, error) {
	for began := time.Now(); ; {
		p, reader, err := st.authorizeOnce(ctx)
		if p == nil || !p.Restricted() || !st.routes.views.mustRepeat(ctx, st.accessChanged, err, began, "") {
			return p, reader, err
		}
	}
}

func (st *liveStream) authorizeOnce(ctx context.Context) (*access.Principal, *viewReader, error) {
	s := st.routes
	st.accessChanged, st.viewsChanged = s.cfg.AccessChanged(), s.views.changed.Next() // first, so that no change is missed
	p, err := s.cfg.Authenticate(ctx, st.request.credential)
	if err == nil && route.HasExpired(p.Expires) {
		err = route.ErrExpired
	}
	if err != nil {
		return nil, nil, s.cfg.Unauthenticated(err)
	}
	st.expires = earliest(p.Expires, st.ticketExpires)
	st.hasJWT, st.verified = p.Issuer != "", time.Now()
	reader, err := s.views.open(access.NewContext(ctx, p), st.request.view)
	if err == nil {
		st.claims = reader.basis
	}
	return p, reader, err
}

// open reads the first result before it answers, so that the status can report an error. st must hold a place.
func (st *liveStream) open(ctx context.Context, reader *viewReader, lastEvent string) (*huma.StreamResponse, error) {
	opened := false
	defer func() {
		if !opened { // also after a panic
			st.close()
		}
	}()
	var err error
	if st.query, err = st.routes.check(ctx, reader, st.request); err != nil {
		return nil, reader.conceal(err)
	}
	if err := st.begin(ctx, lastEvent); err != nil {
		return st.refuse(ctx, reader.conceal(err), lastEvent)
	}
	opened = true
	return &huma.StreamResponse{Body: st.serve}, nil
}

// close frees the subscription and the place.
func (st *liveStream) close() {
	if st.subscription != nil {
		st.subscription.Close()
	}
	st.leave()
}

// begin subscribes, and reads the first result. Its error is a Problem.
func (st *liveStream) begin(ctx context.Context, lastEvent string) error {
	s, q := st.routes, st.query
	wait, err := s.cfg.ReadWait(q.fresh.Wait)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, wait+s.cfg.ReadTimeout)
	defer cancel()
	if q.projector.Status().Generation == 0 {
		return notBuilt(q.reader.view, q.projector)
	}
	if _, err := s.wait.reach(ctx, q.projector, q.scope, q.fresh, 0); err != nil {
		return err
	}
	resumed, selection := parseEventID(lastEvent), q.subscription()
	selection.Window = s.windowOf(q, resumed.edge)
	if st.subscription, err = s.hubs.Subscribe(q.projector, selection); err != nil {
		return s.notBegun(ctx, q, err)
	}
	// The hash includes the epoch, because a failover can roll back both journal and sink. A document then returns to a
	// version that is older than the client's event id.
	sum := sha256.Sum256([]byte(s.cfg.Epoch + "\x00" + st.subscription.Generation() + "\x00" + q.key()))
	st.hash = hex.EncodeToString(sum[:8])
	since := resumed.offsetFor(st.hash)
	if present, _ := s.mirror.Progress(); s.views.node == nil && since > max(present.Offset, s.journal.Head().Offset) {
		since = 0 // without a cluster, no client can be ahead of this daemon
	}
	if st.batch, err = st.subscription.Begin(ctx, since, st.readFirst); err != nil {
		return s.notBegun(ctx, q, err)
	}
	if !q.projector.Definition().View.Same(q.definition) { // a promotion came between the check and the registration
		return s.notBegun(ctx, q, live.ErrInterrupted)
	}
	return nil
}

// readFirst implements live.Read.
func (st *liveStream) readFirst(ctx context.Context, after mirror.Progress, add func(live.Document) error) error {
	return st.query.read(ctx, st.routes.offsetOf(after), add)
}

// offsetOf returns the offset that a read after a watermark must reflect.
func (s *liveRoutes) offsetOf(after mirror.Progress) event.Offset {
	if after.Offset == 0 { // the offset is unknown, so require all writes
		return s.journal.Head().Offset
	}
	return after.Offset
}

// notBegun returns the Problem for a live query whose first result could not be read.
func (s *liveRoutes) notBegun(ctx context.Context, q *liveQuery, err error) error {
	if ctx.Err() == nil || !errors.Is(err, context.DeadlineExceeded) {
		if errors.Is(err, live.ErrOrder) {
			return route.NewProblem(route.CodeInvalidRequest, "%v; sort by other fields, or exclude these documents with filter=", err)
		}
		if _, p := s.hubEnd(q, err); p != nil {
			return p
		}
		return sinkProblem(ctx, s.log, q.reader.view, q.projector, err)
	}
	return route.NewProblem(route.CodeTimeout, "the first result of view %s was not read in time: the view is behind, or its sink is slow", q.view).
		RetryAfter(time.Second)
}

// hubEnd returns the reason and the problem for an error of package live, and nil for any other error.
func (s *liveRoutes) hubEnd(q *liveQuery, err error) (reason string, _ *route.Problem) {
	unavailable := func(code route.Code, why error) *route.Problem {
		return route.NewProblem(code, "%v", why).RetryAfter(time.Second)
	}
	switch {
	case errors.Is(err, live.ErrTooLarge):
		return endTooLarge, route.NewProblem(route.CodeResultTooLarge, "%v; narrow it with a lookup or filter=, or follow its first documents with sort= and limit=", live.ErrTooLarge)
	case errors.Is(err, live.ErrTooBroad):
		return endOverload, route.NewProblem(route.CodeLiveQueryTooBroad, "%v; add a condition such as status:paid", live.ErrTooBroad).RetryAfter(retrySpread)
	case errors.Is(err, live.ErrBacklog):
		return endSlow, unavailable(route.CodeUnavailable, err)
	case errors.Is(err, live.ErrMemory):
		return endMemory, unavailable(route.CodeOverloaded, fmt.Errorf("%w; see http.live_memory", err))
	case errors.Is(err, live.ErrOverrun), errors.Is(err, live.ErrTooMany):
		return endOverload, unavailable(route.CodeOverloaded, err)
	case errors.Is(err, live.ErrInterrupted):
		s.log.Debug("live query interrupted", "view", q.view, "error", err) // it may name hosts
		return endView, unavailable(route.CodeUnavailable, fmt.Errorf("view %s cannot be followed now; see: lanternist status", q.view))
	case errors.Is(err, live.ErrClosed):
		return endStopping, unavailable(route.CodeUnavailable, route.ErrEnding)
	}
	return endError, nil
}
