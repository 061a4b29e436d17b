package daemon

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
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

// storedPreparation returns the preparation that a start continues, or nil, and its views. A node that replaces the stored
// files of its cluster ends it.
func (d *Deployment) storedPreparation(ctx context.Context) (*shared.Preparation, []*views.Definition, error) {
	p, err := shared.ReadPreparation(ctx, d.Control)
	if err != nil || p == nil {
		return nil, nil, err
	}
	if d.cfg.Cluster != nil && !d.stored {
		return nil, nil, shared.DeletePreparation(ctx, d.Control)
	}
	defs, err := p.Target.Definitions()
	if err != nil { // another version has stored it
		d.log.Warn("prepared views not built; the next apply builds them", "error", err)
		return p, nil, nil
	}
	return p, defs, nil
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

// exclusionsBefore is the function of this name for a running daemon.
func (n *Daemon) exclusionsBefore(next *config.Config) []string {
	now := n.state.get()
	return exclusionsBefore(n.cfg, next, append(now.wantedViews(), now.servedViews()...))
}

// exclusionsBefore returns source.exclude_columns for the time before a configuration is applied: the entries in force,
// and those of its entries whose columns none of some views reads.
func exclusionsBefore(inForce, next *config.Config, readers []*views.View) []string {
	unread := slices.DeleteFunc(slices.Clone(next.Source.ExcludeColumns), func(entry string) bool { return readerOf(entry, readers) != nil })
	return follow.Union(inForce.Source.ExcludeColumns, unread)
}

// readerOf returns one of some views that reads the column of an entry of source.exclude_columns, or nil.
func readerOf(entry string, list []*views.View) (reader *views.View) {
	name, err := tablename.ParseColumn(entry)
	if err != nil {
		return nil // package config reports it
	}
	for _, v := range list {
		v.EachColumn(func(_ string, table *row.Schema, c *row.Column) {
			alias := v.Aliases()[table.QualifiedName()]
			schema, present, _ := strings.Cut(alias.Last, ".")
			if (name.MatchesTable(table.Namespace, table.Name) || name.MatchesTable(schema, present)) && (c.Name == name.Column || alias.Columns[c.Name].Last == name.Column) {
				reader = v
			}
		})
	}
	return reader
}

// changedEmbedders returns the names of the embedders whose settings differ between two configurations.
func changedEmbedders(was, next *config.Config) (names []string) {
	for _, change := range embedderChanges(was, next) {
		names = append(names, strings.TrimPrefix(change.Name, embedderPrefix))
	}
	return names
}
