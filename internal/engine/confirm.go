package engine

import (
	"strings"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/engine/confirm"
	"github.com/lanternist/lanternist/internal/engine/follow"
	"github.com/lanternist/lanternist/internal/engine/healing"
	"github.com/lanternist/lanternist/row"
)

// newConfirmer creates the part that confirms tokens. The API runs it.
func newConfirmer(n *Daemon) *confirm.Confirmer {
	return confirm.New(confirm.Config{
		Source: n.source.PinnedConfig(), Tables: n.capture.Tables, Mirror: n.stores.Mirror, Deployment: confirmedState{n.state, n.cfg},
		AddsTenants: healing.Of(n.cfg).Follows, Outage: n.capture.Outage, Stream: n.capture,
	}, n.log)
}

// ProjectorNames implements confirm.Deployment.
func (s *stateStore) ProjectorNames() (names []string) {
	for _, p := range s.get().projectors() {
		names = append(names, p.Name())
	}
	return names
}

// ProjectorState implements confirm.Deployment.
func (s *stateStore) ProjectorState(name string) (confirm.Projector, bool) {
	now := s.get()
	p := now.projector(name)
	if p == nil {
		return confirm.Projector{}, false
	}
	found := confirm.Projector{Paused: p.Paused(), PausedTenants: p.Stale().Paused, View: p.view(), Local: isHeld(p.duty)}
	v := now.view(found.View.Name())
	if v.switching != nil && v.wanted != nil && v.wanted.Source() == found.View.Source() && !now.tables.areUnchanged(found.View) &&
		!v.isCorrected(found.View, now.tables, p.registry) {
		found.Next = v.wanted
	}
	found.Leaving = v.isUntried(p.owner.cfg, now.tables) || v.leaves(found.View)
	if v.ahead != nil && *p.owner.cfg.Views.AutoRebuild {
		found.Watched, found.Missing = now.waiting().tablesAmong(now.tables.captured())
	}
	return found, true
}

// tablesAmong returns those of the captured tables that the files read, and the names of those that a migration may
// still create.
func (w waitingFiles) tablesAmong(tables []*row.Schema) (captured []uint32, missing []string) {
	var used []string
	for _, ahead := range w {
		used = append(used, ahead.File.Uses()...)
	}
	matches, err := cdc.Captures(used)
	if err != nil {
		return nil, nil // the files do not compile with any tables
	}
	for _, t := range tables {
		if matches(t) {
			captured = append(captured, t.OID)
		}
	}
	for _, name := range follow.Unmatched(used, tables) {
		missing = append(missing, name[strings.LastIndexByte(name, '.')+1:])
	}
	return captured, missing
}

// Expectation implements confirm.Deployment.
func (s confirmedState) Expectation(view string) confirm.Expectation {
	now := s.get()
	switch v := now.view(view); {
	case v.isUntried(s.cfg, now.tables), v.wanted != nil && v.awaited == v.wanted.Source() && v.switching != nil:
		return confirm.Coming
	case v.ahead != nil && *s.cfg.Views.AutoRebuild:
		return confirm.Waits
	}
	return confirm.Unknown
}

// confirmedState is the confirm.Deployment of a daemon.
type confirmedState struct {
	*stateStore
	cfg *config.Config
}
