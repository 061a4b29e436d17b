// Package sqlvalue compares and orders the values of Postgres types as Postgres does. A value is its text, as
// the replication stream sends it.
//
// An Order compares two values, or makes a key that sorts as the value does. An Equality gives one text for all equal
// values, so that rows can be found by bytes. Parse turns a literal that a user wrote into such a text. Each of them
// answers as Postgres does, or returns the reason why it cannot. The exceptions concern collations, and docs/views/values.md
// lists them.
//
// A Total adds values exactly. A Comparer makes the keys that sinks store for filters and sorts.
package sqlvalue

import (
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

const (
	timeWithZone = "time with time zone"
	tsvectorName = "tsvector"
	xmlName      = "xml"
)

// IsCaseless reports whether a type is citext, or a domain over it.
func IsCaseless(t *row.Type) bool {
	name := t.BaseName()
	return name == "citext" || strings.HasSuffix(name, ".citext")
}

// IsPadded reports whether a type is character(n), or a domain over it.
func IsPadded(t *row.Type) bool {
	name := t.BaseName()
	return name == "character" || name == "bpchar"
}

// IsVarchar reports whether a type is varchar, or a domain over it.
func IsVarchar(t *row.Type) bool { return t.BaseName() == "character varying" }
