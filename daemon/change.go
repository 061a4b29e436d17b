package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/daemon/used"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views/plan"
)

// Deployed implements httpapi.Changes.
func (n *Daemon) Deployed() *plan.Deployment {
	now := n.state.get()
	deployed := n.reconciler.recorder.deployed(now)
	addBacklogs(deployed, now, n.stores.Letters)
	for _, s := range now.tables.captured() {
		deployed.Unused = append(deployed.Unused, used.Omitted(s)...)
	}
	inForce := n.stores.Sinks.InForce(cmp.Or(now.config, n.cfg))
	if n.options.access.Authority() != nil { // also after the section was removed
		inForce.Access = &config.Access{}
	}
	deployed.Settings, _ = kind.Settings(inForce) // it has succeeded before
	deployed.Access, deployed.Searches = n.options.access.Describe(), n.options.access.DescribeSearches()
	memory := memoryOf(cmp.Or(now.config, n.cfg), now, n.stores.Registry)
	memory.Withheld = n.source.Config().Columns.Saved()
	deployed.Names = memory.Text()
	return deployed
}

// memoryOf returns what commands need to read the files as the daemon does.
func memoryOf(cfg *config.Config, now *state, registry *schemas.Registry) follow.Memory {
	return follow.Remember(now.wantedViews(), now.tables.follows, registry).WithPersonal(cfg.Privacy, registry).WithOutboxes(cfg, registry)
}

// Prepare implements httpapi.Changes.
func (n *Daemon) Prepare(ctx context.Context, o plan.Options) (*httpapi.Change, error) {
	if a := n.resumed.Swap(nil); a != nil {
		return n.changeOf(a), nil
	}
	if n.options.carriedApply() != nil {
		return nil, errors.New("the daemon is changing its excluded columns; try again")
	}
	t, err := n.readTarget(ctx, o)
	if err != nil {
		return nil, err
	}
	file, err := filepath.Abs(n.cfg.File)
	if err != nil {
		return nil, err
	}
	if n.options.leader != nil {
		file = t.files.File
	}
	a := &begunApply{target: t, options: o, file: file}
	if o.Prepare {
		a.plan = n.planPreparation(t)
	} else if a.plan, err = n.planApply(t, o); err != nil {
		return nil, err
	} else if !o.KeepData {
		a.plan.Warnings = append(a.plan.Warnings, t.removalWarnings(ctx, n.state.get(), &n.stores.Sinks)...)
	}
	change := n.changeOf(a)
	change.Begin = func(ctx context.Context) error {
		defer n.reconciler.steps.Wake()
		n.reconciler.accessMu.Lock()
		defer n.reconciler.accessMu.Unlock()
		return a.accept(ctx, n)
	}
	return change, nil
}

// planApply returns the plan for a target. Its error is a RefusedError.
func (n *Daemon) planApply(t *target, o plan.Options) (*plan.Plan, error) {
	deployed := n.Deployed()
	for _, kept := range deployed.Projectors {
		if t.waiting[kept.View] != nil && n.state.get().projector(kept.Name) != nil {
			t.wanted.Projectors = append(t.wanted.Projectors, kept)
		}
	}
	p := plan.New(deployed, t.wanted, o)
	p.Files, p.Waiting = t.hash, append(t.describeAwaited(), t.waiting.describe("stays paused", n.reconciler.pauses)...)
	if n.switchesLater(t, p) {
		p.Stage, t.claimWarnings = plan.StageSwitch, nil
		t.markPrepared(n, p)
	} else if problems := n.options.access.Exposures(p.Views, t.defs); len(problems) > 0 {
		return nil, &httpapi.RefusedError{Problems: problems}
	}
	p.Restart = slices.DeleteFunc(append(p.Restart, t.restart...), func(s plan.SettingChange) bool { return slices.Contains(t.renewed, s.Name) })
	p.Searches = append(p.Searches, embedderChanges(n.state.get().config, t.config)...)
	p.Warnings = slices.Concat(p.Warnings, undoneRollbacks(n.state.get(), t), t.warnings, t.claimWarnings)
	if n.state.get().preparation != nil && len(p.Views) == 0 && len(n.state.get().waiting()) > 0 {
		p.Warnings = append(p.Warnings, "this cancels the preparation, because the files do not have its views")
	}
	if n.options.access.Authority() != nil && t.sinks.Access == nil {
		p.Warnings = append(p.Warnings, callers.RemovalWarning(t.sinks))
	}
	for _, object := range t.objects {
		p.Warnings = append(p.Warnings, object.wanted.Warnings...)
	}
	if leader := n.options.leader; leader != nil {
		p.Warnings = append(p.Warnings, leader.Placer.DescribeMoves(t.files.Target.Placement)...)
	}
	return p, nil
}

// accept is httpapi.Change.Begin. The caller holds accessMu.
func (a *begunApply) accept(ctx context.Context, n *Daemon) (err error) {
	if a.plan.Stage != "" {
		a.request = context.WithoutCancel(ctx)
		err = a.beginPreparation(ctx, n)
	} else if err = a.beginApply(ctx, n); err == nil && !capture.SameExclusions(n.cfg, a.target.sinks) {
		n.options.carried.Store(a)
	}
	if err == nil {
		n.latest = a
	}
	return err
}

// beginApply ends the preparation, and calls begin with the columns of the target. The caller holds accessMu.
func (a *begunApply) beginApply(ctx context.Context, n *Daemon) error {
	t := a.target
	if n.state.get().preparation != nil {
		if err := shared.DeletePreparation(ctx, n.stores.Control); err != nil {
			return err
		}
	}
	n.state.update(func(next *state) { next.coming = t })
	stores.Review(n.stores, t.config) // before the consumers of the target get an event
	err := beginWithColumns(n.reconciler, t, func() error { return n.begin(ctx, t, a.plan) })
	if err != nil {
		n.state.update(t.endComing)
		stores.Review(n.stores, n.state.get().config)
	}
	return err
}

// begin puts keys, issuers and rules in force, and sets the target of objects. A single daemon changes access first,
// because that needs no store. A leader stores the change, and then applies the stored settings like any other node.
func (n *Daemon) begin(ctx context.Context, t *target, p *plan.Plan) error {
	leader, standIns := n.options.leader, callers.StandInsOf(t.sinks.Access, t.compiled, n.state.get().servedViews())
	if leader == nil {
		n.options.access.SetOrigins(t.sinks.HTTP.CORS)
		if err := n.options.access.Set(t.sinks.Access, t.defs, standIns); err != nil {
			return err
		}
		n.logAccess(p)
	}
	if err := n.host.objects.setTarget(ctx, t.config, t.tables, t.objects, p.KeepData, p.DeleteBacklogs...); err != nil {
		if leader == nil && len(p.Access) > 0 {
			err = fmt.Errorf("%w; only the changes of access are in force", err)
		}
		return err
	}
	if err := n.setApplied(ctx, t.sinks, p.KeepData); err != nil || leader == nil {
		return err
	}
	stored := *t.files.Target
	stored.KeepData, stored.StandIns = p.KeepData, standIns
	if err := leader.Settings.Store(ctx, n.stores.Control, t.sinks, &stored); err != nil {
		return err
	}
	n.options.access.SetOrigins(t.sinks.HTTP.CORS)
	leader.Peers.SpreadOrigins(ctx, p)
	n.logAccess(p)
	return nil
}

// logAccess logs the changes of access that are now in force.
func (n *Daemon) logAccess(p *plan.Plan) {
	for _, c := range p.Access {
		n.log.Info("access changed", "name", c.Name, "action", string(c.Action))
	}
}

// StillConfigured returns the relays, queues and processes that a plan removes although a configuration has them. The
// configuration may have problems.
func StillConfigured(cfg *config.Config, p *plan.Plan) (names []string) {
	configured := serviceProjectors(cfg)
	for _, o := range p.Objects {
		if o.Action == plan.Remove && slices.Contains(configured, o.Name) {
			names = append(names, o.Name)
		}
	}
	return names
}
