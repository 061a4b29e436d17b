package mirror

import (
	"cmp"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// In returns ix bound to the columns that have its names in one definition of the table. The result follows these
// columns through renames, and differs from an index of other columns that get the same names. If the definition lacks
// a column or its number, the result has no Identities.
func (ix Index) In(s *row.Schema) Index {
	ix.Identities = nil
	for _, name := range ix.Columns {
		at := s.Column(name)
		if at < 0 || s.Columns[at].Number == 0 {
			ix.Identities = nil
			break
		}
		c := &s.Columns[at]
		ix.Identities = append(ix.Identities, row.Column{Name: name, Number: c.Number, Missing: c.Missing})
	}
	return ix
}

func compareNumbers(a, b []row.Column) int {
	return slices.CompareFunc(a, b, func(a, b row.Column) int { return cmp.Compare(a.Number, b.Number) })
}

// identify gives an index without Identities those of the table's newest definition, if they are known.
func (m *Mirror) identify(ix Index) Index {
	newest, ok := m.schemas.(interface {
		Latest(oid uint32) (*row.Schema, bool)
	})
	if !ok || ix.Identities != nil {
		return ix
	}
	if s, ok := newest.Latest(ix.OID); ok {
		return ix.In(s)
	}
	return ix
}

// serves reports whether a declared index has the columns that the caller wants. It compares only names if the caller
// gives no identities, and the mirror has none to compare.
func (m *Mirror) serves(have *index, want Index) bool {
	if !have.sameTerms(want) {
		return false
	}
	if want.Identities == nil && have.Identities != nil {
		want = m.identify(want)
	}
	return want.Identities == nil || compareNumbers(have.Identities, want.Identities) == 0
}

// find returns the filled index with the columns of ix, or nil.
func (m *Mirror) find(d *declarations, ix Index) *index {
	for _, have := range d.Indexes {
		if have.Ready && have.OID == ix.OID && m.serves(have, ix) {
			return have
		}
	}
	return nil
}
