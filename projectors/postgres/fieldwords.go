package postgres

import "github.com/lanternist/lanternist/views/words"

// _words has the words of all fields together. A reader that must not see some of them searches _field_words instead.
// There, each word begins with the number of its column, as in "3:lamp", and each column counts its own positions. So a
// hidden field changes neither what matches nor the rank.
const (
	wordsColumn      = "_words"
	fieldWordsColumn = "_field_words"
)

// fieldLexemesMax limits the lexemes of a query of _field_words. The time of an index scan grows with their square.
const fieldLexemesMax = 8192

// fieldWords collects the words of a document for _field_words.
type fieldWords struct {
	*wordList
	ends []int // the last position of each column
}

func (r *record) newFieldWords() *fieldWords {
	fields := len(r.Columns)
	if r.Text != nil {
		fields = len(r.Text.Fields)
	}
	return &fieldWords{wordList: r.newWords(), ends: make([]int, fields)}
}

// add is wordList.addValue for the column with index i.
func (w *fieldWords) add(i int, c *column, value string) bool {
	return w.inField(i, func() bool { return w.addValue(c, value) })
}

// inField calls add to enter words of the column with index i, or of that field of the text section.
func (w *fieldWords) inField(i int, add func() bool) bool {
	w.prefix, w.at = words.FieldMark(i), w.ends[i]
	whole := add()
	w.ends[i] = w.at
	return whole
}

// finish appends the tsvector, and prepares the list for the next document.
func (w *fieldWords) finish(dst []byte) []byte {
	dst = w.appendVector(dst)
	w.reset()
	clear(w.ends)
	return dst
}
