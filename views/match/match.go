// Package match has the form in which every engine gets the words of a search in a view with a text section. It is made
// from q, which ParseSyntax reads, or from text. A Marker highlights the words in documents.
//
// Score describes the score of a document. A reader that must not learn about other documents gets one without
// statistics; see Scope.
package match

import (
	"cmp"
	"iter"
	"slices"

	"github.com/lanternist/lanternist/views/words"
)

// Kind is the kind of a node.
type Kind uint8

// The kinds of nodes.
const (
	Terms       Kind = iota // the terms in their order; with a Distance, near each other
	Prefix                  // a spelling that begins with the one word
	Token                   // the one word is a token of names; only scores have it
	TokenPrefix             // such a token that begins with the one word
	Part                    // a spelling in one of Fields that contains the one word
	Similar                 // a spelling that differs from the one word by at most Distance mistakes
	All                     // every document
	Not
	And
	Or
)

// Node is a condition on the words of a document. The nil node matches nothing.
type Node struct {
	Kind     Kind
	Words    []string
	Distance int
	Share    float64 // of its score that each term of Words adds; 0 stands for 1
	Fields   []int   // that have the tokens of a Part
	Operands []*Node // one of Not, two or more of And and Or
}

// Term returns the node of terms that follow each other.
func Term(terms ...string) *Node { return &Node{Kind: Terms, Words: terms} }

// Alternative returns the node of a phrase that stands for one word. Its terms together count as one.
func Alternative(terms ...string) *Node {
	return &Node{Kind: Terms, Words: terms, Share: 1 / float64(len(terms))}
}

// Beginning returns the node of a word that may be incomplete. Its term counts, too: "lamps" also finds "lamp".
func Beginning(spelling, term string) *Node {
	return Join(Or, Term(term), &Node{Kind: Prefix, Words: []string{spelling}})
}

// Join returns And or Or of the nodes that are not nil, or the only such node.
func Join(kind Kind, nodes ...*Node) *Node {
	switch nodes = slices.DeleteFunc(slices.Clone(nodes), func(n *Node) bool { return n == nil }); len(nodes) {
	case 0:
		return nil
	case 1:
		return nodes[0]
	}
	return &Node{Kind: kind, Operands: nodes}
}

// Leaves returns the nodes that have words.
func (n *Node) Leaves() iter.Seq[*Node] {
	return func(yield func(*Node) bool) { n.visit(yield) }
}

func (n *Node) visit(yield func(*Node) bool) bool {
	if n == nil {
		return true
	}
	if n.Kind <= Similar {
		return yield(n)
	}
	return !slices.ContainsFunc(n.Operands, func(operand *Node) bool { return !operand.visit(yield) })
}

// equals reports whether two leaves match the same words.
func (n *Node) equals(other *Node) bool {
	return n.Kind == other.Kind && n.Distance == other.Distance && slices.Equal(n.Words, other.Words)
}

// has reports whether one of the node's leaves equals a leaf.
func (n *Node) has(leaf *Node) bool {
	return !n.visit(func(own *Node) bool { return !own.equals(leaf) })
}

// size returns the number of leaves.
func (n *Node) size() int { return len(slices.Collect(n.Leaves())) }

// Length returns the bytes of the first word, which in a part of a text is the typed one.
func (n *Node) Length() int {
	for n.Operands != nil {
		n = n.Operands[0]
	}
	return len(n.Words[0])
}

// Mark returns what precedes the word of a leaf in its token.
func (n *Node) Mark() string {
	switch n.Kind {
	case Prefix, Similar:
		return words.SpellingMark
	case Part:
		return words.PartMark
	}
	return ""
}

// PartFields returns the fields of a Part that are among some others. nil stands for all.
func (n *Node) PartFields(among []int) []int {
	return slices.DeleteFunc(slices.Clone(n.Fields), func(field int) bool { return among != nil && !slices.Contains(among, field) })
}

// Query is what is searched for, and what counts for scores and highlights.
type Query struct {
	Match *Node
	// Parts has one node for each wanted word or phrase, with its alternatives. None has Not or All.
	Parts []*Node
	// Extras is how many of the last Parts are no further words, but only add to the score.
	Extras int
	// Spellings has the spelling in which a term was typed. It may be nil.
	Spellings map[string]string
}

// Terms returns the distinct terms of the parts.
func (q *Query) Terms() (terms []string) {
	for leaf := range Join(Or, q.Parts...).Leaves() {
		for _, term := range leaf.Words {
			if leaf.Kind == Terms && !slices.Contains(terms, term) {
				terms = append(terms, term)
			}
		}
	}
	return terms
}

// Shares returns the highest Node.Share of each term.
func (q *Query) Shares() map[string]float64 {
	shares := map[string]float64{}
	for leaf := range Join(Or, q.Parts...).Leaves() {
		for _, term := range leaf.Words {
			if leaf.Kind == Terms {
				shares[term] = max(shares[term], cmp.Or(leaf.Share, 1))
			}
		}
	}
	return shares
}

// Inexact returns the distinct leaves of the parts that compare spellings. A joined form is in each of its words' parts.
func (q *Query) Inexact() (leaves []*Node) {
	for leaf := range Join(Or, q.Parts...).Leaves() {
		if leaf.Kind != Terms && !slices.ContainsFunc(leaves, leaf.equals) {
			leaves = append(leaves, leaf)
		}
	}
	return leaves
}
