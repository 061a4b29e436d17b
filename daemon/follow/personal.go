package follow

import (
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
)

// Personal is the part of the registry that gives the names in privacy.subjects their meaning. It implements
// privacy.Versions.
type Personal struct {
	Tables  map[uint32][]*row.Schema `json:"tables,omitempty"` // those that have had personal columns
	Renamed []row.Rename             `json:"renamed,omitempty"`
}

// WithPersonal adds what commands need to read a privacy section, which may be nil.
func (m Memory) WithPersonal(c *config.Privacy, registry *schemas.Registry) Memory {
	if c == nil {
		return m
	}
	m.Personal = Personal{Tables: map[uint32][]*row.Schema{}, Renamed: registry.Renames()}
	rules := sensitive.PrivacyRules(c)
	for _, latest := range registry.Tables() {
		versions := registry.Versions(latest.OID)
		if slices.ContainsFunc(versions, func(s *row.Schema) bool { return len(rules.Columns(s, registry)) > 0 }) {
			m.Personal.Tables[latest.OID] = versions
		}
	}
	return m
}

// Versions returns the definitions of a table.
func (p Personal) Versions(oid uint32) []*row.Schema { return p.Tables[oid] }

// Renames returns the renames of all tables.
func (p Personal) Renames() []row.Rename { return p.Renamed }
