package engine

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/base/broadcast"
	"github.com/lanternist/lanternist/internal/engine/schedule"
	"github.com/lanternist/lanternist/internal/engine/shared"
	"github.com/lanternist/lanternist/views"
)

// group has the views that switch together, each with the text of its file; see callers.Group. It is immutable.
//
// End users may read the stand-ins of these views, so no generation of such a text is promoted. When all are built, the
// stand-ins end first. Rules then refuse old claims and old documents alike, also after a crash between two promotions.
type group map[string]string

// groupOf returns the group of the named ones among some files.
func groupOf(names []string, files []*views.Definition) group {
	g := group{}
	for _, def := range files {
		if slices.Contains(names, def.Name) {
			g[def.Name] = def.Source()
		}
	}
	return g
}

func (g group) names() []string { return slices.Sorted(maps.Keys(g)) }

// with returns the members of both groups.
func (g group) with(newer group) group {
	all := group{}
	maps.Copy(all, g)
	maps.Copy(all, newer)
	return all
}

// holds reports whether a definition must wait for the others.
func (g group) holds(def *views.View) bool {
	source, isMember := g[def.Name()]
	return isMember && source == def.Source()
}

// mayPromote is projectors.Config.Switch. A standby waits until an apply has adopted it.
func mayPromote(p *runner, def *views.View) (open bool, changed <-chan struct{}) {
	now, changed := p.state.watch()
	v := now.view(def.Name())
	dismissed := p.held.Load() == def && (v.wanted == nil || !v.wanted.Same(def)) // its step is about to be canceled
	if now.group.holds(def) || !slices.Contains(v.projectors, p) || dismissed {
		p.held.Store(def)
		return false, changed
	}
	if claimsWait(now, p, def) {
		later := make(chan struct{})
		time.AfterFunc(claimsPoll, func() { close(later) })
		return false, later
	}
	p.held.Store(nil)
	return true, changed
}

// isBuilt reports whether there is a group, and nothing is left to build for it.
func (g group) isBuilt(s *state) bool {
	for name := range g {
		v := s.view(name)
		isUnbuilt := func(p *runner) bool {
			w := waitingOf(p)
			return v.wants(p) && (w == nil || w.Refusal != nil || !w.View.Same(v.wanted)) && (v.needsBuild(p) || p.filling())
		}
		if v.wanted == nil || !g.holds(v.wanted) || len(v.missingSinks()) > 0 || slices.ContainsFunc(v.projectors, isUnbuilt) {
			return false
		}
	}
	return len(g) > 0
}

// obstacle reports whether the group waits for a migration or a person, and returns a refused promotion.
func (g group) obstacle(s *state) (found bool, refusal error) {
	for name := range g {
		v := s.view(name)
		found = found || v.ahead != nil || v.wanted == nil || v.switching == nil && v.unfinished()
		for _, p := range v.projectors {
			if w := waitingOf(p); w != nil && w.Refusal != nil && g.holds(w.View) {
				return true, w.Refusal
			}
		}
	}
	return found, nil
}

// switchGroup opens the switches of the group. Reads of end users that meet it half switched wait for the step's end.
func switchGroup(r *reconciler, now *state) []schedule.Step {
	if !now.group.isBuilt(now) {
		return nil
	}
	return []schedule.Step{{Name: "switch group", Run: func(ctx context.Context) error {
		defer r.runners.access.BeginSwitch()()
		members, err := r.openGroup(ctx)
		if err != nil {
			return err
		}
		return broadcast.Until(ctx, r.state.watch, func(s *state) bool {
			return len(s.group) > 0 || !slices.ContainsFunc(members, func(name string) bool { return s.view(name).switching != nil })
		})
	}}}
}

// openGroup ends the stand-ins of the group, stores that, and then dissolves it. It returns the members.
func (r *reconciler) openGroup(ctx context.Context) ([]string, error) {
	r.accessMu.Lock()
	defer r.accessMu.Unlock()
	now := r.state.get()
	if !now.group.isBuilt(now) {
		return nil, nil
	}
	members := now.group.names()
	var err error
	if l := r.host.leader; l == nil {
		r.runners.access.EndStandIns(members)
		err = r.runners.recordRules(ctx, false)
	} else {
		var stored shared.Config
		if stored, err = shared.EndStandIns(ctx, r.stores.Control, members); err == nil {
			l.Settings.SetStored(stored)
		}
	}
	if err != nil {
		return nil, err
	}
	r.log.Info("views switch together", "views", members)
	r.state.update(func(next *state) { next.group = nil })
	return members, nil
}
