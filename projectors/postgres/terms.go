package postgres

import (
	"slices"

	"github.com/lanternist/lanternist/views/words"
)

// In a view with a text section, the words are those of package words, and not those of the columns. _words has each
// term with its positions, and the spellings. labels.go describes how it has their fields.

// addSearched enters the words of a document's searched fields.
func (e *extractor) addSearched(document []byte) {
	settings := e.record.Text
	values := e.terms.Read(document)
	for field, tokens := range settings.NameTokens(values) {
		if e.words != nil {
			e.words.addTokens(ownMark(field), tokens)
		}
		if e.fieldWords != nil {
			e.fieldWords.addTokens(words.FieldMark(field), tokens)
		}
	}
	for _, value := range values {
		field, whole := settings.Fields[value.Field], true
		e.row.searched = append(e.row.searched, field.Path)
		if e.words != nil {
			whole = e.words.addOfField(settings, value)
		}
		if e.fieldWords != nil {
			whole = e.fieldWords.inField(value.Field, func() bool { return e.fieldWords.addSpelled(value.Words) }) && whole
		}
		if !whole {
			e.row.ignore(field.Path)
		}
	}
	e.addParts(values)
}

// addTokens enters tokens without positions, and reports whether all fit. Those of a name only change the score.
func (l *wordList) addTokens(mark string, tokens []string) bool {
	l.prefix, l.labelled = mark, false
	whole := true
	for _, token := range tokens {
		whole = l.addPrefixes(words.PrefixTokens(token)) && l.entry(token) != nil && whole
	}
	return whole
}

// addPrefixes enters the tokens for the beginnings of a token, if the generation has them. It reports whether all fit.
func (l *wordList) addPrefixes(tokens []string) bool {
	return !l.prefixes || !slices.ContainsFunc(tokens, func(token string) bool { return l.entry(token) == nil })
}

// addOfField enters a value for _words, and returns the result of addSpelled.
func (l *wordList) addOfField(settings *words.Settings, value words.Value) bool {
	start := l.at
	l.prefix, l.labelled, l.label = "", true, labelOf(settings, value.Field)
	whole := l.addSpelled(value.Words)
	for range settings.Fields[value.Field].Weight - 1 {
		l.addTerms(value.Words) // a position that is lost here only lowers the score
	}
	if l.label == sharedLabel { // last, so that the copies of a long value leave room for its words
		at, length := l.at, l.length
		l.at, l.prefix, l.labelled = start, ownMark(value.Field), false
		whole = l.addSpelled(value.Words) && whole
		l.at, l.length = at, length
	}
	return whole
}

// addSpelled enters the terms and the spellings of a value. It reports false if a search can miss a word or a phrase.
func (l *wordList) addSpelled(words []*words.Forms) bool {
	whole := l.addTerms(words)
	for _, forms := range words {
		if !l.addPrefixes(forms.Prefixes) {
			whole = false
		} else if e := l.entry(forms.Spelled); e == nil {
			whole = false
		} else {
			l.keepLabel(e)
		}
	}
	return whole
}

// addTerms enters the terms of a value, and reports whether all of them fit.
func (l *wordList) addTerms(words []*words.Forms) bool {
	stored, placed := true, true
	for _, forms := range words {
		l.at++
		l.length++
		if e := l.entry(forms.Term); e == nil {
			stored = false
		} else if !l.place(e) {
			placed = false
			l.keepLabel(e)
		}
	}
	l.at++ // an empty position, so that no phrase continues in the next value
	return stored && (placed || len(words) == 1)
}
