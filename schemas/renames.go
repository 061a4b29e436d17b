package schemas

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// Renames returns the renames of all tables, the oldest first. The list only grows. Callers must not change it.
func (r *Registry) Renames() []row.Rename { return r.known.Load().renames }

// renameOf compares a new definition with the earlier ones of its table, and reports whether a name has changed.
func renameOf(s *row.Schema, earlier []*row.Schema) (row.Rename, bool) {
	if len(earlier) == 0 {
		return row.Rename{}, false
	}
	r := row.Rename{ID: s.ID, OID: s.OID, From: row.NameOf(earlier[len(earlier)-1]), To: row.NameOf(s), Columns: map[string]string{}}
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
