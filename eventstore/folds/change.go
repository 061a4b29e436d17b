package folds

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/row"
)

// errChanged ends the build of a table whose fold is replaced or removed.
var errChanged = errors.New("the fold was changed")

// Has reports whether the set has a fold as it is declared now.
func (s *Set) Has(f *envelopes.Fold) bool {
	t := s.find(f.Name)
	return t != nil && t.Hash() == f.Hash()
}

// Preview returns the definitions of the tables that folds would have in the set. It registers none.
func (s *Set) Preview(declared []*envelopes.Fold) []*row.Schema {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []*row.Schema
	var chosen []uint32
	for _, f := range declared {
		schema := *f.Schema()
		schema.OID = s.oidFor(f.Name, chosen)
		all, chosen = append(all, &schema), append(chosen, schema.OID)
	}
	return all
}

// Put adds a fold while the pump runs, or replaces the one with its name. The result is that of a start with the new
// declaration: the table is dropped, and Run builds it again. Put does nothing if the set has the fold.
//
// Put calls registered with the definition of the table before it drops any row. Calls of Put and Remove must not
// overlap.
func (s *Set) Put(ctx context.Context, f *envelopes.Fold, between Turns, registered func(*row.Schema)) error {
	if s.Has(f) {
		return nil
	}
	t, err := s.register(ctx, f)
	if err != nil {
		return err
	}
	registered(t.schema)
	if err := s.replace(ctx, f.Name, t.schema.OID, between, t); err != nil {
		return fmt.Errorf("change fold %s: %w", f.Name, err)
	}
	return nil
}

// Remove removes a fold while the pump runs, and drops its table. It does nothing if the set has no such fold.
func (s *Set) Remove(ctx context.Context, name string, between Turns) error {
	t := s.find(name)
	if t == nil {
		return nil
	}
	if err := s.replace(ctx, name, t.schema.OID, between); err != nil {
		return fmt.Errorf("remove fold %s: %w", name, err)
	}
	return nil
}

// replace drops the table of a fold, and puts next in its place. Both happen between the same two deliveries, so a
// stored table never lacks an event.
func (s *Set) replace(ctx context.Context, name string, oid uint32, between Turns, next ...*table) (err error) {
	old := s.find(name)
	if old != nil {
		old.stopBuilding()
		defer func() { old.leaving.Store(err == nil) }()
	}
	return between(ctx, func(context.Context) error {
		if err := s.mirror.DropTable(oid); err != nil {
			return err
		}
		others := slices.DeleteFunc(slices.Clone(s.all()), func(t *table) bool { return t == old })
		s.tables.Store(new(append(others, next...)))
		select {
		case s.wake <- struct{}{}:
		default:
		}
		return nil
	})
}

// stopBuilding ends a running build of the table, and waits for that. No other begins while leaving is set.
func (t *table) stopBuilding() {
	t.leaving.Store(true)
	if interrupt := t.interrupt.Load(); interrupt != nil {
		(*interrupt)(errChanged)
	}
	t.building.Lock()
	defer t.building.Unlock()
	t.interrupt.Store(nil)
}

// buildUnlessLeaving builds a table, unless its fold is replaced or removed before the end.
func (s *Set) buildUnlessLeaving(ctx context.Context, t *table, between Turns, after After) error {
	t.building.Lock()
	defer t.building.Unlock()
	ctx, interrupt := context.WithCancelCause(ctx)
	defer interrupt(nil)
	if t.interrupt.Store(&interrupt); t.leaving.Load() {
		return nil
	}
	if err := s.build(ctx, t, between, after); !errors.Is(context.Cause(ctx), errChanged) {
		return err
	}
	return nil
}
