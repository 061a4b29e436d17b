package query

import (
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// Kind is the kind of a field's values, by which queries are checked.
type Kind uint8

// The kinds.
const (
	KindString Kind = iota
	KindInteger
	KindNumber
	KindBool
	KindDate
	KindIP
	KindAny // of a type that is not known here, or of a dynamic mapping
)

// Field is one searchable field.
type Field struct {
	Path  string
	Kind  Kind
	Exact string // what filters, sorts and facets use: the field itself or the keyword beside a text; may be ""
	Words bool   // q searches it
	Text  bool   // it is analyzed: can be highlighted
	Keyed bool   // it is a path in a flattened object
	Keys  bool   // it stands for the keys of a flattened object; see allKeys
	Half  bool   // it is a half_float
	Point bool   // it is a geo_point
	Many  bool   // a document can have several values
	Nesting
	// Object is the path of the flattened object, if Keyed or Keys is set. Elasticsearch also sets it for the object itself.
	Object string
	// HasKeys reports that the field is a flattened object whose keys are indexed.
	HasKeys bool
	// Distinct reports that the field's statistic is the number of its different values.
	Distinct bool
	// Double reports that the index has doubles. Unit is then 10 to the power of the column's scale, or 0 without one.
	Double bool
	Unit   float64
	// Contains reports that the view lists the field for the operator of that name.
	Contains bool
	// Origin is the field's index in the list of CatalogOf. The keyword beside a text has that of the text, and a path
	// in a flattened object that of the object. IgnoredField has none.
	Origin int
	// SQL is set if filters and sorts compare the values as Postgres does.
	SQL *sqlvalue.FieldSpec
	// Rounded reports that the index has doubles or milliseconds, and that a filter with a finer value is refused.
	Rounded bool
	// DateOnly reports that the values of a KindDate have no time.
	DateOnly bool
	// Lossy reports that the index may lack ordinary values of the field's column, such as infinity.
	Lossy bool
	// LengthMax is the length of the longest text that the index has, if that is limited.
	LengthMax int

	bits int // of a KindInteger
}

// Nesting describes the nested list around a field.
type Nesting struct {
	Nest  string // path of the innermost nested list; "" for a field outside of such lists
	Apart bool   // only the list's elements have the field's values, not the document (no include_in_root)
}

// NewField returns a field with the defaults of a type. Views name types as Elasticsearch does, on every engine.
func NewField(path, typ string, at Nesting) *Field {
	f := &Field{Path: path, Exact: path, Nesting: at}
	switch typ {
	case "text", "match_only_text", "search_as_you_type":
		f.Words, f.Text, f.Exact = true, true, ""
	case "keyword", "constant_keyword", "wildcard":
		f.Words = true
	case "flattened":
	case "byte", "short", "integer", "long":
		f.Kind, f.bits = KindInteger, map[string]int{"byte": 8, "short": 16, "integer": 32, "long": 64}[typ]
	case "half_float", "float", "double", "scaled_float", "unsigned_long":
		f.Kind, f.Half, f.Double = KindNumber, typ == "half_float", typ == "double"
	case "boolean":
		f.Kind = KindBool
	case "date", "date_nanos":
		f.Kind = KindDate
	case "ip":
		f.Kind = KindIP
	case "geo_point", "geo_shape", "dense_vector", "sparse_vector":
		f.Kind, f.Exact, f.Point = KindAny, "", typ == "geo_point" // filters can only test whether they exist
	default:
		f.Kind = KindAny
	}
	return f
}

// GeometryType returns the type by which a geometry can be searched. The engines support longitude and latitude
// only. A geometry whose type does not declare them is only stored.
func GeometryType(t *row.Type) string {
	const srid, kind, point = 0x1fffff00, 0xfc, 1 // in a modifier of PostGIS
	geography := strings.HasSuffix(t.Name, "geography")
	switch {
	case t.Mod < 0 && geography:
		return "geo_shape"
	case t.Mod < 0 || (t.Mod&srid)>>8 != 4326:
		return "none"
	case t.Mod&kind>>2 == point:
		return "geo_point"
	}
	return "geo_shape"
}

// IsPoint reports whether a column is indexed as a geo_point unless the view gives it another type.
func IsPoint(t *row.Type) bool { return t.Class == row.Geometry && GeometryType(t) == "geo_point" }
