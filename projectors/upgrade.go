package projectors

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
)

// Standing describes whether a generation is still usable after an upgrade.
type Standing int32

// The standings.
const (
	// Current is a generation that this version would build in the same way.
	Current Standing = iota
	// Outdated is a generation with the present layout, whose definition now gives another hash or binding. It is
	// followed and read until its successor is live. The runner's caller requests the successor with Redefine.
	Outdated
	// Unreadable is any other generation. It is neither written nor searched, and the runner replaces it by itself.
	Unreadable
)

var errEarlierVersion = errBuild{"was built by an earlier version of Lanternist"}

// Standing returns the standing of the live generation. It is Current until the sink was asked.
func (r *Runner) Standing() Standing { return r.generations.liveStanding() }

func (gs *generationSet) liveStanding() Standing { return Standing(gs.shownStanding.Load()) }

// standing returns the result of examine, and reports whether there is one.
func (gs *generationSet) standing(number int) (Standing, bool) {
	stored, _ := gs.standings.Load(number)
	standing, examined := stored.(Standing)
	return standing, examined
}

// examine finds and records the standing of a generation. def is the result of definitionOf, which may be nil.
func (gs *generationSet) examine(ctx context.Context, info sink.Info, def *definition) (Standing, error) {
	if !info.IsEarlier() {
		gs.standings.Delete(info.Number)
		return Current, nil
	}
	standing := Unreadable
	if def != nil {
		switch has, err := def.Store.HasLayout(ctx, info.Number); {
		case err != nil && !isMissing(err):
			return standing, err
		case has && def.View.Outdated():
			standing = Outdated
		case has:
			standing = Current
		}
	}
	gs.standings.Store(info.Number, standing)
	return standing, context.Cause(ctx)
}

// examineKept records the definition and the standing of a generation that is kept for a rollback. A failure only
// prevents that rollback, which then reports it.
func (gs *generationSet) examineKept(ctx context.Context, info sink.Info) {
	if def, err := gs.definitionOf(ctx, info); err == nil {
		_, _ = gs.examine(ctx, info, def)
	}
}

// confirmCurrent marks an earlier version's generation as current, so a later migration is not mistaken for an upgrade.
func (gs *generationSet) confirmCurrent(ctx context.Context, def *definition, live sink.Info) (sink.Info, error) {
	if !live.IsEarlier() || def.View.Outdated() {
		return live, nil
	}
	live.Behavior = sink.Behavior
	err := gs.relabel(ctx, def, def, live)
	if err == nil {
		gs.inventory.relabel(live)
	}
	return live, err
}

// Admit returns the error of Owned, or query.ErrUpgrading, if readers may not use a live generation. It does no I/O.
func (r *Runner) Admit(live sink.Info) error { return r.generations.admit(live) }

func (gs *generationSet) admit(live sink.Info) error {
	if err := gs.owned(live); err != nil || !live.IsEarlier() {
		return err
	}
	if standing, examined := gs.standing(live.Number); !examined || standing == Unreadable {
		return fmt.Errorf("generation %d: %w", live.Number, query.ErrUpgrading)
	}
	return nil
}

// pending returns Status.Pending for the standing of a live generation.
func (s Standing) pending() string {
	const text = "upgrade: an earlier version has built the live generation, and it is rebuilt once"
	if s == Unreadable {
		return text + "; until then reads by id come from the mirror, and searches and lookups get 503"
	}
	return text
}
