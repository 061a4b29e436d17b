// Package schemas stores every version of every captured table's definition, and derives event
// types and JSON Schemas from them.
//
// A definition is identical to another when relation, qualified name, columns (name, type, not null, number), key and
// replica identity are. Each definition gets an ID, unique over all tables, that journal entries and mirror
// rows refer to, and for its table a Version, which goes up by one when the columns change. Both are durable
// before Register returns, and are never given twice. A definition with other labels of an enum, another collation or
// another base of a domain gets its own ID, and keeps the Version. So does one that completes an incomplete definition.
//
// Invariants: a Schema returned by the registry is immutable; Schema(id) answers for every ID ever given, so
// that old journal entries stay readable. How a row is written as JSON is left to package row.
//
// The other packages of this folder:
//
//	contracts  the declared event types, their versions and casts
//	shape      whether one JSON Schema allows all values of another
//	listing    the list of all event types
//
// The folder may import store and the folders below it in ARCHITECTURE.md.
package schemas
