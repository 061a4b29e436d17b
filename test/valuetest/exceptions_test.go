package valuetest_test

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/lanternist/lanternist/internal/row"
)

// This file has every difference from Postgres that the tests accept. Each concerns a collation, and the manual
// lists it.

// orderDifference returns the reason why a collation may order two texts otherwise than Postgres does, or "".
func orderDifference(c row.Collation, a, b string) string {
	has := func(pattern *regexp.Regexp) bool { return pattern.MatchString(a) || pattern.MatchString(b) }
	switch libc := !c.ICU; {
	case c.Locale == "":
		return ""
	case libc && has(fraction):
		return "the C library puts a fraction such as ½ after all numbers that begin with its numerator"
	case strings.Contains(c.Locale, "-kn") && has(otherDigit):
		return "a numeric order reads only the digits of ASCII"
	case libc && has(hangul):
		return "the C library puts Korean syllables first"
	case libc && has(combining):
		return "the C library does not compose accents that are characters of their own"
	case has(ukrainianYi):
		return "ї is a letter of its own, not і with an accent"
	case strings.Contains(c.Locale, "phonebk") && has(umlaut) && notASCII.MatchString(a) && notASCII.MatchString(b):
		return "in a phone book, an umlaut and the same letters with other accents"
	}
	return ""
}

var (
	fraction       = regexp.MustCompile(`[¼½¾]`)
	otherDigit     = regexp.MustCompile(`[^\P{Nd}0-9]`)
	hangul         = regexp.MustCompile(`\p{Hangul}`)
	combining      = regexp.MustCompile(`[\x{300}-\x{36f}]`)
	ukrainianYi    = regexp.MustCompile(`[їЇ]`)
	umlaut         = regexp.MustCompile(`[äöüÄÖÜ]`)
	notASCII       = regexp.MustCompile(`[^[:ascii:]]`)
	thaiVowelFirst = regexp.MustCompile(`[เ-ไ]`)
)

// A sign is a character that the C library ignores at first. Currency symbols count as digits.
var ()

// equalityDifference returns the reason why two texts may be equal only here or only in Postgres, or "".
func equalityDifference(c row.Collation, a, b string) string {
	switch {
	case c.Nondeterministic && thaiVowelFirst.MatchString(a) && thaiVowelFirst.MatchString(b):
		return "ICU ignores whether a leading Thai vowel stands before or after its consonant"
	case strings.Contains(c.Locale, "level1") && ukrainianYi.MatchString(a+b):
		return "ї is a letter of its own, not і with an accent"
	}
	return ""
}

// caseDifference returns the reason why a text may have another lower case than in Postgres, or "".
func caseDifference(c row.Collation, text string) string {
	if c.Locale == "" && strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII && unicode.IsUpper(r) }) {
		return "in the locale C, Postgres has a lower case only for ASCII"
	}
	return ""
}
