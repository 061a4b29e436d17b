package pattern

import (
	"slices"
	"strings"
	"unicode"
)

// textTest reports whether a text of an event matches.
type textTest func(string) bool

// foldedText is a text for comparisons that ignore the case. It has two forms of each character.
type foldedText []struct{ lower, upper string }

func foldText(text string) foldedText {
	folded := make(foldedText, 0, len(text))
	for _, r := range text {
		lower, upper := string(unicode.ToLower(r)), string(unicode.ToUpper(r))
		if r == 'ß' {
			upper = "SS"
		}
		folded = append(folded, struct{ lower, upper string }{lower, upper})
	}
	return folded
}

func (f foldedText) equals(text string) bool {
	rest, ok := f.cutPrefix(text)
	return ok && rest == ""
}

func (f foldedText) isPrefixOf(text string) bool {
	_, ok := f.cutPrefix(text)
	return ok
}

func (f foldedText) cutPrefix(text string) (rest string, ok bool) {
	for _, c := range f {
		if text, ok = strings.CutPrefix(text, c.lower); ok {
			continue
		}
		if text, ok = strings.CutPrefix(text, c.upper); !ok {
			return text, false
		}
	}
	return text, true
}

func (f foldedText) isSuffixOf(text string) bool {
	for _, v := range slices.Backward(f) {
		rest, ok := strings.CutSuffix(text, v.lower)
		if !ok {
			if rest, ok = strings.CutSuffix(text, v.upper); !ok {
				return false
			}
		}
		text = rest
	}
	return true
}

// wildcard has the texts between the stars.
type wildcard []string

// parseWildcard returns the wildcard, or what is wrong with it.
func parseWildcard(text string) (w wildcard, mistake string) {
	var part strings.Builder
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '*' && strings.HasPrefix(text[i+1:], "*"):
			return nil, "two stars in a row; write one"
		case c == '*':
			w = append(w, part.String())
			part.Reset()
		case c != '\\':
			part.WriteByte(c)
		case strings.HasPrefix(text[i+1:], "*"), strings.HasPrefix(text[i+1:], `\`):
			i++
			part.WriteByte(text[i])
		default:
			return nil, `a backslash must stand before * or \; in JSON, write \\* for a star and \\\\ for a backslash`
		}
	}
	return append(w, part.String()), ""
}

// matches searches each part once, behind the part before. Its cost grows with the length of the text, not with the
// number of ways to divide it.
func (w wildcard) matches(text string) bool {
	first, last := w[0], w[len(w)-1]
	if len(w) == 1 {
		return text == first
	}
	text, ok := strings.CutPrefix(text, first)
	if !ok {
		return false
	}
	if text, ok = strings.CutSuffix(text, last); !ok {
		return false
	}
	for _, part := range w[1 : len(w)-1] {
		if _, text, ok = strings.Cut(text, part); !ok {
			return false
		}
	}
	return true
}
