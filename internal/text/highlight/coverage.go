package highlight

import (
	"github.com/lanternist/lanternist/internal/base/jsonscan"
	"github.com/lanternist/lanternist/internal/text/match"
)

// Coverage returns a function that tells which share of a query's words a document has, from 0 to 1. It needs no
// statistics. Short words are frequent in every language, so a word weighs the square of its length. One long word, such as
// "something", is not most of a text either, so the share is at most that of the words with more than one letter.
func Coverage(query *match.Query, scope match.Scope) func(document []byte) float64 {
	parts := query.Parts[:len(query.Parts)-query.Extras]
	whole, markers, weights, total := NewMarker(query, scope), make([]*Marker, len(parts)), make([]float64, len(parts)), 0.0
	words := 0.0
	for i, part := range parts {
		markers[i], weights[i] = NewMarker(&match.Query{Parts: []*match.Node{part}}, scope), float64(part.Length()*part.Length())
		total, words = total+weights[i], words+min(1, weights[i]-1)
	}
	return func(document []byte) (share float64) {
		found, count := make([]bool, len(parts)), 0.0
		whole.finder.Each(document, func(field int, value []byte) {
			text, byParts := string(jsonscan.Text(value)), whole.fields[field].Parts
			for _, span := range whole.spans(text, byParts) {
				for i, m := range markers {
					if !found[i] && m.spans(text[span.From:span.To], byParts) != nil {
						found[i], share, count = true, share+weights[i], count+min(1, weights[i]-1)
					}
				}
			}
		})
		if share /= max(1, total); words > 0 {
			share = min(share, count/words)
		}
		return share
	}
}
