package searchtest

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

// amongOthers returns the visible products with random secrets, and random products of others. Both have words that are
// nearer to the typos of privateRequest than the visible ones.
func amongOthers(random *rand.Rand, visible []product) (all []product) {
	hidden := func() string {
		return sentence(random, 0, 4) + " " + oneOf(random, "lanturn", "pillew", "curtan", "blankut", "")
	}
	for _, p := range visible {
		p.Secret = hidden()
		all = append(all, p)
	}
	for id := range 40 + random.IntN(100) {
		p := randomProduct(random, 1000+id)
		p.Tenant, p.Name, p.pending = "other", hidden(), random.IntN(5) == 0
		all = append(all, p)
	}
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

func privateRequest(random *rand.Rand, meaning bool) searchbox.Request {
	r := text(sentence(random, 0, 2) + " " + oneOf(random, "lanturn", "pillaw", "curtan", "blankit", "la*", "cu*", "zzz", "red"))
	r.Size, r.Highlight, r.Facets, r.Stats = 12, true, []string{"brand"}, []string{"price"}
	if meaning {
		r.Share = oneOf(random, 0.5, 1)
	} else if random.IntN(5) == 0 {
		r.Typed, r.Text = nil, oneOf(random, `"red lamp"`, "lamp -red", "lan* | desk", "lanturn")
	}
	r.Boost, r.In = oneOf(random, "", "price"), oneOf(random, nil, nil, []string{"name"}, []string{"brand", "description"})
	r.Sort = oneOf(random, nil, nil, []query.Sort{{Field: "price"}})
	return r
}

// observe returns all that a restricted reader learns from a search and its later pages, except the documents.
func (s *shop) observe(t *testing.T, r searchbox.Request, hidden string) (learnt []json.RawMessage, hits int) {
	t.Helper()
	r.Restriction = &query.Restriction{
		Key: "k", Conditions: []query.Filter{{Field: "tenant", Values: []string{"acme"}}}, Visible: func(path string) bool { return !strings.HasPrefix(path, hidden) },
	}
	for {
		answer, err := s.try(t, r)
		if err != nil {
			return append(learnt, encode(t, err.Error())), hits
		}
		answer.Took, hits = 0, hits+len(answer.Hits)
		for i := range answer.Hits {
			answer.Hits[i].Source = nil
		}
		learnt = append(learnt, encode(t, answer))
		if r.Cursor = answer.Cursor; r.Cursor == "" {
			return learnt, hits
		}
	}
}

func (s *shop) typedSpellingFirst(t *testing.T) {
	s.put(t, product{ID: 2000, Tenant: "tea", Name: "Organ stand"}, product{ID: 2001, Tenant: "tea", Name: "Organic tea"})
	r := text("organic*")
	r.Restriction = &query.Restriction{
		Key: "tea", Conditions: []query.Filter{{Field: "tenant", Values: []string{"tea"}}}, Visible: func(path string) bool { return path != "secret" },
	}
	wantSame(t, "the typed spelling", described(s.find(t, r), ">"), "all 2001>2000")
}

// private sends the same searches to two stores that differ only in hidden data.
func private(t *testing.T, open Open, sections string) {
	random := seeded(t)
	visible := make([]product, 30)
	for i := range visible {
		visible[i] = randomProduct(random, i)
		visible[i].Tenant, visible[i].pending = "acme", i%7 == 0
	}
	visible[0].Name = "lantern pillow curtain blanket"
	sections += textSection + "access: prepared\n"
	one, two := newShop(t, open, sections, amongOthers(random, visible)), newShop(t, open, sections, amongOthers(random, visible))
	meaning, found := one.view.Embedding() != nil, 0
	for range 12 {
		r := privateRequest(random, meaning)
		got, hits := one.observe(t, r, "secret")
		other, _ := two.observe(t, r, "secret")
		wantSame(t, r.Fingerprint(), got, other)
		found += hits
		r.Restriction = &query.Restriction{Key: "none", Conditions: []query.Filter{{Field: "tenant"}}, Visible: func(path string) bool { return path != "secret" }}
		if answer := one.find(t, r); len(answer.Hits) > 0 || answer.Total > 0 {
			t.Errorf("%s: a condition without values finds %d documents", r.Fingerprint(), answer.Total)
		}
	}
	if found == 0 {
		t.Error("no search has found a document")
	}
	if meaning {
		r := text("lamp")
		r.Share = 0.5
		if got, _ := one.observe(t, r, "description"); !strings.Contains(string(got[0]), "meaning is not available") {
			t.Errorf("a reader that cannot see the text of the vectors gets %s", got[0])
		}
		return
	}
	for _, typo := range []string{"lanturn", "pillew", "curtan", "blankut"} {
		if _, hits := one.observe(t, text(typo), "secret"); hits == 0 {
			t.Errorf("%s is not corrected to a visible word", typo)
		}
	}
	// A reader of all fields is private too, until the view shares its statistics.
	one.put(t, visible...)
	two.put(t, visible...)
	for _, shared := range []bool{false, true} {
		one.box.Tuning.SharedStatistics, two.box.Tuning.SharedStatistics = shared, shared
		got, hits := one.observe(t, text("red"), "none")
		other, _ := two.observe(t, text("red"), "none")
		if equal := slices.Equal(encode(t, got), encode(t, other)); equal == shared || hits == 0 {
			t.Errorf("shared statistics: %t; the answers with %d hits are equal: %t", shared, hits, equal)
		}
	}
	one.box.Tuning.SharedStatistics = false
	one.typedSpellingFirst(t)
}
