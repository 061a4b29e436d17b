package match

import (
	"html"
	"strings"
	"unicode/utf8"
)

const (
	fragmentsMax       = 5   // of a field
	wholeCharactersMax = 100 // of a text that is never cut
	fragmentBytes      = 100
	fragmentBytesSlack = 20        // that a fragment may be longer, so that it ends with a word
	textBytesMax       = 1_000_000 // of a text that is read
	before, behind     = "<em>", "</em>"
)

// Highlights has the fragments of a document by field. It is nil until a value has a match.
type Highlights map[string][]string

// Add adds the fragments of one value of a field. find returns the matches in a text, ordered by their beginning.
func (f *Highlights) Add(path, text string, find func(text string) []Span) {
	room := fragmentsMax - len((*f)[path])
	if room == 0 {
		return
	}
	if more := fragmentsOf(text, find(beginning(text)), room); len(more) > 0 {
		if *f == nil {
			*f = Highlights{}
		}
		(*f)[path] = append((*f)[path], more...)
	}
}

// beginning returns the part of a text in which matches are marked.
func beginning(text string) string {
	if len(text) <= textBytesMax {
		return text
	}
	return text[:wordStart(text, textBytesMax)]
}

// Span is the place of a match in a text, in bytes.
type Span struct{ From, To int }

// fragmentsOf returns the first fragments of a text, escaped for HTML, with each match in <em>.
func fragmentsOf(text string, matches []Span, most int) []string {
	found := withoutOverlaps(matches)
	var fragments []string
	whole := len(found) > 0 && utf8.RuneCountInString(text) <= wholeCharactersMax
	shown := 0 // where the fragment before ends
	for len(found) > 0 && len(fragments) < most {
		from := max(shown, wordStart(text, max(0, found[0].From-fragmentBytes/4)))
		end := wordEnd(text, max(found[0].To, min(len(text), from+fragmentBytes)))
		if whole {
			from, end = 0, len(text)
		}
		var b strings.Builder
		at := from
		for len(found) > 0 && found[0].To <= end {
			b.WriteString(html.EscapeString(text[at:found[0].From]))
			b.WriteString(before + html.EscapeString(text[found[0].From:found[0].To]) + behind)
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

// withoutOverlaps joins the matches that overlap, as pairs of characters do.
func withoutOverlaps(matches []Span) (joined []Span) {
	for _, m := range matches {
		if last := len(joined) - 1; last >= 0 && m.From < joined[last].To {
			joined[last].To = max(joined[last].To, m.To)
		} else {
			joined = append(joined, m)
		}
	}
	return joined
}

// wordStart moves a place back to white space, if there is some nearby.
func wordStart(text string, at int) int {
	for i := at; i > at-fragmentBytesSlack; i-- {
		if i == 0 || text[i-1] == ' ' || text[i-1] == '\n' {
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
	for i := at; i < at+fragmentBytesSlack; i++ {
		if i == len(text) || text[i] == ' ' || text[i] == '\n' {
			return i
		}
	}
	for at < len(text) && !utf8.RuneStart(text[at]) {
		at++
	}
	return at
}
