package typed

import (
	"cmp"
	"context"
	"slices"
	"unicode/utf8"

	"github.com/lanternist/lanternist/views/match"
)

// Numbers of documents that single words select.
const (
	selectedMin    = 100    // below this, a frequent word is added
	selectedEnough = 1000   // from here on, no further word of a sentence is added
	frequentMin    = 10_000 // of a frequent word
)

// group has some parts of a text, and the number of documents with all of them.
type group struct {
	parts     []int
	documents int64
}

// leaveOut sets Reading.Groups for a text that no document has. It keeps as many words as it can.
func (r *reader) leaveOut(ctx context.Context) error {
	_, parts := r.in.parts(r.analyzer)
	each := make([][]int, len(parts))
	for i := range each {
		each[i] = []int{i}
	}
	single, err := r.matching(ctx, parts, each)
	if err != nil || len(single) == 0 {
		return err
	}
	known := slices.Sorted(slices.Values(slices.Concat(partsIn(single)...)))
	found, err := r.matching(ctx, parts, [][]int{known})
	if err == nil && len(found) == 0 && r.isKeywords() && len(known) > 2 && len(known)*sizeOf(parts...) <= termsMax {
		found, err = r.matching(ctx, parts, allButOne(known))
	}
	sure := slices.DeleteFunc(slices.Clone(r.in.Reading.Doubts), r.isGuess)
	switch guesses := len(r.in.Reading.Doubts) - len(sure); {
	case err != nil || len(found) > 0:
	case r.isKeywords() && guesses > 0 && guesses < len(known):
		r.in.Reading.Doubts = sure
		return r.leaveOut(ctx)
	default:
		found, err = r.rarest(ctx, parts, single)
	}
	r.in.Reading.Groups = partsIn(found)
	return err
}

// isGuess reports whether a correction needs another word to confirm it. Most short words, such as "cheap", are one
// letter away from a word of a large catalogue.
func (r *reader) isGuess(d Doubt) bool {
	letters := utf8.RuneCountInString(r.words[d.Word].Spelling)
	return !d.isKnown() && letters < oneMistakeLetters+d.corrections[0].oddness
}

func allButOne(parts []int) (groups [][]int) {
	for i := range parts {
		groups = append(groups, slices.Concat(parts[:i], parts[i+1:]))
	}
	return groups
}

// matching returns those of some groups that a document has, the rarest first.
func (r *reader) matching(ctx context.Context, parts []*match.Node, groups [][]int) (found []group, err error) {
	counts, err := r.count(ctx, nodesOf(groups, parts)...)
	for i, n := range counts {
		if n > 0 {
			found = append(found, group{groups[i], n})
		}
	}
	slices.SortStableFunc(found, func(a, b group) int { return cmp.Compare(a.documents, b.documents) })
	return found, err
}

// rarest returns the single words that select documents. A word such as "the" would select all, and change the best ones
// little.
func (r *reader) rarest(ctx context.Context, parts []*match.Node, single []group) ([]group, error) {
	n, selected := 0, int64(0)
	for ; n < len(single) && single[n].documents < r.limit && (selected < selectedEnough || r.isKeywords()); n++ {
		selected += single[n].documents
	}
	switch {
	case n == len(single), selected >= selectedMin && r.limit >= selectedEnough:
		return single[:n], nil
	case r.limit == frequentMin: // counting further would take long, and a longer word is usually rarer
		longest := slices.MaxFunc(single[n:], func(a, b group) int { return parts[a.parts[0]].Length() - parts[b.parts[0]].Length() })
		return append(single[:n], longest), nil
	}
	r.counter = counter{index: r.index, limit: frequentMin}
	single, err := r.matching(ctx, parts, partsIn(single))
	if err != nil {
		return nil, err
	}
	return r.rarest(ctx, parts, single)
}

func partsIn(groups []group) (list [][]int) {
	for _, g := range groups {
		list = append(list, g.parts)
	}
	return list
}

// nodesOf returns the condition of each group.
func nodesOf(groups [][]int, parts []*match.Node) []*match.Node {
	nodes := make([]*match.Node, len(groups))
	for i, indexes := range groups {
		nodes[i] = match.Join(match.And, partsAt(indexes, parts)...)
	}
	return nodes
}

// partsAt returns some parts in their order. It ignores an index that an edited cursor has put out of range.
func partsAt(indexes []int, parts []*match.Node) (some []*match.Node) {
	for at, part := range parts {
		if slices.Contains(indexes, at) {
			some = append(some, part)
		}
	}
	return some
}
