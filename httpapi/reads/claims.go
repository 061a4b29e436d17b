package reads

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
)

// claimsBasis is the document that a caller's claims are from. The zero value stands for claims that never change.
type claimsBasis struct {
	views    *Views
	document *rules.ClaimsDocument
}

// changed returns a channel that is closed when the claims may have changed.
func (b claimsBasis) changed() <-chan struct{} {
	if b.document == nil {
		return nil
	}
	return b.document.Changed()
}

// outdated reports whether the claims must be read again. If not, they are valid for all documents that this node's
// views wrote before the call.
func (b claimsBasis) outdated(ctx context.Context) bool {
	return b.document != nil && (b.isStale(ctx) || !b.document.IsCurrent(ctx))
}

// isStale reports whether the mirror is older than access.max_staleness.
func (b claimsBasis) isStale(ctx context.Context) bool {
	bound := maxStaleness(b.views.cfg)
	return bound != 0 && !b.views.clock.within(ctx, bound, b.views.mirroredLSN)
}

func (s *Views) mirroredLSN() pglogrepl.LSN {
	progress, _ := s.mirror.Progress()
	return progress.LSN
}

// claimsPatience is how long a read waits for a view that is behind the caller's claims.
const claimsPatience = 2 * time.Second

var errStaleClaims = errors.New("its rows are not known to be newer than access.max_staleness")

// claimsOf returns the claims that rules read from the variable user. Its error is a Problem.
func (s *Views) claimsOf(ctx context.Context, p *access.Principal) (map[string]any, claimsBasis, error) {
	switch {
	case p.ClaimsFrom == nil:
		return p.Claims, claimsBasis{}, nil
	case s.claims == nil: // a reader of the sinks has no mirror, so its node asks the view's holder
		return nil, claimsBasis{}, claimsUnavailable()
	}
	document, err := s.claims.Get(ctx, p)
	if err != nil {
		return nil, claimsBasis{}, s.refuseClaims(ctx, p, err)
	}
	basis := claimsBasis{s, document}
	if basis.isStale(ctx) {
		return nil, claimsBasis{}, s.refuseClaims(ctx, p, errStaleClaims)
	}
	claims, err := p.ClaimsFrom.Merge(p.Claims, document.Body())
	if err != nil {
		return nil, claimsBasis{}, s.refuseClaims(ctx, p, err)
	}
	return claims, basis, nil
}

// claimsUnavailable names neither the view nor the reason, because the caller may have no rule for that view.
func claimsUnavailable() *route.Problem {
	return route.NewProblem(route.CodeViewWithheld, "the caller's claims cannot be read now").RetryAfter(time.Second)
}

// refuseClaims logs why a principal has no claims, and returns its Problem.
func (s *Views) refuseClaims(ctx context.Context, p *access.Principal, why error) *route.Problem {
	view, kind := p.ClaimsFrom.View, why
	if errors.Is(why, rules.ErrClaimsDocument) { // its text differs for each caller
		kind = rules.ErrClaimsDocument
	}
	if ctx.Err() == nil && s.isWarningDue(view, kind.Error()) {
		s.log.Warn("callers refused until their claims can be read from the view", "view", view, "why", why.Error())
	}
	return claimsUnavailable()
}

// grantChanged reports whether the caller's claims have changed since the reader was opened, and now grant something else.
// Its error is a Problem.
func (r *viewReader) grantChanged(ctx context.Context) (bool, error) {
	if !r.basis.outdated(ctx) {
		return false, nil
	}
	now, _, err := r.views.decide(ctx, access.FromContext(ctx), r.view)
	if err != nil {
		return false, err
	}
	return now.grant == nil || now.grant.Digest() != r.grant.Digest() || now.grant.Rule() != r.grant.Rule(), nil
}

// claimsOffset returns the offset that documents must reflect before they are compared with the caller's claims, or 0.
func (r *viewReader) claimsOffset() event.Offset {
	if r.basis.document == nil || len(r.grant.Conditions()) == 0 || r.view.Frozen() != nil {
		return 0
	}
	return r.basis.document.Updated()
}

// reachClaims waits until a projector has reached claimsOffset. Its error is a Problem.
func (r *viewReader) reachClaims(ctx context.Context, p Projector) error {
	want := goal{offset: r.claimsOffset()}
	if want.offset == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, claimsPatience)
	defer cancel()
	if _, err := r.views.wait.await(ctx, p, want); err != nil {
		return r.unavailable(reasonBehind)
	}
	return nil
}
