package searchtest

import (
	"context"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/query"
)

// useVectorIndex makes the engine search as in a large view.
func (s *shop) useVectorIndex() {
	s.box.Engine = func(ctx context.Context, q query.Query) (*query.Result, error) {
		if q.Nearest != nil {
			q.Nearest.ExactMax = 0
		}
		return s.Searcher.Search(ctx, q)
	}
}

// copies searches for single documents while 70% of all share three texts.
func copies(t *testing.T, open Open) {
	all, searches := make([]product, 5000), 50
	for i := range all {
		if all[i] = (product{ID: i, Name: strconv.Itoa(1_000_000 + i)}); i%10 < 7 {
			all[i].Name = strconv.Itoa(1_000_000 + i%3)
		}
	}
	s := newShop(t, open, textSection+embeddingSection, all)
	missed := func(byWords bool) (n int) {
		for i := 9; i < len(all); i += len(all) / searches {
			s.box.Embed = func(ctx context.Context, _ *embedding.Settings, _ string) ([]float32, error) {
				return embed(ctx, nil, all[i].Name)
			}
			r := meaning("zzz", 1)
			if r.Size, r.SinglePage = 1, true; byWords {
				r.Typed.Text = all[i].Name
			}
			if s.find(t, r).Hits[0].ID != strconv.Itoa(i) {
				n++
			}
		}
		return n
	}
	wantSame(t, "missed in a small view, without a common word", missed(false), 0)
	s.useVectorIndex()
	wantSame(t, "missed in a large view, with their own texts", missed(true), 0)
	if n := missed(false); n > searches/2 {
		t.Errorf("the index alone misses %d of %d", n, searches)
	}
}
