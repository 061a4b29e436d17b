package typed

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/views/match"
)

// Index has the words of the documents and fields that a reader may see. Filters do not apply to it.
type Index interface {
	// Count returns for each node how many documents match it, or limit if there are more.
	Count(ctx context.Context, nodes []*match.Node, limit int64) ([]int64, error)
	// Candidates returns for each typo the spellings that it may mean. Others, and outdated ones, are ignored.
	Candidates(ctx context.Context, typos []Typo) ([][]Candidate, error)
}

// Candidate is a spelling that a typo may stand for.
type Candidate struct {
	Spelling  string
	Documents int64 // estimates how many documents have the spelling
}

// counter counts the documents of each node once.
type counter struct {
	index  Index
	limit  int64
	counts map[string]int64 // by conditionOf
}

func (c *counter) count(ctx context.Context, nodes ...*match.Node) ([]int64, error) {
	if c.counts == nil {
		c.counts = map[string]int64{}
	}
	var asked []*match.Node
	for _, n := range nodes {
		key := conditionOf(n)
		if _, known := c.counts[key]; !known {
			asked, c.counts[key] = append(asked, n), 0
		}
	}
	if len(asked) > 0 {
		counts, err := c.index.Count(ctx, asked, c.limit)
		if err != nil {
			return nil, err
		}
		for i, n := range asked {
			c.counts[conditionOf(n)] = counts[i]
		}
	}
	counts := make([]int64, len(nodes))
	for i, n := range nodes {
		counts[i] = c.counts[conditionOf(n)]
	}
	return counts, nil
}

// conditionOf returns a text that differs between nodes with other matches.
func conditionOf(n *match.Node) string {
	operands := make([]string, len(n.Operands))
	for i, operand := range n.Operands {
		operands[i] = conditionOf(operand)
	}
	return fmt.Sprintf("%d%q%s", n.Kind, n.Words, operands)
}
