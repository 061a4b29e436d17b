package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// keyAccepted is the prefix of the control store's keys of acceptances.
const keyAccepted = shared.KeyAccepted

// acceptance has the definitions of its tables that a view is composed with.
type acceptance shared.Acceptance

// seen returns the newest definition of a table that was accepted for the view.
func (a acceptance) seen(oid uint32) uint32 {
	if id, ok := a.Seen[oid]; ok {
		return id
	}
	return a.Tables[oid]
}

func (a acceptance) equal(b acceptance) bool {
	return a.Source == b.Source && a.Rejected.Source == b.Rejected.Source &&
		maps.Equal(a.Tables, b.Tables) && maps.Equal(a.Seen, b.Seen) && maps.Equal(a.Next, b.Next)
}

// DefinitionIDs returns the IDs of a view's tables as they were when it was compiled, by OID.
func DefinitionIDs(v *views.View) map[uint32]uint32 {
	ids := map[uint32]uint32{}
	for _, s := range v.Schemas() {
		ids[s.OID] = s.ID
	}
	return ids
}

// compiler compiles views, and stores which definitions of its tables each view was accepted with.
type compiler struct {
	cfg    *config.Config
	stores *stores.Stores
	state  *stateStore
}

// acceptDefinitions stores that a view, as it was compiled, is correct for the tables.
func (c *compiler) acceptDefinitions(ctx context.Context, v *views.View, tables tableSet) error {
	a := acceptance{Source: v.Source(), Tables: DefinitionIDs(v), Aliases: v.Aliases(), Rejected: c.state.get().view(v.Name()).rejected}
	for _, s := range v.Schemas() {
		if now := tables.latest[s.OID]; now != nil && now.ID != s.ID {
			if a.Seen == nil {
				a.Seen = map[uint32]uint32{}
			}
			a.Seen[s.OID] = now.ID
		}
	}
	return c.storeAcceptance(ctx, v.Name(), a)
}

// acceptNext stores that a person asked for a view to be built with the tables that it was compiled with. A view with a
// new text needs no such entry, because the next start compiles it with the present tables.
func (c *compiler) acceptNext(ctx context.Context, v *views.View) error {
	a := c.state.get().view(v.Name()).accepted
	if a.Source != v.Source() {
		return nil
	}
	a.Next = DefinitionIDs(v)
	return c.storeAcceptance(ctx, v.Name(), a)
}

// storeAcceptance stores the definitions that a view is composed with. In a running daemon, the caller holds lockViews.
func (c *compiler) storeAcceptance(ctx context.Context, view string, a acceptance) error {
	if !c.state.get().view(view).accepted.equal(a) {
		if err := jsonrecord.Write(ctx, c.stores.Control, keyAccepted+view, a); err != nil {
			return fmt.Errorf("write which tables view %s is made of: %w", view, err)
		}
	}
	c.state.update(func(next *state) {
		next.changeView(view, func(v *deployedView) { v.accepted, v.refusal = a, nil })
	})
	return nil
}

// forget deletes the acceptance of a removed view. The caller holds lockViews.
func (c *compiler) forget(ctx context.Context, view string) error {
	if c.state.get().view(view).accepted.Source == "" {
		return nil
	}
	if err := c.stores.Control.Delete(ctx, keyAccepted+view); err != nil {
		return fmt.Errorf("remove view %s: %w", view, err)
	}
	c.state.update(func(next *state) { next.changeView(view, func(v *deployedView) { v.accepted = acceptance{} }) })
	return nil
}

// readAcceptances returns what is stored, by name of view.
func (c *compiler) readAcceptances(ctx context.Context) (map[string]acceptance, error) {
	accepted := map[string]acceptance{}
	err := jsonrecord.Each(ctx, c.stores.Control, keyAccepted, jsonrecord.First, func(view string, a *acceptance) error {
		a.Source, a.Rejected.Source = views.RepairSource(a.Source), views.RepairSource(a.Rejected.Source)
		a.Rejected.Names = follow.WithoutReusedOIDs(a.Rejected.Names, c.stores.Registry)
		accepted[view] = *a
		return nil
	})
	return accepted, err
}

// compileAccepted adds the configured views to the state, compiled with the present tables. If that fails, or would
// change the documents without a person's consent, it uses the earlier definitions, and the view is paused. prepared are
// the files of a preparation, which may be among defs.
func (c *compiler) compileAccepted(ctx context.Context, defs, prepared []*views.Definition) error {
	accepted, err := c.readAcceptances(ctx)
	if err != nil {
		return err
	}
	tables := c.state.get().tables
	catalog := tables.of(tables.names)
	var list []deployedView
	var errs []error
	for _, def := range defs {
		isPrepared := slices.ContainsFunc(prepared, func(p *views.Definition) bool { return p.Source() == def.Source() })
		v, err := c.compileAtStart(def, accepted[def.Name], catalog, isPrepared)
		list, errs = append(list, v), append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return errors.Join(err, views.CheckNames(defs))
	}
	list = append(list, c.missingViews(list, accepted)...)
	for i := range list {
		v := &list[i]
		if v.wanted == nil {
			continue
		}
		for _, s := range v.wanted.Schemas() {
			if _, ok := tables.latest[s.OID]; !ok {
				tables = tables.withGone(s.OID)
			}
		}
		v.sinks = slices.DeleteFunc(slices.Clone(sinks.Configured(c.cfg).Of(v.wanted)), func(sink string) bool {
			return v.rejected.Source != "" && !slices.Contains(v.rejected.Sinks, sink)
		})
	}
	c.state.update(func(next *state) { next.tables, next.views = tables, list })
	return nil
}

// missingViews returns the deployed views of a single daemon that are not among some, and that no apply has removed. One
// that does not fit the other settings only keeps its documents.
func (c *compiler) missingViews(found []deployedView, accepted map[string]acceptance) (list []deployedView) {
	for _, left := range c.state.get().removed {
		was, isKnown := accepted[left.View], func(v deployedView) bool { return v.name == left.View }
		if c.cfg.Cluster != nil || was.Source == "" || slices.ContainsFunc(found, isKnown) || slices.ContainsFunc(list, isKnown) {
			continue
		}
		earlier := follow.Accepted(shared.Acceptance(was), nil, c.stores.Registry)
		v := deployedView{name: left.View, accepted: was, atStart: earlier, missing: true}
		if earlier != nil && c.checkStandIn(earlier, earlier.Declared()) == nil {
			v.wanted, v.startNames = earlier, follow.PrecedentOf(earlier, config.HealingOf(c.cfg).Follows, c.stores.Registry).Names
		}
		list = append(list, v)
	}
	return list
}

// compileAtStart compiles a view whose file is in force. If that was rolled back, or has changed and is prepared or does
// not fit the tables, the view keeps its accepted definition. The rules of the file are in force nevertheless. A new view
// that waits has no wanted definition.
func (c *compiler) compileAtStart(def *views.Definition, was acceptance, catalog []*row.Schema, isPrepared bool) (v deployedView, err error) {
	earlier := follow.Accepted(shared.Acceptance(was), def, c.stores.Registry)
	p := follow.PrecedentOf(earlier, config.HealingOf(c.cfg).Follows, c.stores.Registry)
	v = deployedView{name: def.Name, accepted: was, atStart: earlier, startNames: p.Names}
	if earlier != nil && was.Rejected.Source == def.Source() && c.checkStandIn(earlier, def) == nil {
		v.wanted, v.rejected = earlier, was.Rejected
		return v, nil
	}
	if isPrepared && was.Source != def.Source() && (earlier == nil || c.checkStandIn(earlier, def) == nil) {
		v.wanted, v.prepared = earlier, &preparedView{file: def}
		return v, nil
	}
	if earlier != nil && slices.ContainsFunc(earlier.Schemas(), c.stores.Registry.Ended) { // as after a dump and restore
		moved, misfit := c.compileViews([]*views.Definition{def.After(p)}, catalog)
		if misfit == nil && moved[0].Hash() == earlier.Hash() {
			v.wanted, v.unfit, v.accepted = moved[0], moved[0].Unfit(), acceptance{}
			return v, nil
		}
	}
	if earlier != nil && was.Source == def.Source() && (config.HealingOf(c.cfg).Follows || len(was.Aliases) > 0) {
		v.wanted = c.corrected(v, def.After(p), catalog) // reconcile continues from here
		return v, checkCompiled(c.cfg, sinks.Configured(c.cfg), c.stores.Registry, v.wanted)
	}
	if v.wanted, err = c.compileOne(def.After(p), was, catalog); err == nil {
		if refusals := v.wanted.Refusals(); len(refusals) > 0 && c.canHoldBack(def, was, earlier) {
			v.wanted, v.prepared = earlier, &preparedView{file: def, problem: refusals.Error()}
			return v, nil
		}
		v.unfit = v.wanted.Unfit()
		return v, nil
	}
	if was.Source == "" && config.HealingOf(c.cfg).Follows && follow.LacksOnlyNames(err, c.state.get().tables.configured) {
		v.prepared = &preparedView{file: def, problem: err.Error()}
		return v, nil
	}
	if earlier == nil || was.Source == def.Source() {
		return v, err
	}
	if _, misfit := views.Compile([]*views.Definition{def.After(p)}, catalog); misfit == nil {
		return v, err // no migration ends this problem
	}
	if unsafe := c.checkStandIn(earlier, def); unsafe != nil {
		return v, errors.Join(err, unsafe)
	}
	v.wanted, v.prepared = earlier, &preparedView{file: def, problem: err.Error()}
	return v, nil
}

// canHoldBack reports whether a file is new, or has changed and can wait behind its earlier definition, which may be nil.
func (c *compiler) canHoldBack(def *views.Definition, was acceptance, earlier *views.View) bool {
	if earlier == nil {
		return !slices.ContainsFunc(c.state.get().removed, func(p plan.Projector) bool { return p.View == def.Name })
	}
	return was.Source != def.Source() && len(earlier.Refusals()) == 0 && c.checkStandIn(earlier, def) == nil
}

// corrected returns the accepted view. If its tables have only gained facts that a release has not stored, it returns
// the view with these facts. A projector that builds at the start would otherwise have to build twice.
func (c *compiler) corrected(v deployedView, def *views.Definition, catalog []*row.Schema) *views.View {
	if tables := c.state.get().tables; !tables.areUnchanged(v.atStart) {
		if list, misfit := c.compileViews([]*views.Definition{def}, catalog); misfit == nil {
			if v.wanted = list[0]; v.isCorrected(v.atStart, tables, c.stores.Registry) {
				return v.wanted
			}
		}
	}
	return v.atStart
}

// checkStandIn returns an error if an earlier definition cannot be served in place of a file.
func (c *compiler) checkStandIn(earlier *views.View, file *views.Definition) error {
	return errors.Join(earlier.CheckRulesOf(file), checkCompiled(c.cfg, sinks.Configured(c.cfg), c.stores.Registry, earlier),
		checkEmbeddings(c.cfg, c.stores.Registry, []*views.View{earlier}))
}

// compileOne compiles a view with the present tables, or with those that were accepted for it.
func (c *compiler) compileOne(def *views.Definition, was acceptance, catalog []*row.Schema) (*views.View, error) {
	one := []*views.Definition{def}
	now, err := c.compileViews(one, catalog)
	if was.Source != def.Source() {
		if err != nil {
			return nil, err
		}
		return now[0], nil
	}
	earlier := follow.Definitions(was.Tables, c.stores.Registry)
	for _, s := range catalog {
		_, known := was.Tables[s.OID]
		if !known && !slices.ContainsFunc(earlier, func(old *row.Schema) bool { return old.QualifiedName() == s.QualifiedName() }) {
			earlier = append(earlier, s)
		}
	}
	before, earlierErr := c.compileViews(one, earlier)
	switch {
	case earlierErr == nil && (err != nil || !now[0].Renews(before[0])):
		return before[0], nil //nolint:nilerr // conflicts returns the reason, or reconcile compiles the view again
	case err != nil:
		return nil, err
	}
	return now[0], nil
}

// compileViews is CompileViews with the sinks that are open.
func (c *compiler) compileViews(defs []*views.Definition, catalog []*row.Schema) ([]*views.View, error) {
	names := c.stores.Sinks.Names()
	if len(names) == 0 { // they are opened later
		names = sinks.Configured(c.cfg)
	}
	return compileFor(c.cfg, names, c.stores.Registry, defs, catalog)
}

// compileText compiles a stored text with the present tables.
func (c *compiler) compileText(source string) ([]*views.View, error) {
	defs, err := views.ParseStored(storedFile, source)
	if err != nil {
		return nil, err
	}
	now := c.state.get()
	return c.compileViews(withPrecedents(now, c.stores.Registry, defs...), now.tables.of(now.tables.names))
}

// compileNow compiles a view with the given tables. It uses the text of the running view and not the file, which may
// have been edited.
func (c *compiler) compileNow(v *views.View, defs []*views.Definition, tables tableSet) (*views.View, error) {
	i := slices.IndexFunc(defs, func(d *views.Definition) bool { return d.Name == v.Name() && d.Source() == v.Source() })
	if i < 0 {
		stored, err := views.Parse(storedFile, []byte(v.Source()))
		if err != nil {
			return nil, err
		}
		defs, i = stored, 0
	}
	compiled, err := c.compileViews(withPrecedents(c.state.get(), c.stores.Registry, defs[i]), tables.of(tables.names))
	if err != nil {
		return nil, cmp.Or(tables.catalog(true).Dropped(v, c.stores.Registry), err)
	}
	return c.state.update(func(next *state) { next.setUnfit(compiled) }).keepServed(compiled)[0], nil
}

// withPrecedents returns definitions that inherit from the wanted views of their names.
func withPrecedents(now *state, registry *schemas.Registry, defs ...*views.Definition) (list []*views.Definition) {
	for _, def := range defs {
		v := now.view(def.Name)
		p := follow.PrecedentOf(v.wanted, now.tables.follows, registry)
		if now.tables.follows && v.rejected.Source == def.Source() {
			p.Names, p.Earlier = follow.Merge(v.rejected.Names, p.Names), nil
		}
		list = append(list, def.After(p))
	}
	return list
}

// accept stores that a view, which was compiled with the tables, continues with them.
func (c *compiler) accept(ctx context.Context, v *views.View, tables tableSet) error {
	c.state.setChecked(v, tables, nil)
	return c.acceptDefinitions(ctx, v, tables)
}
