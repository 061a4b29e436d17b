package search

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/lanternist/lanternist/views/query"
)

// granting returns a clause that also has the conditions of the query's restriction.
func (p *plan) granting(clause object) object {
	filters := []object{}
	for i := range p.Granted {
		filters = append(filters, filterClause(&p.Granted[i]))
	}
	return object{"bool": object{"filter": filters, "must": clause}}
}

// searchFor sends a request to the live generation on behalf of a query.
func (s *Store) searchFor(ctx context.Context, p *plan, body object) (*searchAnswer, error) {
	body["timeout"] = duration(s.client.cfg.Timeout)
	if p.Query.Restriction != nil {
		return s.searchRestricted(ctx, body)
	}
	return s.search(ctx, body, s.names.alias)
}

func (s *Store) byScoreAndID() []any {
	return []any{object{query.ScoreField: object{"order": "desc"}}, object{s.idField(): object{"order": "asc"}}}
}

// listBody returns the parts that the requests of both lists have in common.
func (s *Store) listBody() object {
	return object{"size": query.ListSize, "_source": false, "track_total_hits": false, "sort": s.byScoreAndID()}
}

func (a *searchAnswer) list() *query.Result {
	r := &query.Result{Hits: make([]query.Hit, len(a.Hits.Hits))}
	for i, hit := range a.Hits.Hits {
		r.Hits[i] = query.Hit{ID: hit.ID, Score: hit.Score}
	}
	return r
}

// anyWord answers the step typed.AnyWord.
func (s *Store) anyWord(ctx context.Context, p *plan) (*query.Result, error) {
	body := s.listBody()
	body["query"] = p.granting(p.queryBody(s.fields))
	if p.Query.Meaning {
		body["docvalue_fields"] = []string{stateField}
	}
	answer, err := s.searchFor(ctx, p, body)
	if err != nil {
		return nil, err
	}
	result := answer.list()
	if !p.Query.Meaning {
		return result, nil
	}
	for i, hit := range answer.Hits.Hits {
		result.Hits[i].NoVector = !slices.Contains(hit.Fields[stateField], statePresent)
	}
	pending, err := s.count(ctx, p, p.granting(inState(statePending)), math.MaxInt32)
	result.Vectors = &query.Vectors{Settings: p.Fields.Embedding, Text: p.Fields.Text, Pending: pending}
	return result, err
}

func inState(state string) object { return object{"term": object{stateField: state}} }

// count counts documents up to a limit.
func (s *Store) count(ctx context.Context, p *plan, clause object, limit int) (int64, error) {
	answer, err := s.searchFor(ctx, p, object{"size": 0, "track_total_hits": limit, "query": clause})
	if err != nil {
		return 0, err
	}
	if answer.Hits.Total == nil {
		return 0, fmt.Errorf("search %s: the answer has no total", s.view)
	}
	return answer.Hits.Total.Value, nil
}

const (
	// nearestCandidates is how many neighbours each shard collects in its graph.
	nearestCandidates = 3 * query.ListSize
	// exactVectorsMax is the most candidates that a server accepts. It compares every vector if fewer pass the filter.
	exactVectorsMax = query.ExactVectorsMax
)

// nearest answers Query.Nearest. The graph of vectors has the documents of all readers, so a private search must not
// depend on it.
func (s *Store) nearest(ctx context.Context, p *plan) (*query.Result, error) {
	filters, not := p.filterClauses()
	if p.Query.List != nil {
		filters = append(filters, listClause(p.Query.List))
	}
	selected := p.granting(object{"bool": object{"filter": append(filters, inState(statePresent)), "must_not": not}})
	n, err := s.count(ctx, p, selected, exactVectorsMax+1)
	switch {
	case err != nil:
		return nil, err
	case p.Scope.Private && n > exactVectorsMax:
		return nil, fmt.Errorf("%w: meaning: this caller can compare at most %d documents; add a filter, or set text.shared_statistics in the view",
			query.ErrBadQuery, exactVectorsMax)
	case !p.Scope.Private && n > p.Query.Nearest.ExactMax:
		result, err := s.nearestAmong(ctx, p, selected, nearestCandidates)
		if err != nil || len(result.Hits) == query.ListSize && !query.HasManyCopies(result.Hits) {
			return result, err
		}
	}
	result, err := s.nearestAmong(ctx, p, selected, exactVectorsMax)
	if err == nil {
		result.Exact = n <= exactVectorsMax
	}
	return result, err
}

// nearestAmong returns the best of a number of candidates that pass a filter.
func (s *Store) nearestAmong(ctx context.Context, p *plan, selected object, candidates int) (*query.Result, error) {
	body := s.listBody()
	body["knn"] = object{"field": vectorField, "query_vector": p.Query.Nearest.Vector, "k": candidates, "num_candidates": candidates, "filter": selected}
	answer, err := s.searchFor(ctx, p, body)
	if err != nil {
		return nil, err
	}
	result := answer.list()
	for _, hit := range result.Hits {
		if hit.Score == nil {
			return nil, fmt.Errorf("search %s: a hit has no score", s.view)
		}
		*hit.Score = 2**hit.Score - 1 // Lucene maps the cosine to the range from 0 to 1
	}
	return result, nil
}

// unionClause selects and scores the documents of Query.Union.
func (p *plan) unionClause() object {
	either := []object{matchClause(p.Words.Match.Shallow(), p.Scope.Marks()), {"ids": object{"values": p.Query.Union.IDs}}}
	score := listClause(p.Query.List)
	if p.Query.HasUnlisted() {
		words := object{"function_score": object{"query": p.wordsClause(), "weight": query.UnlistedWeight}}
		score = object{"dis_max": object{"queries": []object{score, words}}}
	}
	return object{"bool": object{"filter": object{"bool": object{"should": either}}, "must": score}}
}
