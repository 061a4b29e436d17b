package searchbox

import (
	"cmp"
	"context"
	"slices"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// How much the words of a document count depends on the share of the text that it has; see match.Coverage.
const (
	weakCoverage   = 0.2 // up to here, they count nothing: "for" says little about "luggage for a flight"
	strongCoverage = 0.6 // from here on, their whole score counts
	wholeCoverage  = 0.8 // from here on, the document rises above those that only their vector has found
)

// No document has most of a sentence. Its words count in full if it has severalWords long ones, and in part from fewWords.
const (
	fewWords     = 1.5
	severalWords = 2.5
)

// coverage returns how much of the text each of the best documents by words has, by id.
func (s *steps) coverage(ctx context.Context, words *query.Result) (map[string]match.Coverage, error) {
	shares := map[string]match.Coverage{}
	if s.NoHits || len(words.Hits) == 0 {
		return shares, nil
	}
	result, err := s.Engine(ctx, s.listing(words.Hits))
	if err != nil {
		return nil, err
	}
	q := s.query(typed.AnyWord)
	if s.reading.IsPartial() { // no document confirms the corrections
		q.Typed.Reading = typed.Reading{}
	}
	wanted, scope, err := q.Words(words.Vectors.Text)
	if err != nil {
		return nil, err
	}
	of := match.CoverageOf(wanted, scope)
	for _, hit := range result.Hits {
		shares[hit.ID] = of(hit.Source)
	}
	return shares, nil
}

// listing returns a query for up to query.ListSize documents.
func (s *steps) listing(hits []query.Hit) query.Query {
	q := query.Query{
		Typed: s.query(typed.AllWords).Typed, In: s.In, Restriction: s.Restriction, After: s.After, Size: query.ListSize, SinglePage: true,
	}
	for _, hit := range hits {
		q.List = append(q.List, query.Ranked{ID: hit.ID})
	}
	return q
}

// mix scales the scores of each list to the range from 0 to 1, weighs those of words by their coverage, and adds them by
// share. A part of the text counts half unless the vector agrees. A document without a vector gets its score of words for
// both parts, so that it is not lost while it waits.
func mix(words, nearest []query.Hit, coverage map[string]match.Coverage, share float64) []query.Ranked {
	between := func(value, from, to float64) float64 { return min(1, max(0, (value-from)/(to-from))) }
	scores, near := map[string]float64{}, map[string]float64{}
	for i, score := range scaled(nearest) {
		scores[nearest[i].ID], near[nearest[i].ID] = share*score, score
	}
	for i, score := range scaled(words) {
		id := words[i].ID
		if words[i].NoVector {
			scores[id], near[id] = share*score, score
		}
		c := coverage[id]
		whole := between(c.Share, wholeCoverage, 1)
		weight := max(whole, between(c.Words, fewWords, severalWords), between(c.Share, weakCoverage, strongCoverage)*(1+near[id])/2)
		if share < 1 {
			scores[id] += (1 - share) * (weight*score + whole)
		}
	}
	entries := make([]query.Ranked, 0, len(scores))
	for id, score := range scores {
		entries = append(entries, query.Ranked{ID: id, Score: score})
	}
	slices.SortFunc(entries, func(a, b query.Ranked) int { return cmp.Or(cmp.Compare(b.Score, a.Score), cmp.Compare(a.ID, b.ID)) })
	return entries
}

// scaled maps the scores of hits in descending order to the range from 0 to 1. Equal scores all become 1.
func scaled(hits []query.Hit) []float64 {
	scores := make([]float64, len(hits))
	for i, hit := range hits {
		best, worst := scoreOf(hits[0]), scoreOf(hits[len(hits)-1])
		if scores[i] = 1; best > worst {
			scores[i] = (scoreOf(hit) - worst) / (best - worst)
		}
	}
	return scores
}
