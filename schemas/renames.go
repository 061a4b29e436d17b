package schemas

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// TableName is the name of a table, with its schema.
type TableName struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// NameOf returns the name that a table has in a definition.
func NameOf(s *row.Schema) TableName { return TableName{s.Namespace, s.Name} }

// Rename describes a definition in which a table, or some of its columns, got new names.
type Rename struct {
	ID      uint32            `json:"id"` // of the definition
	OID     uint32            `json:"oid"`
	From    TableName         `json:"from"`
	To      TableName         `json:"to"`
	Columns map[string]string `json:"columns,omitempty"` // new names by old ones
}

// Renames returns the renames of all tables, the oldest first. The list only grows. Callers must not change it.
func (r *Registry) Renames() []Rename { return r.known.Load().renames }

// renameOf compares a new definition with the earlier ones of its table, and reports whether a name has changed.
func renameOf(s *row.Schema, earlier []*row.Schema) (Rename, bool) {
	if len(earlier) == 0 {
		return Rename{}, false
	}
	r := Rename{ID: s.ID, OID: s.OID, From: NameOf(earlier[len(earlier)-1]), To: NameOf(s), Columns: map[string]string{}}
	for _, was := range slices.Backward(earlier) {
		if was.Width == 0 { // its columns have no numbers
			continue
		}
		for _, c := range was.Columns {
			if i, presence := s.Place(&c); presence == row.Present && s.Columns[i].Name != c.Name {
				r.Columns[c.Name] = s.Columns[i].Name
			}
		}
		break
	}
	return r, r.From != r.To || len(r.Columns) > 0
}
