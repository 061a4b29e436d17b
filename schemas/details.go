package schemas

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// sameDetails reports whether two identical definitions also agree in what decides how values compare: the bases of
// domains, the labels of enums and the locales. The schemas of events show none of these.
func sameDetails(a, b *row.Schema) bool {
	return a.Incomplete == b.Incomplete && slices.EqualFunc(a.Columns, b.Columns, func(a, b row.Column) bool {
		for x, y := &a.Type, &b.Type; x != nil && y != nil; x, y = x.Elem, y.Elem {
			if x.Base != y.Base || x.Labels != y.Labels || x.Collation != y.Collation || x.Casing != y.Casing || x.Shift != y.Shift {
				return false
			}
		}
		return true
	})
}

// Distinct is like Versions, but leaves out a definition that differs from an earlier one only in the bases of domains,
// the labels of enums or the collations.
func (r *Registry) Distinct(oid uint32) (list []*row.Schema) {
	for _, s := range r.known.Load().tables[oid] {
		if !slices.ContainsFunc(list, func(earlier *row.Schema) bool { return identical(earlier, s) }) {
			list = append(list, s)
		}
	}
	return list
}
