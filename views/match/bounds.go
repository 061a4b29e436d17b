package match

import "slices"

// branchesMax limits the size of the result of Name.Above. An index reads the entries of a token each time it is named.
// The limit is doubled for branches that require no word yet. If above cuts one of them short, every name matches.
const branchesMax = 12

// Above returns a condition on the name's field that holds wherever the name scores more than some points. It may hold for
// other documents, too. It is nil if the name cannot score that much.
func (n *Name) Above(points float64) *Node {
	b := bounder{words: n.If, branches: branchesMax}
	return b.above(n.Choices, points-n.Points, false)
}

// bounder lists the ways in which choices add up to more than some points.
type bounder struct {
	words    *Node // Name.If
	branches int   // how many more branches above may follow
}

// above returns the condition that the choices add more than points. narrow reports that the caller already requires a
// word. The other words are then left out, because they have many more entries in an index.
func (b *bounder) above(choices []Choice, points float64, narrow bool) *Node {
	enough := b.words
	if narrow {
		enough = &Node{Kind: All}
	}
	switch {
	case Most(choices) <= points:
		return nil
	case points < 0 || narrow && b.branches <= 0 || b.branches <= -branchesMax:
		return enough
	}
	b.branches--
	var ways []*Node
	if len(choices) == 1 { // the lengths, which require no word
		for _, bonus := range choices[0] {
			if bonus.Points > points {
				ways = append(ways, bonus.If)
			}
		}
		return both(Join(Or, ways...), enough)
	}
	for _, bonus := range choices[0] {
		// A prefix in any place of the name may have more entries than the words, and an index reads them all.
		isWide := !bonus.If.visit(func(leaf *Node) bool { return leaf.Kind != Prefix })
		way := b.above(choices[1:], points-bonus.Points, narrow || !isWide)
		if !narrow || !isWide {
			way = both(bonus.If, way)
		}
		ways = append(ways, way)
	}
	if ways = append(ways, b.above(choices[1:], points, narrow)); slices.ContainsFunc(ways, b.isAny) {
		return enough
	}
	return Join(Or, ways...)
}

// isAny reports whether a result of above holds for every document with the name.
func (b *bounder) isAny(n *Node) bool { return n != nil && (n == b.words || n.Kind == All) }

// both returns And of a condition and a result of above.
func both(condition, rest *Node) *Node {
	switch {
	case rest == nil:
		return nil
	case rest.Kind == All:
		return condition
	}
	return Join(And, condition, rest)
}
