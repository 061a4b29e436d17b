package match

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/views/words"
)

// Parameters of the score of words.
const (
	// K1 is how soon further occurrences of a term stop counting in BM25.
	K1 = 1.2
	// B is how much the length of a document counts.
	B = 0.75
	// SpellingShare of the score of a term is added if a document has its entry of Query.Spellings. So "organic" finds
	// "Organic tea" before "Organ stand". A score without statistics adds it as a constant.
	SpellingShare = 0.25
	// InexactScore is what a part adds if it matches a document by a prefix or a similar word.
	InexactScore = 1
	// weightedScore replaces it in a field that weighs more than another one.
	weightedScore = 3
	// partWorth is how much a part of a word counts. BM25 gives more to any word that one document in a thousand lacks.
	partWorth = 1.0 / 4096
)

// Score describes the score of a document for every engine. It is the highest of the scores of its Names, and of the
// score of its words. The latter is BM25 of Terms, plus Choices.
type Score struct {
	Names []Name

	Terms     []string           // each counts only if a field of the scope has it; none in a private scope
	Shares    map[string]float64 // see Query.Shares
	Spellings map[string]string  // see SpellingShare
	Choices   []Choice
}

// Bonus has the points of the documents that meet a condition.
type Bonus struct {
	If     *Node
	Fields []int // in which If is looked for; nil stands for the tokens of all fields
	Points float64
}

// Choice has bonuses in descending order of their points. Only the first that a document earns is added.
type Choice []Bonus

// Most returns the most points that some choices add.
func Most(choices []Choice) (points float64) {
	for _, c := range choices {
		points += c[0].Points
	}
	return points
}

// Score returns the score of the query in a scope. Only a typed text prefers names.
func (q *Query) Score(scope Scope, typed bool) *Score {
	s := &Score{}
	if typed {
		s.Names = q.names(scope)
	}
	if scope.Private {
		s.Choices = q.privateChoices(scope)
	} else {
		s.Terms, s.Shares, s.Spellings, s.Choices = q.Terms(), q.Shares(), q.Spellings, q.inexactChoices(scope)
	}
	for _, c := range s.Choices {
		slices.SortStableFunc(c, func(a, b Bonus) int { return cmp.Compare(b.Points, a.Points) })
	}
	return s
}

// privateChoices gives each part the highest weight of the fields that have it.
func (q *Query) privateChoices(scope Scope) (choices []Choice) {
	for _, part := range q.Parts {
		var c Choice
		for _, worth := range worths(part) {
			for _, level := range scope.levels() {
				c = append(c, Bonus{part.worthAtLeast(worth), level.fields, worth * float64(level.weight)})
			}
		}
		choices = append(choices, c)
	}
	for _, spelling := range slices.Sorted(maps.Values(q.Spellings)) {
		choices = append(choices, Choice{{Term(words.SpellingMark + spelling), scope.Fields, SpellingShare}})
	}
	return choices
}

// inexactChoices returns the points of prefixes and similar words, which have no statistics.
func (q *Query) inexactChoices(scope Scope) (choices []Choice) {
	weighted := slices.DeleteFunc(slices.Clone(scope.Fields), func(field int) bool { return !scope.Settings.IsWeighted(field) })
	for _, part := range q.Parts {
		var c Choice
		for leaf := range part.Leaves() {
			if leaf.Kind == Terms {
				continue
			}
			c = append(c, Bonus{leaf, scope.Chosen(), InexactScore * leaf.worth()})
			if len(weighted) > 0 {
				c = append(c, Bonus{leaf, weighted, weightedScore * leaf.worth()})
			}
		}
		if c != nil {
			choices = append(choices, c)
		}
	}
	return choices
}

// worth returns how much a leaf counts, where a typed word counts 1.
func (n *Node) worth() float64 {
	if n.Kind == Part {
		return partWorth
	}
	return min(1, rounded(cmp.Or(n.Share, 1)*float64(len(n.Words))))
}

// worths returns the distinct worths of a node's leaves, in descending order.
func worths(n *Node) (list []float64) {
	for leaf := range n.Leaves() {
		list = append(list, leaf.worth())
	}
	slices.Sort(list)
	slices.Reverse(list)
	return slices.Compact(list)
}

// worthAtLeast returns a part without the alternatives of a lower worth, or nil if none is left.
func (n *Node) worthAtLeast(least float64) *Node {
	if n.Kind <= Similar {
		if n.worth() < least {
			return nil
		}
		return n
	}
	operands := make([]*Node, len(n.Operands))
	for i, operand := range n.Operands {
		if operands[i] = operand.worthAtLeast(least); operands[i] == nil && n.Kind == And {
			return nil
		}
	}
	return Join(n.Kind, operands...)
}
