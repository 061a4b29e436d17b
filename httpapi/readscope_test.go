package httpapi

import (
	"testing"

	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/projectors"
)

type withStale struct {
	Projector
	tenants []string
}

func (p withStale) Stale() projectors.Stale { return projectors.Stale{Branches: p.tenants} }

func TestStaleDocumentsHoldAReachedToken(t *testing.T) {
	for _, c := range []struct {
		stale, read []string
		want        bool
	}{
		{want: true},
		{stale: []string{""}}, // a view without tenants
		{stale: []string{"a"}},
		{stale: []string{"a"}, read: []string{"a"}},
		{stale: []string{"a"}, read: []string{"b"}, want: true},
	} {
		g := goal{lsn: 1, scope: readScope{tenants: c.read}, projector: withStale{tenants: c.stale}}
		if got := g.reached(mirror.Progress{LSN: 2}); got != c.want {
			t.Errorf("reading %q while %q are stale: reached is %t", c.read, c.stale, got)
		}
	}
}
