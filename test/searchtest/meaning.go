package searchtest

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

func meaning(typedText string, share float64) searchbox.Request {
	r := text(typedText)
	r.Share = share
	return r
}

func vectors(t *testing.T, open Open) {
	seat := embedtest.Vector("something to sit on", dimensions)
	all := slices.Clone(catalogue)
	all[7].vector = seat
	s := newShop(t, open, textSection+embeddingSection, all)
	t.Run("documents", s.documents)
	t.Run("boost", func(t *testing.T) { s.wantBoosted(t, meaning("leather", 0.5), all) })
	holder := s.generation.(sink.VectorHolder)
	wantState := func(what, best string, pending ...string) {
		t.Helper()
		ids, err := holder.Pending(t.Context(), "", 10)
		must(t, errors.Join(err, holder.ShowWrites(t.Context())))
		s.box.Tuning.MinSimilarity = 0.99
		answer := s.find(t, meaning("something to sit on", 1))
		s.box.Tuning.MinSimilarity = 0
		wantSame(t, what, []any{described(answer, ""), *answer.Pending, append([]string{}, ids...)}, []any{best, len(pending), append([]string{}, pending...)})
	}
	wantState("a document without a common word", "hybrid 8")
	wantSame(t, "pages", idsOf(s.follow(t, searchbox.Request{Share: 0.5, Typed: text("lamp").Typed, Size: 4})), idsOf(s.find(t, meaning("lamp", 0.5)).Hits))

	stool := product{ID: 8, Name: "Stool", pending: true}
	s.put(t, stool, product{ID: 10, pending: true}, product{ID: 11})
	wantState("a changed text", "hybrid", "10", "8")
	after, err := holder.Pending(t.Context(), "10", 1)
	must(t, err)
	wantSame(t, "pending after an id", after, []string{"8"})
	wantSame(t, "a pending document is found by its words", s.find(t, meaning("stool", 1)).Hits[0].Score, 1)
	s.write(t, s.version-1, s.document(t, all[7]))
	wantState("an older version", "hybrid", "10", "8")
	stool.pending, stool.vector = false, seat
	s.write(t, s.version, s.document(t, stool))
	wantState("the vector in the same version", "hybrid 8", "10")
	s.version++
	s.write(t, s.version, views.Document{ID: "8"}, views.Document{ID: "10"})
	wantState("deletions", "hybrid")

	q := text("lamp").Query
	q.Nearest = &query.Nearest{Vector: seat, Embedding: "of another model"}
	if _, err := s.Searcher.Search(t.Context(), q); !errors.Is(err, query.ErrOtherEmbedding) {
		t.Errorf("the vector of another model: %v", err)
	}
	s.box.Embed = func(context.Context, *embedding.Settings, string) ([]float32, error) { return nil, errors.New("down") }
	answer := s.find(t, meaning("lamp", 0.5))
	wantSame(t, "without the embedder", []any{described(answer, ""), len(answer.Notes)}, []any{"all 9", 1})
	if _, err := s.try(t, meaning("lamp", 1)); !errors.Is(err, searchbox.ErrNoVector) {
		t.Errorf("meaning alone without the embedder: %v", err)
	}
	s.embedderLeavesTime(t)
}

// embedderLeavesTime checks that a slow embedder cannot use up the time of the search by words.
func (s *shop) embedderLeavesTime(t *testing.T) {
	end, given := time.Now().Add(time.Hour), time.Time{}
	ctx, cancel := context.WithDeadline(t.Context(), end)
	defer cancel()
	s.box.Embed = func(ctx context.Context, _ *embedding.Settings, _ string) ([]float32, error) {
		given, _ = ctx.Deadline()
		return nil, context.DeadlineExceeded
	}
	if _, err := s.box.Search(ctx, meaning("lamp", 0.5)); err != nil || given.IsZero() || !given.Before(end) {
		t.Errorf("got %v; the embedder may take until %v, and the search until %v", err, given, end)
	}
}

// recall compares the ten nearest documents with those of an exact search, under filters of 100%, 10% and 1%.
func recall(t *testing.T, open Open) {
	random := seeded(t)
	vector := func() []float32 {
		values := make([]float32, dimensions)
		for i := range values {
			values[i] = float32(random.NormFloat64())
		}
		return values
	}
	all := make([]product, 1500)
	for i := range all {
		all[i] = product{ID: i, Name: "thing", Price: price(strconv.Itoa(i % 100)), vector: vector()}
	}
	s := newShop(t, open, textSection+embeddingSection, all)
	s.useVectorIndex()
	for _, percent := range []int{100, 10, 1} {
		passing := slices.DeleteFunc(slices.Clone(all), func(p product) bool { return p.ID%100 >= percent })
		found := 0
		for range 10 {
			query := vector()
			s.box.Embed = func(context.Context, *embedding.Settings, string) ([]float32, error) { return query, nil }
			slices.SortFunc(passing, func(a, b product) int { return cmp.Compare(closeness(query, b.vector), closeness(query, a.vector)) })
			r := filtered(t, meaning("zzz", 1), "price<"+strconv.Itoa(percent))
			r.Size = 10
			for _, id := range idsOf(s.find(t, r).Hits) {
				if slices.ContainsFunc(passing[:10], func(p product) bool { return strconv.Itoa(p.ID) == id }) {
					found++
				}
			}
		}
		if t.Logf("recall with a filter of %d%%: %d%%", percent, found); found < 95 {
			t.Error("want 95%")
		}
	}
}

// closeness orders vectors as their cosine with the query does.
func closeness(query, v []float32) float32 {
	var dot, square float32
	for i := range v {
		dot, square = dot+query[i]*v[i], square+v[i]*v[i]
	}
	return dot * max(dot, -dot) / square
}
