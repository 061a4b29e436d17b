package postgres

import "github.com/lanternist/lanternist/views/words"

// _words also has the field of each word. A position has one of four labels, which Postgres calls
// weights. Three of them stand for the last fields of the lowest weight, which usually have most of the words. All other
// fields share the fourth, and store their words a second time, after ownMark. The index has no labels, so only those
// copies let it find the words of a name.

// label is the label of a position, by its number in the binary form.
type label int

const sharedLabel label = 3

const (
	labelShift = 14 // bits of the position
	// labelPositions is how many of the last positions are kept for words that need a label and have no place. Every second
	// one is used, so that they form no phrase.
	labelPositions = 8
)

// labelOf returns the label of the field with index i. Labels descend in the order of the fields.
func labelOf(settings *words.Settings, i int) label {
	if settings.IsWeighted(i) {
		return sharedLabel
	}
	return min(sharedLabel, label(len(settings.Fields)-1-i))
}

// letter returns the label as a tsquery has it.
func (l label) letter() string { return "DCBA"[l : l+1] }

// ownMark precedes the lexemes of one field in _words. The dictionary leaves them out.
func ownMark(i int) string { return words.WeightMark + words.FieldMark(i) }

// keepLabel makes sure that an entry has the current label, if the list has labels. A lexeme without positions would
// match every label. entry has reserved the bytes.
func (l *wordList) keepLabel(e *wordEntry) {
	if n := len(e.places); l.labelled && (n == 0 || label(e.places[n-1]>>labelShift) != l.label) {
		e.places = append(e.places, int(l.label)<<labelShift|(positionMax-2*int(l.label)))
	}
}
