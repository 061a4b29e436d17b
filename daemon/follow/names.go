package follow

import (
	"maps"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
)

// NamesOf returns what the names in a view's definition refer to. If the era of a table has ended, its entry has no
// OID, so that only the last names of the table and its columns count.
func NamesOf(v *views.View, registry *schemas.Registry) views.Names {
	h := eras{registry, map[uint32]*row.Schema{}}
	for _, s := range v.Schemas() {
		h.used[s.OID] = s
	}
	return withoutOIDs(v.NamesOfAllTenants(h, registry.Tables()), func(oid uint32) bool {
		s, ok := h.Latest(oid)
		return ok && registry.Ended(s)
	})
}

// WithoutReusedOIDs returns stored names, whose eras are not known, without the OIDs that several tables have had.
func WithoutReusedOIDs(names views.Names, registry *schemas.Registry) views.Names {
	return withoutOIDs(maps.Clone(names), func(oid uint32) bool {
		s, ok := registry.Latest(oid)
		return ok && (s.Era > 0 || registry.Ended(s))
	})
}

func withoutOIDs(names views.Names, invalid func(oid uint32) bool) views.Names {
	for name, table := range names {
		if invalid(table.OID) {
			table.OID = 0
			names[name] = table
		}
	}
	return names
}

// eras is a views.History with one era of each OID: that of a used definition, or else the last.
type eras struct {
	registry *schemas.Registry
	used     map[uint32]*row.Schema
}

func (h eras) of(oid uint32) (versions []*row.Schema, latest *row.Schema) {
	s, ok := h.used[oid]
	if !ok || s.ID == 0 {
		if s, ok = h.registry.Latest(oid); !ok {
			return nil, nil
		}
	}
	return h.registry.Era(s)
}

func (h eras) Versions(oid uint32) []*row.Schema {
	versions, _ := h.of(oid)
	return versions
}

func (h eras) Latest(oid uint32) (*row.Schema, bool) {
	_, latest := h.of(oid)
	return latest, latest != nil
}
