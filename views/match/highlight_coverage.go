package match

import "github.com/lanternist/lanternist/internal/jsonscan"

// Coverage is how much of a query a document has. It needs no statistics: short words are frequent in every language, so a
// word weighs the square of its length.
type Coverage struct {
	// Share is the part of the whole weight, from 0 to 1. One long word, such as "something", is not most of a text, so
	// it is at most the part of the words that have more than one letter.
	Share float64
	// Words counts each word of longWordBytes or more as 1, and a shorter one by its weight.
	Words float64
}

const longWordBytes = 6

// CoverageOf returns a function that reads the coverage of a document.
func CoverageOf(query *Query, scope Scope) func(document []byte) Coverage {
	parts := query.Parts[:len(query.Parts)-query.Extras]
	whole, markers, weights := NewMarker(query, scope), make([]*Marker, len(parts)), make([]float64, len(parts))
	var total, words float64
	for i, part := range parts {
		markers[i], weights[i] = NewMarker(&Query{Parts: []*Node{part}}, scope), float64(part.Length()*part.Length())
		total, words = total+weights[i], words+min(1, weights[i]-1)
	}
	return func(document []byte) (c Coverage) {
		found, count := make([]bool, len(parts)), 0.0
		whole.finder.Each(document, func(field int, value []byte) {
			text, byParts := string(jsonscan.Text(value)), whole.fields[field].Parts
			for _, span := range whole.spans(text, byParts) {
				for i, m := range markers {
					if !found[i] && m.spans(text[span.From:span.To], byParts) != nil {
						found[i], count = true, count+min(1, weights[i]-1)
						c.Share, c.Words = c.Share+weights[i]/total, c.Words+min(1, weights[i]/(longWordBytes*longWordBytes))
					}
				}
			}
		})
		if words > 0 {
			c.Share = min(c.Share, count/words)
		}
		return c
	}
}
