package postgres

import (
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// sourceTypes adds the SQL types of fields, by path, without those that as: converts. Integers have their own size.
func sourceTypes(types map[string]string, fields []views.Field) map[string]string {
	for i := range fields {
		f := &fields[i]
		switch t := f.Type.Element(); {
		case len(f.Children) > 0:
			sourceTypes(types, f.Children)
		case typeAs(f.As, t) != sqlType(t):
		case t.Class == row.Int && integerBits[t.Name] > 0:
			types[f.Path] = t.Name
		default:
			types[f.Path] = sqlType(t)
		}
	}
	return types
}

// isDecimal reports whether a column has a computed numeric.
func (s *Store) isDecimal(c *column) bool {
	return c.Type == sqlNumeric && s.sourceTypes[c.Path] == sqlFloat
}

// unmapped returns the expression of a column in the type Shown. stored is that of the column itself.
func (c *column) unmapped(stored string) (string, valueType) {
	typ := valueType{element: c.Shown, list: c.List}
	if c.Shown == sqlText {
		typ.collation = collationC
	}
	if c.Type == sqlText { // it has the text of the document
		return typ.cast(stored), typ
	}
	names := strings.Split(c.Path, ".")
	for i := range names {
		names[i] = literal(names[i])
	}
	return typ.cast("t._doc #>> ARRAY[" + strings.Join(names, ", ") + "]"), typ
}

// keepCollations lets the columns of natural language stay in the database's collation.
func (fields shownFields) keepCollations(present []sqlColumn) {
	for _, c := range present {
		if f := fields.of(c); f != nil && f.text && c.typ.collation == collationDefault {
			f.typ.collation = collationDefault
		}
	}
}
