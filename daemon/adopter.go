package daemon

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
)

// adopter implements ingest.Adopter. It captures tables only if views follow migrations.
type adopter struct {
	cfg      *config.Config
	registry *schemas.Registry
	state    *stateStore
}

// Select also adds the present names of renamed tables to the state.
func (a adopter) Select(all []*row.Schema) (wanted []*row.Schema, names []string) {
	if !config.HealingOf(a.cfg).Follows {
		return nil, nil
	}
	former := follow.TablesOf(a.registry)
	now := a.state.update(func(next *state) {
		names, _ = former.Current(next.tables.configured, all)
		next.tables.awaited = follow.Unmatched(names, all)
		prepared, _ := former.Current(next.tables.prepared, all)
		names = follow.Union(names, prepared)
		next.tables.names = follow.Union(next.tables.names, names)
	})
	needed := slices.DeleteFunc(slices.Concat(now.tables.configured, now.tables.prepared), func(name string) bool { return strings.Contains(name, "*") })
	for _, file := range now.waiting().files() {
		needed = append(needed, file.Uses()...)
	}
	return former.Wanted(names, needed, all), names
}

// Revision changes with each apply, because a table may have been created while that was prepared.
func (a adopter) Revision() int { return a.state.get().tables.applies }

func (a adopter) Admit(tables []*row.Schema) error {
	return checkNewTenants(a.cfg, tableSet{}, tables, a.registry)
}

func (a adopter) Left(tables []*row.Schema, refused map[uint32]string) {
	a.state.update(func(next *state) { next.tables.uncaptured, next.tables.refused = tables, refused })
}
