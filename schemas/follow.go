package schemas

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/lanternist/lanternist/internal/row"
)

// ErrNotRegistered means that a registry that follows another process does not have a definition as the latest one.
var ErrNotRegistered = errors.New("the leader has not registered this definition")

// Follow reads what another process has registered since, and reports whether there was anything. It calls the function
// of OnNew for each new definition.
//
// From the first call on, the registry writes nothing. Register then returns the latest definition of a table if that is
// identical, and otherwise ErrNotRegistered.
func (r *Registry) Follow(ctx context.Context) (changed bool, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.follows = true
	known := r.known.Load()
	next := known.clone()
	if err := next.read(ctx, r.store); err != nil {
		return false, err
	}
	added := next.byID[len(known.byID):]
	if len(added) == 0 && maps.Equal(next.latest, known.latest) {
		return false, nil
	}
	r.known.Store(next)
	if f := r.seen.Load(); f != nil {
		for _, s := range added {
			(*f)(s)
		}
	}
	return true, nil
}

// latestLike returns the latest definition of a table, if it is identical to s.
func (d *definitions) latestLike(s *row.Schema) (*row.Schema, error) {
	if latest := d.latest[s.OID]; latest != nil && identical(latest, s) {
		return latest, nil
	}
	return nil, fmt.Errorf("table %s has changed: %w", s.QualifiedName(), ErrNotRegistered)
}
