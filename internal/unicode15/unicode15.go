// Package unicode15 treats characters that were added after Unicode 15.0 as unassigned.
//
// Stored keys and words depend on the tables of Unicode, and those of Go change with its releases. This package gives
// the same results with each release, so a new compiler neither invalidates keys nor rebuilds views.
package unicode15

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/rangetable"
)

// Version is stored with the values that depend on it.
const Version = "15.0.0"

const firstUnassigned = 0x378

var assigned = rangetable.Assigned(Version)

// Has reports whether a character is assigned.
func Has(r rune) bool { return r < firstUnassigned || unicode.Is(assigned, r) }

// ToLower maps a character to lower case.
func ToLower(r rune) rune { return paired(r, unicode.ToLower(r)) }

// Lower is like [strings.ToLower].
func Lower(text string) string { return strings.Map(ToLower, text) }

// Upper is like [strings.ToUpper].
func Upper(text string) string {
	return strings.Map(func(r rune) rune { return paired(r, unicode.ToUpper(r)) }, text)
}

// paired relies on a guarantee of Unicode: two assigned characters never become, or cease to be, a pair of cases.
func paired(r, other rune) rune {
	if r == other || Has(r) && Has(other) {
		return other
	}
	return r
}

// Append appends a text in which convert has replaced each run of assigned characters.
func Append(dst, text []byte, convert func([]byte) []byte) []byte {
	from := 0
	for at, r := range string(text) {
		if !Has(r) {
			end := at + utf8.RuneLen(r)
			dst, from = append(append(dst, convert(text[from:at])...), text[at:end]...), end
		}
	}
	return append(dst, convert(text[from:])...)
}
