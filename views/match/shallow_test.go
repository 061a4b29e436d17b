package match

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// randomNode returns a node that is mostly a chain. Its leaves are not shared.
func randomNode(random *rand.Rand, leaves int) *Node {
	if random.IntN(8) == 0 {
		return &Node{Kind: Not, Operands: []*Node{randomNode(random, leaves)}}
	}
	if leaves == 1 {
		return Term("word")
	}
	right := 1
	if random.IntN(20) == 0 {
		right += random.IntN(leaves - 1)
	}
	return Join(And+Kind(random.IntN(2)), randomNode(random, leaves-right), randomNode(random, right))
}

// document has the leaves that match.
type document map[*Node]bool

func (d document) matches(n *Node) bool {
	switch n.Kind {
	case Not:
		return !d.matches(n.Operands[0])
	case And:
		return !slices.ContainsFunc(n.Operands, func(operand *Node) bool { return !d.matches(operand) })
	case Or:
		return slices.ContainsFunc(n.Operands, d.matches)
	}
	return d[n]
}

// decide gives a node a value with little to spare, so that deep leaves matter.
func (d document) decide(random *rand.Rand, n *Node, value bool) {
	d[n] = value
	decisive := random.IntN(30) / 29 % max(1, len(n.Operands))
	for i, operand := range n.Operands {
		if i == decisive {
			d.decide(random, operand, value != (n.Kind == Not))
		} else {
			d.decide(random, operand, n.Kind == And)
		}
	}
}

func TestShallowNodesMatchTheSame(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	for leaves := 1; leaves <= 256; leaves++ {
		n := randomNode(random, leaves)
		shallow := n.Shallow()
		if shallow.depth() > 24 || shallow.size() > 4*leaves {
			t.Fatalf("%d leaves became %d, in %d levels", leaves, shallow.size(), shallow.depth())
		}
		for i := range 40 {
			d, want := document{}, i%2 == 0
			if d.decide(random, n, want); d.matches(n) != want || d.matches(shallow) != want {
				t.Fatalf("%d leaves: the node gives %t and its shallow form %t, want %t", leaves, d.matches(n), d.matches(shallow), want)
			}
		}
	}
}
