package row

import (
	"cmp"
	"slices"
)

// Class says what a type's text form means, whatever the type is called. Domains have the class of their base.
type Class uint8

// The classes of types.
const (
	Other       Class = iota // a type without a class of its own: its text is a string
	String                   // text, varchar, bpchar, name, citext, xml
	Bool                     // t or f
	Int                      // int2, int4, int8, oid
	Float                    // float4, float8; may be NaN or ±Infinity
	Numeric                  // numeric, exact; may be NaN or ±Infinity
	UUID                     //
	Date                     // may be ±infinity or BC
	Timestamp                // without time zone; may be ±infinity or BC
	TimestampTZ              // with time zone, sent in UTC
	Time                     // time and timetz
	Interval                 //
	Bytea                    // hexadecimal: \x…
	JSON                     // json and jsonb
	Enum                     //
	Array                    // Elem is the type of its elements
	Range                    // ranges and multiranges
	Composite                //
	Network                  // inet, cidr, macaddr
	Money                    // "-$1,234.56": sent under lc_monetary C, exact
	Point                    // "(1,2)"
	HStore                   // extension hstore: texts by name
	Geometry                 // extension postgis, geometry and geography: EWKB in hexadecimal
	Vector                   // extension vector, vector and halfvec: "[1,2,3]"
)

// Type is a column's Postgres type.
type Type struct {
	OID   uint32 `json:"oid"`
	Mod   int32  `json:"mod"`            // typmod, -1 when the type has none
	Name  string `json:"name"`           // as format_type prints it, without the modifier: "integer", "public.mood"
	Class Class  `json:"class"`          //
	Elem  *Type  `json:"elem,omitempty"` // element type when Class is Array
	// Delim separates elements of this type in the text of an array; 0 is a comma. "box" and the types of postgis have
	// others.
	Delim byte `json:"delim,omitempty"`
	// Base is the name of the type at the bottom of a domain. It is "" for any other type.
	Base string `json:"base,omitempty"`
	// Labels has the labels of an enum in their order, each followed by a zero byte.
	Labels string `json:"labels,omitempty"`
	// Collation is that of the column, for a text.
	Collation Collation `json:"collation,omitzero"`
	// Casing names the way in which the database maps letters to lower case, for the types that use that and not their
	// Collation: citext, JSON and enums. It is "" if each character is mapped by Unicode.
	Casing string `json:"casing,omitempty"`
	// Shift is by how many places the point in the text of money must move to the right. The text has two decimals in
	// every currency, so it is 2 for yen, and -1 for dinars.
	Shift int `json:"shift,omitempty"`
}

// Collation identifies the rules by which Postgres compares texts. The zero value means byte order.
type Collation struct {
	Locale           string `json:"locale,omitempty"`           // as in the catalog: "en_US.UTF-8", "und-u-ks-level2"
	ICU              bool   `json:"icu,omitempty"`              // the provider is ICU, and not the C library
	Nondeterministic bool   `json:"nondeterministic,omitempty"` // texts with different bytes can be equal
	Tailored         bool   `json:"tailored,omitempty"`         // it has ICU rules of its own
}

// BaseName returns the name of the type, or for a domain that of the type at its bottom.
func (t *Type) BaseName() string { return cmp.Or(t.Base, t.Name) }

// Element returns the type of one value of an array, and any other type itself.
func (t *Type) Element() *Type {
	for t.Class == Array && t.Elem != nil {
		t = t.Elem
	}
	return t
}

// Column is one column of a table.
type Column struct {
	Name    string `json:"name"`
	Type    Type   `json:"type"`
	NotNull bool   `json:"not_null,omitempty"`
	// Number is pg_attribute.attnum: the column's identity, stable over renames and never given again. 0: not known.
	Number int16 `json:"number,omitempty"`
	// Likely is a guess of Number if that is not known, or 0. Only Locate uses it.
	Likely int16 `json:"likely,omitempty"`
	// Missing is the value that rows have which were written before the column was added, in text form
	// (pg_attribute.attmissingval); nil: null.
	Missing *string `json:"missing,omitempty"`
	// Switches counts how often the storage of the column has ended or begun again; see Unused. The registry sets it.
	Switches int `json:"switches,omitempty"`
	// Withheld reports that the column is Unused for readers, although stored rows may have its values.
	Withheld bool `json:"-"`
	// Secret reports that rows have the column's values for views and conditions, and that no event may show them.
	Secret bool `json:"-"`
}

// Schema is one version of a table's definition. It is immutable once shared.
type Schema struct {
	ID        uint32   `json:"id"`        // given by the schema registry, unique over all tables and versions; 0 before
	Version   int      `json:"version"`   // of this table's event types: 1, 2, …; given by the registry
	OID       uint32   `json:"oid"`       // of the relation: the table's identity, stable over renames
	Namespace string   `json:"namespace"` // "public"
	Name      string   `json:"name"`      // "orders"
	Columns   []Column `json:"columns"`   // in the order of the rows' values
	Key       []int    `json:"key"`       // indexes into Columns of the primary key, else of the replica identity index
	Identity  byte     `json:"identity"`  // pg_class.relreplident: 'd' default, 'i' index, 'f' full, 'n' nothing
	// Partitioned reports whether the table is partitioned. What is sent of an old row then depends on the replica
	// identity of the row's partition, not on Identity.
	Partitioned bool `json:"partitioned,omitempty"`
	// Width is how many columns the table ever had (pg_class.relnatts): numbers up to it have been given. 0: not known.
	Width int16 `json:"width,omitempty"`
	// Unsent has the columns of the table that the stream does not send, if they are known. It explains why a column is
	// missing, and is not part of the definition.
	Unsent []Unsent `json:"-"`
	// Heirs has the qualified names of the tables that inherit from this one, at any depth, by OID. Only the source's
	// catalog has them. They are not part of the definition.
	Heirs map[uint32]string `json:"-"`
	// Era counts the earlier tables with this OID, which the source has lost in a failover, a restore or a move.
	// Definitions of two eras are of different tables. The registry sets it.
	Era int `json:"-"`
	// Incomplete reports that the definition is from a release whose types had no Base, Labels and Collation.
	Incomplete bool `json:"-"`
}

// Unsent is a column that is not captured: because it is generated or excluded, or because the publication's column list
// leaves it out.
type Unsent struct {
	Name      string
	Generated bool
	Excluded  bool   // by source.exclude_columns
	Number    int16  // as in Column; 0 if it is not known
	CopyOf    string // the entry of source.exclude_columns, if it applies only because the table is a copy
}

// QualifiedName returns "namespace.name".
func (s *Schema) QualifiedName() string { return s.Namespace + "." + s.Name }

// KeyNames returns the names of the key's columns, in the key's order.
func (s *Schema) KeyNames() []string {
	names := make([]string, len(s.Key))
	for i, at := range s.Key {
		names[i] = s.Columns[at].Name
	}
	return names
}

// HeirsExcept returns the sorted names of the Heirs that are not among some tables.
func (s *Schema) HeirsExcept(oids []uint32) (names []string) {
	for oid, name := range s.Heirs {
		if !slices.Contains(oids, oid) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Column returns the index of the named column, or -1.
func (s *Schema) Column(name string) int {
	return slices.IndexFunc(s.Columns, func(c Column) bool { return c.Name == name })
}
