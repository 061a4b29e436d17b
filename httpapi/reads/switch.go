package reads

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
)

// asOneVersion runs a read so that a restricted caller's principal, claims, rules and documents all come from one
// version of the files. If access changes, it authenticates and reads again. During a switch, it first waits for the
// promotions. If the read then fails, it waits for the end of the switch.
func asOneVersion[T any](ctx context.Context, s *Views, wait string, read func(context.Context) (*T, error)) (*T, error) {
	admitted, restricted := ctx.Value(route.AdmissionKey{}).(route.Admission)
	if !restricted {
		return read(ctx)
	}
	began := time.Now()
	for range regrantsMax {
		s.awaitPromotions(ctx, began, wait)
		out, err := read(ctx)
		if !s.mustRepeat(ctx, admitted.Changed, err, began, wait) {
			return out, err
		}
		admitted.Changed = s.cfg.AccessChanged()
		p, err := s.cfg.Authenticate(ctx, admitted.Credential)
		if err != nil {
			return nil, s.cfg.Unauthenticated(err)
		}
		ctx = access.NewContext(ctx, p)
	}
	return nil, claimsUnavailable()
}

// mustRepeat reports whether access has changed since a read began. After a failure that a switch may have caused, it
// first waits for the switch to end.
func (s *Views) mustRepeat(ctx context.Context, changed <-chan struct{}, failure error, began time.Time, wait string) bool {
	authority, _ := s.cfg.Access.(*access.Authority)
	p, failed := errors.AsType[*route.Problem](failure)
	// The end of a switch closes changed. Checking IsSwitching before changed therefore misses no switch.
	if failed && authority != nil && authority.IsSwitching() && (p.Status == http.StatusServiceUnavailable || p.Code == route.CodeViewNotFound.Name) {
		ctx, cancel := context.WithDeadline(ctx, began.Add(s.switchPatience(wait)))
		defer cancel()
		select {
		case <-changed:
		case <-ctx.Done():
			if p.Code == route.CodeViewNotFound.Name {
				*p = *claimsUnavailable() // the view may be about to appear
			}
		}
	}
	return isClosed(changed)
}

// awaitPromotions blocks while a switch has applied its rules but not promoted all its views, up to switchPatience.
func (s *Views) awaitPromotions(ctx context.Context, began time.Time, wait string) {
	authority, _ := s.cfg.Access.(*access.Authority)
	if authority == nil || !authority.IsSwitching() {
		return
	}
	ctx, cancel := context.WithDeadline(ctx, began.Add(s.switchPatience(wait)))
	defer cancel()
	select {
	case <-authority.Promoted():
	case <-ctx.Done(): // the rules still refuse documents that they do not fit
	}
}

// switchPatience returns how long a read waits for a switch. wait is the read's parameter, and may be "".
func (s *Views) switchPatience(wait string) time.Duration {
	if limit, err := s.cfg.ReadWait(wait); wait != "" && err == nil {
		return limit
	}
	return reopenPatience
}
