package projectors

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/views"
)

const (
	// readyPoll is how often suspended tenants are checked. A load can end without a change of the mirror's progress.
	readyPoll = 50 * time.Millisecond
	// comparePause is the time after which a comparison is repeated if rows did not fit the view.
	comparePause = time.Second
)

// resumeReady resumes the suspended tenants whose tables are ready, and compares them in the background. It runs
// between rounds. The channel fires when it should be called again; it may be nil.
func (u *updater) resumeReady(ctx context.Context) <-chan time.Time {
	s := &u.stale
	if s.running != nil && len(s.valid()) == 0 {
		s.stopComparing()
	}
	if len(s.tenants) == 0 || s.running != nil {
		return nil
	}
	ready, paused, waiting := map[string]*staleTenant{}, u.set.pauses.ofBranches(), false
	for name, t := range s.tenants {
		branch := u.def.View.Tenant(name)
		if _, ok := paused[name]; ok && branch != nil {
			continue
		}
		if waiting = true; u.isReady(t, branch) {
			t.resumed, ready[name] = true, t
		}
	}
	switch {
	case len(ready) > 0:
		u.publishStale()
		u.startComparing(ctx, ready)
	case waiting:
		return time.After(readyPoll)
	}
	return nil
}

// isReady reports whether a stale tenant can be compared. branch is nil if the tenant was removed. The updater must
// first pass the events from before the tables were ready, because they may not fit the branch. It must also reach
// firstHead, because after a crash the sink may have later versions than the mirror.
func (u *updater) isReady(t *staleTenant, branch *views.View) bool {
	if branch != nil && (!u.set.hasRows(branch) || u.set.doubted(branch, u.position) != nil) {
		t.readyAt = nil
		return false
	}
	if t.readyAt == nil {
		t.readyAt = new(max(u.set.mirror.Position(), *u.set.firstHead.Load()))
	}
	return u.position >= *t.readyAt && !time.Now().Before(u.stale.retryAt)
}

func (u *updater) startComparing(ctx context.Context, tenants map[string]*staleTenant) {
	c := &comparison{set: u.set, view: u.def.View, generation: u.generation, tenants: tenants}
	ctx, c.cancel = context.WithCancel(ctx)
	result := make(chan error, 1)
	u.stale.running, u.stale.compared = c, result
	go func() {
		defer c.cancel()
		result <- c.run(ctx)
	}()
}

// valid returns the tenants of the running comparison that were not suspended again since it began.
func (s *staleTenants) valid() (names []string) {
	for name, t := range s.running.tenants {
		if s.tenants[name] == t {
			names = append(names, name)
		}
	}
	return names
}

// stopComparing cancels the comparison, if one runs, and waits for its end.
func (s *staleTenants) stopComparing() {
	if s.running != nil {
		s.running.cancel()
		<-s.compared //nolint:errcheck // its tenants stay stale, and are compared again
		s.running, s.compared = nil, nil
	}
}

// finishComparing takes the result of the comparison. It returns an error if the updater cannot continue.
func (u *updater) finishComparing(err error) error {
	u.suspendUnready() // a load may have begun before the comparison's snapshot
	s := &u.stale
	c, valid := s.running, s.valid()
	s.running, s.compared = nil, nil
	switch {
	case err == nil:
		for _, name := range valid {
			delete(s.tenants, name)
		}
		if u.vectors != nil { // the vector passes have skipped these tenants
			defer u.set.vectors.fallBehind()
			defer u.vectors.marked.Store(true)
		}
		u.set.log.Info("documents compared", "generation", u.info.Number, "tenants", len(valid), "different", c.different)
	case len(valid) < len(c.tenants), errors.Is(err, errPaused), errors.Is(err, errStalled), errors.Is(err, views.ErrMisfit):
		for _, name := range valid {
			s.suspend(name)
		}
		s.retryAt = time.Now().Add(comparePause)
		u.set.log.Warn("comparison interrupted, retrying", "generation", u.info.Number, "reason", err)
	default:
		return fmt.Errorf("compare documents: %w", err)
	}
	u.publishStale()
	return nil
}
