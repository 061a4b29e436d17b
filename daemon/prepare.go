package daemon

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// A deployment in two steps. `apply --prepare` builds the views of its files, and puts nothing in force. The next apply
// first prepares its own files in the same way, which usually finds all built. Only then does it begin as any apply does.

// narrowToPreparation makes a target, whose views are parsed, that of `apply --prepare`: it keeps the settings in force,
// except for tables and exclusions. Its files may wait for any migration, because the apply checks them again.
func (t *target) narrowToPreparation(ctx context.Context, n *Daemon, file *config.Config) (problems []string, err error) {
	now, next := n.state.get(), *t.sinks
	next.Source.ExcludeColumns = n.exclusionsBefore(t.sinks)
	t.sinks, t.config, t.waiting = &next, now.config, waitingFiles{}
	if problems, err = n.readTables(ctx, t); len(problems) > 0 || err != nil {
		return problems, err
	}
	usable := slices.Concat(t.tables, now.tables.ofFolds())
	errs := []error{views.CheckNames(t.defs), events.CheckDeclarations(file), checkNewTenants(&next, now.tables, t.tables, n.stores.Registry)}
	if !capture.SameExclusions(n.cfg, &next) {
		errs = append(errs, n.checkReopen(n.withExclusions(&next), usable), n.host.rules.CheckFit(now.config, t.tables))
	}
	for _, def := range withPrecedents(now, n.stores.Registry, t.defs...) {
		list, err := CompileViews(&next, []*views.Definition{def}, usable)
		if t.compiled = append(t.compiled, list...); err != nil && n.awaits(t) {
			t.waiting[def.Name] = &preparedView{file: def, problem: err.Error()}
		} else if err != nil {
			errs = append(errs, fmt.Errorf("%w; a file can wait for its migration only with schema_change: follow", err))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	// The apply would refuse these mistakes only after the migrations.
	err = errors.Join(callers.CheckClaims(file, t.compiled, t.waiting.files()...), CheckOverrides(t.waiting.withoutSettings(file), t.compiled))
	if err != nil {
		return nil, err
	}
	for _, sink := range sinks.Configured(file) {
		if n.stores.Sinks.Find(sink) == nil {
			t.warnings = append(t.warnings, "the new sink "+sink+" is opened by the next apply, which then builds its views")
		}
	}
	t.wanted, err = Describe(ctx, &next, n.stores.Registry, t.tables, now.keepServed(t.compiled), t.waiting.files()...)
	return callers.RefusedRules(t.compiled), err
}

// withExclusions returns the configuration in force with the excluded columns of another one.
func (n *Daemon) withExclusions(other *config.Config) *config.Config {
	cfg := *n.applied.Load().cfg
	cfg.Source.ExcludeColumns = other.Source.ExcludeColumns
	return &cfg
}

// planPreparation returns the part of the plan for a target that `apply --prepare` carries out.
func (n *Daemon) planPreparation(t *target) *plan.Plan {
	whole, now := plan.New(n.Deployed(), t.wanted, plan.Options{}), n.state.get()
	p := &plan.Plan{
		Stage: plan.StagePrepare, Exclusions: whole.Exclusions, Columns: whole.Columns, Warnings: t.warnings, Files: t.hash,
		Tables:  slices.DeleteFunc(whole.Tables, func(c plan.TableChange) bool { return c.Action == plan.Remove }),
		Indexes: []plan.IndexChange{}, Views: []plan.ViewChange{}, Restart: []plan.SettingChange{},
	}
	isPrepared := func(def *views.Definition) bool {
		v := now.view(def.Name).wanted
		return v == nil || v.Source() != def.Source()
	}
	for _, c := range whole.Views {
		if v := compiledOf(t.compiled, c.View); v != nil && isPrepared(v.Declared()) {
			c.Sinks = slices.DeleteFunc(c.Sinks, func(s plan.SinkChange) bool { return s.Action == plan.Remove })
			p.Views = append(p.Views, c)
		}
	}
	changed := maps.Clone(t.waiting)
	maps.DeleteFunc(changed, func(_ string, w *preparedView) bool { return !isPrepared(w.file) })
	p.Waiting = slices.Concat(whole.WaitingRules(), t.describeAwaited(), changed.describe("prepared as soon as its file fits", n.reconciler.pauses))
	t.markPrepared(n, p)
	return p
}

// describeAwaited returns the tables that wait for a migration, for a plan.
func (t *target) describeAwaited() (list []plan.Awaited) {
	for _, name := range t.awaited {
		list = append(list, plan.Awaited{Name: name, Summary: "captured as soon as it exists"})
	}
	return list
}

// markPrepared marks the views of a plan that are built.
func (t *target) markPrepared(n *Daemon, p *plan.Plan) {
	now := n.state.get()
	for i, c := range p.Views {
		if v, file := now.view(c.View), compiledOf(t.compiled, c.View); v.preparedView() != nil && file != nil && file.Continues(v.prepared.view) {
			status, _ := n.reconciler.statusOfPrepared(now, v, 0, false) // the apply reports a failure
			p.Views[i].Prepared = status.State == preparedDone
		}
	}
}

// switchesLater reports whether an apply begins only when its views are prepared. It does after a preparation, and if end
// users read the last rows of a dropped table. It does not if it must first open the stores again, because new tables
// and views need its excluded columns.
func (n *Daemon) switchesLater(t *target, p *plan.Plan) bool {
	inForce, now := n.cfg.Source.ExcludeColumns, n.state.get()
	replacesLastRows := func(p *runner) bool {
		next := compiledOf(t.compiled, p.view().Name())
		return t.sinks.Access != nil && next != nil && next.Source() != p.view().Source() && hasLastRows(p, now)
	}
	switches := len(p.Views) > 0 && (now.preparation != nil || slices.ContainsFunc(now.projectors(), replacesLastRows))
	return (switches || n.reconciler.pauses.holdsRewrite()) && len(n.exclusionsBefore(t.sinks)) == len(inForce) &&
		!slices.ContainsFunc(inForce, func(entry string) bool { return !slices.Contains(t.sinks.Source.ExcludeColumns, entry) })
}

// beginPreparation stores the preparation for the target of an apply. The caller holds accessMu.
func (a *begunApply) beginPreparation(ctx context.Context, n *Daemon) error {
	t := a.target
	if n.state.get().coming != nil && a.plan.Stage == plan.StagePrepare {
		return errors.New("an apply is beginning; try again")
	}
	p, err := t.preparation(n)
	if err == nil {
		err = shared.WriteFiles(ctx, n.stores.Control, n.applied.Load().cfg)
	}
	if err == nil {
		err = p.Write(ctx, n.stores.Control)
	}
	if err != nil {
		return err
	}
	if a.plan.Stage == plan.StageSwitch || capture.SameExclusions(n.cfg, t.sinks) {
		n.state.update(func(next *state) { setPreparation(next, p, t.defs) })
		n.reconciler.steps.ForgetResults()
		return nil
	}
	// The next daemon reads the preparation, so no new table is captured before its secrets are excluded.
	cfg := n.withExclusions(t.sinks)
	if l := n.options.leader; l != nil {
		if err := l.Settings.Store(ctx, n.stores.Control, cfg, l.Settings.Target()); err != nil {
			return err
		}
	}
	n.applied.Store(&accepted{cfg, n.state.get().keepData})
	n.options.carried.Store(a)
	return nil
}

// prepare captures the tables of an apply, and waits until the prepared views that fit them are up to date. For a
// switch, it also waits until their SQL views show them.
func (a *begunApply) prepare(ctx context.Context, n *Daemon, progress *applyProgress) error {
	r, readers := n.reconciler, *a.target
	r.state.update(func(next *state) { next.applying = true })
	defer r.steps.Wake()
	defer r.columns.endApply()
	defer r.state.update(func(next *state) { next.applying = false })
	defer progress.update()
	readers.config = r.state.get().config // its consumers are not in force yet
	if err := errors.Join(beginWithColumns(r, &readers, func() error { return nil }), r.openTarget(ctx, a.target, progress)); err != nil {
		return err
	}
	checking, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	if err := n.capture.Tables.CheckNow(checking); err != nil {
		return fmt.Errorf("look for migrations: %w", err)
	}
	check, _ := n.capture.Tables.LastCheck()
	for pauses := backoff.New(backoff.Config{Max: blockedPauseMax}); ; {
		n.capture.Reader.RequestPosition(check.Flushed)
		r.steps.Wake()
		ready, err := a.isPrepared(n, progress, check.Flushed)
		if ready && err == nil && a.plan.Stage == plan.StageSwitch {
			err = showPrepared(ctx, n.state.get(), n.stores)
		}
		pause := progress.every / 5
		if errors.Is(err, sink.ErrBlocked) {
			progress.showBlocked(err)
			ready, err, pause = false, nil, pauses.Next()
		}
		if progress.update(); ready || err != nil {
			return err
		}
		if err := backoff.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// isPrepared reports whether the documents that end users read after an apply have what was committed before a position.
func (a *begunApply) isPrepared(n *Daemon, progress *applyProgress, lsn pglogrepl.LSN) (ready bool, err error) {
	r, now := n.reconciler, n.state.get()
	ready = a.plan.Stage == plan.StageSwitch || !progress.isLoading()
	if a.plan.Stage == plan.StageSwitch && slices.ContainsFunc(now.projectors(), func(p *runner) bool { return r.pauses.awaitsComparison(p, now) }) {
		ready = false
	}
	for _, v := range now.views {
		if v.prepared != nil {
			status, failure := r.statusOfPrepared(now, v, lsn, a.options.AllowMissing || a.plan.Stage == plan.StagePrepare)
			builders, _ := r.builders(v)
			progress.showPrepared(status, failure, builders)
			ready, err = ready && status.State != preparedBuilding, errors.Join(err, failure)
		} else if a.plan.Stage == plan.StageSwitch && n.options.access.RulesOf(v.name) != nil {
			ready = ready && !slices.ContainsFunc(v.projectors, func(p *runner) bool {
				s := p.Status()
				return s.State == projectors.StateRunning && (s.LSN < lsn || !isHeld(p.duty))
			})
		}
	}
	return ready, err
}

// switchPrepared is the apply that completes a preparation.
func (a *begunApply) switchPrepared(ctx context.Context, n *Daemon, progress *applyProgress) error {
	ctx, cancel := context.WithCancel(ctx) // for showPrepared
	defer cancel()
	if err := a.prepare(ctx, n, progress); err != nil {
		return fmt.Errorf("nothing was switched: %w", err)
	}
	prepared := n.state.get().preparedViews()
	promoting, promoted := context.WithCancel(ctx)
	defer n.options.access.BeginSwitch(promoting.Done())()
	defer promoted()
	if err := a.beginSwitch(ctx, n); err != nil {
		return err
	}
	go func() {
		defer promoted()
		for !n.state.get().hasSwitched(prepared) {
			if backoff.Sleep(promoting, switchPoll) != nil {
				return
			}
		}
	}()
	err := n.reconciler.apply(ctx, a.target, a.options, progress)
	n.reconciler.accessMu.Lock()
	defer n.reconciler.accessMu.Unlock()
	if n.latest == a && !capture.SameExclusions(n.cfg, a.target.sinks) { // the old views have read these columns until now
		a.request = nil
		n.options.carried.Store(a)
	}
	return err
}

// switchPoll is the interval between checks that a switch has ended. A promotion makes no new state.
const switchPoll = 2 * time.Millisecond

// hasSwitched reports whether the target of an apply is set, and readers see those of its views that were prepared.
func (s *state) hasSwitched(prepared []*views.View) bool {
	return s.coming == nil && !slices.ContainsFunc(prepared, func(def *views.View) bool {
		v := s.view(def.Name())
		return v.phase() == phaseBuilding && v.unfinished()
	})
}

// beginSwitch begins an apply, unless a later one was accepted.
func (a *begunApply) beginSwitch(ctx context.Context, n *Daemon) error {
	defer n.reconciler.steps.Wake()
	n.reconciler.accessMu.Lock()
	if n.latest != a {
		n.reconciler.accessMu.Unlock()
		<-ctx.Done() // that one ends this job
		return context.Cause(ctx)
	}
	defer n.reconciler.accessMu.Unlock()
	return a.beginApply(a.request, n)
}
