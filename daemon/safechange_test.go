package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views/plan"
)

// oneView returns a configuration with the view "one" in a sink. joined may be empty.
func oneView(joined, sink string) modelTarget {
	return modelTarget{modelTables, []modelView{{"one", "a", joined, []string{sink}}}}
}

// countBuilds counts the generations that are created from now on.
func (m *model) countBuilds() *atomic.Int64 {
	var builds atomic.Int64
	hook := func(context.Context, string) error {
		builds.Add(1)
		return nil
	}
	m.beforeCreate.Store(&hook)
	return &builds
}

// wantRefusal waits until the status of a projector shows a refused generation. Then it gives reconcile many
// opportunities to build another one.
func (p *modelDaemon) wantRefusal(projector string) {
	p.model.t.Helper()
	looks := 0
	p.await(func() error {
		s := p.state.get().projector(projector).Status()
		if s.Refused == nil || s.Refused.Missing != 1 || !strings.Contains(s.Refused.Reason, "mapping conflict") {
			return fmt.Errorf("%+v", s)
		}
		if looks++; looks < 100 {
			return errors.New("reconcile has not looked often enough")
		}
		return nil
	})
}

// wantAllowed applies a configuration with AllowMissing, which must promote a generation with one dead letter.
func (p *modelDaemon) wantAllowed(t modelTarget, projector string) {
	m := p.model
	m.t.Helper()
	steps, err := p.applyTarget(t, plan.Options{AllowMissing: true})
	if err != nil || !slices.ContainsFunc(steps, func(s wire.Step) bool {
		return s.Subject == projector && s.State == wire.StepDone && s.DeadLetters == 1 && strings.Contains(s.Reason, "mapping conflict")
	}) {
		m.t.Fatalf("apply: %v, %+v", err, steps)
	}
	if s := p.state.get().projector(projector).Status(); s.Refused != nil || len(p.state.get().projectors()) != 1 {
		m.t.Errorf("%d projectors; %+v", len(p.state.get().projectors()), s)
	}
}

// However a build begins, readers keep the old documents until a person allows the loss. Nothing is built in a loop.
func TestGenerationThatLacksDocumentsIsNotPromoted(t *testing.T) {
	from := oneView("", sinks.Search)
	apply := func(p *modelDaemon, to modelTarget) *modelDaemon {
		steps, err := p.applyTarget(to, plan.Options{})
		if err == nil || !slices.ContainsFunc(steps, func(s wire.Step) bool { return s.Refused != nil && s.State == wire.StepFailed }) {
			p.model.t.Errorf("apply: %v, %+v", err, steps)
		}
		return p
	}
	restart := func(p *modelDaemon, to modelTarget) *modelDaemon {
		p.stop()
		return p.model.start(to, -1)
	}
	for name, c := range map[string]struct {
		to     modelTarget
		change func(*modelDaemon, modelTarget) *modelDaemon
	}{
		"apply":           {oneView("b", sinks.Search), apply},
		"restart":         {oneView("b", sinks.Search), restart},
		"move by apply":   {oneView("", sinks.Cache), apply},
		"move by restart": {oneView("", sinks.Cache), restart},
	} {
		t.Run(name, func(t *testing.T) {
			m, projector := newModel(t), "one."+c.to.views[0].sinks[0]
			p := m.start(from, -1)
			p.reach(from)
			m.refusing.Store(projector)
			builds := m.countBuilds()
			for _, change := range []func(*modelDaemon, modelTarget) *modelDaemon{c.change, apply, restart} {
				p = change(p, c.to)
				p.wantRefusal("one.search")
				m.check(p.readersSee(from))
				if n := builds.Swap(0); n != 1 {
					t.Errorf("%d builds", n)
				}
			}
			p.wantAllowed(c.to, projector)
		})
	}
}

func TestRefusedBuildAfterATableChangeIsNotRepeated(t *testing.T) {
	m, target := newModel(t), oneView("b", sinks.Search)
	p := m.start(target, -1)
	p.reach(target)
	m.refusing.Store("one.search")
	builds := m.countBuilds()
	m.createTable("b")
	p.wantRefusal("one.search")
	if n, live := builds.Load(), p.state.get().projector("one.search").Status().Generation; n != 1 || live != 1 {
		t.Errorf("%d builds, generation %d is live", n, live)
	}
	p.wantAllowed(target, "one.search")
}

func TestTakingBackARefusedChangeClearsTheStatus(t *testing.T) {
	m, from := newModel(t), oneView("", sinks.Search)
	p := m.start(from, -1)
	p.reach(from)
	m.refusing.Store("one.search")
	if _, err := p.applyTarget(oneView("b", sinks.Search), plan.Options{}); err == nil {
		t.Fatal("the change was carried out")
	}
	p.mustApply(from)
	r := p.state.get().projector("one.search")
	if s := r.Status(); s.Refused != nil {
		t.Errorf("%+v", s.Refused)
	}
	if _, refused := errors.AsType[*projectors.MissingError](r.Rebuild(t.Context(), nil)); !refused {
		t.Error("the rebuild was not refused")
	}
	m.check(r.Rebuild(projectors.AllowMissing(t.Context()), nil))
}

func TestFirstBuildIsPromotedWithItsLetters(t *testing.T) {
	m, empty := newModel(t), modelTarget{tables: modelTables}
	p := m.start(empty, -1)
	p.reach(empty)
	m.refusing.Store("one.search")
	steps, err := p.applyTarget(modelTarget{modelTables, []modelView{{"one", "a", "", []string{sinks.Search, sinks.Cache}}}}, plan.Options{})
	if err != nil || !slices.ContainsFunc(steps, func(s wire.Step) bool { return s.Subject == "one.search" && s.DeadLetters == 1 }) {
		t.Errorf("apply: %v, %+v", err, steps)
	}
}

// The first build of a view keeps failing. The progress has the error, and the corrected view replaces the build.
func TestApplyReplacesABuildThatKeepsFailing(t *testing.T) {
	m, empty := newModel(t), modelTarget{tables: modelTables}
	p := m.start(empty, -1)
	p.reach(empty)
	var first atomic.Pointer[context.Context] // of the first build, which alone fails
	fail := func(ctx context.Context, _ string) error {
		if first.CompareAndSwap(nil, &ctx); *first.Load() == ctx {
			return errors.New("column reference is ambiguous")
		}
		return nil
	}
	m.beforeCreate.Store(&fail)
	ctx, cancel := context.WithCancel(p.ctx)
	defer cancel()
	_, err := p.applyWith(ctx, oneView("", sinks.Search), plan.Options{}, func(steps []wire.Step) {
		if slices.ContainsFunc(steps, func(s wire.Step) bool { return strings.Contains(s.Retrying, "is ambiguous") }) {
			cancel()
		}
	})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("apply: %v", err)
	}
	p.mustApply(oneView("b", sinks.Search))
}
