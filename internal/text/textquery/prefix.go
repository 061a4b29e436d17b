package textquery

import "github.com/lanternist/lanternist/internal/text/analysis"

// SplitPrefixes returns a query in which a prefix also matches by its words: AB-10* matches the word ab together with
// a word that begins with 10. Elasticsearch itself compares the whole prefix with single words.
func (n *Node) SplitPrefixes() *Node {
	switch {
	case n == nil:
		return nil
	case n.Kind == Prefix:
		return splitPrefix(n)
	}
	split := *n
	split.Operands = nil
	for _, operand := range n.Operands {
		split.Operands = append(split.Operands, operand.SplitPrefixes())
	}
	return &split
}

func splitPrefix(n *Node) *Node {
	var parts []*Node
	for word := range analysis.Words(n.Text) {
		parts = append(parts, &Node{Kind: Term, Text: n.Text[word.From:word.To]})
	}
	if len(parts) == 0 || parts[0].Text == n.Text {
		return n
	}
	parts[len(parts)-1].Kind = Prefix
	byWords := parts[0]
	if len(parts) > 1 {
		byWords = &Node{Kind: And, Operands: parts}
	}
	return &Node{Kind: Or, Operands: []*Node{n, byWords}} // the whole prefix is for keywords
}
