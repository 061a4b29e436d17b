package typed

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/text/match"
	"github.com/lanternist/lanternist/internal/text/terms"
)

// Lengths of words, in letters.
const (
	OneMistakeLetters  = 5
	twoMistakesLetters = 9
	lettersMax         = 40 // of a word that is corrected
)

// typosMax is how many words of a text are corrected.
const typosMax = 32

// Typo is a word that no document has.
type Typo struct {
	Spelling string
	Mistakes int // how many it may have

	typed string // the spelling in the text; Spelling may be its stem
}

// First returns the first letter, which must be right.
func (t Typo) First() string {
	_, size := utf8.DecodeRuneInString(t.Spelling)
	return t.Spelling[:size]
}

// Candidate is a spelling that a typo may stand for.
type Candidate struct {
	Spelling  string
	Documents int64 // that have it; an estimate
}

// Best returns the candidates that may correct the typo: the nearest first, and of those the most frequent.
func (t Typo) Best(candidates []Candidate) []Candidate {
	mistakes := map[string]int{}
	candidates = slices.DeleteFunc(slices.Clone(candidates), func(c Candidate) bool {
		if !strings.HasPrefix(c.Spelling, t.First()) || strings.ContainsFunc(c.Spelling, unicode.IsDigit) {
			return true
		}
		mistakes[c.Spelling] = match.Mistakes(t.Spelling, c.Spelling)
		return mistakes[c.Spelling] > t.Mistakes
	})
	slices.SortFunc(candidates, func(a, b Candidate) int {
		return cmp.Or(mistakes[a.Spelling]-mistakes[b.Spelling], cmp.Compare(b.Documents, a.Documents), strings.Compare(a.Spelling, b.Spelling))
	})
	return candidates
}

// Index has the words of the documents and fields that a reader may see. Filters do not apply to it.
type Index interface {
	// Has reports for each node whether a document matches it.
	Has(ctx context.Context, nodes []*match.Node) ([]bool, error)
	// Candidates returns for each typo spellings that a document has. Those that are not similar are ignored.
	Candidates(ctx context.Context, typos []Typo) ([][]Candidate, error)
}

// Correct returns the corrections for Input.Corrections. It corrects the words that neither a document nor the synonyms
// have. An incomplete word is corrected only if no word begins with it.
func (in *Input) Correct(ctx context.Context, analyzer terms.Analyzer, index Index) (map[string]string, error) {
	table := in.Synonyms.in(analyzer)
	typos, nodes := doubtful(in.words(analyzer), table)
	if len(typos) == 0 {
		return nil, nil
	}
	found, err := index.Has(ctx, nodes)
	if err != nil {
		return nil, err
	}
	var unknown []Typo
	for i, typo := range typos {
		if !found[i] && len(unknown) < typosMax {
			unknown = append(unknown, typo)
		}
	}
	corrections := map[string]string{}
	if err := table.correct(ctx, index, unknown, corrections); err != nil {
		return nil, err
	}
	// "chiars" is too far from "chair", but its stem is not.
	var stems []Typo
	for _, typo := range unknown {
		if stem, ok := typoOf(analyzer.Term(typo.Spelling)); ok && stem.Spelling != typo.Spelling && corrections[typo.Spelling] == "" {
			stem.typed = typo.Spelling
			stems = append(stems, stem)
		}
	}
	return corrections, table.correct(ctx, index, stems, corrections)
}

// correct adds the corrections of some typos. The words of the synonyms are candidates, too.
func (t *synonymTable) correct(ctx context.Context, index Index, typos []Typo, corrections map[string]string) error {
	if len(typos) == 0 {
		return nil
	}
	candidates, err := index.Candidates(ctx, typos)
	if err != nil {
		return err
	}
	for i, typo := range typos {
		for _, entry := range t.single {
			candidates[i] = append(candidates[i], Candidate{Spelling: entry.Spelling})
		}
		if best := typo.Best(candidates[i]); len(best) > 0 {
			corrections[typo.typed] = best[0].Spelling
		}
	}
	return nil
}

// typoOf reports false for a spelling that is never corrected.
func typoOf(spelling string) (Typo, bool) {
	typo, letters := Typo{Spelling: spelling, Mistakes: 1, typed: spelling}, utf8.RuneCountInString(spelling)
	if letters >= twoMistakesLetters {
		typo.Mistakes = 2
	}
	return typo, letters >= OneMistakeLetters && letters <= lettersMax && !strings.ContainsFunc(spelling, unicode.IsDigit)
}

// doubtful returns the words that may have a mistake, and the node of each.
func doubtful(words []word, table *synonymTable) (typos []Typo, nodes []*match.Node) {
	for len(words) > 0 {
		n, alternatives := table.longest(words)
		w := words[0]
		words = words[n:]
		if typo, ok := typoOf(w.Spelling); ok && alternatives == nil && !slices.Contains(typos, typo) {
			typos, nodes = append(typos, typo), append(nodes, w.node())
		}
	}
	return typos, nodes
}
