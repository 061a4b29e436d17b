package daemon

import (
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
)

// newConfirmer creates the part that confirms tokens. The API runs it.
func newConfirmer(n *Daemon) *follow.Confirmer {
	return follow.NewConfirmer(follow.ConfirmerConfig{
		Source: n.source.PinnedConfig(), Tables: n.capture.Tables, Mirror: n.stores.Mirror, Deployment: n.state,
		AddsTenants: config.HealingOf(n.cfg).Follows, Outage: n.capture.Outage, Stream: n.capture,
	}, n.log)
}

// ProjectorNames implements follow.Deployment.
func (s *stateStore) ProjectorNames() (names []string) {
	for _, p := range s.get().projectors() {
		names = append(names, p.Name())
	}
	return names
}

// ProjectorState implements follow.Deployment.
func (s *stateStore) ProjectorState(name string) (follow.ProjectorState, bool) {
	now := s.get()
	p := now.projector(name)
	if p == nil {
		return follow.ProjectorState{}, false
	}
	found := follow.ProjectorState{Paused: p.Paused(), PausedTenants: p.Stale().Paused, View: p.view(), Local: isHeld(p.duty)}
	v := now.view(found.View.Name())
	if v.switching != nil && v.wanted != nil && v.wanted.Source() == found.View.Source() && !now.tables.areUnchanged(found.View) &&
		!v.isCorrected(found.View, now.tables, p.registry) {
		found.Next = v.wanted
	}
	return found, true
}
