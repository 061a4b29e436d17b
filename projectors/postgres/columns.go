package postgres

import (
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/views"
)

// column is the typed value of one field of the document, or the distinct values of a field inside a list. The columns
// of a generation are stored with it, so that any process can read it by its own definition.
type column struct {
	Name string `json:"name"`           // in the table; "" if the column is Packed
	Path string `json:"path"`           // of the field in the document: "customer.country"
	Type string `json:"type"`           // SQL type of one value
	List bool   `json:"list,omitempty"` // the column is an array
	Text bool   `json:"text,omitempty"` // natural language: search results can highlight it
	// Words reports that q searches the field.
	Words bool `json:"words,omitempty"`
	// Nest is the path of the innermost nested list around the field; "" when there is none.
	Nest string `json:"nest,omitempty"`
	// Facet reports that the column is in the index that facets read.
	Facet bool `json:"facet,omitempty"`
	// Indexed reports that the column is in an index that the view names.
	Indexed bool `json:"indexed,omitempty"`

	// As is the type of Elasticsearch by which queries are checked; "" if it follows from Type. A column with asNone is
	// only in the SQL view, and one with asFlattened has all values of an object.
	As string `json:"as,omitempty"`
	// Narrow reports that As is an integer type that cannot hold every value. The column has the values as they are.
	// Searches drop their fractions, and treat those outside the type's range as no value.
	Narrow bool `json:"narrow,omitempty"`
	// NoValues reports that a mapping forbids filters, sorts and facets.
	NoValues bool `json:"no_values,omitempty"`
	// Packed reports that the values are in the table's column _packed, and not in a column of their own.
	Packed bool `json:"packed,omitempty"`
	// Hidden reports that the SQL view leaves the column out.
	Hidden bool `json:"hidden,omitempty"`
	// Shown is the type of one value in the SQL view, if a mapping has changed Type. Only stored layouts have it.
	Shown string `json:"shown,omitempty"`

	// SQL is views.Field.SQL, without the labels of an enum; see keys.go.
	SQL *sqlvalue.FieldSpec `json:"sql,omitempty"`
	// Key is the index of the column with the keys of the values; 0 if they have none.
	Key int `json:"key,omitempty"`
	// KeyRules is set in a column of keys. It identifies how they were computed.
	KeyRules string `json:"key_rules,omitempty"`

	// Collated reports that the column is an Indexed text, and has the database's collation in the SQL view.
	Collated bool `json:"collated,omitempty"`
	// UUID reports that each index that the view names has a copy in which this text is a uuid.
	UUID bool `json:"uuid,omitempty"`

	// Folded is the index of the column that the filter ~ compares, or 0; see contains.go.
	Folded int `json:"folded,omitempty"`

	// HasKeys is views.Field.Keyed.
	HasKeys bool `json:"has_keys,omitempty"`

	// columnOf sets keys and distinct in a copy of the column; see query.Field.Keys and query.Field.Distinct.
	keys, distinct bool
	// selection is set in a copy of the column, for a search that reads only some elements of its nested list.
	selection *selection
}

// Types of fields that are not one scalar.
const (
	asNone      = "none"
	asFlattened = "flattened"
	asPlace     = "geo_point"
)

// SQL types of columns. New generations have no smallint and no integer field.
const (
	sqlText        = "text"
	sqlSmallint    = "smallint"
	sqlInteger     = "integer"
	sqlBigint      = "bigint"
	sqlFloat       = "double precision"
	sqlNumeric     = "numeric"
	sqlBool        = "boolean"
	sqlDate        = "date"
	sqlTimestamp   = "timestamp without time zone"
	sqlTimestampTZ = "timestamp with time zone"
	sqlInet        = "inet"
	sqlPoint       = "point"
)

// declaration returns the column's type in CREATE TABLE. Text is compared by bytes, whatever the database's locale is.
func (c *column) declaration() string {
	declared := c.Type
	if c.List {
		declared += "[]"
	}
	if c.Type == sqlText {
		declared += ` COLLATE "C"`
	}
	return declared
}

// shown returns the column's expression in the SQL view, whose table is t. It returns "" if the SQL view leaves the
// column out.
func (c *column) shown() string {
	switch {
	case c.Hidden:
		return ""
	case !c.Packed:
		return "t." + quote(c.Name)
	}
	values := "(t._packed -> " + literal(c.packedKey()) + ")"
	if !c.List {
		return "((" + values + " ->> 0)::" + c.declaration() + ")"
	}
	return "(CASE WHEN " + values + " IS NOT NULL THEN ARRAY(SELECT pg_catalog.jsonb_array_elements_text(" + values + ")) END::" + c.declaration() + ")"
}

// literal writes a text as a SQL constant that does not depend on standard_conforming_strings.
func literal(text string) string {
	return "E'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(text) + "'"
}

// deriveColumns adds the columns of fields, and the paths of those that have none. around has what the fields inherit
// from their object.
func (l *layout) deriveColumns(fields []views.Field, own mappings, around column) {
	for i := range fields {
		f := &fields[i]
		c := column{Path: f.Path, List: around.List || f.Many, Nest: around.Nest}
		as := own.typeOf(f)
		if around.As == asNone {
			as = asNone
		}
		if as == asFlattened {
			l.Columns = append(l.Columns, column{Path: f.Path, Type: sqlText, List: true, Nest: c.Nest, As: as, Packed: true, Hidden: true, HasKeys: f.Keyed})
		}
		if !c.List && isPlace(as, &f.Type) && l.places() < placesMax {
			l.Columns = append(l.Columns, column{Path: f.Path, Type: sqlPoint, As: asPlace, Hidden: true})
			if len(f.Children) == 0 && typeAs(f.As, &f.Type) == "" {
				continue
			}
		}
		children := f.Children
		if len(children) == 0 && as == "nested" {
			children = own.fieldsBelow(f.Path)
		}
		if len(children) > 0 {
			switch as {
			case "", "object":
			case "nested":
				c.Nest, c.List = f.Path, c.List || len(f.Children) == 0
			default:
				c.As = asNone
			}
			l.deriveColumns(children, own, c)
			continue
		}
		t := f.Type.Element()
		c.List = c.List || t != &f.Type
		if f.Decimal {
			t = &row.Type{Name: sqlNumeric, Class: row.Numeric}
		}
		switch c.Type = typeAs(as, t); {
		case c.Type != "":
			c.describe(as, t, own[f.Path])
			l.compareAsSQL(&c, f)
		case as == asFlattened:
			continue
		case typeAs(f.As, t) != "": // a mapping is about searches: the SQL view keeps the column
			c.Type, c.As = typeAs(f.As, t), asNone
		default:
			l.Unindexed = append(l.Unindexed, f.Path)
			continue
		}
		l.Columns = append(l.Columns, c)
	}
}

// describe sets how a scalar is searched, by its type and the view's mapping of it.
func (c *column) describe(as string, t *row.Type, mapping map[string]any) {
	indexed := mapping["index"] != false
	c.Words = c.Type == sqlText && indexed
	c.Text = c.Type == sqlText && isText(as, t)
	c.UUID = c.Type == sqlText && t.Class == row.UUID && !c.List && !c.Text
	c.NoValues = !c.Text && (!indexed || mapping["doc_values"] == false)
	switch {
	case c.Type != sqlBigint && c.Type != sqlFloat && c.Type != sqlNumeric:
	case as != "":
		_, integer := integerRanges[as]
		fits := t.Class == row.Int && (as == "long" || as == "integer" && t.Name == sqlInteger || t.Name == sqlSmallint && (as == "integer" || as == "short"))
		c.As, c.Narrow = as, integer && !fits
	case t.Name == sqlSmallint || t.Name == sqlInteger:
		c.As = "integer"
	}
}

const (
	// tableColumnsMax is how many fields and lookups have a column in the table. A row must fit a page of 8 KiB, and a
	// value takes up to 27 bytes of it however much Postgres moves out of the row. Further fields are packed.
	tableColumnsMax = 280
	// shownColumnsMax is how many fields the SQL view has. Postgres allows 1,600 columns.
	shownColumnsMax = 1500
	facetFieldsMax  = 6
)

// placeColumns decides where the values of each column are stored. Columns with an index come first. reserved
// is the number of columns that are added later, and cannot be packed.
func (l *layout) placeColumns(reserved int) {
	room := tableColumnsMax - len(l.Lookups) - reserved
	for _, indexed := range []bool{true, false} {
		for i := range l.Columns {
			if c := &l.Columns[i]; (c.Indexed || c.Type == sqlPoint) == indexed && !c.Packed {
				c.Packed = room <= 0
				room--
			}
		}
	}
	// The system columns of Postgres, and a column of the SQL view. The others of our own begin with "_".
	taken := map[string]bool{"tableoid": true, "xmin": true, "cmin": true, "xmax": true, "cmax": true, "ctid": true, "document": true}
	facets, shown := 0, 0
	for i := range l.Columns {
		c := &l.Columns[i]
		if !c.Hidden {
			c.Hidden = shown >= shownColumnsMax
			shown++
		}
		if c.Packed {
			continue
		}
		if c.Name = "_place" + strconv.Itoa(i); c.Type != sqlPoint { // it takes no name of the SQL view
			c.Name = columnName(c.Path, taken)
		}
		if facets < facetFieldsMax && !c.List && !c.Text && !c.NoValues && c.As != asNone && (c.Type == sqlText || c.Type == sqlBool) {
			c.Facet = true
			facets++
		}
	}
}

// columnName returns the name of a path's column: "customer_country". A name that is taken gets a number.
func columnName(path string, taken map[string]bool) string {
	plain := []byte(path)
	for i, b := range plain {
		if b == '.' {
			plain[i] = '_'
		}
	}
	if plain[0] == '_' { // names with "_" are ours
		plain = append([]byte("f"), plain...)
	}
	name := fit(string(plain), nameBytesMax)
	for n := 2; taken[name]; n++ {
		suffix := "_" + strconv.Itoa(n)
		name = fit(string(plain), nameBytesMax-len(suffix)) + suffix
	}
	taken[name] = true
	return name
}

// isText reports whether a text is natural language, and not a keyword.
func isText(as string, t *row.Type) bool {
	if as == "" {
		return t.Class == row.String
	}
	return slices.Contains([]string{"string", "text", "match_only_text", "search_as_you_type"}, as)
}

// typeAs returns the SQL type of a field whose type a view declares with as:, by the names of Elasticsearch's types. ""
// means that the field has no column.
func typeAs(as string, t *row.Type) string {
	switch as {
	case "":
		return sqlType(t)
	case "string", "text", "match_only_text", "search_as_you_type", "keyword", "constant_keyword", "wildcard":
		return sqlText
	case "byte", "short", "integer", "long", "unsigned_long", "half_float", "float", "double", "scaled_float":
		if t.Class == row.Int || t.Class == row.Float {
			return sqlType(t)
		}
		return sqlNumeric
	case "boolean":
		return sqlBool
	case "date", "date_nanos":
		if t.Class == row.Date || t.Class == row.Timestamp {
			return sqlType(t)
		}
		return sqlTimestampTZ
	case "ip":
		return sqlInet
	}
	return "" // none, flattened, places, shapes, vectors
}

// sqlType returns the SQL type of a column of the source. Enums, domains and types of extensions are text, because
// another database does not have them. All integers are bigint, so that a column keeps its type when the source's grows.
func sqlType(t *row.Type) string {
	switch t.Class {
	case row.Bool:
		return sqlBool
	case row.Int:
		return sqlBigint
	case row.Float:
		return sqlFloat
	case row.Numeric, row.Money:
		return sqlNumeric
	case row.Date:
		return sqlDate
	case row.Timestamp:
		return sqlTimestamp
	case row.TimestampTZ:
		return sqlTimestampTZ
	case row.JSON, row.Point, row.Vector, row.HStore, row.Geometry, row.Bytea:
		return ""
	default:
		return sqlText
	}
}
