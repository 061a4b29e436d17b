package sqlvalue

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/unicode15"
)

// Equality is a way to get the same text for all equal values. The mirror stores it, so the texts of the constants must
// not change.
type Equality string

// The equalities that have no parameter. That of a nondeterministic collation has its locale.
const (
	Same      Equality = ""         // equal values have the same text
	Lower     Equality = "lower"    // citext with SimpleCasing
	Trimmed   Equality = "trim"     // character(n): blanks at the end do not count
	Number    Equality = "number"   // zeros at the end of a fraction do not count
	Unsigned0 Equality = "zero"     // floats: -0 is 0
	Address   Equality = "address"  // a cidr beside an inet: the length of a single address does not count
	Justified Equality = "interval" // a month has 30 days, and a day 24 hours
)

const (
	collatedPrefix = "collation:"
	casedPrefix    = "lower:"
	trimmedPrefix  = "trim,"
)

// oneText has the types without a class of their own, and the ranges, whose equal values have the same text. Parse
// reads the literals of each.
var oneText = []string{
	"bit", "bit varying", "pg_lsn", "xid", "xid8", "cid", "tid", tsvectorName,
	"int4range", "int8range", "daterange", "tsrange", "tstzrange",
	"int4multirange", "int8multirange", "datemultirange", "tsmultirange", "tstzmultirange",
}

// EqualityOf returns the equality that Postgres gives to a type.
func EqualityOf(t *row.Type) (Equality, error) {
	switch t.Class {
	case row.String:
		if t.BaseName() != xmlName {
			return textEquality(t)
		}
	case row.Numeric:
		if t.Mod < 4 { // no declared scale
			return Number, nil
		}
		return Same, nil
	case row.Float:
		return Unsigned0, nil
	case row.Interval:
		return Justified, nil
	case row.Int, row.Bool, row.UUID, row.Date, row.Timestamp, row.TimestampTZ, row.Time, row.Bytea, row.Money, row.Enum, row.Network:
		return Same, nil
	case row.Other, row.Range:
		if slices.Contains(oneText, t.BaseName()) {
			return Same, nil
		}
	}
	return Same, fmt.Errorf("values of type %s can be equal and look different", t.Name)
}

// plainEquality returns the equality of a text type, without regard to its collation.
func plainEquality(t *row.Type) Equality {
	switch {
	case IsCaseless(t):
		return Casing(t.Casing).Equality()
	case IsPadded(t):
		return Trimmed
	}
	return Same
}

func textEquality(t *row.Type) (Equality, error) {
	plain := plainEquality(t)
	if !t.Collation.Nondeterministic || IsCaseless(t) { // the = of citext ignores the collation
		return plain, nil
	}
	tag, err := tagOf(t.Collation)
	if err != nil {
		return Same, err
	}
	e := Equality(collatedPrefix + tag.String())
	if plain == Trimmed {
		e = trimmedPrefix + e
	}
	return e, nil
}

// Append appends a value that equals text, and that is the same for all equal values.
func (e Equality) Append(dst, text []byte) []byte {
	switch e {
	case Same:
		return append(dst, text...)
	case Lower:
		return SimpleCasing.AppendLower(dst, text)
	case Trimmed:
		return append(dst, bytes.TrimRight(text, " ")...)
	case Number, Unsigned0:
		if bytes.IndexByte(text, 'e') >= 0 { // a float with an exponent has no needless digit
			return append(dst, text...)
		}
		return appendShortNumeric(dst, text)
	case Address:
		if inet, ok := readInet(string(text)); ok {
			return append(dst, inet...)
		}
		return append(dst, text...)
	case Justified:
		return appendJustified(dst, text)
	}
	if casing, ok := strings.CutPrefix(string(e), casedPrefix); ok {
		return Casing(casing).AppendLower(dst, text)
	}
	name, trim := strings.CutPrefix(string(e), trimmedPrefix)
	if trim {
		text = bytes.TrimRight(text, " ")
	}
	return foldingOf(strings.TrimPrefix(name, collatedPrefix)).append(dst, text)
}

// Rules identifies the tables that the results of Append depend on. It returns "" if there are none.
func (e Equality) Rules() string {
	switch {
	case strings.HasPrefix(string(e), string(Lower)):
		return "Unicode " + unicode15.Version
	case strings.Contains(string(e), collatedPrefix):
		return "Unicode " + unicode15.Version + " " + collationVersion
	}
	return ""
}
