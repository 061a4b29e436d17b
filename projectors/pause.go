package projectors

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/broadcast"
)

// errPaused ends a round of a live updater that must not continue.
var errPaused = errors.New("projector is paused")

// pauses has the reasons why a runner is paused.
type pauses struct {
	mu      sync.Mutex
	reasons []string
	hint    string
	since   time.Time        // zero without reasons
	changed broadcast.Signal // notified when the reasons change

	branches      map[string]string // reasons by tenant; replaced, and never changed
	branchesSince time.Time         // since when a tenant is paused
}

// Pause makes the runner write nothing and stop following the journal until Resume. A round that has already taken its
// snapshot may still finish, and parked documents are still withdrawn. The live generation keeps its other documents,
// its position and its watermark. It keeps its claim on the journal until the journal is full.
//
// Rebuild, Redefine and Rollback still work. Pause returns at once, and may be called again with other reasons. hint
// is what a person can do, for Status; it may be empty.
func (r *Runner) Pause(reasons []string, hint string) {
	p := r.projector
	p.watermark.current() // advances a resting updater past what was committed before the pause
	p.pauses.set(p.log, slices.Clone(reasons), hint)
	if len(reasons) > 0 {
		p.observers.end(errPaused)
	}
}

// Resume ends a pause. The runner continues where it was.
func (r *Runner) Resume() { r.projector.pauses.set(r.projector.log, nil, "") }

// PauseBranches is Pause for single tenants; reasons has the reason for each. It replaces the tenants of the last call,
// and needs Config.InPlace. Their documents stay, and the watermark moves on without them. They are Stale until they
// have resumed and were compared with the sink. A build leaves them out only if readers have no documents of the view.
func (r *Runner) PauseBranches(reasons map[string]string) {
	p := &r.projector.pauses
	p.mu.Lock()
	defer p.mu.Unlock()
	if maps.Equal(p.branches, reasons) {
		return
	}
	for name, why := range reasons {
		if p.branches[name] != why {
			r.projector.log.Warn("tenant paused", "tenant", name, "because", why)
		}
	}
	if len(p.branches) == 0 {
		p.branchesSince = time.Now()
	}
	p.branches = maps.Clone(reasons)
	p.changed.Notify()
	r.projector.watermark.wake()
}

// ofBranches returns the reasons of the paused tenants.
func (p *pauses) ofBranches() map[string]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.branches
}

// Paused returns why the runner is paused; nothing if it is not.
func (r *Runner) Paused() []string {
	return r.projector.paused()
}

// PausedSince returns when the present pause began, or the zero time.
func (r *Runner) PausedSince() time.Time {
	r.projector.pauses.mu.Lock()
	defer r.projector.pauses.mu.Unlock()
	return r.projector.pauses.since
}

func (p *projector) paused() []string {
	reasons, _ := p.pauses.get()
	return reasons
}

func (p *pauses) set(log *slog.Logger, reasons []string, hint string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hint = hint
	if slices.Equal(p.reasons, reasons) {
		return
	}
	switch {
	case len(reasons) > 0:
		log.Warn("projector paused", "because", strings.Join(reasons, "; "))
		if p.since.IsZero() {
			p.since = time.Now()
		}
	default:
		log.Info("projector resumed")
		p.since = time.Time{}
	}
	p.reasons = reasons
	p.changed.Notify()
}

// get returns the reasons, and a channel that is closed when they change.
func (p *pauses) get() ([]string, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.reasons, p.changed.Next()
}

// leaveJournal releases the claim of a paused updater on a full journal. Ending the pause may need a load or a
// comparison, and these need room in the journal. The next round then fails with errCannotFollow.
func (u *updater) leaveJournal(ctx context.Context) error {
	u.set.log.Warn("journal is full: the paused view gives up its place, and is repaired or built again when it continues")
	u.set.claims.release(u.name)
	return backoff.Sleep(ctx, time.Second) // Journal.Pressed keeps firing until the journal has trimmed
}

// advice returns the hint that came with the reasons.
func (p *pauses) advice() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.hint
}
