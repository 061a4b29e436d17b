package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
)

// runner is the projector of a view in a sink. Its view and store are those of the documents that readers see, which
// can change at any time.
type runner struct {
	*projectors.Runner
	sink  string
	owner *runners
	state *stateStore
	duty  Duty // nil without a cluster

	access   *callers.Control // nil: no view has rules
	registry *schemas.Registry
	tenants  atomic.Pointer[tenantCheck] // the last one; may be nil

	differences atomic.Pointer[[]string]  // between the view's file and its tables; may be nil
	intact      atomic.Pointer[time.Time] // the last check of the tables after which it was not paused; may be nil

	// replaces are the projectors in other sinks whose documents readers saw when this one was added.
	replaces []*runner
	// resumed means that the view is leaving this sink, and that the start has added the projector; see resumeMoves.
	resumed bool
	opened  atomic.Bool // it has asked its sink for the live generation, since it last ran on another node
	// added means that the projector was added while the daemon ran, or replaces a resumed one. Until it has documents,
	// readers use the others.
	added     bool
	announced atomic.Bool                // it was added, and the API reads its documents
	removed   atomic.Bool                // no reader uses it any more, and it is to stop
	again     atomic.Bool                // an apply asks to repeat a build of the projector's own, which has failed
	built     atomic.Pointer[buildCount] // of the last step that built a generation; may be nil
	held      atomic.Pointer[views.View] // that mayPromote has last refused; may be nil
}

// buildCount is the progress of a build, in documents.
type buildCount struct{ done, total int64 }

func (p *runner) view() *views.View { return p.Definition().View }

// hasDocuments reports whether readers can see documents.
func hasDocuments(p *runner) bool { return ownStatus(p).Generation != 0 }

// ownStatus is projectors.Runner.Status, or the last one of the node that runs the projector instead of this one.
func ownStatus(p *runner) projectors.Status {
	s := p.Runner.Status()
	if p.duty == nil || p.opened.Load() {
		return s
	}
	if reported, ok := p.duty.Reported(p.Name()); ok {
		s = reported
	}
	if isHeld(p.duty) || s.State == projectors.StateStopped && s.Error == "" {
		s.State = projectors.StateStarting
	}
	return s
}

// isOpening reports whether a projector of this node is asking its sink. Until then it reports the configured definition.
func isOpening(p *runner) bool {
	return isHeld(p.duty) && p.Runner.Status().State == projectors.StateStarting
}

// waitingOf returns the generation of a projector that waits for its switch, or nil.
func waitingOf(p *runner) *projectors.Waiting {
	if build := p.Runner.Status().Build; build != nil {
		return build.Waiting
	}
	return nil
}

// filling reports whether the projector was added and has no documents yet.
func (p *runner) filling() bool { return p.added && !p.announced.Load() }

// Status is projectors.Runner.Status. It also has the refusal of a projector that is to replace this one, because the
// API does not list that one before it has documents. It warns if the live generation does not fit the rules.
func (p *runner) Status() projectors.Status {
	s := ownStatus(p)
	for _, other := range p.state.get().view(s.View).projectors {
		if s.Refused == nil && other.filling() && slices.Contains(other.replaces, p) {
			s.Refused = other.Runner.Status().Refused
		}
	}
	if v := p.state.get().view(s.View); s.Pending == "" && v.rejected.Source != "" && !v.isRejected(p.view()) {
		s.Pending = "readers were sent back from the definition in the view's file: rebuild " + s.View + " builds it again"
	}
	if list := p.differences.Load(); list != nil {
		s.Warnings = append(slices.Clip(s.Warnings), *list...)
	}
	if p.access != nil && s.Generation != 0 && !p.access.StandsIn(p.view().Declared()) {
		if why := p.access.PolicyOf(s.View).Affected(p.view().Declared()); why != "" {
			s.Warnings = append(slices.Clip(s.Warnings), "end users may get 503, or what the earlier version showed them, until a generation of the view's file is live: "+why)
		}
	}
	return s
}

// follows reports whether a runner's live generation has a definition, and a rebuild would use it, too.
func follows(p *runner, v *views.View) bool { return p.view().Same(v) && p.Configured().View.Same(v) }

// Rebuild is projectors.Runner.Rebuild as a step of reconcile.
func (p *runner) Rebuild(ctx context.Context, progress projectors.Progress) error {
	return p.owner.changeGenerations(ctx, p, "rebuild", progress, func(ctx context.Context, progress projectors.Progress) error {
		return p.owner.rebuild(ctx, p, progress)
	})
}

// Rollback is projectors.Runner.Rollback as a step of reconcile.
func (p *runner) Rollback(ctx context.Context, progress projectors.Progress) error {
	return p.owner.changeGenerations(ctx, p, "roll back", progress, func(ctx context.Context, progress projectors.Progress) error {
		return p.owner.switchTo(ctx, p, func() error { return p.Runner.Rollback(ctx, progress) })
	})
}

// CheckRollback returns an error if a rollback would change what the view's rules compare or show, or a claim.
func (p *runner) CheckRollback() error {
	target := p.RollbackTarget()
	if p.access == nil || target == nil || target.Same(p.view()) {
		return nil
	}
	if why := p.access.Affected(target.Declared()); why != "" {
		return fmt.Errorf("the previous generation of view %s would change what end users see: %s; "+
			"correct the view's file and apply it, or pass --allow-access-change (allow_access_change=true)", target.Name(), why)
	}
	return nil
}

// Retire is projectors.Runner.Retire as a step of reconcile.
func (p *runner) Retire(ctx context.Context, progress projectors.Progress) error {
	return p.owner.changeGenerations(ctx, p, "retire generations of", progress, p.Runner.Retire)
}

// changeGenerations requests a step that changes a projector's generations, and waits for its end. The step is refused
// while another one changes them, and is canceled when the context ends.
func (rs *runners) changeGenerations(caller context.Context, p *runner, verb string, progress projectors.Progress, run func(context.Context, projectors.Progress) error) error {
	name := verb + " " + p.Name()
	defer context.AfterFunc(caller, rs.steps.Wake)()
	used := p.Configured().View
	lostTable := func() bool { // the step could wait for it for ever, and the switch needs the step's lock
		now := p.state.get()
		isGone := func(oid uint32) bool { return now.tables.latest[oid] == nil }
		return now.view(used.Name()).switching != nil && slices.ContainsFunc(used.Tables(), isGone)
	}
	err := <-rs.steps.Submit(schedule.Request{
		Refusal: fmt.Errorf("%s: %w", name, projectors.ErrRebuilding),
		Name:    name, Locks: []string{generationsLock(p.Name())},
		Obsolete: func() bool { return p.removed.Load() || caller.Err() != nil || lostTable() },
		Run: func(ctx context.Context) error {
			ctx, cancel := withValuesOf(caller, ctx)
			defer cancel()
			return run(ctx, progress)
		},
	})
	if errors.Is(err, schedule.ErrObsolete) && caller.Err() != nil {
		return fmt.Errorf("%s: %w", name, context.Cause(caller))
	}
	if errors.Is(err, schedule.ErrObsolete) && !p.removed.Load() {
		return fmt.Errorf("%s: a table of the view was dropped or replaced; try again when the view has followed: %w", name, err)
	}
	return err
}

// withValuesOf returns a context that has the values of one context, such as projectors.AllowMissing, and ends with
// another.
func withValuesOf(values, lifetime context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(values))
	stop := context.AfterFunc(lifetime, func() { cancel(context.Cause(lifetime)) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}
