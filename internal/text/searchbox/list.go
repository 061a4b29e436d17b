package searchbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/text/typed"
)

// list has the best documents by words and by vectors. Its slices are not nil.
type list struct {
	entries []query.Ranked
	nearest []string // the ids of those by vectors
}

func newList(words, nearest []query.Hit, share float64) list {
	l := list{entries: mix(words, nearest, share), nearest: make([]string, len(nearest))}
	for i, hit := range nearest {
		l.nearest[i] = hit.ID
	}
	return l
}

func scoreOf(hit query.Hit) float64 {
	if hit.Score == nil {
		return 0
	}
	return *hit.Score
}

// ErrNoVector is wrapped if a search needs the vector of its text, and the embedder has not returned it in time.
var ErrNoVector = errors.New("the embedder gave no vector")

// promotionsMax is how often a search begins again because a generation with another model has become live.
const promotionsMax = 3

const noteWordsAlone = "meaning: the embedder gave no vector for the text in time, so this answer uses words alone"

// byMeaning answers a first page with Share above 0.
func (s *steps) byMeaning(ctx context.Context) (*Answer, error) {
	l, pending, err := s.mixedList(ctx)
	var answer *Answer
	switch failed := err; {
	case err == nil:
		answer, err = s.hybridPage(ctx, l, cursor{Offset: s.Offset})
	case errors.Is(err, ErrNoVector) && s.Share < 1:
		if answer, err = s.byWords(ctx); err == nil {
			answer.Notes, answer.EmbedderError = append(answer.Notes, noteWordsAlone), failed
		}
	}
	if err != nil {
		return nil, err
	}
	answer.Pending = &pending
	return answer, nil
}

// mixedList returns the list by words and vectors. The number of pending documents is also valid with ErrNoVector.
func (s *steps) mixedList(ctx context.Context) (l list, pending int64, err error) {
	if err := s.correct(ctx); err != nil {
		return l, 0, err
	}
	for attempt := 0; ; attempt++ {
		words, err := s.Engine(ctx, s.query(typed.AnyWord))
		if err != nil {
			return l, 0, err
		}
		nearest, err := s.nearest(ctx, words)
		if !errors.Is(err, query.ErrOtherEmbedding) || attempt == promotionsMax {
			return newList(words.Hits, nearest, s.Share), words.Vectors.Pending, err
		}
	}
}

// nearest returns the documents whose vectors are most similar to that of the text. words is the list by words.
func (s *steps) nearest(ctx context.Context, words *query.Result) ([]query.Hit, error) {
	vectors := words.Vectors
	if s.Embed == nil {
		return nil, ErrNoVector
	}
	bounded, cancel := leavingTime(ctx)
	defer cancel()
	vector, err := s.Embed(bounded, vectors.Settings, vectors.Settings.QueryOf(s.Typed.Text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoVector, err)
	}
	q := s.query(typed.AllWords)
	q.Nearest = &query.Nearest{Vector: vector, Embedding: vectors.Settings.Hash(), ExactMax: query.ExactVectorsMax}
	result, err := s.Engine(ctx, q)
	if err == nil && !result.Exact {
		result.Hits, err = s.alsoComparing(ctx, q, result.Hits, words.Hits)
	}
	if err != nil {
		return nil, err
	}
	least := s.Tuning.MinSimilarity
	return slices.DeleteFunc(result.Hits, func(hit query.Hit) bool { return least > 0 && scoreOf(hit) < least }), nil
}

// alsoComparing returns the nearest of the hits of an index and of the best documents by words. In the graph of an index,
// equal vectors link mostly to each other. Some documents are then not reached, however many candidates are collected.
func (s *steps) alsoComparing(ctx context.Context, q query.Query, nearest, words []query.Hit) ([]query.Hit, error) {
	for _, hit := range words {
		if !hit.NoVector && !slices.ContainsFunc(nearest, func(near query.Hit) bool { return near.ID == hit.ID }) {
			q.List = append(q.List, query.Ranked{ID: hit.ID})
		}
	}
	if q.List == nil {
		return nearest, nil
	}
	others, err := s.Engine(ctx, q)
	if err != nil {
		return nil, err
	}
	nearest = append(nearest, others.Hits...)
	slices.SortFunc(nearest, func(a, b query.Hit) int { return cmp.Or(cmp.Compare(scoreOf(b), scoreOf(a)), cmp.Compare(a.ID, b.ID)) })
	return nearest[:min(len(nearest), query.ListSize)], nil
}

// leavingTime returns a context that ends a quarter earlier than ctx, so that a search by words can still follow.
func leavingTime(ctx context.Context) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, time.Until(deadline)*3/4)
	}
	return context.WithCancel(ctx)
}

// mix scales the scores of each list to the range from 0 to 1, and adds them by share. A document without a vector gets its
// score of words for both parts, so that it is not lost while it waits.
func mix(words, nearest []query.Hit, share float64) []query.Ranked {
	scores := map[string]float64{}
	for i, score := range scaled(nearest) {
		scores[nearest[i].ID] = share * score
	}
	for i, score := range scaled(words) {
		switch hit := words[i]; {
		case hit.NoVector:
			scores[hit.ID] = score
		case share < 1:
			scores[hit.ID] += (1 - share) * score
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
