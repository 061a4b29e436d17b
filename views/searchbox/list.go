package searchbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// list has the best documents by words and by vectors. Its slices are not nil.
type list struct {
	entries []query.Ranked
	nearest []string // the ids of those by vectors
	// compared asks for the vectors that are nearest to that of the text, and similarity has the known results by id.
	compared   *query.Nearest
	similarity map[string]float64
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
		l, err = s.listOf(ctx, words)
		if !errors.Is(err, query.ErrOtherEmbedding) || attempt == promotionsMax {
			return l, words.Vectors.Pending, err
		}
	}
}

// listOf adds the documents whose vectors are most similar to that of the text to the list by words.
func (s *steps) listOf(ctx context.Context, words *query.Result) (l list, err error) {
	vectors := words.Vectors
	if s.Embed == nil {
		return l, ErrNoVector
	}
	bounded, cancel := leavingTime(ctx)
	defer cancel()
	vector, err := s.Embed(bounded, vectors.Settings, vectors.Settings.QueryOf(s.Typed.Text))
	if err != nil {
		return l, fmt.Errorf("%w: %w", ErrNoVector, err)
	}
	q := s.query(typed.AllWords)
	q.Nearest = &query.Nearest{Vector: vector, Embedding: vectors.Settings.Hash(), ExactMax: query.ExactVectorsMax}
	result, err := s.Engine(ctx, q)
	if err == nil && !result.Exact {
		result.Hits, err = s.alsoComparing(ctx, q, result.Hits, words.Hits)
	}
	if err != nil {
		return l, err
	}
	l = list{nearest: []string{}, compared: q.Nearest, similarity: map[string]float64{}}
	for _, hit := range result.Hits {
		l.similarity[hit.ID] = scoreOf(hit)
		if least := s.Tuning.MinSimilarity; least <= 0 || scoreOf(hit) >= least {
			l.nearest = append(l.nearest, hit.ID)
		}
	}
	coverage, err := s.coverage(ctx, words)
	l.entries = mix(words.Hits, result.Hits[:len(l.nearest)], coverage, s.Share)
	return l, err
}

// addSimilarities completes list.similarity for the hits of a page that have a vector.
func (s *steps) addSimilarities(ctx context.Context, l list, hits []query.Hit) error {
	unknown := slices.DeleteFunc(slices.Clone(hits), func(hit query.Hit) bool { _, known := l.similarity[hit.ID]; return known })
	for some := range slices.Chunk(unknown, query.ListSize) {
		q := s.listing(some)
		q.Nearest = l.compared
		result, err := s.Engine(ctx, q)
		if errors.Is(err, query.ErrOtherEmbedding) { // their vectors are now those of another model
			return nil
		}
		if err != nil {
			return err
		}
		for _, hit := range result.Hits {
			l.similarity[hit.ID] = scoreOf(hit)
		}
	}
	return nil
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
