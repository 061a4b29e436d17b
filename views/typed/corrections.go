package typed

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

// correction is what a typed word may stand for.
type correction struct {
	spellings []string // one, or the two of a split word
	partial   bool     // the last spelling is only the beginning of a word
	mistakes  int
	// oddness counts a wrong first letter, and the typed letters that the meant word lacks. A word has few typos with a
	// missing, doubled or swapped letter and many with a foreign one, so each of the former is more probable.
	oddness   int
	documents int64
}

func (c correction) compareDistance(other correction) int {
	return cmp.Or(c.mistakes-other.mistakes, c.oddness-other.oddness)
}

// compare orders the most probable correction first.
func (c correction) compare(other correction) int {
	return cmp.Or(c.compareDistance(other), cmp.Compare(other.documents, c.documents), slices.Compare(c.spellings, other.spellings))
}

func (c correction) isSplit() bool { return len(c.spellings) > 1 }

// node returns the condition of the correction and its synonyms. incomplete is that of the typed word.
func (c correction) node(incomplete bool, analyzer words.Analyzer, table *synonymTable) *match.Node {
	list := make([]string, len(c.spellings))
	for i, spelling := range c.spellings {
		list[i] = analyzer.Term(spelling)
	}
	own, beginning := match.Alternative(list...), &match.Node{Kind: match.Prefix, Words: c.spellings[len(list)-1:]}
	switch {
	case c.partial && c.isSplit():
		return scaled(match.Join(match.And, match.Term(list[0]), beginning), 0.5)
	case c.partial:
		return match.Join(match.Or, append([]*match.Node{beginning}, table.completions(words.Word{Spelling: c.spellings[0]})...)...)
	case incomplete && !c.isSplit():
		own = match.Beginning(c.spellings[0], list[0])
	}
	return match.Join(match.Or, append([]*match.Node{own}, table.alternatives[strings.Join(list, " ")]...)...)
}

// scaled returns a copy of a node that adds a share of its score.
func scaled(n *match.Node, share float64) *match.Node {
	c := *n
	if c.Operands = nil; n.Operands == nil {
		c.Share = cmp.Or(n.Share, 1) * share
	}
	for _, operand := range n.Operands {
		c.Operands = append(c.Operands, scaled(operand, share))
	}
	return &c
}

// The shares of the score that corrections add. The most probable one of an unknown word adds all.
const (
	rarerShare = 0.9 // as near as the most probable one
	odderShare = 0.6
	knownShare = 0.4 // beside a word that documents have
)

// correct gives the word its corrections. The first one replaces an unknown word, so that it also forms compounds and
// the phrases of synonyms.
func (w *word) correct(d Doubt, analyzer words.Analyzer, table *synonymTable) {
	for i, c := range d.corrections {
		share := odderShare
		switch {
		case d.isKnown():
			share = knownShare
		case i == 0 && !c.isSplit():
			w.Word = words.Word{Spelling: c.spellings[0], Term: analyzer.Term(c.spellings[0]), From: w.From, To: w.To}
			continue
		case i == 0:
			share, w.respaced = 1, slices.Clone(c.spellings)
		case c.compareDistance(d.corrections[0]) == 0:
			share = rarerShare
		}
		w.forms = append(w.forms, scaled(c.node(w.incomplete, analyzer, table), share))
	}
}

// Limits of the corrections of one word.
const (
	countedMax         = 40 // candidates whose documents are counted
	countedSentenceMax = 8
	alternativesMax    = 8
	// alternativeClausesMax limits the alternatives of all words together. Each may need a clause for each field.
	alternativeClausesMax = 100
)

// corrected returns those of the doubts for which it finds corrections. Two mistakes are tried only for the words that
// remain after one, because they leave an index little more than the first letter to look for.
func (r *reader) corrected(ctx context.Context, doubts []Doubt) ([]Doubt, error) {
	doubts = slices.Clone(doubts)
	for i, typoOf := range []func(Doubt) (Typo, bool){r.withMistakes(1), r.withMistakes(2), r.stemAsTypo} {
		if err := r.addSimilar(ctx, doubts, typoOf); err != nil {
			return nil, err
		}
		if i == 0 && r.isKeywords() {
			r.addSplits(doubts)
		}
		if err := r.confirm(ctx, doubts); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(doubts, func(d Doubt) bool { return len(d.corrections) == 0 }), nil
}

// withMistakes returns the typos of the doubts that may have so many mistakes.
func (r *reader) withMistakes(mistakes int) func(Doubt) (Typo, bool) {
	return func(d Doubt) (Typo, bool) {
		typo, ok := typoOf(r.words[d.Word], d, r.isKeywords(), mistakes)
		return typo, ok && typo.Mistakes == mistakes && d.Least <= r.limit
	}
}

// stemAsTypo returns the stem of an unknown word. "chiars" is too far from "chair", but its stem is not.
func (r *reader) stemAsTypo(d Doubt) (Typo, bool) {
	w := r.words[d.Word]
	stem, ok := typoOf(word{Spelling: w.Term}, d, false, 2)
	return stem, ok && w.Term != w.Spelling && !d.isKnown()
}

func (r *reader) addSplits(doubts []Doubt) {
	for i, d := range doubts {
		w := r.words[d.Word]
		w.incomplete = w.incomplete && !d.isKnown()
		doubts[i].corrections = append(d.corrections, splits(w)...)
	}
}

// confirm counts the documents of each correction, and keeps those that are searched.
func (r *reader) confirm(ctx context.Context, doubts []Doubt) error {
	var nodes []*match.Node
	for _, d := range doubts {
		for _, c := range d.corrections {
			nodes = append(nodes, c.node(r.words[d.Word].incomplete, r.analyzer, r.table))
		}
	}
	counts, err := r.count(ctx, nodes...)
	if err != nil {
		return err
	}
	for i, d := range doubts {
		for j := range d.corrections {
			d.corrections[j].documents, counts = counts[0], counts[1:]
		}
		doubts[i].corrections = r.choose(d)
	}
	return nil
}

// addSimilar sets the corrections of the doubts that have a typo and no correction yet.
func (r *reader) addSimilar(ctx context.Context, doubts []Doubt, typoOf func(Doubt) (Typo, bool)) error {
	var typos []Typo
	var asked []*Doubt
	for i, d := range doubts {
		if typo, ok := typoOf(d); ok && len(d.corrections) == 0 {
			typos, asked = append(typos, typo), append(asked, &doubts[i])
		}
	}
	if len(typos) == 0 {
		return nil
	}
	candidates, err := r.index.Candidates(ctx, typos)
	if err != nil {
		return err
	}
	for i, d := range asked {
		d.corrections = r.similar(typos[i], candidates[i])
	}
	return nil
}

// similar returns the most probable corrections to candidates, and to the words of the synonyms.
func (r *reader) similar(typo Typo, candidates []Candidate) (list []correction) {
	for _, entry := range r.table.single {
		candidates = append(candidates, Candidate{Spelling: entry.Spelling})
	}
	places := map[string]int{}
	for _, candidate := range candidates {
		c, ok := typo.correctionTo(candidate.Spelling)
		if !ok {
			continue
		}
		at, seen := places[c.spellings[0]]
		if !seen {
			at, places[c.spellings[0]], list = len(list), len(list), append(list, c)
		}
		list[at].documents += candidate.Documents
		list[at].partial = list[at].partial && c.partial
	}
	if slices.SortFunc(list, correction.compare); r.isKeywords() {
		return list[:min(len(list), countedMax)]
	}
	return list[:min(len(list), countedSentenceMax)]
}

// choose returns the counted corrections that are searched: those with enough documents and the fewest mistakes.
func (r *reader) choose(d Doubt) (chosen []correction) {
	slices.SortFunc(d.corrections, correction.compare)
	for _, c := range d.corrections {
		if len(chosen) == r.alternativesMax() || len(chosen) > 0 && c.mistakes > chosen[0].mistakes {
			break
		}
		if c.documents > 0 && (c.documents >= d.Least || c.isSplit()) {
			chosen = append(chosen, c)
		}
	}
	return chosen
}

// alternativesMax returns how many corrections of one word are searched. Few documents have all words of a sentence,
// so its other words could not decide between several.
func (r *reader) alternativesMax() int {
	switch {
	case !r.isKeywords():
		return 1
	case r.scope.IsWhole() && !r.scope.Private:
		return alternativesMax
	}
	return max(1, min(alternativesMax, alternativeClausesMax/(len(r.words)*len(r.scope.Fields))))
}
