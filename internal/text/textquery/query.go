// Package textquery reads the parameter q of a search. All engines use the tree that it returns, so they agree on what
// a text means.
//
// The syntax is that of Elasticsearch's simple_query_string. All terms must occur, "…" is a phrase, word* a prefix,
// -word must not occur, | is or, + is and, ( ) group, and \ escapes. Operators apply from left to right. Every text
// has a meaning: an operator without an operand is ignored, as is a parenthesis or quotation mark without its partner.
package textquery

import (
	"iter"
	"strconv"
	"strings"
)

// Kind is the kind of a node.
type Kind uint8

// The kinds of nodes.
const (
	Term   Kind = iota // all words of Text; with a Distance, a similar word
	Phrase             // the words of Text in their order; with a Distance, near each other
	Prefix             // a word that begins with Text
	All                // every document; only the root has this kind
	Not
	And
	Or
)

// Node is a query or a part of it. The nil query matches nothing.
type Node struct {
	Kind     Kind
	Text     string  // without escapes, and not split into words
	Distance int     // the number after ~; 0 is an exact match
	Operands []*Node // one of Not, two or more of And and Or
}

// Leaves returns the terms, phrases and prefixes of a query.
func (n *Node) Leaves() iter.Seq[*Node] {
	return func(yield func(*Node) bool) { n.visit(yield) }
}

func (n *Node) visit(yield func(*Node) bool) bool {
	if n == nil {
		return true
	}
	if n.Kind <= Prefix {
		return yield(n)
	}
	for _, operand := range n.Operands {
		if !operand.visit(yield) {
			return false
		}
	}
	return true
}

// AnyWanted returns a query that matches any of the leaves which are not negated. It is nil if there are none.
func (n *Node) AnyWanted() *Node {
	switch leaves := n.wanted(true); len(leaves) {
	case 0:
		return nil
	case 1:
		return leaves[0]
	default:
		return &Node{Kind: Or, Operands: leaves}
	}
}

func (n *Node) wanted(positive bool) (leaves []*Node) {
	if n.Kind <= Prefix && positive {
		return []*Node{n}
	}
	for _, operand := range n.Operands {
		leaves = append(leaves, operand.wanted(positive != (n.Kind == Not))...)
	}
	return leaves
}

// String returns the query in its syntax, with explicit operators and with every special character escaped.
func (n *Node) String() string {
	if n == nil {
		return ""
	}
	switch n.Kind {
	case All:
		return "*"
	case Prefix:
		return escape(n.Text) + "*"
	case Term:
		return escape(n.Text) + n.distance()
	case Phrase:
		return `"` + escape(n.Text) + `"` + n.distance()
	case Not:
		return "-" + n.Operands[0].String()
	}
	parts := make([]string, len(n.Operands))
	for i, operand := range n.Operands {
		parts[i] = operand.String()
	}
	if n.Kind == Or {
		return "(" + strings.Join(parts, " | ") + ")"
	}
	return "(" + strings.Join(parts, " + ") + ")"
}

// distance ends with a space, because the character after the distance of a phrase is skipped.
func (n *Node) distance() string {
	if n.Distance == 0 {
		return ""
	}
	return "~" + strconv.Itoa(n.Distance) + " "
}

func escape(text string) string {
	var b strings.Builder
	for _, r := range text {
		if r <= ' ' || strings.ContainsRune(`\+|-"()*~`, r) {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}
