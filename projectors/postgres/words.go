package postgres

import (
	"encoding/binary"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/views/words"
)

// Limits of a tsvector.
const (
	wordBytesMax  = 2046      // a longer word is refused by Postgres
	wordsBytesMax = 1_000_000 // of all words with their positions; Postgres takes 1 MiB
	positionMax   = 16383
	positionsMax  = 256 // of one word
)

// wordList collects the words of a document for its tsvector.
type wordList struct {
	analyzer analyzer
	prefixes bool           // the generation stores words.PrefixTokens
	entries  []wordEntry    // in the order in which they were found; entries behind them are reused
	known    map[string]int // indexes of entries
	at       int            // position of the last word
	length   int            // how many words were added
	bytes    int
	prefix   string // of each word that is added
	// labelled reports that positions have labels, and label is that of the words that are added; see labels.go.
	labelled bool
	label    label
}

// wordEntry is a word with its positions in the document. Only phrases need the positions.
type wordEntry struct {
	word   string
	places []int
}

// newWords returns an empty list for the documents of the generation.
func (r *record) newWords() *wordList {
	return &wordList{analyzer: r.analyzer(), prefixes: r.Format >= prefixesFormat, known: map[string]int{}}
}

// addValue enters one value of a column. It reports false if a search can miss a word or a phrase of the value.
func (l *wordList) addValue(c *column, value string) bool {
	n, stored, placed := 0, true, true
	for word := range l.analyzer.words(value) {
		n++
		l.at++
		l.length++
		e := l.entry(l.analyzer.lexeme(word.Text))
		if e == nil {
			stored = false
		} else if !l.place(e) {
			placed = false
		}
		for _, character := range words.Characters(word.Text) {
			stored = l.entry(character) != nil && stored
		}
	}
	if n == 0 {
		return c.Text || !storesWhole(value) || l.entry(value) != nil
	}
	l.at++ // an empty position, so that no phrase continues in the next value
	return stored && (placed || n == 1)
}

// entry returns the entry of a word, which it adds if necessary. It returns nil if the word does not fit.
func (l *wordList) entry(word string) *wordEntry {
	word = l.prefix + word
	i, known := l.known[word]
	if !known {
		size := len(word)
		if l.labelled {
			size += 3 + labelPositions // for keepLabel
		}
		if len(word) > wordBytesMax || !l.reserve(size) {
			return nil
		}
		i = l.enter(word)
	}
	return &l.entries[i]
}

// place adds the current position to an entry, and reports whether it fits.
func (l *wordList) place(e *wordEntry) bool {
	size := 2
	if len(e.places) == 0 {
		size += 3 // the number of positions, and a byte for alignment
	}
	kept := 0
	if l.labelled {
		kept = labelPositions
	}
	if l.at > positionMax-kept || len(e.places) >= positionsMax-kept || !l.reserve(size) {
		return false
	}
	e.places = append(e.places, int(l.label)<<labelShift|l.at)
	return true
}

// reserve counts bytes of the tsvector, and reports whether they fit.
func (l *wordList) reserve(size int) bool {
	if l.bytes+size > wordsBytesMax {
		return false
	}
	l.bytes += size
	return true
}

// enter adds a word without positions, and returns its index.
func (l *wordList) enter(word string) int {
	i := len(l.entries)
	l.known[word] = i
	if i < cap(l.entries) {
		l.entries = l.entries[:i+1]
		l.entries[i] = wordEntry{word, l.entries[i].places[:0]}
	} else {
		l.entries = append(l.entries, wordEntry{word: word})
	}
	return i
}

// appendVector appends the binary form of the tsvector: the number of words, and then each word in ascending order with
// a zero byte, the number of its positions and the positions. reset must follow.
func (l *wordList) appendVector(dst []byte) []byte {
	slices.SortFunc(l.entries, func(a, b wordEntry) int { return strings.Compare(a.word, b.word) })
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(l.entries)))
	for _, e := range l.entries {
		dst = append(append(dst, e.word...), 0)
		dst = binary.BigEndian.AppendUint16(dst, uint16(len(e.places)))
		for _, place := range e.places {
			dst = binary.BigEndian.AppendUint16(dst, uint16(place))
		}
	}
	return dst
}

// entriesKept is how many entries are reused at most. After a document with more entries, the memory is released.
const entriesKept = 1000

// reset prepares the list for the next document.
func (l *wordList) reset() {
	if len(l.entries) > entriesKept {
		l.entries, l.known = nil, map[string]int{}
	}
	clear(l.known)
	l.entries = l.entries[:0]
	l.at, l.length, l.bytes = 0, 0, 0
}

// cut shortens a text to at most size bytes, at a character.
func cut(text string, size int) string {
	if len(text) <= size {
		return text
	}
	for size > 0 && !utf8.RuneStart(text[size]) {
		size--
	}
	return text[:size]
}
