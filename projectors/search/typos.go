package search

import (
	"context"
	"fmt"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/internal/text/match"
	"github.com/lanternist/lanternist/internal/text/terms"
	"github.com/lanternist/lanternist/internal/text/typed"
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
	// candidateDocuments is how many documents are read for the candidates of one typo.
	candidateDocuments = 30
	typosAtOnce        = 4
)

// corrections answers the step typed.Correct.
func (s *Store) corrections(ctx context.Context, p *plan) (*Result, error) {
	found, err := p.Query.Typed.Correct(ctx, p.Scope.Settings.Analyzer(), visibleWords{s, p})
	if err != nil {
		return nil, err
	}
	return &Result{Corrections: found}, nil
}

func (v visibleWords) Has(ctx context.Context, nodes []*match.Node) ([]bool, error) {
	clauses := make([]object, len(nodes))
	for i, n := range nodes {
		clauses[i] = matchClause(n, v.plan.Scope.Marks())
	}
	answer, err := v.store.searchFor(ctx, v.plan, object{
		"size": 0, "track_total_hits": false, "query": v.plan.granting(object{"bool": object{"should": clauses}}),
		"aggs": object{"words": object{"filters": object{"filters": clauses}}},
	})
	if err != nil {
		return nil, err
	}
	counts := answer.Facets["words"].counts()
	if len(counts) != len(nodes) {
		return nil, fmt.Errorf("search answer counts %d of %d words", len(counts), len(nodes))
	}
	found := make([]bool, len(nodes))
	for i, n := range counts {
		found[i] = n > 0
	}
	return found, nil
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

// candidates reads the documents with the nearest words, and counts their spellings.
func (v visibleWords) candidates(ctx context.Context, typo typed.Typo) ([]typed.Candidate, error) {
	scope := v.plan.Scope
	var clauses []object
	for mistakes := 1; mistakes <= typo.Mistakes; mistakes++ {
		similar := &match.Node{Kind: match.Similar, Words: []string{typo.Spelling}, Distance: mistakes}
		clauses = append(clauses, constantScore(leafClause(similar, scope.Marks(), 1), 1))
	}
	answer, err := v.store.searchFor(ctx, v.plan, object{
		"size": candidateDocuments, "track_total_hits": false, "sort": v.store.byScoreAndID(),
		"query": v.plan.granting(object{"bool": object{"should": clauses}}),
	})
	if err != nil {
		return nil, err
	}
	reader, documents := terms.NewReader(scope.Visible()), map[string]int64{}
	for _, hit := range answer.Hits.Hits {
		seen := map[string]bool{}
		for _, value := range reader.Read(hit.Source) {
			for _, forms := range value.Words {
				if !seen[forms.Spelled] {
					seen[forms.Spelled] = true
					documents[forms.Spelled]++
				}
			}
		}
	}
	var list []typed.Candidate
	for spelled, n := range documents {
		list = append(list, typed.Candidate{Spelling: strings.TrimPrefix(spelled, terms.SpellingMark), Documents: n})
	}
	return list, nil
}
