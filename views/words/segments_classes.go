package words

import (
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/unicode15"
)

// class is the set of roles that a character has in words. White space and most punctuation have none.
type class uint32

const (
	letter class = 1 << iota
	hebrew
	digit
	katakana
	connector   // the underscore
	midLetter   // may stand between two letters
	midNumber   // may stand between two digits
	singleQuote // may end a Hebrew word
	doubleQuote // may stand between two Hebrew letters
	extender    // a combining mark, or an invisible character that formats
	zwj         // U+200D
	selector    // chooses between the text form and the emoji form of a character
	ideograph   // a word by itself: Han and Hiragana
	unspaced    // of a script that has no spaces between words
	pictograph
	skinTone
	flagHalf
	keycapBase

	alphanumeric = letter | hebrew | digit
	attached     = extender | zwj | selector // belongs to the character before it
	startsWord   = alphanumeric | katakana | connector | zwj | ideograph | unspaced | pictograph | skinTone |
		flagHalf | keycapBase
)

// classAt returns the class and the size of the character at a place. At the end of the text, both are 0.
func classAt(text string, at int) (class, int) {
	if at == len(text) {
		return 0, 0
	}
	if b := text[at]; b < utf8.RuneSelf {
		return asciiClasses[b], 1
	}
	r, size := utf8.DecodeRuneInString(text[at:])
	return classOf(r), size
}

var asciiClasses = classesBelow(utf8.RuneSelf)

// commonClasses has the classes of the Basic Multilingual Plane. It is filled when the first text needs it.
var commonClasses = sync.OnceValue(func() []class { return classesBelow(0x10000) })

func classesBelow(end rune) []class {
	classes := make([]class, end)
	for r := range end {
		classes[r] = classify(r)
	}
	return classes
}

func classOf(r rune) class {
	if common := commonClasses(); int(r) < len(common) {
		return common[r]
	}
	return classify(r)
}

// classify derives the class of a character from its Unicode properties.
func classify(r rune) class {
	var c class
	if unicode15.Has(r) {
		if c = boundaryClass(r); unicode.In(r, unicode.Han, unicode.Hiragana) {
			c |= ideograph
		}
	}
	if unspacedScripts.has(r) {
		c = c&^alphanumeric | unspaced
	}
	if pictographs.has(r) {
		c |= pictograph
	}
	return c
}

// boundaryClass returns the class that follows from the property Word_Break.
func boundaryClass(r rune) class {
	among := func(list string) bool { return strings.ContainsRune(list, r) }
	switch {
	case r == '\u200b': // a space without width
		return 0
	case r == '\u200d':
		return zwj
	case among("\ufe0e\ufe0f"):
		return selector
	case r >= 0x1f3fb && r <= 0x1f3ff:
		return skinTone | extender
	case r >= 0x1f1e6 && r <= 0x1f1ff:
		return flagHalf
	case unicode.In(r, unicode.M, unicode.Cf), among("\uff9e\uff9f"):
		return extender
	case unicode.Is(unicode.Katakana, r), among("\u3031\u3032\u3033\u3034\u3035\u309b\u309c\u30a0\u30fc\uff70"):
		return katakana
	case unicode.IsDigit(r), r == '\u066b':
		return digit
	case unicode.In(r, unicode.Ideographic, unicode.Hiragana):
		return 0
	case unicode.IsLetter(r) && unicode.Is(unicode.Hebrew, r):
		return hebrew
	case unicode.In(r, unicode.L, unicode.Nl), letterSymbols.has(r):
		return letter
	case unicode.Is(unicode.Pc, r), r == '\u202f':
		return connector
	case r == '\'':
		return singleQuote | midLetter | midNumber
	case r == '"':
		return doubleQuote
	case among(".\u2018\u2019\u2024\ufe52\uff07\uff0e"):
		return midLetter | midNumber
	case among(":\u00b7\u0387\u05f4\u2027\ufe13\ufe55\uff1a"):
		return midLetter
	case among(",;\u037e\u0589\u060c\u060d\u066c\u07f8\u2044\ufe10\ufe14\ufe50\ufe54\uff0c\uff1b"):
		return midNumber
	case among("#*"):
		return keycapBase
	}
	return 0
}

// ranges are the first and the last characters of ranges, in ascending order.
type ranges [][2]rune

func (list ranges) has(r rune) bool {
	i, _ := slices.BinarySearchFunc(list, r, func(one [2]rune, r rune) int { return int(one[1] - r) })
	return i < len(list) && list[i][0] <= r
}

// pictographs have the property Extended_Pictographic in Unicode 12.1, which also reserves room for later emoji.
var pictographs = ranges{
	{0x00a9, 0x00a9}, {0x00ae, 0x00ae}, {0x203c, 0x203c}, {0x2049, 0x2049}, {0x2122, 0x2122},
	{0x2139, 0x2139}, {0x2194, 0x2199}, {0x21a9, 0x21aa}, {0x231a, 0x231b}, {0x2328, 0x2328},
	{0x2388, 0x2388}, {0x23cf, 0x23cf}, {0x23e9, 0x23f3}, {0x23f8, 0x23fa}, {0x24c2, 0x24c2},
	{0x25aa, 0x25ab}, {0x25b6, 0x25b6}, {0x25c0, 0x25c0}, {0x25fb, 0x25fe}, {0x2600, 0x2605},
	{0x2607, 0x2612}, {0x2614, 0x2685}, {0x2690, 0x2705}, {0x2708, 0x2712}, {0x2714, 0x2714},
	{0x2716, 0x2716}, {0x271d, 0x271d}, {0x2721, 0x2721}, {0x2728, 0x2728}, {0x2733, 0x2734},
	{0x2744, 0x2744}, {0x2747, 0x2747}, {0x274c, 0x274c}, {0x274e, 0x274e}, {0x2753, 0x2755},
	{0x2757, 0x2757}, {0x2763, 0x2767}, {0x2795, 0x2797}, {0x27a1, 0x27a1}, {0x27b0, 0x27b0},
	{0x27bf, 0x27bf}, {0x2934, 0x2935}, {0x2b05, 0x2b07}, {0x2b1b, 0x2b1c}, {0x2b50, 0x2b50},
	{0x2b55, 0x2b55}, {0x3030, 0x3030}, {0x303d, 0x303d}, {0x3297, 0x3297}, {0x3299, 0x3299},
	{0x1f000, 0x1f0ff}, {0x1f10d, 0x1f10f}, {0x1f12f, 0x1f12f}, {0x1f16c, 0x1f171}, {0x1f17e, 0x1f17f},
	{0x1f18e, 0x1f18e}, {0x1f191, 0x1f19a}, {0x1f1ad, 0x1f1e5}, {0x1f201, 0x1f20f}, {0x1f21a, 0x1f21a},
	{0x1f22f, 0x1f22f}, {0x1f232, 0x1f23a}, {0x1f23c, 0x1f23f}, {0x1f249, 0x1f3fa}, {0x1f400, 0x1f53d},
	{0x1f546, 0x1f64f}, {0x1f680, 0x1f6ff}, {0x1f774, 0x1f77f}, {0x1f7d5, 0x1f7ff}, {0x1f80c, 0x1f80f},
	{0x1f848, 0x1f84f}, {0x1f85a, 0x1f85f}, {0x1f888, 0x1f88f}, {0x1f8ae, 0x1f8ff}, {0x1f90c, 0x1f93a},
	{0x1f93c, 0x1f945}, {0x1f947, 0x1fffd},
}

// unspacedScripts have the line breaking class Complex_Context: Thai, Lao, Myanmar, Khmer, the Tai scripts and Ahom.
var unspacedScripts = ranges{
	{0x0e01, 0x0e3a}, {0x0e40, 0x0e4e}, {0x0e81, 0x0ece}, {0x0edc, 0x0edf}, {0x1000, 0x103f},
	{0x1050, 0x108f}, {0x109a, 0x109f}, {0x1780, 0x17d3}, {0x17d7, 0x17d7}, {0x17dc, 0x17dd},
	{0x1950, 0x1974}, {0x1980, 0x19c9}, {0x19da, 0x19df}, {0x1a20, 0x1a7c}, {0x1aa0, 0x1aad},
	{0xa9e0, 0xa9ef}, {0xa9fa, 0xa9fe}, {0xaa60, 0xaadf}, {0x11700, 0x1172b}, {0x1173a, 0x1173b},
	{0x1173f, 0x11746},
}

// letterSymbols are symbols and punctuation that count as letters.
var letterSymbols = ranges{
	{0x02c2, 0x02c5}, {0x02d2, 0x02d7}, {0x02de, 0x02df}, {0x02ed, 0x02ed}, {0x02ef, 0x02ff},
	{0x055b, 0x055c}, {0x055e, 0x055e}, {0x05f3, 0x05f3}, {0x24b6, 0x24e9}, {0xa720, 0xa721},
	{0xa789, 0xa78a}, {0xab5b, 0xab5b}, {0x1f130, 0x1f149}, {0x1f150, 0x1f169}, {0x1f170, 0x1f189},
}
