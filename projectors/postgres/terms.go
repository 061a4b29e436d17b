package postgres

import (
	"github.com/lanternist/lanternist/internal/text/embedding"
	"github.com/lanternist/lanternist/internal/text/terms"
)

// In a view with a text section, the words are those of package terms, and not those of the columns. _words has each
// term with its positions, and the spellings without.

// sectionsOf returns views.View.Text and views.View.Embedding, which the interface View lacks.
func sectionsOf(view View) (*terms.Settings, *embedding.Settings) {
	v, ok := view.(interface {
		Text() *terms.Settings
		Embedding() *embedding.Settings
	})
	if !ok {
		return nil, nil
	}
	return v.Text(), v.Embedding()
}

// addSearched enters the words of a document's searched fields.
func (e *extractor) addSearched(document []byte) {
	settings := e.record.Text
	for _, value := range e.terms.Read(document) {
		field, whole := settings.Fields[value.Field], true
		e.row.searched = append(e.row.searched, field.Path)
		if e.words != nil {
			whole = e.words.addSpelled(value.Words, settings.IsWeighted(value.Field))
			for range field.Weight - 1 {
				e.words.addTerms(value.Words) // a position that is lost here only lowers the score
			}
		}
		if e.fieldWords != nil {
			whole = e.fieldWords.inField(value.Field, func() bool { return e.fieldWords.addSpelled(value.Words, false) }) && whole
		}
		if !whole {
			e.row.ignore(field.Path)
		}
	}
}

// addSpelled enters the terms and the spellings of a value. It reports false if a search can miss a word or a phrase.
func (l *wordList) addSpelled(words []*terms.Forms, weighted bool) bool {
	whole := l.addTerms(words)
	for _, forms := range words {
		whole = l.entry(forms.Spelled) != nil && whole
		if weighted {
			l.entry(forms.Weighted)
		}
	}
	return whole
}

// addTerms enters the terms of a value, and reports whether all of them fit.
func (l *wordList) addTerms(words []*terms.Forms) bool {
	stored, placed := true, true
	for _, forms := range words {
		l.at++
		l.length++
		if e := l.entry(forms.Term); e == nil {
			stored = false
		} else if !l.place(e) {
			placed = false
		}
	}
	l.at++ // an empty position, so that no phrase continues in the next value
	return stored && (placed || len(words) == 1)
}
