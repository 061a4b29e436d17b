package searchtest

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// blankets returns 600 products with both words of "wool blanket", 30 with a near vector, and 20 with one word and a
// distant vector. Product 599 is the cheapest blanket, and is among the last by words and by its vector.
func blankets() []product {
	all := make([]product, 650)
	for i := range all {
		p := product{ID: i, Tenant: "acme", Brand: fmt.Sprint("b", i%3), Price: price(strconv.Itoa(1000 - i%600))}
		p.Name, p.vector = "Wool blanket"+strings.Repeat(" soft", i%5), embedtest.Vector(fmt.Sprint("cover a b c ", i), dimensions)
		switch {
		case i >= 630:
			p.Name, p.Price = "Wool socks", price("1")
		case i >= 600:
			p.Name, p.vector = "Plaid", embedtest.Vector(fmt.Sprint(strings.Repeat("cover ", 20), i), dimensions)
		}
		if i == 599 || i >= 630 {
			p.vector = embedtest.Vector("cover", dimensions)
			for j := range p.vector {
				p.vector[j] *= -1
			}
		}
		all[i] = p
	}
	return all
}

// hybrid checks that a search by words and meaning has all matches of the words, and the nearest documents.
func hybrid(t *testing.T, open Open) {
	s := newShop(t, open, textSection+embeddingSection+"access: prepared\n", blankets())
	s.box.Embed = func(ctx context.Context, _ *embedding.Settings, _ string) ([]float32, error) {
		return embed(ctx, nil, "cover")
	}
	r := meaning("wool blanket", 0.1)
	s.hybridPages(t, r)
	r.Size, r.Sort = 1, []query.Sort{{Field: "price"}}
	wantSame(t, "the cheapest", idsOf(s.find(t, r).Hits), []string{"599"})
	r.Size = 150
	wantSame(t, "pages by price", idsOf(s.follow(t, r)), idsOf(s.turn(t, r)))
	wantSame(t, "the nearest under a narrow filter", s.find(t, filtered(t, r, "price<2")).Total, 20)
	wantSame(t, "vectors alone", s.find(t, meaning("wool blanket", 1)).Total, query.ListSize)

	s.box.Tuning.MinSimilarity = 0.95
	r.Size, r.Sort, r.Facets, r.IgnoreOwnFilter = 10, nil, []string{"brand"}, []string{"brand"}
	facets := s.find(t, r).Facets
	for i := range 3 {
		clicked := s.find(t, filtered(t, r, fmt.Sprint("brand:b", i)))
		wantSame(t, "a count, and the total after a click", []int64{facets[0].Buckets[i].Count, clicked.Total}, []int{210, 210})
		wantSame(t, "a facet without its own filter", clicked.Facets, facets)
	}
	wantSame(t, "a filter adds no document with one word", s.find(t, filtered(t, r, "price<2")).Total, 0)
	r.Restriction = &query.Restriction{Key: "k", Conditions: []query.Filter{{Field: "brand", Values: []string{"b1"}}}, Visible: func(string) bool { return true }}
	r.Size = 60
	wantSame(t, "the pages of a restricted reader", len(slices.Compact(sorted(idsOf(s.follow(t, r))))), 210)
}

func (s *shop) hybridPages(t *testing.T, r searchbox.Request) {
	r.Size = 1000
	whole := s.find(t, r)
	ids := idsOf(whole.Hits)
	if whole.Total != 630 || len(ids) != 630 {
		t.Fatalf("got %d hits and the total %d, want 630", len(ids), whole.Total)
	}
	r.Size = 90
	wantSame(t, "pages by cursors", idsOf(s.follow(t, r)), ids)
	wantSame(t, "pages by numbers", idsOf(s.turn(t, r)), ids)
	r.Size, r.Share = 1000, 0
	rest := ids[2*query.ListSize:]
	byWords := slices.DeleteFunc(idsOf(s.find(t, r).Hits), func(id string) bool { return !slices.Contains(rest, id) })
	wantSame(t, "the order behind the mixed list", rest, byWords)
}
