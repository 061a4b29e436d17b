package asof

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/query"
)

// Unsearchable returns why the view can only be read by id, or nil. It is query.ErrUpgrading until Run has copied the
// documents of an earlier version. Any other reason lasts.
func (v *View) Unsearchable() error {
	if reason := v.unsearchable.Load(); reason != nil {
		return *reason
	}
	return nil
}

// upgradeAll upgrades the views that an earlier version has made.
func (s *Service) upgradeAll(ctx context.Context) (err error) {
	for _, v := range s.All() {
		if errors.Is(v.Unsearchable(), query.ErrUpgrading) {
			err = errors.Join(err, s.upgrade(ctx, v))
		}
	}
	return err
}

// upgrade gives a view a current generation in each sink, and records that.
func (s *Service) upgrade(ctx context.Context, v *View) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	defer s.end()
	if now, _ := s.View(v.Name); now != v {
		return nil // it was dropped
	}
	for target, store := range v.Stores {
		switch err := projectors.UpgradeFilled(ctx, s.cfg.Projector(target), v.Definition, store); {
		case sink.Class(err) == sink.Permanent:
			s.log.Warn("view as of a moment can only be read by id", "name", v.Name, "sink", target, "error", err)
			v.unsearchable.Store(new(errors.New("its sink refuses a document with the present types")))
			return nil
		case err != nil:
			return fmt.Errorf("upgrade view %s in %s: %w", v.Name, target, err)
		}
	}
	upgraded := v.Record
	upgraded.Behavior = sink.Behavior
	if err := s.save(ctx, &upgraded); err != nil {
		return err
	}
	v.unsearchable.Store(nil)
	return nil
}

// findCompletions sets Completions to the first complete definition of each table that needs one.
func (r *Record) findCompletions(schemas mirror.Schemas) {
	for _, id := range r.Schemas {
		table, known := schemas.Schema(id)
		for later := table; known && table.Incomplete; later, known = schemas.Schema(later.ID + 1) {
			if later.OID == table.OID && !later.Incomplete {
				r.Completions = append(r.Completions, later.ID)
				break
			}
		}
	}
}

// completed returns a table with the collations and labels that Completions has for its columns.
func (r *Record) completed(table *row.Schema, schemas mirror.Schemas) *row.Schema {
	if !table.Incomplete {
		return table
	}
	made := *table
	made.Columns, made.Incomplete = slices.Clone(table.Columns), false
	for _, id := range r.Completions {
		later, known := schemas.Schema(id)
		for i := 0; known && later.OID == table.OID && i < len(made.Columns); i++ {
			c := &made.Columns[i]
			if at, presence := later.Place(c); presence == row.Present && later.Columns[at].Type.OID == c.Type.OID && later.Columns[at].Type.Mod == c.Type.Mod {
				c.Type = later.Columns[at].Type
			}
		}
	}
	return &made
}
