package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// storedFile is used instead of a file name in messages about the stored definition of a generation.
const storedFile = follow.StoredFile

// definitions finds the stores of views in the sinks and the definitions of their generations, and gives the mirror the
// indexes for them.
type definitions struct {
	log     *slog.Logger
	stores  *stores.Stores
	state   *stateStore
	indexes stores.Indexes
	stored  []*views.View // of the generations in the sinks at the start, other than the configured ones
}

// placement is a view in one of its sinks.
type placement struct {
	projectors.Definition
	sink string
}

// place returns a view in an open sink.
func (d *definitions) place(v *views.View, sink string) placement {
	return placement{projectors.Definition{View: v, Store: d.stores.Sinks.Find(sink).Store(v)}, sink}
}

// placements returns a placement for each sink of a view.
func (d *definitions) placements(v *views.View) (all []placement) {
	for _, sink := range d.stores.Sinks.Names().Of(v) {
		all = append(all, d.place(v, sink))
	}
	return all
}

// compileStored compiles the definition that a generation has stored, with the present tables.
func (d *definitions) compileStored(built sink.Info) (*views.View, error) {
	defs, err := views.ParseStored(storedFile, built.Definition)
	if err != nil {
		return nil, err
	}
	if now := d.state.get(); now.tables.follows && len(defs) == 1 {
		v, registry := now.view(defs[0].Name), d.stores.Registry
		all := []*views.Definition{defs[0], defs[0].After(views.Precedent{Names: v.startNames})}
		if v.wanted != nil {
			all = append(all, defs[0].After(views.Precedent{Names: follow.Merge(v.rejected.Names, follow.NamesOf(v.wanted, registry))}))
		}
		if found := follow.Reproduce(built.Hash, built.Binding, all, now.tables.usable(), follow.Definitions(v.accepted.Next, registry)); found != nil {
			return found, nil
		}
		// A view continues across a wider type, so the present tables may give its text another hash.
		if was := v.atStart; was != nil && was.Hash() == built.Hash && was.Binding() == built.Binding && now.tables.fit(was) {
			return was, nil
		}
	}
	if built.IsEarlier() && len(defs) == 1 {
		return d.compileEarlier(defs[0], built)
	}
	list, err := views.Compile(defs, d.state.get().tables.usable())
	if err != nil {
		return nil, err
	}
	if len(list) != 1 {
		return nil, fmt.Errorf("%s: %d views, want one", storedFile, len(list))
	}
	return list[0], nil
}

// compileEarlier returns the view that follows a generation of an earlier version. If that view has another hash or
// binding, it takes those of the generation, unless a migration may have changed its documents too.
func (d *definitions) compileEarlier(def *views.Definition, built sink.Info) (*views.View, error) {
	now := d.state.get()
	deployed := now.view(def.Name)
	list, err := views.Compile([]*views.Definition{def.After(views.Precedent{Names: deployed.startNames})}, now.tables.usable())
	if err != nil {
		return nil, err
	}
	v := list[0]
	if v.Hash() == built.Hash && v.Binding() == built.Binding || deployed.atStart != nil && !now.tables.fit(deployed.atStart) {
		return v, nil
	}
	return v.InPlaceOf(built.Hash, built.Binding), nil
}

// compileFor returns projectors.Config.Compile for the projector of a view in a sink.
func (d *definitions) compileFor(of placement) func(context.Context, sink.Info) (projectors.Definition, error) {
	return func(ctx context.Context, built sink.Info) (def projectors.Definition, err error) {
		v, err := d.compileStored(built)
		if err != nil {
			return def, err
		}
		def, err = d.redefined(of.sink, of.Store, v)
		if err != nil {
			return def, err
		}
		return def, d.index(ctx, v)
	}
}

// ofText compiles a text with the present tables, for the sink of a projector. It also builds the indexes.
func (d *definitions) ofText(ctx context.Context, c *compiler, p *runner, source string) (def projectors.Definition, err error) {
	list, err := c.compileText(source)
	if err != nil {
		return def, err
	}
	def, err = d.redefined(p.sink, p.Definition().Store, list[0])
	return def, errors.Join(err, d.index(ctx, list...))
}

// index gives the mirror the indexes of some views.
func (d *definitions) index(ctx context.Context, list ...*views.View) error {
	d.indexes.Add(list...)
	return d.indexes.Ensure(ctx, d.stores.Mirror)
}

// redefined returns the store of the same documents for another definition of the view.
func (d *definitions) redefined(sink string, store sink.Store, v *views.View) (projectors.Definition, error) {
	if !slices.Contains(d.stores.Sinks.Names().Of(v), sink) {
		return projectors.Definition{}, errors.New("the definition has no section for this sink")
	}
	return projectors.Definition{View: v, Store: d.stores.Sinks.Find(sink).Redefined(store, v)}, nil
}

// addStoredDefinitions registers the definitions of a view's generations with its store. Readers use the configured
// definition until the projector has found the live generation.
func (d *definitions) addStoredDefinitions(def placement) {
	for _, v := range d.stored {
		if v.Name() != def.View.Name() {
			continue
		}
		// A definition without a section for this sink has no generation in it.
		if other, err := d.redefined(def.sink, def.Store, v); err == nil {
			if store, ok := other.Store.(*cache.Store); ok {
				cache.NewReader(store, composeUnlessAhead(d.stores.Mirror, d.state, v)) // from now on it composes what is missing in generations of its definition
			}
		}
	}
}

// storedViewsTimeout limits how long the start waits for the definitions in the sinks.
const storedViewsTimeout = 3 * time.Second

// storedViews returns the definitions of the generations in the sinks. A sink that does not answer is left out; the
// indexes for its definitions are built when it does.
func (d *definitions) storedViews(ctx context.Context) (found []*views.View, complete bool) {
	complete = true
	ctx, cancel := context.WithTimeout(ctx, storedViewsTimeout)
	defer cancel()
	for _, v := range d.state.get().wantedViews() {
		for _, placed := range d.placements(v) {
			generations, err := placed.Store.Generations(ctx)
			if err != nil {
				complete = false
				d.log.Debug("sink did not say what it holds", "view", v.Name(), "error", err)
			}
			for _, info := range generations {
				if info.Hash == v.Hash() && views.SameRules(info.Binding, v.Binding()) || info.Definition == "" {
					continue
				}
				if stored, err := d.compileStored(info); err == nil {
					found = append(found, stored)
				}
			}
		}
	}
	return found, complete
}

// highestOffset returns the highest offset that a reader may have seen in the documents of views.
func (d *definitions) highestOffset(ctx context.Context) event.Offset {
	var highest event.Offset
	for _, v := range d.state.get().wantedViews() {
		for _, placed := range d.placements(v) {
			store := placed.Store
			generations, err := store.Generations(ctx)
			if err != nil {
				// An unreachable sink must not keep the journal from opening. Its generations belong to another journal and are
				// built again in any case.
				d.log.Warn("sink did not say what it has seen", "view", v.Name(), "error", err)
				continue
			}
			for _, info := range generations {
				g, err := store.Open(ctx, info.Number)
				if err != nil {
					d.log.Warn("generation not opened", "view", v.Name(), "generation", info.Number, "error", err)
					continue
				}
				if cp, ok, err := g.Checkpoint(ctx); err == nil && ok {
					highest = max(highest, cp.Offset)
				}
			}
		}
	}
	return highest
}

// openIndexes gives the mirror the indexes of the configured views, and those of the generations in the sinks.
func (d *definitions) openIndexes(ctx context.Context) error {
	d.stored, _ = d.storedViews(ctx)
	d.indexes.Add(d.stored...)
	return d.ensureIndexes(ctx, d.state.get().filter(func(v deployedView) bool { return v.wanted != nil }))
}

// ensureIndexes builds the indexes of the wanted views in a list, and records that in the state.
func (d *definitions) ensureIndexes(ctx context.Context, list []deployedView) error {
	for _, v := range list {
		d.indexes.Add(v.wanted)
	}
	if err := d.indexes.Ensure(ctx, d.stores.Mirror); err != nil {
		return err
	}
	d.state.update(func(next *state) {
		for _, v := range list {
			next.changeView(v.name, func(now *deployedView) { now.indexed = now.indexed || now.wanted == v.wanted })
		}
	})
	return nil
}

// liveGeneration asks a sink for the live generation of a view. It returns the zero Info if no generation is live, or
// if the sink does not answer.
func (d *definitions) liveGeneration(ctx context.Context, v *views.View, target string) sink.Info {
	ctx, cancel := context.WithTimeout(ctx, storedViewsTimeout)
	defer cancel()
	var store sink.Store
	if redis := d.stores.Sinks.Redis(); target == sinks.Cache && redis != nil {
		store = redis.Store(sinks.AnyCacheView{View: v})
	} else {
		store = d.place(v, target).Store
	}
	generations, err := store.Generations(ctx)
	if err != nil {
		d.log.Warn("sink did not say what it holds", "view", v.Name(), "sink", target, "error", err)
	}
	live, _ := sinks.LiveGeneration(generations)
	return live
}
