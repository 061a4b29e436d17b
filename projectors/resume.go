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
func (f *follower) resumeReady(ctx context.Context) <-chan time.Time {
	s := &f.stale
	if s.running != nil && len(s.valid()) == 0 {
		s.stopComparing()
	}
	if len(s.tenants) == 0 || s.running != nil {
		return nil
	}
	ready, paused, waiting := map[string]*staleTenant{}, f.set.pauses.ofBranches(), false
	for name, t := range s.tenants {
		branch := f.def.View.Tenant(name)
		if _, ok := paused[name]; ok && branch != nil {
			continue
		}
		if waiting = true; f.isReady(t, branch) {
			t.resumed, ready[name] = true, t
		}
	}
	switch {
	case len(ready) > 0:
		f.publishStale()
		f.startComparing(ctx, ready)
	case waiting:
		return time.After(readyPoll)
	}
	return nil
}

// isReady reports whether a stale tenant can be compared. branch is nil if it was removed. Events from before its
// tables were ready may not fit the branch. After a crash, the sink may also have later versions than the mirror.
func (f *follower) isReady(t *staleTenant, branch *views.View) bool {
	if branch != nil && (!f.set.hasRows(branch) || f.set.doubted(branch, f.position) != nil) {
		t.readyAt = nil
		return false
	}
	if t.readyAt == nil {
		t.readyAt = new(max(f.set.mirror.Position(), *f.set.firstHead.Load()))
	}
	return f.position >= *t.readyAt && !time.Now().Before(f.stale.retryAt)
}

func (f *follower) startComparing(ctx context.Context, tenants map[string]*staleTenant) {
	c := &comparison{set: f.set, view: f.def.View, generation: f.generation, tenants: tenants}
	ctx, c.cancel = context.WithCancel(ctx)
	result := make(chan error, 1)
	f.stale.running, f.stale.compared = c, result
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

// finishComparing takes the result of the comparison. It returns an error if the follower cannot continue.
func (f *follower) finishComparing(err error) error {
	f.suspendUnready() // a load may have begun before the comparison's snapshot
	s := &f.stale
	c, valid := s.running, s.valid()
	s.running, s.compared = nil, nil
	switch {
	case err == nil:
		for _, name := range valid {
			delete(s.tenants, name)
		}
		if f.vectors != nil { // passes have left out these tenants
			defer f.set.vectors.fallBehind()
			defer f.vectors.marked.Store(true)
		}
		f.set.log.Info("documents compared", "generation", f.info.Number, "tenants", len(valid), "different", c.different)
	case len(valid) < len(c.tenants), errors.Is(err, errPaused), errors.Is(err, errStalled), errors.Is(err, views.ErrMisfit):
		for _, name := range valid {
			s.suspend(name)
		}
		s.retryAt = time.Now().Add(comparePause)
		f.set.log.Warn("comparison interrupted, retrying", "generation", f.info.Number, "reason", err)
	default:
		return fmt.Errorf("compare documents: %w", err)
	}
	f.publishStale()
	return nil
}
