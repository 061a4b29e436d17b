package sqlvalue

import (
	"sync"
	"unicode/utf8"

	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"

	"github.com/lanternist/lanternist/internal/unicode15"
)

// folding gives one readable text for all texts that a nondeterministic collation finds equal. It replaces each
// character by the simplest text with the same key. A key of the whole text would be exact, but a group could not show it.
type folding struct {
	replaced map[rune]string // the characters that are not their own simplest text
	numeric  bool            // zeros at the start of a number do not count
}

// foldings has a function that returns the *folding, for each language tag.
var foldings sync.Map

func foldingOf(tag string) *folding {
	get, ok := foldings.Load(tag)
	if !ok {
		get, _ = foldings.LoadOrStore(tag, sync.OnceValue(func() *folding { return newFolding(language.Make(tag)) }))
	}
	return get.(func() *folding)()
}

// foldedBelow is the end of the first two planes of Unicode. Later characters have no case and no accents.
const foldedBelow = 0x20000

func newFolding(tag language.Tag) *folding {
	c := collationOf(tag, collationOptions{})
	simplest := map[string]string{}
	var key []byte
	// choose returns the first text that it was given with the key of this one.
	choose := func(text string) string {
		key = c.appendKey(key[:0], []byte(text))
		if first, ok := simplest[string(key)]; ok {
			return first
		}
		simplest[string(key)] = text
		return text
	}
	choose("")
	for a := 'a'; a <= 'z'; a++ {
		choose(string(a))
	}
	for a := 'a'; a <= 'z'; a++ {
		for b := 'a'; b <= 'z'; b++ {
			choose(string(a) + string(b)) // for ß, æ and ligatures
		}
	}
	f := &folding{replaced: map[rune]string{}, numeric: c.numeric}
	for _, upper := range []bool{false, true} {
		for r := range rune(foldedBelow) {
			if !utf8.ValidRune(r) || r == utf8.RuneError || !unicode15.Has(r) || (unicode15.ToLower(r) != r) != upper {
				continue
			}
			if text := choose(string(r)); text != string(r) {
				f.replaced[r] = text
			}
		}
	}
	return f
}

func (f *folding) append(dst, text []byte) []byte {
	from := len(dst)
	for text = unicode15.Append(nil, text, norm.NFC.Bytes); len(text) > 0; {
		r, size := utf8.DecodeRune(text)
		if n := len(dst); f.numeric && isDigit(text[0]) && n > from && dst[n-1] == '0' && (n-1 == from || !isDigit(dst[n-2])) {
			dst = dst[:n-1]
		}
		if simpler, ok := f.replaced[r]; ok {
			dst = append(dst, simpler...)
		} else {
			dst = append(dst, text[:size]...)
		}
		text = text[size:]
	}
	return dst
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
