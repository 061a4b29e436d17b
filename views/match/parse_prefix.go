package match

import "github.com/lanternist/lanternist/views/words"

// SplitPrefixes returns a query in which a prefix also matches by its words: AB-10* matches the word ab together with
// a word that begins with 10. Elasticsearch itself compares the whole prefix with single words.
func (n *Syntax) SplitPrefixes() *Syntax {
	switch {
	case n == nil:
		return nil
	case n.Kind == SyntaxPrefix:
		return splitPrefix(n)
	}
	split := *n
	split.Operands = nil
	for _, operand := range n.Operands {
		split.Operands = append(split.Operands, operand.SplitPrefixes())
	}
	return &split
}

func splitPrefix(n *Syntax) *Syntax {
	var parts []*Syntax
	for word := range words.Split(n.Text) {
		parts = append(parts, &Syntax{Kind: SyntaxTerm, Text: n.Text[word.From:word.To]})
	}
	if len(parts) == 0 || parts[0].Text == n.Text {
		return n
	}
	parts[len(parts)-1].Kind = SyntaxPrefix
	byWords := parts[0]
	if len(parts) > 1 {
		byWords = &Syntax{Kind: SyntaxAnd, Operands: parts}
	}
	return &Syntax{Kind: SyntaxOr, Operands: []*Syntax{n, byWords}} // the whole prefix is for keywords
}
