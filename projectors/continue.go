package projectors

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/projectors/sink"
)

// continues reports whether a generation of an earlier definition can switch to d without a rebuild.
func (d *definition) continues(earlier *definition) bool {
	_, alike := d.View.Continuation(earlier.View)
	return alike && d.Store.Fits(earlier.Store)
}

// continueWith gives the live generation the requested definition, between two rounds. It first saves a checkpoint that
// marks the changed tenants as stale. So after a crash they are compared, whichever definition the generation has.
func (u *updater) continueWith(ctx context.Context, request switchRequest) (err error) {
	defer func() { request.answer(err) }()
	gs, was, def := u.set, u.def, request.def
	if !def.continues(was) {
		request.answer(errNotFollowing) // another generation has become live since the request
		return nil
	}
	changed, _ := def.View.Continuation(was.View)
	for _, name := range changed {
		u.stale.redefine(name, was.View.Tenant(name), def.View.Tenant(name))
	}
	u.publishStale()
	if err := u.saver.save(ctx); err != nil {
		return err
	}
	info := u.info
	info.Hash, info.Binding, info.Definition = def.hash, def.binding, def.View.Stored()
	gs.unsettled = request
	if err := gs.relabel(ctx, was, def, info); err != nil {
		return err
	}
	u.stopPasses()
	u.def, u.info = def, info
	u.publishStale()
	gs.inventory.relabel(info)
	gs.setReachable(info, def, true)
	gs.refused.Store(nil)
	gs.observers.close(errRelabeled)
	gs.observers.open(u)
	gs.settle(def)
	gs.compiled.keepOnly(gs.inventory.list())
	gs.log.Info("generation continued with another definition", "generation", info.Number, "changed", len(changed))
	return nil
}

// relabel calls Store.Relabel on the store of def.
func (gs *generationSet) relabel(ctx context.Context, was, def *definition, info sink.Info) error {
	return gs.askConfirmed(ctx, fmt.Sprintf("store the definition of generation %d", info.Number), func() error {
		return def.Store.Relabel(ctx, was.Store, info)
	})
}
