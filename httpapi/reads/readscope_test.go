package reads

import (
	"testing"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
)

type withStale struct {
	Projector
	tenants []string
}

func (p withStale) Stale() sink.Stale { return sink.Stale{Branches: p.tenants} }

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
		if got := g.check(fixedMark{LSN: 2}).lack == lacksNothing; got != c.want {
			t.Errorf("reading %q while %q are stale: reached is %t", c.read, c.stale, got)
		}
	}
}

type fixedMark mirror.Progress

func (m fixedMark) Watermark() (mirror.Progress, <-chan struct{}) { return mirror.Progress(m), nil }

func TestWhatAGoalNeeds(t *testing.T) {
	for _, c := range []struct {
		goal goal
		want lack
	}{
		{goal{lsn: 5, offset: 5}, lacksNothing},
		{goal{lsn: 6, offset: 6}, lacksPosition},
		{goal{lsn: 5, offset: 6}, lacksVersion},
		{goal{confirmed: wire.Confirmation{Floor: mirror.Progress{LSN: 6}}}, lacksPosition},
		{goal{confirmed: wire.Confirmation{Floor: mirror.Progress{Offset: 6}}}, lacksPosition},
		{goal{lsn: 6, projector: withStale{tenants: []string{"a"}}}, lacksTenant},
		{goal{projector: withStale{tenants: []string{""}}}, lacksPosition},
	} {
		if got := c.goal.check(fixedMark{LSN: 5, Offset: 5}).lack; got != c.want {
			t.Errorf("%+v needs %d, want %d", c.goal, got, c.want)
		}
	}
}
