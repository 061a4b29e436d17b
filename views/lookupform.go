package views

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// Lookup is a declared way to find documents in the cache by the value of one or more fields.
type Lookup struct {
	Fields []string // paths of document fields, or columns of the root table

	types      []*row.Type         // of the fields; nil if equal values of all fields have the same text
	equalities []sqlvalue.Equality // of types
}

// setTypes makes the lookup find the equal values of its fields' types.
func (l *Lookup) setTypes(types []*row.Type) {
	equalities := make([]sqlvalue.Equality, len(types))
	for i, t := range types {
		equalities[i] = lookupEquality(t)
	}
	if slices.ContainsFunc(equalities, func(e sqlvalue.Equality) bool { return e != sqlvalue.Same }) {
		l.types, l.equalities = types, equalities
	}
}

// lookupEquality returns the equality of a field in a lookup. It compares texts if the type has no supported equality.
func lookupEquality(t *row.Type) sqlvalue.Equality {
	equality, err := sqlvalue.EqualityOf(t)
	switch {
	case err != nil: // checkLookupType reports it
		return sqlvalue.Same
	case equality == sqlvalue.Trimmed && t.Mod >= 4: // readers pad the value
		return sqlvalue.Same
	}
	return equality
}

// isNarrow reports whether a type is numeric or a plain citext. Lookup names and bindings distinguish these from the
// other types whose equal values can have different texts.
func isNarrow(t *row.Type) bool {
	return t.Class == row.Numeric || sqlvalue.IsCaseless(t) && t.Base == ""
}

// equality returns the equality of the i-th field in the lookup.
func (l Lookup) equality(i int) sqlvalue.Equality {
	if l.types == nil {
		return sqlvalue.Same
	}
	return l.equalities[i]
}

// byValue reports whether the lookup finds equal values that have different texts.
func (l Lookup) byValue() bool { return l.types != nil }

// ComparesText reports whether the lookup finds only the same text in its i-th field, and not other texts of the value.
func (l Lookup) ComparesText(i int) bool { return l.equality(i) == sqlvalue.Same }

// Name returns the fields joined with "+", as in "customer_id" or "status+country". It ends in "~" or "~~" if the lookup
// finds equal values that have different texts. Sinks store a lookup under its name.
func (l Lookup) Name() string {
	name, mark := strings.Join(l.Fields, "+"), ""
	for i, t := range l.types {
		switch {
		case l.ComparesText(i):
		case !isNarrow(t):
			return name + "~~"
		default:
			mark = "~"
		}
	}
	return name + mark
}

// Value returns the lookup value for the given field values, as in Document.Lookups: the text itself for one field,
// else the parts joined like those of an ID. It returns "" if a part is "".
func (l Lookup) Value(parts ...string) string {
	if slices.Contains(parts, "") {
		return ""
	}
	if l.types != nil {
		parts = slices.Clone(parts)
		for i := range l.types {
			parts[i] = cmp.Or(string(l.equality(i).Append(nil, []byte(parts[i]))), " ") // "" would be null
		}
	}
	return joinParts(parts)
}
