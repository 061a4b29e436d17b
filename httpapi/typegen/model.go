// Package typegen writes the types of documents and of their events, for clients and as JSON Schemas.
//
// Describe turns a compiled view into a model that belongs to no language, and one function for each language writes
// that model as source code. A type covers every value that the daemon can send. Names are any text, so each language
// must quote or replace them. The output depends only on the model.
package typegen

// Model is what the types are written from.
type Model struct {
	Rule  string // the rule that limits the views; "" for callers with the scope read
	Views []View // sorted by name
}

// View is what one kind of caller can read of a view.
type View struct {
	Name     string
	Fields   []Field       // of its documents, in their order
	Lookups  [][]Parameter // the usable lookups, in their declared order
	Searched bool          // the view has a section search or postgres
	Search   []SearchField // sorted by path; empty unless Searched
	Dynamic  bool          // the mapping is dynamic, so searches may name further paths
	History  bool          // the caller may read the earlier states of documents
	Consumed bool          // a consumer gets its documents as events
}

// Field is one member of an object.
type Field struct {
	Name     string
	Type     Type
	Optional bool // the member may be absent, because a branch of a union lacks it
}

// Type is a set of JSON values.
type Type struct {
	Kind   Kind
	Null   bool    // null is one of the values; always false for JSON, which includes null
	Time   string  // of a String: "date", "datetime", or "" for another text
	Elem   *Type   // of a List or an Array
	Fields []Field // of an Object

	declared string // the name of an Object whose type is already written
}

// Kind is the form of a value that is not null.
type Kind uint8

// The kinds of values. A number may be written without a fraction, whatever its kind is.
const (
	String       Kind = iota // also dates, times, UUIDs, enums, bytea and all types without a form of their own
	Bool                     // true or false
	Int                      // an integer that a double holds exactly: smallint, integer, oid, a count
	BigInt                   // an integer of up to 64 bits
	Float                    // a binary number, or one of the strings "NaN", "Infinity" and "-Infinity"
	ShortDecimal             // a decimal of up to 15 digits, or the string "NaN"
	Decimal                  // a decimal of any length; the three strings of Float; over 1,000 characters, a string of digits
	Money                    // a decimal of up to 19 digits
	JSON                     // any JSON value
	Point                    // a list of two binary numbers; a string if one is not finite
	Vector                   // a list of binary numbers
	HStore                   // an object of strings and nulls
	Geometry                 // a GeoJSON object, or a string of hexadecimal digits
	Object                   // an object with Fields
	List                     // a list of Elem
	Array                    // a list whose elements are each Elem, null, or again such a list; Elem.Null is false
)

// Parameter is one field of a lookup.
type Parameter struct {
	Name string // a path of the document, or a column of the root table
	Kind Kind   // String, Bool, or one of the numbers
}

// SearchField is a path that filters can name.
type SearchField struct {
	Path string
	Kind SearchKind
	// Exact reports that filters can compare the field's values, and that sorts and facets can use them. Otherwise a
	// filter can only test whether the field has a value.
	Exact bool
	Open  bool // every path below it is an exact field of the kind SearchAny: a flattened object
}

// SearchKind is the kind of values that a filter compares a field with.
type SearchKind string

// The kinds of search fields. The clients use these texts in their types.
const (
	SearchText    SearchKind = "text" // also keywords and IP addresses
	SearchNumber  SearchKind = "number"
	SearchBoolean SearchKind = "boolean"
	SearchDate    SearchKind = "date"
	SearchAny     SearchKind = "any" // a type of Elasticsearch that the daemon does not check
)
