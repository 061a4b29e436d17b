package words

import (
	"iter"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Split divides texts into words, as the standard analyzer of Elasticsearch does.
//
// The rules are the word boundaries of Unicode Standard Annex 29, with three additions: an emoji is a word, a run of
// Thai or a similar script is one word, and a long word is cut into parts. Words are stored in indexes, so a change of
// the rules needs a new format of these indexes.

// wordUnitsMax is the length of the longest word, in UTF-16 code units. The rest of a longer one is the next word.
const wordUnitsMax = 255

// Segment is a word with its place in a text.
type Segment struct {
	Text     string // in lower case
	From, To int    // in bytes
}

// Split returns the words of a text, from left to right.
func Split(text string) iter.Seq[Segment] {
	return func(yield func(Segment) bool) {
		for at := 0; at < len(text); {
			first, size := classAt(text, at)
			if first&startsWord == 0 {
				at += size
				continue
			}
			// The window keeps the time linear for a text without any boundary.
			window := text[at:min(len(text), at+utf8.UTFMax*wordUnitsMax)]
			n := match(window, first)
			if n > wordUnitsMax {
				n = match(firstUnits(window, wordUnitsMax), first)
			}
			if n > 0 && !yield(Segment{Text: strings.ToLower(window[:n]), From: at, To: at + n}) {
				return
			}
			at += max(n, size)
		}
	}
}

// Count returns the number of words in a text.
func Count(text string) int {
	n := 0
	for range Split(text) {
		n++
	}
	return n
}

// IsUnspaced reports whether a word is a run of Thai or of another script that has no spaces between its words.
func IsUnspaced(word string) bool {
	first, _ := classAt(word, 0)
	return first&unspaced != 0
}

// IsIdeograph reports whether a word is a character of Chinese or hiragana.
func IsIdeograph(word string) bool {
	first, _ := classAt(word, 0)
	return first&ideograph != 0
}

// firstUnits returns the longest beginning of a text that has at most n UTF-16 code units.
func firstUnits(text string, n int) string {
	for at, r := range text {
		if n -= utf16.RuneLen(r); n < 0 {
			return text[:at]
		}
	}
	return text
}

// match returns the length in bytes of the longest word at the start of a text, or 0. first is the class of the first
// character.
func match(text string, first class) int {
	n := 0
	if first&(alphanumeric|katakana|connector) != 0 {
		n = matchLetters(text)
	}
	if first&unspaced != 0 {
		n = max(n, skip(text, 0, unspaced|attached))
	}
	if first&ideograph != 0 {
		_, end := unitAt(text, 0)
		n = max(n, end)
	}
	if first&(pictograph|skinTone|zwj) != 0 {
		n = max(n, matchPictographs(text))
	}
	if first&flagHalf != 0 {
		_, middle := unitAt(text, 0)
		if second, end := unitAt(text, middle); second&flagHalf != 0 {
			n = end
		}
	}
	if first&keycapBase != 0 {
		n = matchKeycap(text)
	}
	return n
}

// matchLetters matches letters and digits with the punctuation that may stand between them, as in "don't", "3.14" and
// "snake_case".
func matchLetters(text string) int {
	// closed is the class of a Hebrew quotation mark with its letters. No other punctuation can follow it.
	const closed = doubleQuote
	at, last, found := 0, connector, false
	for {
		c, end := unitAt(text, at)
		switch {
		case c&connector != 0:
		case c&alphanumeric != 0 && last&katakana == 0, c&katakana != 0 && last&(katakana|connector) != 0:
			found = true
		case c&singleQuote != 0 && last&hebrew != 0:
			c = closed
		case c&(midLetter|midNumber|doubleQuote) != 0:
			next, nextEnd := unitAt(text, end)
			switch {
			case c&midLetter != 0 && last&(letter|hebrew) != 0 && next&(letter|hebrew) != 0:
				c = letter
			case c&midNumber != 0 && last&next&digit != 0:
				c = digit
			case c&doubleQuote != 0 && last&next&hebrew != 0:
				c = closed
			default:
				c = 0
			}
			end = nextEnd
		default:
			c = 0
		}
		if c == 0 {
			break
		}
		at, last = end, c
	}
	if !found {
		return 0
	}
	return at
}

const (
	zeroWidthJoiner = "\u200d"
	emojiSelector   = "\ufe0f"
	enclosingKeycap = "\u20e3"
)

// matchPictographs matches a pictograph with its modifiers, or several that are joined to one emoji.
func matchPictographs(text string) int {
	at := 0
	for {
		start := skip(text, at, zwj)
		c, size := classAt(text, start)
		joined := at == 0 || strings.HasSuffix(text[:start], zeroWidthJoiner)
		if !joined || c&(pictograph|skinTone) == 0 || at == 0 && start > 0 && c&pictograph == 0 {
			return at
		}
		at = skip(text, start+size, extender|zwj)
		if c&pictograph != 0 && strings.HasPrefix(text[at:], emojiSelector) {
			at += len(emojiSelector)
		}
	}
}

// matchKeycap matches the emoji of the keys # and *. Those of digits are numbers.
func matchKeycap(text string) int {
	end := skip(text, 1, extender|zwj)
	if strings.HasPrefix(text[end:], emojiSelector+enclosingKeycap) {
		return skip(text, end+len(emojiSelector), extender|zwj)
	}
	if strings.Contains(text[:end], enclosingKeycap) {
		return end
	}
	return 0
}

// unitAt returns the class of a character, and the end of the marks that are attached to it.
func unitAt(text string, at int) (c class, end int) {
	c, size := classAt(text, at)
	return c, skip(text, at+size, attached)
}

// skip returns the end of a run of characters that have any of the classes.
func skip(text string, at int, classes class) int {
	for {
		c, size := classAt(text, at)
		if c&classes == 0 {
			return at
		}
		at += size
	}
}
