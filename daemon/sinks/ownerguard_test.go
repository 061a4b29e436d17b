package sinks

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
)

// listedStore answers Generations with one live generation of a deployment, or with an error.
type listedStore struct {
	sink.Store
	deployment string
	err        error
	asked      int
}

func (s *listedStore) Generations(context.Context) ([]sink.Info, error) {
	s.asked++
	return []sink.Info{{Number: 1, Live: true, Deployment: s.deployment}}, s.err
}

func TestOwnerGuard(t *testing.T) {
	store, down := &listedStore{}, errors.New("the sink is down")
	guard := &ownerGuard{store: store, owned: func(live sink.Info) error {
		return projectors.Owned(live, "t", Cache, []string{"ours"})
	}}
	for _, step := range []struct {
		name, deployment string
		err, want        error
		expired, asks    bool
		left             bool
	}{
		{name: "the owner is unknown", err: down, want: down, asks: true},
		{name: "another deployment", deployment: "theirs", want: projectors.ErrForeign, asks: true},
		{name: "taken over", deployment: "ours", asks: true},
		{name: "the answer is remembered", deployment: "ours"},
		{name: "the renewal fails", err: down, expired: true, asks: true},
		{name: "the next reader does not repeat it", err: down},
		{name: "the renewing reader leaves", err: context.Canceled, expired: true, left: true, want: context.Canceled, asks: true},
		{name: "taken back", deployment: "theirs", want: projectors.ErrForeign, asks: true},
		{name: "still theirs", deployment: "theirs", want: projectors.ErrForeign, asks: true},
	} {
		store.deployment, store.err, store.asked = step.deployment, step.err, 0
		if step.expired {
			guard.confirmed.Store(new(time.Now().Add(-ownerTrusted)))
		}
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		if step.left {
			leave()
		}
		if err := guard.admit(ctx); !errors.Is(err, step.want) || (store.asked > 0) != step.asks {
			t.Errorf("%s: %v after %d questions, want %v", step.name, err, store.asked, step.want)
		}
	}
}
