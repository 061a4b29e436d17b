package daemon

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

var modelPairs = flag.Int("model.pairs", testplan.Size(2, 6), "how many pairs of random targets are tested")

// Two configurations between which every kind of step is needed: tables and views are added and removed, a view gets
// another definition, and it moves to another sink.
var (
	firstTarget = modelTarget{[]string{"a", "b"}, []modelView{
		{"one", "a", "b", []string{sinks.Search, sinks.Cache}}, {"two", "b", "", []string{sinks.Cache}},
	}}
	secondTarget = modelTarget{[]string{"a", "c"}, []modelView{
		{"one", "a", "c", []string{sinks.Search}}, {"three", "c", "", []string{sinks.Search}},
	}}
)

// crashTest is a change during which a process is killed.
type crashTest struct {
	from, to modelTarget
	// change makes the change with a process that has reached from. It returns the process that dies at killAt.
	change func(p *modelDaemon, killAt int) *modelDaemon
	repair func(*modelDaemon) // what a person does after the next start; may be nil
	// at are operations at which a process must have died. Steps run at the same time, so one series may miss some.
	at []string
}

// run makes the change again and again, and kills the process one crash point later each time. The next process has the
// configuration to, and must reach it.
func (c crashTest) run(m *model) {
	m.t.Helper()
	p := m.start(c.from, -1)
	p.reach(c.from)
	missed := func(operation string) bool { return m.crashes[operation] == 0 }
	for series, killAt := 0, 0; !m.t.Failed(); killAt++ {
		p.mustApply(c.from)
		p = c.change(p, killAt)
		p.reach(c.to)
		if killed := p.stop(); !killed {
			series, killAt = series+1, -1
		}
		finished := killAt < 0 && !slices.ContainsFunc(c.at, missed)
		if series > 20 {
			m.t.Fatalf("crashes at %v, want some at each of %q", m.crashes, c.at)
		}
		if p = m.start(c.to, -1); c.repair != nil {
			c.repair(p)
		}
		if p.reach(c.to); finished {
			break
		}
	}
	p.stop()
}

// mustApply applies a configuration. When apply returns, it must have reported everything as done, and readers must see
// the new documents.
func (p *modelDaemon) mustApply(t modelTarget) {
	m := p.model
	m.t.Helper()
	steps, err := p.applyTarget(t, plan.Options{})
	if p.ctx.Err() != nil {
		return
	}
	if err != nil || slices.ContainsFunc(steps, func(s wire.Step) bool { return s.State != wire.StepDone }) {
		m.t.Fatalf("apply: %v, %+v", err, steps)
	}
	m.check(p.readersSee(t))
	p.reach(t)
}

// readersSee returns an error unless the live generations have the documents of a target.
func (p *modelDaemon) readersSee(t modelTarget) error {
	m := p.model
	m.mu.Lock()
	defer m.mu.Unlock()
	live := m.liveGenerations()
	for _, v := range t.views {
		for _, sink := range v.sinks {
			if g := live[v.name+"."+sink]; g == nil || fmt.Sprint(g.documents) != fmt.Sprint(m.documents(v)) {
				return fmt.Errorf("readers of %s in %s see %+v", v.name, sink, g)
			}
		}
	}
	return nil
}

func byApply(to modelTarget) func(*modelDaemon, int) *modelDaemon {
	return func(p *modelDaemon, killAt int) *modelDaemon {
		p.killAt(killAt)
		p.mustApply(to)
		return p
	}
}

func byRestart(to modelTarget) func(*modelDaemon, int) *modelDaemon {
	return func(p *modelDaemon, killAt int) *modelDaemon {
		p.stop()
		return p.model.start(to, killAt)
	}
}

func TestCrashAtEveryStepOfAChangedConfiguration(t *testing.T) {
	for name, by := range map[string]func(modelTarget) func(*modelDaemon, int) *modelDaemon{"apply": byApply, "restart": byRestart} {
		t.Run(name, func(t *testing.T) {
			crashTest{
				from: firstTarget, to: secondTarget, change: by(secondTarget),
				at: []string{"capture", "deployment", "schema-accepted", "create", "write", "save", "promote", "drop", "release"},
			}.run(newModel(t))
		})
	}
}

func TestCrashAtEveryStepBetweenRandomTargets(t *testing.T) {
	random, m := rand.New(rand.NewPCG(testplan.Seed(t), 0)), newModel(t)
	for i := range *modelPairs {
		from, to, by := randomTarget(random), randomTarget(random), byApply
		if i%2 == 1 {
			by = byRestart
		}
		t.Logf("from %v to %v", from, to)
		crashTest{from: from, to: to, change: by(to)}.run(m)
	}
}

func TestCrashAtEveryStepAfterATableIsReplaced(t *testing.T) {
	m := newModel(t)
	crashTest{from: firstTarget, to: firstTarget, change: func(p *modelDaemon, killAt int) *modelDaemon {
		p.killAt(killAt)
		m.createTable("b")
		return p
	}, at: []string{"capture", "create", "promote", "retire", "schema-accepted", "release"}}.run(m)
}

// Swapped columns pause the views until a person acknowledges them. The person does that again only if the process died
// before it answered.
func TestCrashAtEveryStepOfAnAcknowledgement(t *testing.T) {
	m, answered := newModel(t), false
	crashTest{from: firstTarget, to: firstTarget, change: func(p *modelDaemon, killAt int) *modelDaemon {
		m.swapColumns("a")
		p.await(func() error { return p.paused("one.cache", "one.search") })
		p.killAt(killAt)
		paused, err := p.acknowledge(p.ctx, "public.a")
		if answered = err == nil; answered && joinSorted(paused) != "one.cache one.search" {
			t.Errorf("acknowledged for %q", paused)
		}
		return p
	}, repair: func(p *modelDaemon) {
		if !answered {
			_, err := p.acknowledge(p.ctx, "public.a")
			m.check(err)
		}
	}, at: []string{"schema-accepted", "create", "promote"}}.run(m)
}

// paused returns an error unless the projectors are paused.
func (p *modelDaemon) paused(names ...string) error {
	for _, name := range names {
		if len(p.state.get().projector(name).Paused()) == 0 {
			return fmt.Errorf("%s is not paused", name)
		}
	}
	return nil
}

func TestCrashAtEveryStepOfRebuildRollbackAndRetire(t *testing.T) {
	m := newModel(t)
	crashTest{from: firstTarget, to: firstTarget, change: func(p *modelDaemon, killAt int) *modelDaemon {
		p.killAt(killAt)
		r := p.state.get().projector("one.search")
		for _, request := range []func(context.Context, projectors.Progress) error{r.Rebuild, r.Rollback, r.Retire} {
			if err := request(p.ctx, nil); err != nil && p.ctx.Err() == nil {
				t.Error(err)
			}
		}
		return p
	}, at: []string{"create", "promote", "retire"}}.run(m)
}

// holdBuilds makes builds of a projector wait until release is called. reached receives the context of each.
func (m *model) holdBuilds(name string) (reached <-chan context.Context, release func()) {
	contexts, open := make(chan context.Context, 16), make(chan struct{})
	hook := func(ctx context.Context, projector string) error {
		if projector != name {
			return nil
		}
		contexts <- ctx
		select {
		case <-open:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	m.beforeCreate.Store(&hook)
	return contexts, func() { close(open) }
}

// While one build does not end, other views are built, an acknowledgement is answered, and a rebuild of the same
// projector is refused.
func TestSlowBuildDelaysNothingElse(t *testing.T) {
	m := newModel(t)
	p := m.start(firstTarget, -1)
	p.reach(firstTarget)
	reached, release := m.holdBuilds("one.search")
	applied := make(chan error, 1)
	go func() {
		_, err := p.applyTarget(secondTarget, plan.Options{})
		applied <- err
	}()
	<-reached
	p.await(func() error { return p.readersSee(modelTarget{views: secondTarget.views[1:]}) })
	_, err := p.acknowledge(t.Context(), "public.a")
	m.check(err)
	if err := p.state.get().projector("one.search").Rebuild(t.Context(), nil); !errors.Is(err, projectors.ErrRebuilding) {
		t.Errorf("rebuild: %v", err)
	}
	if len(applied) > 0 || len(reached) > 0 {
		t.Error("apply has ended, or the build has begun again")
	}
	release()
	m.check(<-applied)
	p.reach(secondTarget)
}

// A table is replaced while its views are built after an earlier replacement. The first build is canceled.
func TestBuildOfAnOutdatedDefinitionIsCanceled(t *testing.T) {
	m := newModel(t)
	one := modelTarget{[]string{"b"}, firstTarget.views[1:]}
	p := m.start(one, -1)
	p.reach(one)
	reached, release := m.holdBuilds("two.cache")
	m.createTable("b")
	p.capture.Look()
	first := <-reached
	m.createTable("b")
	p.await(func() error {
		if first.Err() == nil {
			return errors.New("the first build continues")
		}
		return nil
	})
	release()
	p.reach(one)
}

// A build that fails is reported and not repeated. Readers keep the old documents, and their table stays captured.
func TestFailedApply(t *testing.T) {
	m := newModel(t)
	p := m.start(firstTarget, -1)
	p.reach(firstTarget)
	attempts := 0
	refuse := func(_ context.Context, projector string) error {
		if projector != "one.search" {
			return nil
		}
		attempts++
		return sink.Fatalf("", "no such analyzer")
	}
	m.beforeCreate.Store(&refuse)
	steps, err := p.applyTarget(secondTarget, plan.Options{})
	if err == nil || !strings.Contains(err.Error(), "no such analyzer") || attempts != 1 {
		t.Fatalf("%d attempts: %v", attempts, err)
	}
	for _, s := range steps {
		want := map[string]wire.StepState{"one.search": wire.StepFailed, "public.b": wire.StepWaiting}[s.Subject]
		if want == "" {
			want = wire.StepDone
		}
		if s.State != want {
			t.Errorf("%+v, want %s", s, want)
		}
	}
	m.check(p.readersSee(modelTarget{views: []modelView{{"one", "a", "b", []string{sinks.Search}}, secondTarget.views[1]}}))
	m.beforeCreate.Store(nil)
	p.mustApply(secondTarget)
}

func TestApplyThatKeepsData(t *testing.T) {
	m := newModel(t)
	p := m.start(firstTarget, -1)
	p.reach(firstTarget)
	_, err := p.applyTarget(modelTarget{tables: firstTarget.tables}, plan.Options{KeepData: true})
	m.check(err)
	m.check(p.readersSee(firstTarget))
	if left := p.recorder.deployed(p.state.get()).Projectors; len(left) > 0 {
		t.Errorf("still deployed: %+v", left)
	}
	if readers := m.journal.Stats(t.Context()).Readers; len(readers) > 0 {
		t.Errorf("the journal keeps events for %v", readers)
	}
}

// The automatic build of the definition of the start does not hide that the applied one has failed.
func TestFailedApplyDuringAnAutomaticBuild(t *testing.T) {
	joining := func(table string) modelTarget {
		return modelTarget{modelTables, []modelView{{"one", "a", table, []string{sinks.Search}}}}
	}
	m := newModel(t)
	p := m.start(joining(""), -1)
	p.reach(joining(""))
	p.stop()
	builds := make(chan struct{}, 16)
	hook := func(ctx context.Context, _ string) error {
		switch builds <- struct{}{}; len(builds) {
		case 1:
			<-ctx.Done()
			return context.Cause(ctx)
		case 2:
			return sink.Fatalf("", "no such analyzer")
		}
		return nil
	}
	m.beforeCreate.Store(&hook)
	p = m.start(joining("b"), -1)
	p.await(func() error {
		if len(builds) == 0 {
			return errors.New("nothing is built")
		}
		return nil
	})
	if _, err := p.applyTarget(joining("c"), plan.Options{}); err == nil || !strings.Contains(err.Error(), "no such analyzer") {
		t.Errorf("apply: %v", err)
	}
	p.await(func() error { return p.readersSee(joining("b")) })
}

// Readers keep a view in its old sink until the new one has documents.
func TestViewMovesToAnotherSink(t *testing.T) {
	in := func(sink string) modelTarget {
		return modelTarget{modelTables, []modelView{{"one", "a", "", []string{sink}}}}
	}
	m := newModel(t)
	p := m.start(in(sinks.Cache), -1)
	p.reach(in(sinks.Cache))
	reached, release := m.holdBuilds("one.search")
	applied := make(chan error, 1)
	go func() {
		_, err := p.applyTarget(in(sinks.Search), plan.Options{})
		applied <- err
	}()
	<-reached
	m.check(<-p.steps.Submit(schedule.Request{Name: "idle", Run: func(context.Context) error { return nil }, WhenIdle: true}))
	m.check(p.readersSee(in(sinks.Cache)))
	release()
	m.check(<-applied)
	if p.readersSee(in(sinks.Cache)) == nil {
		t.Error("apply has ended before the old documents were deleted")
	}
	p.reach(in(sinks.Search))
}

func TestNothingIsRemovedWhileIndexesAreMissing(t *testing.T) {
	now := &state{views: []deployedView{{name: "old", projectors: []*runner{{sink: sinks.Cache}}}, {name: "new", wanted: &views.View{}}}}
	if got := now.removable(); len(got) > 0 {
		t.Errorf("%d projectors can be removed", len(got))
	}
	now.views[1].indexed = true
	if got := now.removable(); len(got) != 1 {
		t.Errorf("%d projectors can be removed, want 1", len(got))
	}
}

// A check of the catalog that began before a table changed does not resume its views. A later one may.
func TestStaleCheckOfTablesResumesNothing(t *testing.T) {
	m := newModel(t)
	p := m.start(firstTarget, -1)
	p.reach(firstTarget)
	p.capture.turn.Lock() // no other check runs
	defer p.capture.turn.Unlock()
	before := p.capture.states()
	m.swapColumns("a")
	p.pauses.onDefinition(m.source.tables["a"])
	p.onTables(before)
	m.check(p.paused("one.cache", "one.search"))
	p.onTables(before) // the change was taken back
	if p.paused("one.cache") == nil {
		t.Error("still paused")
	}
}

// Columns are swapped after a view was marked for compiling, and before it is compiled. It still waits for a person.
func TestChangeAfterTheMarkNeedsAnAcknowledgement(t *testing.T) {
	m := newModel(t)
	p := m.start(firstTarget, -1)
	p.reach(firstTarget)
	marked := p.state.get().view("one")
	m.swapColumns("a")
	p.pauses.onDefinition(m.source.tables["a"])
	m.check(<-p.steps.Submit(schedule.Request{Name: "compile", Locks: []string{lockViews}, Run: func(ctx context.Context) error {
		return p.compileAgain(ctx, []deployedView{marked}, false)
	}}))
	if !p.state.get().view("one").wanted.Same(marked.wanted) {
		t.Error("the view is built from the other column, and no person has asked for that")
	}
}

// The stream may describe a table as it was in the middle of a migration, after the catalog has shown the end.
func TestGuessedDefinitionIsNotCompiled(t *testing.T) {
	m := newModel(t)
	p := m.start(firstTarget, -1)
	p.reach(firstTarget)
	p.capture.turn.Lock() // no check of the catalog runs
	defer p.capture.turn.Unlock()
	marked := p.state.get().view("one")
	guessed := *m.source.tables["a"]
	guessed.ID, guessed.Width, guessed.Columns = guessed.ID+100, 0, slices.Clone(guessed.Columns)
	for i := range guessed.Columns {
		c := &guessed.Columns[i]
		c.Number, c.Likely = 0, c.Number
	}
	p.pauses.onDefinition(&guessed)
	m.check(<-p.steps.Submit(schedule.Request{Name: "compile", Locks: []string{lockViews}, Run: func(ctx context.Context) error {
		return p.compileAgain(ctx, []deployedView{marked}, false)
	}}))
	if !p.state.get().view("one").wanted.Same(marked.wanted) {
		t.Error("the view is built from a definition that the table no longer has")
	}
}
