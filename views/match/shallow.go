package match

import "slices"

// shallowDepth is the depth up to which Shallow leaves a node as it is.
const shallowDepth = 6

// Shallow returns an equivalent node whose depth grows with the logarithm of its size. The operators of q bind from left
// to right, so "a b | c d | …" has a level for each word, and Elasticsearch accepts only 30 levels.
func (n *Node) Shallow() *Node {
	if n.depth() <= shallowDepth {
		return n
	}
	return n.negatedAtLeaves(false).balanced()
}

// depth returns the number of operators above the deepest leaf.
func (n *Node) depth() (depth int) {
	if n != nil {
		for _, operand := range n.Operands {
			depth = max(depth, 1+operand.depth())
		}
	}
	return depth
}

// negatedAtLeaves returns the node, or its negation, with Not only directly above leaves.
func (n *Node) negatedAtLeaves(negate bool) *Node {
	switch {
	case n.Kind == Not:
		return n.Operands[0].negatedAtLeaves(!negate)
	case n.Kind < Not && negate:
		return &Node{Kind: Not, Operands: []*Node{n}}
	case n.Kind < Not:
		return n
	}
	copied := n.withEach(func(operand *Node) *Node { return operand.negatedAtLeaves(negate) })
	if negate {
		copied.Kind = And + Or - n.Kind
	}
	return copied
}

// withEach returns an operator with a function applied to each of its operands.
func (n *Node) withEach(change func(*Node) *Node) *Node {
	copied := &Node{Kind: n.Kind}
	for _, operand := range n.Operands {
		copied.Operands = append(copied.Operands, change(operand))
	}
	return copied
}

// balanced lifts the middle of a deep node. A document matches either without the middle, or with it and with all that
// an And above it needs. Each of these parts, and each operand of the middle, has at most half of the nodes.
func (n *Node) balanced() *Node {
	if n.depth() <= shallowDepth {
		return n
	}
	middle, without, needed := n.divide(n.nodes() / 2)
	all := (&Node{Kind: And, Operands: needed}).withEach((*Node).balanced).Operands
	return Join(Or, without.balanced(), Join(And, append(all, middle.withEach((*Node).balanced))...))
}

// divide finds middle, the deepest subtree whose number of nodes exceeds half. without is n with middle replaced by
// false. needed has the other operands of each And above middle.
func (n *Node) divide(half int) (middle, without *Node, needed []*Node) {
	i := slices.IndexFunc(n.Operands, func(operand *Node) bool { return operand.nodes() > half })
	if i < 0 {
		return n, nil, nil
	}
	middle, without, needed = n.Operands[i].divide(half)
	others := slices.Concat(n.Operands[:i], n.Operands[i+1:])
	if n.Kind == And {
		needed = append(needed, others...)
	}
	if n.Kind == Or || without != nil {
		without = Join(n.Kind, append(others, without)...)
	}
	return middle, without, needed
}

// nodes returns the number of operators and leaves.
func (n *Node) nodes() int {
	count := 1
	for _, operand := range n.Operands {
		count += operand.nodes()
	}
	return count
}
