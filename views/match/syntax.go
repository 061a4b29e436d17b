package match

import (
	"slices"

	"github.com/lanternist/lanternist/views/words"
)

// mistakesMax is the greatest distance of similar words that Elasticsearch supports.
const mistakesMax = 2

// FromSyntax returns the query of q. It ignores the leaves that have no word. tree may be nil.
func FromSyntax(tree *Syntax, analyzer words.Analyzer) *Query {
	t := translator{analyzer: analyzer}
	if tree == nil {
		return &Query{}
	}
	root := t.node(tree, true)
	return &Query{Match: root, Parts: t.parts}
}

type translator struct {
	analyzer words.Analyzer
	parts    []*Node
}

// node translates a node. wanted is false below a negation.
func (t *translator) node(n *Syntax, wanted bool) *Node {
	switch n.Kind {
	case SyntaxAll:
		return &Node{Kind: All}
	case SyntaxNot:
		if operand := t.node(n.Operands[0], !wanted); operand != nil {
			return &Node{Kind: Not, Operands: []*Node{operand}}
		}
		return nil
	case SyntaxAnd, SyntaxOr:
		operands := make([]*Node, len(n.Operands))
		for i, operand := range n.Operands {
			operands[i] = t.node(operand, wanted)
		}
		if n.Kind == SyntaxOr {
			return Join(Or, operands...)
		}
		return Join(And, operands...)
	}
	parts := t.leaf(n)
	if wanted {
		t.parts = append(t.parts, parts...)
	}
	return Join(And, parts...)
}

// leaf returns the conditions of a term, a phrase or a prefix. Of a prefix with several words, the last is the prefix.
func (t *translator) leaf(n *Syntax) (parts []*Node) {
	words := slices.Collect(t.analyzer.Words(n.Text))
	if n.Kind == SyntaxPhrase && len(words) > 0 {
		return []*Node{{Kind: Terms, Words: t.analyzer.Terms(n.Text), Distance: n.Distance}}
	}
	for i, word := range words {
		switch {
		case n.Kind == SyntaxPrefix && i == len(words)-1:
			parts = append(parts, Beginning(word.Spelling, word.Term))
		case n.Distance > 0:
			similar := &Node{Kind: Similar, Words: []string{word.Spelling}, Distance: min(n.Distance, mistakesMax)}
			parts = append(parts, Join(Or, Term(word.Term), similar))
		default:
			parts = append(parts, Term(word.Term))
		}
		for _, same := range t.analyzer.Variants(n.Text[word.From:word.To]).Same {
			parts[i] = Join(Or, parts[i], Term(same.Term))
		}
	}
	return parts
}
