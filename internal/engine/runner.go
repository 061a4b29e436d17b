package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
)

// runner is the projector of a view in a sink. Its view and store are those of the documents that readers see, which
// can change at any time.
type runner struct {
	*projectors.Runner
	sink  string
	steps *scheduler
	state *stateStore
	// replaces are the projectors in other sinks whose documents readers saw when this one was added.
	replaces []*runner
	// resumed means that the view is leaving this sink, and that the start has added the projector; see resumeMoves.
	resumed bool
	opened  atomic.Bool // it is resumed, and has asked its sink for the live generation
	// added means that the projector was added while the daemon ran, or replaces a resumed one. Until it has documents,
	// readers use the others.
	added     bool
	announced atomic.Bool                // it was added, and the API reads its documents
	removed   atomic.Bool                // no reader uses it any more, and it is to stop
	again     atomic.Bool                // an apply asks to repeat a build of the projector's own, which has failed
	built     atomic.Pointer[buildCount] // of the last step that built a generation; may be nil
}

// buildCount is the progress of a build, in documents.
type buildCount struct{ done, total int64 }

// placement is a view in one of its sinks.
type placement struct {
	projectors.Definition
	sink string
}

// place returns a view in an open sink.
func (d *Deployment) place(v *views.View, sink string) placement {
	return placement{projectors.Definition{View: v, Store: d.Sinks.Find(sink).Store(v)}, sink}
}

// placements returns a placement for each sink of a view.
func (d *Deployment) placements(v *views.View) (all []placement) {
	for _, sink := range d.Sinks.Names().Of(v) {
		all = append(all, d.place(v, sink))
	}
	return all
}

// makeRunner returns a projector that does not run yet.
func (d *Deployment) makeRunner(def placement, added bool) (p *runner, err error) {
	sink, name := def.sink, def.View.Name()
	p = &runner{sink: sink, steps: d.steps, state: &d.state, added: added}
	cfg := projectors.Config{
		Name: name + "." + sink, Sink: sink, Epoch: d.epoch(),
		Epochs: d.identity.Epochs, Gap: d.identity.Gap, Deployments: d.identity.Deployments,
		KeepGenerations: zeroAsNone(d.cfg.Projectors.KeepGenerations), VerifySample: zeroAsNone(d.cfg.Projectors.VerifySample),
		Compile:      d.compileFor(def),
		AllowMissing: func() bool { return d.state.get().view(name).allowMissing },
		Replaces: func() (list []*projectors.Runner) {
			for _, other := range p.replaces {
				if !other.removed.Load() {
					list = append(list, other.Runner)
				}
			}
			return list
		},
		Serving: func(projectors.Definition) { d.serving(name) },
		Changed: func() {
			if added && !p.announced.Load() && p.hasDocuments() {
				d.serving(name)
				p.announced.Store(true)
			}
			if p.resumed && !p.opened.Load() && p.Runner.Status().State != projectors.StateStarting {
				d.serving(name)
				p.opened.Store(true)
			}
			d.steps.wake()
		},
	}
	if d.host.tracer != nil {
		cfg.Tracer = d.host.tracer
	}
	if sink == sinks.Postgres {
		cfg.Workers = sinks.PostgresWorkers
	}
	cfg = d.Sinks.WithPolicy(cfg, d.cfg.Projectors.Policy(cfg.Name), sink)
	if p.Runner, err = projectors.NewRunner(cfg, def.View, def.Store, d.Mirror, d.Journal, d.Letters, d.log); err != nil {
		return nil, err
	}
	d.addStoredDefinitions(def)
	// The journal keeps everything for the projector until the projector reports what it needs.
	d.Journal.Retain(cfg.Name, 0)
	return p, nil
}

func (p *runner) view() *views.View { return p.Definition().View }

// hasDocuments reports whether readers can see documents.
func (p *runner) hasDocuments() bool { return p.Runner.Status().Generation != 0 }

// filling reports whether the projector was added and has no documents yet.
func (p *runner) filling() bool { return p.added && !p.announced.Load() }

// needsBuild reports whether a generation must be built before the projector follows a definition.
func (p *runner) needsBuild(v *views.View) bool { return !p.follows(v) || p.again.Load() }

// Status is projectors.Runner.Status. It also has the refusal of a projector that is to replace this one, because the
// API does not list that one before it has documents.
func (p *runner) Status() projectors.Status {
	s := p.Runner.Status()
	for _, other := range p.state.get().view(s.View).projectors {
		if s.Refused == nil && other.filling() && slices.Contains(other.replaces, p) {
			s.Refused = other.Runner.Status().Refused
		}
	}
	return s
}

// follows reports whether the live generation has a definition, and a rebuild would use it, too.
func (p *runner) follows(v *views.View) bool { return p.view().Same(v) && p.Configured().View.Same(v) }

// Rebuild is projectors.Runner.Rebuild as a step of reconcile.
func (p *runner) Rebuild(ctx context.Context, progress projectors.Progress) error {
	return p.change(ctx, "rebuild", progress, p.Runner.Rebuild)
}

// Rollback is projectors.Runner.Rollback as a step of reconcile.
func (p *runner) Rollback(ctx context.Context, progress projectors.Progress) error {
	return p.change(ctx, "roll back", progress, p.Runner.Rollback)
}

// Retire is projectors.Runner.Retire as a step of reconcile.
func (p *runner) Retire(ctx context.Context, progress projectors.Progress) error {
	return p.change(ctx, "retire generations of", progress, p.Runner.Retire)
}

// change requests a step that changes the generations, and waits for its end. The step is refused while another one
// changes them, and is canceled when the context ends.
func (p *runner) change(caller context.Context, verb string, progress projectors.Progress, run func(context.Context, projectors.Progress) error) error {
	name := verb + " " + p.Name()
	defer context.AfterFunc(caller, p.steps.wake)()
	err := <-p.steps.submit(request{
		refusal: fmt.Errorf("%s: %w", name, projectors.ErrRebuilding),
		step: step{
			name: name, locks: []string{generationsLock(p.Name())},
			obsolete: func() bool { return p.removed.Load() || caller.Err() != nil },
			run: func(ctx context.Context) error {
				ctx, cancel := withValuesOf(caller, ctx)
				defer cancel()
				return run(ctx, progress)
			},
		},
	})
	if errors.Is(err, errObsolete) && caller.Err() != nil {
		return fmt.Errorf("%s: %w", name, context.Cause(caller))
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
