package typed

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

// Corrected returns the text with those corrections that one of the documents has in a visible field, or "" if there
// are none.
func (r Reading) Corrected(in Input, documents [][]byte) string {
	if len(r.Doubts) == 0 {
		return ""
	}
	analyzer := r.visible.Analyzer()
	words := in.typedWords(analyzer)
	shown := r.shownIn(documents, words)
	if len(shown) == 0 {
		return ""
	}
	var b strings.Builder
	end := 0
	for _, d := range r.Doubts {
		w, text := withoutAttached(in.Text, words[d.Word].Word, analyzer), shown[d.Word]
		if text == "" {
			continue
		}
		if typed := in.Text[w.From:w.To]; typed == strings.ToLower(typed) {
			text = strings.ToLower(text)
		}
		b.WriteString(in.Text[end:max(end, w.From)] + text)
		end = w.To
	}
	return b.String() + in.Text[end:]
}

// shownIn returns the corrections of words by their index. The first document that needs a correction decides it. A later
// one may have it in a form that is nearer to the typed word, such as the plural.
func (r Reading) shownIn(documents [][]byte, words []word) map[int]string {
	analyzer, paths, shown := r.visible.Analyzer(), jsonscan.NewPaths(r.visible.Paths()), map[int]string{}
	for i, document := range documents {
		if i >= comparedHits && len(shown) == len(r.Doubts) {
			break
		}
		h := hit{analyzer: analyzer}
		paths.Each(document, func(_ int, value []byte) { h.add(string(jsonscan.Text(value))) })
		for _, d := range r.Doubts {
			w, before := words[d.Word], shown[d.Word]
			if text := h.correctionOf(w, d.corrections); text != "" && (before == "" || w.isNearerForm(text, before, analyzer)) {
				shown[d.Word] = text
			}
		}
	}
	return shown
}

// comparedHits is how many hits are read for a nearer form.
const comparedHits = 20

// isNearerForm reports whether a text has the terms of another one, and differs less from the word.
func (w word) isNearerForm(text, other string, analyzer words.Analyzer) bool {
	return slices.Equal(analyzer.Terms(text), analyzer.Terms(other)) &&
		match.Mistakes(w.Spelling, strings.ToLower(text)) < match.Mistakes(w.Spelling, strings.ToLower(other))
}

// hit has the words of a document.
type hit struct {
	analyzer words.Analyzer
	words    []hitWord
}

type hitWord struct {
	words.Word
	value string // the text that contains the word
}

func (h *hit) add(value string) {
	for _, w := range slices.AppendSeq(slices.Collect(h.analyzer.Words(value)), h.analyzer.Joined(value)) {
		h.words = append(h.words, hitWord{w, value})
		for _, same := range h.analyzer.Variants(value[w.From:w.To]).Same {
			same.From, same.To = w.From, w.To
			h.words = append(h.words, hitWord{same, value})
		}
	}
}

// correctionOf returns the first of the corrections that the document has, as it is written there. It returns "" if
// the document has none, or has the typed word.
func (h *hit) correctionOf(w word, corrections []correction) string {
	if h.find(w.Spelling, w.incomplete) != "" {
		return ""
	}
	for _, c := range corrections {
		texts := make([]string, len(c.spellings))
		for i, spelling := range c.spellings {
			texts[i] = h.find(spelling, w.incomplete && i == len(texts)-1)
		}
		if !slices.Contains(texts, "") {
			return strings.Join(texts, " ")
		}
	}
	return ""
}

// find returns a word that a spelling finds, or "". It prefers the same spelling.
func (h *hit) find(spelling string, incomplete bool) string {
	at := slices.IndexFunc(h.words, func(w hitWord) bool { return w.Spelling == spelling })
	if term := h.analyzer.Term(spelling); at < 0 {
		at = slices.IndexFunc(h.words, func(w hitWord) bool { return w.Term == term || incomplete && strings.HasPrefix(w.Spelling, spelling) })
	}
	if at < 0 {
		return ""
	}
	value := h.words[at].value
	w := withoutAttached(value, h.words[at].Word, h.analyzer)
	return value[w.From:w.To]
}

// withoutAttached returns a word with the place of its spelling, which lacks the article of "l'été".
func withoutAttached(text string, w words.Word, analyzer words.Analyzer) words.Word {
	whole := text[w.From:w.To]
	for piece := range strings.FieldsFuncSeq(whole, func(r rune) bool { return r == '\'' || r == '’' }) {
		if words := slices.Collect(analyzer.Words(piece)); len(words) == 1 && words[0].Spelling == w.Spelling {
			w.From += strings.Index(whole, piece)
			w.To = w.From + len(piece)
			break
		}
	}
	return w
}
