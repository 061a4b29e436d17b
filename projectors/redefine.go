package projectors

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/views"
)

var errUnknownDefinition = errors.New("it does not hold the text of its definition")

// Redefine is Rebuild with another definition of the view. The live generation is followed by its own definition while
// the new one is built. When readers see the new one, the runner has the new definition. After an error it has the old
// one, except if the sink's answer to the promotion was lost. The mirror must have the indexes of both.
//
// If the live generation was built by the same definition, from the same tables and columns, nothing is built. While
// the runner does not run or starts, Redefine waits. If the runner builds a generation by itself, Redefine waits for one
// of the same definition, and replaces any other.
//
// Redefine keeps the live generation if Config.InPlace, views.View.Continuation and the store allow that. It then
// returns as soon as that generation has the new definition. The tenants whose documents may differ are Stale until
// they are compared. Config.InPlace is not needed if the new definition renews the live one; see views.View.Renews.
func (r *Runner) Redefine(ctx context.Context, d Definition, progress Progress) error {
	inPlace := r.projector.cfg.InPlace || d.View.Renews(r.Definition().View)
	if err := r.change(ctx, switchRequest{def: define(d), caller: ctx, progress: progress, inPlace: inPlace}); err != nil {
		return fmt.Errorf("redefine %s: %w", r.projector.cfg.Name, err)
	}
	return nil
}

// Outdated reports whether the view's definition, or its rules of comparison, changed while the runner did not run. The
// runner does not replace a generation for this reason: its caller decides that, and calls Redefine with Configured. If
// the live generation can be followed, Outdated is false after a Rollback from that definition, and after a fatal error
// of its build. It is always false after a MissingError.
func (r *Runner) Outdated() bool {
	gs := r.generations
	if state, _ := r.projector.status.get(); state != StateRunning && state != StatePaused {
		return state == StatePending && gs.refused.Load() == nil
	}
	served, wanted := gs.served.Load(), gs.wanted.Load()
	return (served.hash != wanted.hash || !views.SameRules(served.binding, wanted.binding)) && gs.failure.Load() == nil && gs.goneBackFrom() == 0
}

// settle records the definition of the documents that readers see. It is called after a promotion, and when the sink
// has reported which generation is live. The latter also shows the result of a promotion whose answer was lost.
func (gs *generationSet) settle(def *definition) {
	request := gs.unsettled
	gs.unsettled = switchRequest{}
	if request.def != nil && request.def.is(def) {
		gs.wanted.Store(request.def)
		def = request.def
	}
	gs.serve(def)
}

// adopt reports whether the live generation already has the requested definition, and if so makes it the wanted one.
func (gs *generationSet) adopt(request switchRequest) bool {
	if request.def == nil || !request.def.is(gs.served.Load()) {
		return false
	}
	gs.wanted.Store(request.def)
	gs.refused.Store(nil)
	gs.log.Info("definition is that of the live generation")
	return true
}

// RolledBack reports whether a Rollback has sent readers away from the configured definition.
func (r *Runner) RolledBack() bool {
	return r.generations.goneBackFrom() != 0 && r.Configured().View.Hash() != r.Definition().View.Hash()
}

// goneBackFrom returns the number of the generation with the configured definition that a Rollback has replaced. Such a
// generation was live and is newer than the live one. It returns 0 if the sink has none.
func (gs *generationSet) goneBackFrom() int {
	wanted, live, from := gs.wanted.Load().hash, 0, 0
	for _, g := range gs.inventory.list() {
		switch {
		case g.info.Live:
			live = g.info.Number
		case g.info.Hash == wanted && g.cp.Served:
			from = g.info.Number
		}
	}
	if live == 0 || from < live {
		return 0
	}
	return from
}

// pending returns Status.Pending.
func (gs *generationSet) pending() string {
	if standing := gs.liveStanding(); standing != Current {
		return standing.pending()
	}
	wanted := gs.wanted.Load()
	live, ok := gs.inventory.live()
	if !ok || wanted.built(live.info) || live.info.Hash == wanted.hash && gs.served.Load().built(live.info) {
		return ""
	}
	name := wanted.View.Name()
	text := "definition changed: rebuild " + name + " builds it"
	failure := gs.failure.Load()
	switch from := gs.goneBackFrom(); {
	case from != 0:
		text = fmt.Sprintf("readers were sent back from generation %d, which the view's definition has built: rebuild %s builds it again", from, name)
	case failure != nil && isRefusal(*failure):
		text = "definition changed: its generation was not promoted"
	case failure != nil:
		text += fmt.Sprintf("; that failed: %v", *failure)
	case gs.requested.Load():
		text = "definition changed: it is being built"
	}
	if known := gs.knownDefinition(live.info); known.def == nil && known.refusal != nil {
		text += "; until then the documents stay as they are: " + known.refusal.Error()
	}
	return text
}
