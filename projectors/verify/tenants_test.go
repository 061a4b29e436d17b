package verify

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
)

type pausedTenant struct{ *shelf }

func (pausedTenant) Stale() sink.Stale {
	return sink.Stale{Branches: []string{"acme"}, Paused: map[string]string{"acme": "no key"}}
}

func (pausedTenant) Watermark() (mirror.Progress, <-chan struct{}) { return mirror.Progress{}, nil }

func TestVerifyOfAPausedTenantReportsWhy(t *testing.T) {
	c, s := world(t)
	c.Sinks[0].Projector = pausedTenant{s}
	_, err := Run(t.Context(), c, Options{}, nil)
	if want := "tenant acme of projector orders.shelf is paused: no key"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}
