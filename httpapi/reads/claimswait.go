package reads

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
)

// awaitClaims waits until the claims of a principal, which may be nil, reflect a token and an offset. It runs before
// the rules are applied, because older claims may not grant the view. Its error is a Problem.
func (s *Views) awaitClaims(ctx context.Context, p *access.Principal, f Freshness, least event.Offset) error {
	if !s.hasViewClaims(p) || f.After == "" && least == 0 {
		return nil
	}
	wait, err := s.cfg.ReadWait(f.Wait)
	if err != nil {
		return err
	}
	waiting, drained := route.UntilDrained(ctx, s.ending)
	defer drained()
	waiting, cancel := context.WithTimeout(waiting, wait)
	defer cancel()
	want := goal{offset: least}
	if err := s.wait.addToken(waiting, nil, f.After, &want); err != nil {
		return err
	}
	if err = s.confirmClaims(waiting, p, &want); err == nil {
		_, err = s.wait.await(waiting, mirrored{s.mirror}, want)
	}
	if _, isProblem := errors.AsType[*route.Problem](err); err == nil || isProblem {
		return err
	}
	refused := s.wait.refusal(waiting, projectors.Status{}, err)
	if refused == nil {
		refused = route.NewProblem(route.CodeTokenNotReached, "the caller's claims have not reached the position in time")
	}
	if refused.Reached = s.cfg.TokenAt(s.mirroredLSN()); want.lsn > 0 {
		refused.Wanted = s.cfg.TokenAt(want.lsn)
	}
	return refused.RetryAfter(time.Second)
}

func (s *Views) hasViewClaims(p *access.Principal) bool {
	return p != nil && p.ClaimsFrom != nil && s.claims != nil
}

// awaitClaims is Views.awaitClaims for a live query. No other limit counts such a request, so it takes one of the
// caller's places while it waits.
func (s *liveRoutes) awaitClaims(ctx context.Context, f Freshness) error {
	p := access.FromContext(ctx)
	if !s.views.hasViewClaims(p) || f.After == "" {
		return nil
	}
	leave, refusal := s.places.enter(p)
	if refusal != nil {
		return refusal
	}
	defer leave()
	return s.views.awaitClaims(ctx, p, f, 0)
}

// confirmClaims is waiter.confirm for the view of a principal's claims. Each attempt uses the view's present definition.
func (s *Views) confirmClaims(ctx context.Context, p *access.Principal, want *goal) error {
	w := s.wait
	if w.confirmer == nil {
		return nil
	}
	q, err := w.confirmRequest(ctx, want)
	if err != nil {
		return err
	}
	if err := s.describeClaims(ctx, p, &q); err != nil {
		return err
	}
	return w.awaitConfirmation(ctx, q, want, func(q *wire.ConfirmRequest) error { return s.describeClaims(ctx, p, q) })
}

// describeClaims sets the view and the tenant of a principal's claims in q. Its error is a Problem.
func (s *Views) describeClaims(ctx context.Context, p *access.Principal, q *wire.ConfirmRequest) error {
	source, err := s.claims.Source(ctx, p.ClaimsFrom.View)
	if err != nil {
		return s.refuseClaims(ctx, p, err)
	}
	q.Projector, q.Composes = source.Projector, source.Version
	q.Tenants = []string{source.View.TenantOf(rules.ClaimsDocumentID(source.View, p))}
	if slices.Contains(source.Withheld, q.Tenants[0]) {
		return s.refuseClaims(ctx, p, fmt.Errorf("tenant %s is paused or gone", q.Tenants[0]))
	}
	return nil
}
