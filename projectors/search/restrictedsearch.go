package search

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

// exactShardSize is how many values of a facet each shard returns if fewer have not given exact counts.
const exactShardSize = 20_000

// restrictedPage answers a query that has a Restriction.
func (s *Store) restrictedPage(ctx context.Context, p *plan) (*query.Result, error) {
	body := s.restrictedBody(p)
	var from restrictedCursor
	if p.Query.Cursor != "" {
		var err error
		if from, err = s.continueFrom(ctx, p); err != nil {
			return nil, err
		}
		// The cursor has the total. But if nothing is counted, OpenSearch skips earlier segments, also for facets.
		body["search_after"], body["track_total_hits"] = from.After, 1
	}
	answer, err := s.searchWithExactFacets(ctx, p, body)
	if err != nil {
		return nil, err
	}
	if p.Query.Cursor != "" {
		answer.Hits.Total = &from.Total
	}
	more := len(answer.Hits.Hits) > p.Query.Size
	if more {
		answer.Hits.Hits = answer.Hits.Hits[:p.Query.Size]
	}
	result, err := answer.result(p)
	if err != nil || !more || answer.Hits.Total == nil {
		return result, err
	}
	result.Cursor, err = s.cursorAfter(p, &answer.Hits.Hits[p.Query.Size-1], *answer.Hits.Total)
	return result, err
}

// restrictedBody returns the request for a first page, without its facets. If a cursor is wanted, it asks for one more
// document than the page has. It has a sort even without hits; see idField.
func (s *Store) restrictedBody(p *plan) object {
	body := object{
		"size":    p.Query.Size,
		"query":   s.restrictedQuery(p),
		"sort":    append(p.sortBody(), s.byID(p)),
		"version": true,
		"timeout": duration(s.client.cfg.Timeout),
	}
	if !p.Query.SinglePage {
		body["size"] = p.Query.Size + 1
	}
	if p.Query.ExactTotal {
		body["track_total_hits"] = true
	}
	if p.Query.Numbered {
		body["from"] = p.Query.Offset
	}
	if p.Query.Highlight && p.Text != nil && !p.Query.NoHits && s.terms == nil {
		highlight := p.highlightBody(p.Fields)
		highlight["highlight_query"] = textClause(p.Fields.Words(), p.Text)
		body["highlight"] = highlight
	}
	return body
}

// restrictedQuery returns the query clause. BM25 would compute scores from the words of all documents, so it is used
// only if the view names a default similarity. With a text section, match.Scope decides.
func (s *Store) restrictedQuery(p *plan) object {
	if _, chosen := s.index.own["index.similarity.default.type"]; chosen || s.terms != nil {
		return p.granting(p.queryBody(p.Fields))
	}
	return p.granting(p.boosted(object{"bool": object{"filter": p.queryBody(p.Fields), "should": p.countingClauses()}}))
}

// countingClauses returns clauses that add 1 to the score for each field and each wanted word, phrase or prefix in it.
func (p *plan) countingClauses() []object {
	clauses := []object{}
	if p.Text == nil || !p.scored() || p.Query.NoHits {
		return clauses
	}
	fields := p.Fields.Words()
	for leaf := range p.Text.AnyWanted().Leaves() {
		for _, path := range fields {
			clauses = append(clauses, object{"constant_score": object{"filter": textClause([]string{path}, leaf)}})
		}
	}
	return clauses
}

// searchWithExactFacets adds the facets to a request, and sends it. Each shard returns only its most frequent values, so
// an index with several shards may need a second request.
func (s *Store) searchWithExactFacets(ctx context.Context, p *plan, body object) (*searchAnswer, error) {
	p.addAggregations(body)
	answer, err := s.searchRestricted(ctx, body)
	if err != nil || answer.inexactFacet(p) < 0 {
		return answer, err
	}
	facets, _ := body["aggs"].(object)
	for i, f := range p.Facets {
		facets[facetName(i)] = p.facetBody(f, object{"shard_size": exactShardSize})
	}
	if answer, err = s.searchRestricted(ctx, body); err != nil {
		return nil, err
	}
	if i := answer.inexactFacet(p); i >= 0 {
		return nil, fmt.Errorf("%w: facets: %q has too many different values to count them exactly; add a filter", query.ErrBadQuery, p.Query.Facets[i])
	}
	return answer, nil
}

// inexactFacet returns the position of the first facet whose counts may be wrong, or -1.
func (a *searchAnswer) inexactFacet(p *plan) int {
	for i := range p.Facets {
		if a.Facets[facetName(i)].unwrapped().ErrorBound != 0 {
			return i
		}
	}
	return -1
}

// searchRestricted is search for a restricted reader. A refusal gets a fixed text, because that of Elasticsearch may
// quote the conditions and name hidden fields.
func (s *Store) searchRestricted(ctx context.Context, body object) (*searchAnswer, error) {
	answer, err := s.send(ctx, body, s.names.alias)
	if err == nil {
		return answer, nil
	}
	if status, ok := errors.AsType[*statusError](err); ok {
		switch reason := status.reason + " " + status.root; {
		case strings.Contains(reason, "No mapping found for ["):
			return nil, fmt.Errorf("search %s: %w", s.view, query.ErrNotPrepared)
		case maxClauses.MatchString(reason):
			return nil, fmt.Errorf("%w: q or text has too many words for this search engine; use fewer", query.ErrBadQuery)
		case errors.Is(err, query.ErrBadQuery):
			return nil, errRefused
		}
	}
	return nil, fmt.Errorf("search %s: %w", s.view, err)
}

var errRefused = fmt.Errorf("%w: the search engine has refused a value in q, filter or cursor", query.ErrBadQuery)
