package search

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
	"github.com/lanternist/lanternist/views/words"
)

// visibleWords implements typed.Index for one query.
//
// It takes the candidates of a typo from documents that have a similar word. The term suggester would also offer the words
// of deleted and of hidden documents.
type visibleWords struct {
	store *Store
	plan  *plan
}

const (
	// candidateDocuments is how many documents one request reads for the candidates of a typo.
	candidateDocuments   = 30
	candidateRequestsMax = 4 // for one typo
	typosAtOnce          = 4
	// patternLettersMax and patternMarksMax keep a regular expression within the 1,000 characters that a server accepts.
	patternLettersMax = 16
	patternMarksMax   = 64
	// selectingClausesMax is half the clauses that every server accepts.
	selectingClausesMax = 512
)

// corrections answers the step typed.Correct.
func (s *Store) corrections(ctx context.Context, p *plan) (*query.Result, error) {
	found, err := p.Query.Typed.Read(ctx, p.Scope, visibleWords{s, p})
	if err != nil {
		return nil, err
	}
	return &query.Result{Reading: found, Corrections: found.Corrections(p.Query.Typed)}, nil
}

func (v visibleWords) Count(ctx context.Context, nodes []*match.Node, limit int64) ([]int64, error) {
	clauses := make([]object, len(nodes))
	for i, n := range nodes {
		clauses[i] = matchClause(n, v.plan.Scope.Marks())
	}
	answer, err := v.store.searchFor(ctx, v.plan, object{
		"size": 0, "track_total_hits": false, "query": v.plan.granting(v.selecting(nodes)),
		"aggs": object{"words": object{"filters": object{"filters": clauses}}},
	})
	if err != nil {
		return nil, err
	}
	counts := answer.Facets["words"].counts()
	if len(counts) != len(nodes) {
		return nil, fmt.Errorf("search answer counts %d of %d words", len(counts), len(nodes))
	}
	for i, n := range counts {
		counts[i] = min(n, limit)
	}
	return counts, nil
}

// selecting returns the query under which nodes are counted. Elasticsearch runs it once for each node, so it is best
// empty. OpenSearch compares each of its documents with each node.
func (v visibleWords) selecting(nodes []*match.Node) object {
	anyNode, marks, clauses := match.Join(match.Or, nodes...), v.plan.Scope.Marks(), 0
	for range anyNode.Leaves() {
		clauses += len(marks)
	}
	if v.store.client.product.Load() == elasticsearch || clauses > selectingClausesMax {
		return object{"match_all": object{}}
	}
	return matchClause(anyNode, marks)
}

func (v visibleWords) Candidates(ctx context.Context, typos []typed.Typo) ([][]typed.Candidate, error) {
	candidates := make([][]typed.Candidate, len(typos))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(typosAtOnce)
	for i, typo := range typos {
		group.Go(func() (err error) {
			candidates[i], err = v.candidates(ctx, typo)
			return err
		})
	}
	return candidates, group.Wait()
}

// candidates reads the documents with the nearest words. Each further request leaves out the words that it has found, so
// that a frequent one does not hide the others.
func (v visibleWords) candidates(ctx context.Context, typo typed.Typo) (list []typed.Candidate, err error) {
	field, marks := perFieldField, v.plan.Scope.Marks()
	if marks[0] == "" {
		field = spellingsField
	}
	similar, found := similarClauses(typo, field, marks), []string{}
	for range candidateRequestsMax {
		answer, err := v.store.searchFor(ctx, v.plan, object{
			"size": candidateDocuments, "track_total_hits": false, "sort": v.store.byScoreAndID(),
			"query": v.plan.granting(object{"bool": object{"should": similar, "must_not": object{"terms": object{field: found}}}}),
		})
		if err != nil {
			return nil, err
		}
		before := len(found)
		for spelling, n := range v.spellingsOf(answer.Hits.Hits) {
			if typo.IsNear(spelling) {
				list = append(list, typed.Candidate{Spelling: spelling, Documents: n})
				for _, mark := range marks {
					found = append(found, mark+words.SpellingMark+spelling)
				}
			}
		}
		if len(answer.Hits.Hits) < candidateDocuments || len(found) == before {
			break
		}
	}
	return list, nil
}

// spellingsOf returns how often some documents have each spelling in a visible field.
func (v visibleWords) spellingsOf(hits []answerHit) map[string]int64 {
	reader, counts := words.NewReader(v.plan.Scope.Visible()), map[string]int64{}
	for _, hit := range hits {
		for _, value := range reader.Read(hit.Source) {
			for _, forms := range value.Words {
				counts[strings.TrimPrefix(forms.Spelled, words.SpellingMark)]++
			}
		}
	}
	return counts
}

// similarClauses returns clauses that find the words which a typo may mean. Those with one mistake score highest.
func similarClauses(typo typed.Typo, field string, marks []string) []object {
	letters, right := []rune(typo.Spelling), utf8.RuneCountInString(typo.Right())
	whole := func(mistakes, right int) object {
		return leafClause(&match.Node{Kind: match.Similar, Words: []string{typo.Spelling}, Distance: mistakes}, marks, right)
	}
	beginning := func(length, right int) object {
		return patternClause(field, marks, quotePattern(letters[:right]...)+oneMistake(letters[right:min(length, len(letters))], "")+"[^0-9]*")
	}
	var nearest object
	switch {
	case typo.Incomplete:
		nearest = beginning(patternLettersMax, right)
	case len(marks) > 1 && len(letters) <= patternLettersMax:
		last := quotePattern(letters[len(letters)-1])
		nearest = patternClause(field, marks, quotePattern(letters[:right]...)+oneMistake(letters[right:], "(.?|."+last+"|"+last+".)"))
	default:
		nearest = whole(1, right)
	}
	clauses := []object{constantScore(nearest, 4)}
	if typo.Mistakes > 1 {
		if clauses = append(clauses, constantScore(whole(2, 1), 2)); typo.Incomplete {
			clauses = append(clauses, constantScore(beginning(typed.TwoMistakesLetters-1, 1), 1))
		}
	}
	return clauses
}

// patternClause finds the spellings that match a regular expression. The marks share an automaton, because building one
// takes longer than searching with it.
func patternClause(field string, marks []string, pattern string) object {
	var clauses []object
	for some := range slices.Chunk(marks, patternMarksMax) {
		value := "(" + strings.Join(some, "|") + ")" + words.SpellingMark + pattern
		clauses = append(clauses, object{"regexp": object{field: object{"value": value, "flags": "NONE"}}})
	}
	return object{"bool": object{"should": clauses}}
}

// oneMistake returns a regular expression for the letters with at most one mistake. end stands for the last letter if all
// others are right.
func oneMistake(letters []rune, end string) string {
	if len(letters) < 2 {
		return end
	}
	first, second, rest := quotePattern(letters[0]), quotePattern(letters[1]), quotePattern(letters[2:]...)
	return "(" + first + oneMistake(letters[1:], end) + "|(.?" + second + "|." + first + second + "|" + second + first + ")" + rest + ")"
}

// quotePattern escapes letters for a regular expression of Lucene, in which a quotation mark is an operator, too.
func quotePattern(letters ...rune) string {
	return strings.ReplaceAll(regexp.QuoteMeta(string(letters)), `"`, `\"`)
}
