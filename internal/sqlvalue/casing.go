package sqlvalue

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/unicode15"
)

// Casing is a way in which Postgres maps a text to lower case. Definitions of tables and the mirror store it, so the
// texts of the constants must not change.
type Casing string

// The casings of the locales.
const (
	SimpleCasing   Casing = ""        // each character by Unicode, as in most locales of the C library
	ASCIICasing    Casing = "ascii"   // only A to Z, as in the locale C
	FullCasing     Casing = "full"    // as in ICU: İ keeps its dot, and a word ends with ς
	simpleTurkish  Casing = "tr"      // I becomes ı
	fullTurkish    Casing = "full-tr" // the same in ICU
	fullLithuanian Casing = "full-lt" // I and J keep a dot below an accent
)

// CasingOf returns the casing of a collation. The zero Collation stands for both C and C.UTF-8, and gets SimpleCasing.
func CasingOf(c row.Collation) Casing {
	switch name := languageOf(c); {
	case c.ICU && (name == "tr" || name == "az"):
		return fullTurkish
	case c.ICU && name == "lt":
		return fullLithuanian
	case c.ICU:
		return FullCasing
	case slices.Contains([]string{"az", "crh", "ku", "tr"}, name), strings.HasSuffix(c.Locale, "@iqtelif"):
		return simpleTurkish
	}
	return SimpleCasing
}

// LowerCasing returns the casing of lower() for a value of a type, or for the text that is made of one.
func LowerCasing(t *row.Type) Casing {
	if t.Casing != "" && !IsCaseless(t) {
		return Casing(t.Casing)
	}
	return CasingOf(t.Collation)
}

// Equality returns the equality of the texts that have the same lower case.
func (c Casing) Equality() Equality {
	if c == SimpleCasing {
		return Lower
	}
	return Equality(casedPrefix + c)
}

// AppendLower appends the lower case of a text. Bytes that are not UTF-8 stay as they are.
func (c Casing) AppendLower(dst, text []byte) []byte {
	switch c {
	case SimpleCasing:
		return appendMapped(dst, text, unicode15.ToLower)
	case simpleTurkish:
		return appendMapped(dst, bytes.ReplaceAll(text, []byte("I"), []byte("ı")), unicode15.ToLower)
	case fullTurkish:
		return FullCasing.AppendLower(dst, []byte(turkishI.Replace(string(text))))
	case fullLithuanian:
		return unicode15.Append(dst, bytes.ReplaceAll(text, []byte("İ"), []byte("i\u0307")), cases.Lower(language.Lithuanian).Bytes) // it would add two dots
	case FullCasing:
		if !bytes.ContainsRune(text, 'İ') && !bytes.ContainsRune(text, 'Σ') { // no other character has a special case
			return appendMapped(dst, text, unicode15.ToLower)
		}
		return unicode15.Append(dst, text, cases.Lower(language.Und).Bytes)
	}
	for _, b := range text {
		if 'A' <= b && b <= 'Z' {
			b += 'a' - 'A'
		}
		dst = append(dst, b)
	}
	return dst
}

func appendMapped(dst, text []byte, mapping func(rune) rune) []byte {
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if mapped := mapping(r); mapped != r {
			dst = utf8.AppendRune(dst, mapped)
		} else {
			dst = append(dst, text[:size]...)
		}
		text = text[size:]
	}
	return dst
}

// turkishI maps the letters that differ in Turkish. The library's own rules miss a final Σ in a word that begins with I.
var turkishI = strings.NewReplacer("I\u0307", "i", "İ", "i", "I", "ı")
