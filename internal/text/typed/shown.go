package typed

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/base/jsonscan"
	"github.com/lanternist/lanternist/internal/text/terms"
)

// Corrected returns the text with those corrections that one of the documents has in a visible field, or "" if there
// are none. The first document that needs a correction of a word decides it.
func (r Reading) Corrected(in Input, documents [][]byte) string {
	if len(r.Doubts) == 0 {
		return ""
	}
	analyzer, paths := r.visible.Analyzer(), jsonscan.NewPaths(r.visible.Paths())
	words, shown := in.typedWords(analyzer), map[int]string{}
	for _, document := range documents {
		if len(shown) == len(r.Doubts) {
			break
		}
		h := hit{analyzer: analyzer}
		paths.Each(document, func(_ int, value []byte) { h.add(string(jsonscan.Text(value))) })
		for _, d := range r.Doubts {
			if text := h.correctionOf(words[d.Word], d.corrections); text != "" && shown[d.Word] == "" {
				shown[d.Word] = text
			}
		}
	}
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

// hit has the words of a document.
type hit struct {
	analyzer terms.Analyzer
	words    []hitWord
}

type hitWord struct {
	terms.Word
	value string // that has it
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
func withoutAttached(text string, w terms.Word, analyzer terms.Analyzer) terms.Word {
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
