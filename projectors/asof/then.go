package asof

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror/copies"
	"github.com/lanternist/lanternist/views"
)

// leaveOutLaterTenants removes the tenants that were first captured after the moment from the plan's view. They had no
// documents then.
func (s *Service) leaveOutLaterTenants(ctx context.Context, p *Plan, list copies.Listing) error {
	var kept []*row.Schema
	left := false
	for _, name := range p.View.Tenants() {
		branch := p.View.Tenant(name)
		later, err := s.isLater(ctx, p, branch.Root(), list)
		if err != nil {
			return err
		}
		if left = left || later; !later {
			kept = append(kept, branch.Schemas()...)
		}
	}
	if !left || len(kept) == 0 { // without any tenant, choose names the tables
		return nil
	}
	return s.recompile(p, kept)
}

// isLater reports whether neither a table nor another one of its name was captured until the moment.
func (s *Service) isLater(ctx context.Context, p *Plan, table *row.Schema, list copies.Listing) (bool, error) {
	for _, m := range list.Manifests {
		if t, ok := m.Table(table.OID); ok && t.Complete && m.Offset < p.Offset {
			return false, nil
		}
	}
	since, captured := p.since[table.OID]
	if !captured || s.hadPredecessor(table) {
		return false, nil
	}
	if p.Moment.LSN != 0 {
		return p.Moment.LSN <= since, nil
	}
	order, err := compareWith(ctx, s.Journal, p.Offset, since)
	if err != nil || order != 0 {
		return order < 0, err
	}
	state, _, err := s.Mirror.LoadState(table.OID) // no event separates the two, so only a clock can
	return !state.Complete || p.Moment.Time.Before(state.LoadedBy), err
}

// hadPredecessor reports whether another table had the name of one before. The registry numbers its definitions from 1.
func (s *Service) hadPredecessor(table *row.Schema) bool {
	for id := range table.ID {
		if was, ok := s.Schemas.Schema(id); ok && was.OID != table.OID && was.Name == table.Name && was.Namespace == table.Namespace {
			return true
		}
	}
	return false
}

// useEarlierTypes gives the columns of the plan's view the kinds of types that they had at the moment.
func (s *Service) useEarlierTypes(ctx context.Context, p *Plan) error {
	from, then := p.Checkpoint(), map[uint32]*row.Schema{}
	for _, was := range from.Schemas { // the oldest first
		then[was.OID] = was
	}
	isRetyped := func(now *row.Schema) bool { return withTypes(now, then[now.OID]) != now }
	tables := p.View.Schemas()
	if !slices.ContainsFunc(tables, isRetyped) {
		return nil
	}
	for sequence := from.Offset.Sequence() + 1; sequence <= p.Offset.Sequence(); sequence++ {
		batch, err := s.Journal.Read(ctx, sequence)
		if err != nil {
			return err
		}
		for _, part := range batch.Parts {
			for i := range part.Events {
				if ev := &part.Events[i]; ev.Schema != nil && ev.Offset <= p.Offset {
					then[ev.Schema.OID] = ev.Schema
				}
			}
		}
	}
	for _, now := range tables {
		if isRetyped(now) {
			p.types = append(p.types, then[now.OID].ID)
		}
	}
	return s.recompile(p, tables)
}

// withTypes returns a table with the types of an earlier definition, where these are of another kind. It returns the
// table itself if none is, or if earlier is nil or of another table.
func withTypes(table, earlier *row.Schema) *row.Schema {
	if earlier == nil || earlier.OID != table.OID {
		return table
	}
	made := table
	for i := range table.Columns {
		at, presence := earlier.Place(&table.Columns[i])
		if presence != row.Present || sameKind(&earlier.Columns[at].Type, &table.Columns[i].Type) {
			continue
		}
		if made == table {
			made = new(*table)
			made.Columns = slices.Clone(table.Columns)
		}
		made.Columns[i].Type, made.Columns[i].Missing = earlier.Columns[at].Type, earlier.Columns[at].Missing
	}
	return made
}

func sameKind(a, b *row.Type) bool {
	return a.Class == b.Class && (a.Elem == nil || b.Elem == nil || sameKind(a.Elem, b.Elem))
}

// recompile compiles the plan's view with some of its tables, and with the plan's types.
func (s *Service) recompile(p *Plan, tables []*row.Schema) error {
	r := Record{Name: p.View.Name(), Source: p.View.Stored(), Types: p.types}
	for _, table := range tables {
		r.Schemas = append(r.Schemas, table.ID)
	}
	v, err := r.compile(s.Schemas, views.Fixed)
	if err != nil {
		return fmt.Errorf("%w: the present definition does not fit the tables as of %s: %w", ErrUnavailable, p.Moment, err)
	}
	p.View = v
	return nil
}
