package reads

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// movingProjector is a projector of another node whose state a test sets.
type movingProjector struct {
	Projector
	live     *views.Definition
	current  time.Time
	replaced error
}

func (p *movingProjector) Reachable() ([]projectors.Reachable, bool) {
	return []projectors.Reachable{{Declared: p.live}}, p.live != nil
}
func (p *movingProjector) Reported() Position              { return Position{Current: p.current} }
func (p *movingProjector) StillLive(context.Context) error { return p.replaced }

// pausedAtEnd is a projector that was paused at the end of the log.
type pausedAtEnd struct {
	Projector
	since time.Time
}

func (p pausedAtEnd) PausedSince() time.Time { return p.since }
func (p pausedAtEnd) Status() projectors.Status {
	return projectors.Status{State: projectors.StatePaused}
}
func (p pausedAtEnd) Watermark() (mirror.Progress, <-chan struct{}) {
	return mirror.Progress{LSN: 100}, nil
}

func TestPauseAgesAViewOfAQuietSource(t *testing.T) {
	w := newRuledWorld(t, inMemory, nil)
	served := &Views{log: w.server.log, elsewhere: w.server.views.Get, clock: &sourceClock{}, cfg: &route.Config{
		Policy: w.server.cfg.PolicyOf, MaxStaleness: func() time.Duration { return time.Hour },
	}}
	served.clock.add(logMark{end: 100, at: time.Now()})
	r, err := served.open(access.NewContext(t.Context(), ticketUsers["member"]), "tickets")
	must(t, err)
	must(t, r.checkAge(t.Context(), pausedAtEnd{}))
	must(t, r.checkAge(t.Context(), pausedAtEnd{since: time.Now()}))
	if r.checkAge(t.Context(), pausedAtEnd{since: time.Now().Add(-2 * time.Hour)}) == nil {
		t.Error("a view that has been paused for longer than the bound is read")
	}
}

func TestGuardedReads(t *testing.T) {
	w := newRuledWorld(t, inMemory, nil)
	own := w.view.Declared()
	others, err := views.Parse("other.yaml", []byte("view: tickets\nfrom: tickets\nfields: {tenant: {column: owner}}\ncache: {}\n"))
	must(t, err)
	policy := rules.NewPolicy(own, nil)
	served := &Views{log: w.server.log, elsewhere: w.server.views.Get, cfg: &route.Config{
		Policy: func(string) *rules.Policy { return policy }, MaxStaleness: func() time.Duration { return time.Hour },
	}}
	r, err := served.open(access.NewContext(t.Context(), ticketUsers["member"]), "tickets")
	must(t, err)
	healthy := movingProjector{live: own, current: time.Now()}
	for name, c := range map[string]struct {
		before, after movingProjector
		want          string
	}{
		"healthy":            {healthy, healthy, ""},
		"promoted meanwhile": {healthy, movingProjector{live: others[0]}, reasonMisfit},
		"promoted elsewhere": {healthy, movingProjector{live: own, replaced: route.NewProblem(route.CodeUnavailable, "moved")}, "cannot be read"},
		"replaced meanwhile": {movingProjector{live: others[0], current: time.Now()}, healthy, reasonMisfit},
		"sink not asked":     {movingProjector{current: time.Now()}, healthy, reasonUnknown},
		"holder never heard": {movingProjector{live: own}, healthy, reasonStale},
		"holder long silent": {movingProjector{live: own, current: time.Now().Add(-2 * time.Hour)}, healthy, reasonStale},
	} {
		p := c.before
		got, err := readGuarded(t.Context(), r, &p, func() (bool, error) {
			p = c.after
			return true, nil
		})
		refusal, refused := errors.AsType[*route.Problem](r.conceal(err))
		if got != (c.want == "") || refused == got || refused && !strings.Contains(refusal.Detail, c.want) {
			t.Errorf("%s: got %v and %v, want %q", name, got, err, c.want)
		}
	}
}
