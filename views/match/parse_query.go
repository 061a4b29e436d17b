package match

import (
	"iter"
	"strconv"
	"strings"
)

// ParseSyntax reads the parameter q of a search. All engines use the tree that it returns, so they agree on what a text
// means.
//
// The syntax is that of Elasticsearch's simple_query_string. All terms must occur, "…" is a phrase, word* a prefix,
// -word must not occur, | is or, + is and, ( ) group, and \ escapes. Operators apply from left to right. Every text has
// a meaning: an operator without an operand is ignored, as is a parenthesis or quotation mark without its partner.

// SyntaxKind is the kind of a node.
type SyntaxKind uint8

// The kinds of nodes.
const (
	SyntaxTerm   SyntaxKind = iota // all words of Text; with a Distance, a similar word
	SyntaxPhrase                   // the words of Text in their order; with a Distance, near each other
	SyntaxPrefix                   // a word that begins with Text
	SyntaxAll                      // every document; only the root has this kind
	SyntaxNot
	SyntaxAnd
	SyntaxOr
)

// Syntax is a query or a part of it. The nil query matches nothing.
type Syntax struct {
	Kind     SyntaxKind
	Text     string    // without escapes, and not split into words
	Distance int       // the number after ~; 0 is an exact match
	Operands []*Syntax // one of SyntaxNot, two or more of SyntaxAnd and SyntaxOr
}

// Leaves returns the terms, phrases and prefixes of a query.
func (n *Syntax) Leaves() iter.Seq[*Syntax] {
	return func(yield func(*Syntax) bool) { n.visit(yield) }
}

func (n *Syntax) visit(yield func(*Syntax) bool) bool {
	if n == nil {
		return true
	}
	if n.Kind <= SyntaxPrefix {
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
func (n *Syntax) AnyWanted() *Syntax {
	switch leaves := n.wanted(true); len(leaves) {
	case 0:
		return nil
	case 1:
		return leaves[0]
	default:
		return &Syntax{Kind: SyntaxOr, Operands: leaves}
	}
}

func (n *Syntax) wanted(positive bool) (leaves []*Syntax) {
	if n.Kind <= SyntaxPrefix && positive {
		return []*Syntax{n}
	}
	for _, operand := range n.Operands {
		leaves = append(leaves, operand.wanted(positive != (n.Kind == SyntaxNot))...)
	}
	return leaves
}

// String returns the query in its syntax, with explicit operators and with every special character escaped.
func (n *Syntax) String() string {
	if n == nil {
		return ""
	}
	switch n.Kind {
	case SyntaxAll:
		return "*"
	case SyntaxPrefix:
		return escape(n.Text) + "*"
	case SyntaxTerm:
		return escape(n.Text) + n.distance()
	case SyntaxPhrase:
		return `"` + escape(n.Text) + `"` + n.distance()
	case SyntaxNot:
		return "-" + n.Operands[0].String()
	}
	parts := make([]string, len(n.Operands))
	for i, operand := range n.Operands {
		parts[i] = operand.String()
	}
	if n.Kind == SyntaxOr {
		return "(" + strings.Join(parts, " | ") + ")"
	}
	return "(" + strings.Join(parts, " + ") + ")"
}

// distance ends with a space, because the character after the distance of a phrase is skipped.
func (n *Syntax) distance() string {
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
