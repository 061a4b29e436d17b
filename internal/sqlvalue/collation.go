package sqlvalue

import (
	"bytes"
	"fmt"
	"slices"
	"sync"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/unicode15"
)

const collationVersion = "CLDR " + collate.CLDRVersion

// collation orders texts by the rules of a locale. It is safe for concurrent use.
type collation struct {
	collationOptions
	name      string
	numeric   bool // digits are compared as numbers
	collators sync.Pool
}

type collationOptions struct {
	deterministic bool // bytes decide between texts that the rules find equal
	libc          bool // blanks, punctuation and symbols decide only between texts that are otherwise equal
	upperFirst    bool // upper case comes before lower case
	blanks        bool // with libc, a blank comes before all letters
}

// collator is not safe for concurrent use.
type collator struct {
	*collate.Collator
	buffer collate.Buffer
	text   []byte
}

// collations has each *collation by its name, so that equal orders are equal in Go.
var collations sync.Map

func collationOf(tag language.Tag, options collationOptions) *collation {
	name := tag.String() + " " + collationVersion
	if !options.deterministic {
		name += " nondeterministic"
	}
	if options.libc {
		name += " libc strcoll"
	}
	if options.upperFirst {
		name += " upper first"
	}
	if options.blanks {
		name += " blanks"
	}
	if c, ok := collations.Load(name); ok {
		return c.(*collation)
	}
	made := &collation{collationOptions: options, name: name, numeric: tag.TypeForKey("kn") == "true"}
	// The library's own numeric order misplaces a zero that more text follows.
	notNumeric := collate.OptionsFromTag(language.MustParse("und-u-kn-false"))
	made.collators.New = func() any { return &collator{Collator: collate.New(tag, notNumeric)} }
	c, _ := collations.LoadOrStore(name, made)
	return c.(*collation)
}

// orderingCollation returns the collation for a column's, or the reason why the library cannot order as it does.
func orderingCollation(c row.Collation) (*collation, error) {
	tag, err := tagOf(c)
	if err != nil {
		return nil, err
	}
	for _, key := range []string{"kf", "kr", "kv"} {
		if value := tag.TypeForKey(key); value != "" && value != "false" && value != "lower" {
			return nil, fmt.Errorf("the option %s of the collation %s is not supported", key, c.Locale)
		}
	}
	options := collationOptions{deterministic: !c.Nondeterministic, libc: !c.ICU, upperFirst: isUpperFirst(c, tag)}
	options.blanks = !c.ICU && slices.Contains([]string{"es", "pl"}, languageOf(c))
	return collationOf(tag, options), nil
}

// appendKey appends the key of a text. No key is a prefix of another one.
func (c *collation) appendKey(dst, text []byte) []byte {
	own := c.collators.Get().(*collator)
	compared := text
	switch {
	case c.numeric:
		own.text = appendCountedDigits(own.text[:0], text)
		compared = own.text
	case c.libc:
		own.text = c.appendLetters(own.text[:0], text)
		compared = own.text
	}
	key := own.Key(&own.buffer, compared)
	if c.libc {
		if own.text = c.appendAccented(own.text[:0], text); len(own.text) < len(compared) {
			other := own.Key(&own.buffer, own.text)
			from, to := accentsIn(key)
			otherFrom, otherTo := accentsIn(other)
			key = slices.Concat(key[:from], other[otherFrom:otherTo], key[to:])
		}
	}
	if c.upperFirst {
		_, to := accentsIn(key)
		key = slices.Concat(key[:to], appendCases([]byte{0, 0}, text), key[to:])
	}
	dst = appendBytesKey(dst, key)
	own.buffer.Reset()
	c.collators.Put(own)
	if c.libc {
		dst = appendSkippedKey(dst, text)
	}
	if c.deterministic {
		return appendBytesKey(dst, text)
	}
	return dst
}

// appendCases appends a byte for each letter, which is lower for upper case. The library has no such option.
func appendCases(dst, text []byte) []byte {
	for _, r := range string(text) {
		if unicode.IsUpper(r) && unicode15.Has(r) {
			dst = append(dst, 1)
		} else if unicode.IsLetter(r) && unicode15.Has(r) {
			dst = append(dst, 2)
		}
	}
	return dst
}

// appendCountedDigits appends a text in which each number begins with the count of its digits, without zeros at its start.
func appendCountedDigits(dst, text []byte) []byte {
	for len(text) > 0 {
		rest := bytes.TrimLeft(text, "0123456789")
		if len(rest) == len(text) {
			dst, text = append(dst, text[0]), text[1:]
			continue
		}
		digits := bytes.TrimLeft(text[:len(text)-len(rest)], "0")
		dst, text = append(fmt.Appendf(dst, "%03d", min(len(digits), 999)), digits...), rest
	}
	return dst
}

// isSkipped reports whether the C library ignores a character until all letters, accents and cases are equal.
func isSkipped(r rune) bool {
	return !unicode15.Has(r) || !unicode.IsLetter(r) && !unicode.In(r, unicode.Number, unicode.Mark, unicode.Sc)
}

// appendLetters appends the characters that are not skipped.
func (c *collation) appendLetters(dst, text []byte) []byte {
	for _, r := range string(text) {
		dst = c.appendLetter(dst, r)
	}
	return dst
}

// appendLetter is appendLetters for one character.
func (c *collation) appendLetter(dst []byte, r rune) []byte {
	switch {
	case !isSkipped(r) || r == ' ' && c.blanks:
		return utf8.AppendRune(dst, r)
	case c.upperFirst: // this character has no weight, and keeps the Danish "a a" from being read as the letter "aa"
		return utf8.AppendRune(dst, '\u034f')
	}
	return dst
}

// appendAccented is appendLetters for the comparison of accents. There, glibc's strcoll also overlooks the last but one
// of several other characters before a letter, such as the 1 in "12a" and "1-a". Postgres uses strcoll, and not strxfrm.
func (c *collation) appendAccented(dst, text []byte) []byte {
	var beforeLast, last int // where the last two characters begin in dst
	others := 0
	for _, r := range string(text) {
		others++
		if (unicode.IsLetter(r) || unicode.IsMark(r)) && unicode15.Has(r) {
			if others > 2 {
				dst = slices.Delete(dst, beforeLast, last)
			}
			others = 0
		}
		beforeLast, last = last, len(dst)
		dst = c.appendLetter(dst, r)
	}
	return dst
}

// accentsIn returns the bounds of the second level in a key of the library. A weight has two bytes, or three if its
// first bit is set. A weight of 0 ends a level.
func accentsIn(key []byte) (from, to int) {
	for ; to+1 < len(key); to += 2 + int(key[to]>>7) {
		if key[to]|key[to+1] != 0 {
			continue
		}
		if from > 0 {
			break
		}
		from = to + 2
	}
	return from, to
}

// appendSkippedKey orders skipped characters by their codes, and before all others.
func appendSkippedKey(dst, text []byte) []byte {
	for _, r := range string(text) {
		if isSkipped(r) {
			dst = utf8.AppendRune(dst, max(r, 1))
		} else {
			dst = append(dst, 0xff)
		}
	}
	return append(dst, 0)
}
