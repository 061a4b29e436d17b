package httpapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/lanternist/lanternist/internal/access"
)

// admission is how a restricted caller was authenticated.
type admission struct {
	credential string
	changed    <-chan struct{} // Config.accessChanged from before that
}

type admissionKey struct{}

// asOneVersion runs a read so that a restricted caller's principal, claims, rules and documents are those of one version
// of the files. It authenticates and reads again after a change of access. During a switch, it waits for the
// promotions, and after a failure for the end.
func asOneVersion[T any](ctx context.Context, s *servedViews, wait string, read func(context.Context) (*T, error)) (*T, error) {
	admitted, restricted := ctx.Value(admissionKey{}).(admission)
	if !restricted {
		return read(ctx)
	}
	began := time.Now()
	for range regrantsMax {
		s.awaitPromotions(ctx, began, wait)
		out, err := read(ctx)
		if !s.mustRepeat(ctx, admitted.changed, err, began, wait) {
			return out, err
		}
		admitted.changed = s.cfg.accessChanged()
		p, err := s.cfg.authenticate(ctx, admitted.credential)
		if err != nil {
			return nil, s.cfg.unauthenticated(err)
		}
		ctx = access.NewContext(ctx, p)
	}
	return nil, claimsUnavailable()
}

// mustRepeat reports whether access has changed since a read began. After a failure that a switch may have caused, it
// waits for that.
func (s *servedViews) mustRepeat(ctx context.Context, changed <-chan struct{}, failure error, began time.Time, wait string) bool {
	authority, _ := s.cfg.Access.(*access.Authority)
	p, failed := errors.AsType[*Problem](failure)
	// The end of a switch closes the channel, so this order misses none.
	if failed && authority != nil && authority.IsSwitching() && (p.Status == http.StatusServiceUnavailable || p.Code == codeViewNotFound.name) {
		ctx, cancel := context.WithDeadline(ctx, began.Add(s.switchPatience(wait)))
		defer cancel()
		select {
		case <-changed:
		case <-ctx.Done():
			if p.Code == codeViewNotFound.name {
				*p = *claimsUnavailable() // the view may be about to appear
			}
		}
	}
	return isClosed(changed)
}

// awaitPromotions waits while the rules of a switch are in force and not all of its documents, for at most a wait.
func (s *servedViews) awaitPromotions(ctx context.Context, began time.Time, wait string) {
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

// switchPatience returns how long a read with a wait, which may be "", waits for a switch.
func (s *servedViews) switchPatience(wait string) time.Duration {
	if limit, err := s.cfg.waitTime(wait); wait != "" && err == nil {
		return limit
	}
	return reopenPatience
}
