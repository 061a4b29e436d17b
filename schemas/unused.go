package schemas

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// Use returns a function that selects the used columns of a table, or nil if all are needed. partial reports that an
// update which changes none of them is not needed. It must not register anything.
type Use func(*row.Schema) (selects func(*row.Column) bool, partial bool)

// SetUse sets which columns later definitions store besides the key. A column that was stored before stays so until
// Release. Before the first call, new columns are stored, and the others stay as they are.
func (r *Registry) SetUse(use Use) {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := r.known.Load().clone()
	next.use = use
	r.known.Store(next)
}

// Release registers the latest definition of a table again, and ends the storage of those unused columns that it may.
func (r *Registry) Release(ctx context.Context, oid uint32, may func(*row.Column) bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	known := r.known.Load()
	s := known.latest[oid]
	if s == nil || s.Width == 0 {
		return nil
	}
	_, err := r.register(ctx, known.withSwitches(s, may))
	return err
}

// storage is a result of Registry.Storing.
type storage struct {
	as      *row.Schema
	partial bool
}

// Storing returns the definition with which rows of a registered one are stored now. It differs only in
// row.Column.Switches. partial is that of the Use.
func (r *Registry) Storing(ctx context.Context, s *row.Schema) (as *row.Schema, partial bool, err error) {
	known := r.known.Load()
	cached, _ := known.storing.Load(s)
	if found, ok := cached.(storage); ok {
		return found.as, found.partial, nil
	}
	if as = known.withSwitches(s, nil); as != s {
		if as, err = r.Register(ctx, s); err != nil {
			return nil, false, err
		}
	}
	if known.use != nil {
		_, partial = known.use(s)
	}
	known.storing.Store(s, storage{as, partial})
	return as, partial, nil
}

// withSwitches returns s with the present row.Column.Switches, or s itself if it has them. releases may be nil.
func (d *definitions) withSwitches(s *row.Schema, releases func(*row.Column) bool) *row.Schema {
	var selects func(*row.Column) bool
	if d.use != nil {
		selects, _ = d.use(s)
	}
	with, versions := s, d.current(s.OID)
	if selects == nil && !slices.ContainsFunc(versions, hasSwitches) {
		return s
	}
	for i := range s.Columns {
		c := s.Columns[i]
		used := selects == nil || slices.Contains(s.Key, i) || selects(&c)
		var known bool
		c.Switches, known = lastSwitches(&c, versions)
		if d.use != nil && c.Unused() == used && (used || !known || releases != nil && releases(&c)) {
			c.Switches++
		}
		if c.Switches > 0 {
			c.Missing = nil // it is a value of rows, and a comparison writes it into them
		}
		if c != s.Columns[i] {
			if with == s {
				with = clone(s)
			}
			with.Columns[i] = c
		}
	}
	return with
}

func hasSwitches(s *row.Schema) bool {
	return slices.ContainsFunc(s.Columns, func(c row.Column) bool { return c.Switches > 0 })
}

// lastSwitches returns the highest Switches of a column, and reports whether a definition has it. One without numbers
// does not count: its rows are compared in any case.
func lastSwitches(c *row.Column, versions []*row.Schema) (switches int, known bool) {
	for _, s := range versions {
		if at, _ := s.Locate(c); at >= 0 && s.Width > 0 {
			switches, known = max(switches, s.Columns[at].Switches), true
		}
	}
	return switches, known
}
