package engine

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/engine/follow"
	"github.com/lanternist/lanternist/internal/engine/shared"
	"github.com/lanternist/lanternist/views"
)

// setPreparation replaces the preparation, or ends it if p is nil. defs are its views. It may only be called within
// stateStore.update.
func setPreparation(s *state, p *shared.Preparation, defs []*views.Definition) {
	was := *s
	s.preparation, s.tables.prepared = p, nil
	for _, v := range s.views {
		s.changeView(v.name, func(v *deployedView) { v.prepared = nil })
	}
	if p == nil {
		return
	}
	s.tables.prepared, s.tables.names = p.Target.Tables, follow.Union(s.tables.names, p.Target.Tables)
	s.tables.applies++
	for _, def := range defs {
		v, source := was.view(def.Name), def.Source()
		if v.wanted != nil && v.wanted.Source() == source {
			continue
		}
		prepared := &preparedView{file: def}
		if built := v.preparedView(); built != nil && built.Source() == source {
			prepared.view = built
		}
		for _, standby := range v.standbys {
			standby.again.Store(failedOwnBuild(standby) != nil)
		}
		s.changeView(def.Name, func(v *deployedView) { v.prepared = prepared })
	}
}

// restorePreparation continues the stored preparation. A start that applies its files ends it instead.
func (d *Deployment) restorePreparation(ctx context.Context) error {
	p, err := shared.ReadPreparation(ctx, d.Control)
	if err != nil || p == nil {
		return err
	}
	if !d.stored && (d.cfg.Cluster != nil || !d.options.again) {
		return shared.DeletePreparation(ctx, d.Control)
	}
	defs, err := p.Target.Definitions()
	if err != nil { // another version has stored it
		d.log.Warn("preparation not continued; the next apply builds its views", "error", err)
		return nil
	}
	d.state.update(func(next *state) { setPreparation(next, p, defs) })
	return nil
}

// preparation returns what is stored while the target is prepared.
func (t *target) preparation(n *Daemon) (_ *shared.Preparation, err error) {
	now := n.state.get()
	p := &shared.Preparation{Since: time.Now().UTC(), Excluded: n.exclusionsBefore(t.sinks), Embedders: t.embedders}
	if now.preparation != nil {
		p.Since = now.preparation.Since
	}
	if t.files != nil {
		p.Target = t.files.Target
	} else if p.Target, err = shared.TargetOf(t.sinks); err != nil {
		return nil, fmt.Errorf("store the preparation: %w", err)
	}
	return p, nil
}

// exclusionsBefore returns source.exclude_columns for the time before a configuration is applied: the entries in force,
// and those of its entries whose columns no view reads.
func (n *Daemon) exclusionsBefore(next *config.Config) []string {
	now := n.state.get()
	readers := now.wantedViews()
	for _, p := range now.projectors() {
		readers = append(readers, p.view())
	}
	unread := slices.DeleteFunc(slices.Clone(next.Source.ExcludeColumns), func(entry string) bool { return readerOf(entry, readers) != nil })
	return follow.Union(n.cfg.Source.ExcludeColumns, unread)
}
