package postgres

import (
	"html"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/text/analysis"
)

// Highlights are fragments of a text around the words that were searched for.
const (
	fragmentsMax       = 5
	fragmentBytes      = 100
	highlightBytesMax  = 1_000_000 // of a text that is read
	highlightBefore    = "<em>"
	highlightBehind    = "</em>"
	fragmentBytesSlack = 20 // that a fragment may be longer, so that it ends with a word
)

// matches reports whether a word of a document is one that was searched for.
func (q *textQuery) matches(word string) bool {
	if q.words[q.analyzer.lexeme(word)] {
		return true
	}
	if slices.ContainsFunc(q.analyzer.characters(word), func(character string) bool { return q.words[character] }) {
		return true
	}
	for _, prefix := range q.prefixes {
		if strings.HasPrefix(word, prefix) {
			return true
		}
	}
	return false
}

// fragments returns the fragments of a text, escaped for HTML, with each match in <em>. It returns none when nothing
// matches.
func (q *textQuery) fragments(text string) []string {
	var found []analysis.Word
	for word := range q.analyzer.words(cut(text, highlightBytesMax)) {
		switch last := len(found) - 1; {
		case !q.matches(word.Text):
		case last >= 0 && word.From < found[last].To: // pairs of characters overlap
			found[last].To = word.To
		default:
			found = append(found, word)
		}
	}
	var fragments []string
	shown := 0 // where the fragment before ends
	for len(found) > 0 && len(fragments) < fragmentsMax {
		from := max(shown, wordStart(text, max(0, found[0].From-fragmentBytes/4)))
		end := wordEnd(text, max(found[0].To, min(len(text), from+fragmentBytes)))
		var b strings.Builder
		at := from
		for len(found) > 0 && found[0].To <= end {
			b.WriteString(html.EscapeString(text[at:found[0].From]))
			b.WriteString(highlightBefore + html.EscapeString(text[found[0].From:found[0].To]) + highlightBehind)
			at, found = found[0].To, found[1:]
		}
		b.WriteString(html.EscapeString(text[at:end]))
		fragments = append(fragments, strings.TrimSpace(b.String()))
		shown = end
		for len(found) > 0 && found[0].From < end { // a match that the end cuts
			found = found[1:]
		}
	}
	return fragments
}

// wordStart moves a place back to white space, if there is some nearby.
func wordStart(text string, at int) int {
	for i := at; i > 0 && i > at-fragmentBytesSlack; i-- {
		if text[i-1] == ' ' || text[i-1] == '\n' {
			return i
		}
	}
	for at > 0 && !utf8.RuneStart(text[at]) {
		at--
	}
	return at
}

// wordEnd moves a place forward to white space, if there is some nearby.
func wordEnd(text string, at int) int {
	for i := at; i < len(text) && i < at+fragmentBytesSlack; i++ {
		if text[i] == ' ' || text[i] == '\n' {
			return i
		}
	}
	for at < len(text) && !utf8.RuneStart(text[at]) {
		at++
	}
	return at
}
