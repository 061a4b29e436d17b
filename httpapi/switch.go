package httpapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/lanternist/lanternist/internal/access"
	"github.com/lanternist/lanternist/internal/base/delay"
)

// admission is how a restricted caller was authenticated.
type admission struct {
	credential string
	changed    <-chan struct{} // Config.accessChanged from before that
}

type admissionKey struct{}

// asOneVersion runs a read so that a restricted caller's principal, claims, rules and documents are those of one version
// of the files. It authenticates and reads again after a change of access. A read that fails while views are being
// switched waits for the end of that, for at most a wait.
func asOneVersion[T any](ctx context.Context, s *servedViews, wait string, read func(context.Context) (*T, error)) (*T, error) {
	admitted, restricted := ctx.Value(admissionKey{}).(admission)
	if !restricted {
		return read(ctx)
	}
	began := time.Now()
	for range regrantsMax {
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
		limit, err := s.cfg.waitTime(wait)
		if wait == "" || err != nil {
			limit = reopenPatience
		}
		ctx, cancel := context.WithDeadline(ctx, began.Add(limit))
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

// expecter is a Confirmer that knows the views whose files wait for a migration.
type expecter interface {
	// Expects reports whether a view that is not served yet is about to be. It first looks for migrations.
	Expects(ctx context.Context, view string) bool
}

// awaitView lets a request with a token wait for a new view whose migration has run. Its error is a Problem.
func (s *servedViews) awaitView(ctx context.Context, name string, f Freshness) error {
	if f.After == "" || s.wait == nil || s.get(name) != nil {
		return nil
	}
	confirmer, ok := s.wait.confirmer.(expecter)
	wait, err := s.cfg.waitTime(f.Wait)
	if !ok || err != nil {
		return nil // the read reports a missing view first
	}
	ctx, cancel := context.WithTimeout(ctx, max(wait, confirmGrace))
	defer cancel()
	for confirmer.Expects(ctx, name) && s.get(name) == nil {
		if delay.For(ctx, repeatPauseMax) != nil {
			return problem(codeTokenNotReached, "the view has not reached the position in time").retryAfter(time.Second)
		}
	}
	return nil
}
