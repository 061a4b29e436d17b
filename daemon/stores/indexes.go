package stores

import (
	"context"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Indexes has the indexes that the mirror needs to compose documents of every definition in use.
type Indexes struct {
	mu      sync.Mutex
	wanted  []mirror.Index
	missing bool // the mirror may lack some of them
}

// Add adds the indexes that views need.
func (x *Indexes) Add(list ...*views.View) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, v := range list {
		for _, ix := range v.Indexes() {
			if !slices.ContainsFunc(x.wanted, func(have mirror.Index) bool { return have.Equal(ix) && have.Includes(ix) }) {
				x.wanted, x.missing = append(x.wanted, ix), true
			}
		}
	}
}

// Keep removes the indexes of all other tables. The mirror deletes them when Ensure next passes a changed list to it.
func (x *Indexes) Keep(tables []*row.Schema) {
	x.Remove(func(ix mirror.Index) bool {
		return !slices.ContainsFunc(tables, func(s *row.Schema) bool { return s.OID == ix.OID })
	})
}

// Remove is like Keep, and removes the unwanted indexes.
func (x *Indexes) Remove(unwanted func(mirror.Index) bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.wanted = slices.DeleteFunc(x.wanted, unwanted)
}

// Ensure makes the mirror build the missing indexes.
func (x *Indexes) Ensure(ctx context.Context, m *mirror.Mirror) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if !x.missing && len(x.wanted) > 0 {
		return nil
	}
	if err := m.EnsureIndexes(ctx, x.wanted); err != nil {
		return err
	}
	x.missing = false
	return nil
}
