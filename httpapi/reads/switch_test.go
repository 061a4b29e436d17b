package reads

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
)

// switching has the API's access to keys, and the context of an end user's request.
type switching struct {
	*access.Authority
	views *Views
	ctx   context.Context
}

const switchingKey = access.KeyPrefix + "user"

func newSwitching(t *testing.T) *switching {
	s := &switching{Authority: access.NewAuthority()}
	s.views = &Views{cfg: &route.Config{Access: s.Authority, MaxWait: time.Hour}}
	first := s.give("old")
	s.ctx = context.WithValue(access.NewContext(t.Context(), first), route.AdmissionKey{}, route.Admission{Credential: switchingKey, Changed: s.Changed()})
	return s
}

// give makes the key that of a principal with a name.
func (s *switching) give(name string) *access.Principal {
	p := &access.Principal{Name: name, Claims: map[string]any{}}
	s.Replace([]access.Key{{Hashes: []access.Hash{access.HashOf(switchingKey)}, Principal: p}}, nil)
	return p
}

func TestReadIsRepeatedWithNewPrincipal(t *testing.T) {
	s := newSwitching(t)
	got, err := asOneVersion(s.ctx, s.views, "", func(ctx context.Context) (*string, error) {
		name := access.FromContext(ctx).Name
		if name == "old" {
			s.Together(func() { s.give("new") })
		}
		return &name, nil
	})
	if err != nil || *got != "new" {
		t.Errorf("got %v, %v", got, err)
	}
}

func promotedAlready() <-chan struct{} {
	promoted := make(chan struct{})
	close(promoted)
	return promoted
}

// In the middle of a switch, the new rules would meet old documents.
func TestReadWaitsForPromotions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, promoted := newSwitching(t), make(chan struct{})
		defer s.BeginSwitch(promoted)()
		go func() {
			synctest.Wait()
			close(promoted)
		}()
		got, err := asOneVersion(s.ctx, s.views, "30m", func(context.Context) (*bool, error) { return new(isClosed(promoted)), nil })
		if err != nil || !*got {
			t.Errorf("read before the promotions: %v", err)
		}
	})
}

func TestFailedReadWaitsForSwitch(t *testing.T) {
	s := newSwitching(t)
	end, reads := s.BeginSwitch(promotedAlready()), 0
	_, err := asOneVersion(s.ctx, s.views, "30m", func(context.Context) (*string, error) {
		if reads++; reads > 1 {
			return new("document"), nil
		}
		go end()
		return nil, claimsUnavailable()
	})
	if err != nil {
		t.Error(err)
	}
}

// A view that is about to appear must not look missing.
func TestSwitchThatOutlastsTheWait(t *testing.T) {
	s := newSwitching(t)
	defer s.BeginSwitch(nil)()
	for refusal, want := range map[*route.Problem]int{route.NewProblem(route.CodeViewNotFound, ""): http.StatusServiceUnavailable, route.NewProblem(route.CodeNotFound, ""): http.StatusNotFound} {
		_, err := asOneVersion(s.ctx, s.views, "0s", func(context.Context) (*string, error) { return nil, refusal })
		if p, ok := errors.AsType[*route.Problem](err); !ok || p.Status != want {
			t.Errorf("got %v, want the status %d", err, want)
		}
	}
}
