package searchtest

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
	"github.com/lanternist/lanternist/views/typed"
)

// misspeller searches a catalogue with mistakes, as one kind of caller.
type misspeller struct {
	*shop
	restriction *query.Restriction
}

func spellingCatalogue() (all []product) {
	for i, name := range []string{
		1: "Refrigerator", 2: "Wireless mouse", 3: "Vanilla ice cream", 4: "Cream for ice skates", 5: "Tooth paste", 6: "Hair brush", 7: "Toothbrush",
		8: "Red pen", 9: "Red sofa", 10: "Shoes", 11: "Milk", 12: "New Delhi", 13: "New York", 14: "USB-C adapter", 15: "USB-C keyboard", 16: "Iris bulbs",
		17: "Crème Brûlée", 18: "Peanut butter", 19: "Butter dish", 20: "Pancake batter", 21: "Cheat sheet", 22: "Холодильник", 23: "A baker's dozen",
		24: "Cheddar block", 25: "Door lock", 26: "Baby cucumber", 27: "Baby cucumbers",
		28: "Headphones", 29: "Headphones", 30: "Headphones", 31: "Case for headphnes",
	} {
		all = append(all, product{ID: i, Name: name, Price: price("5")})
	}
	all[9].Price, all[11].Secret = price("900"), "mlik wirles"
	for i := range 54 {
		all = append(all, product{ID: 100 + i, Name: "Mozzarella"})
		if i >= 51 {
			all[len(all)-1] = product{ID: 100 + i, Name: "Grated mozarella"}
		}
	}
	for i := range 301 {
		all = append(all, product{ID: 200 + i, Name: "Wool blanket", Brand: []string{"Nord", "Süd"}[i%2], Price: price(strconv.Itoa(400 - i))})
	}
	for i := range all {
		all[i].Tenant = "acme"
	}
	return all
}

// RunSpelling checks how texts are understood, also for a caller from which a field is hidden. It is part of Run.
func RunSpelling(t *testing.T, open Open) {
	all := spellingCatalogue()
	s := newShop(t, open, textSection+"access: prepared\n", all)
	t.Run("restricted", misspeller{s, &query.Restriction{
		Key: "k", Conditions: []query.Filter{{Field: "tenant", Values: []string{"acme"}}}, Visible: func(path string) bool { return path != "secret" },
	}}.run)
	all[11].Secret = ""
	s.put(t, all[11])
	t.Run("unrestricted", misspeller{shop: s}.run)
	t.Run("requests", s.usualTextNeedsOneRequest)
	t.Run("edited cursor", s.editedReading)
	t.Run("later pages", s.pagesKeepTheReading)
}

func (m misspeller) run(t *testing.T) {
	t.Run("typo in a prefix", func(t *testing.T) {
		const word = "refridgerator" //nolint:misspell // the typo is the input
		for n := len("refrid"); n <= len(word); n++ {
			m.want(t, word[:n]+"*", "all 1", "refrigerator")
		}
		m.want(t, "refridgerot*", "all 1", "refrigerator")
		m.want(t, "wirles*", "all 2", "wireless")
		m.want(t, "халоди*", "all 22", "холодильник")
	})
	t.Run("spaces", func(t *testing.T) {
		m.want(t, "icecream", "all 3", "ice cream")
		m.want(t, "vanilla icecr*", "all 3", "vanilla ice cream")
		m.want(t, "tooth brush", "all 7", "")
		m.want(t, "cucum bers", "all 27>26", "")
		m.want(t, "babycucumbers", "all 27>26", "baby cucumbers")
		m.want(t, "tooth br*", "all 7", "")
	})
	t.Run("typos", func(t *testing.T) {
		step := m.text("wireless mosue")
		step.Typed.Step = typed.Correct
		result, err := m.box.Engine(t.Context(), step.Query)
		must(t, err)
		wantSame(t, "the corrections of the engine", result.Corrections, map[string]string{"mosue": "mouse"})
		byID := m.text("cucumbrs")
		byID.Sort = []query.Sort{{Field: "id"}}
		wantSame(t, "the nearest form", m.find(t, byID).Corrected, "cucumbers")
		m.want(t, "shos", "all 10", "shoes")
		m.want(t, "mlik", "all 11", "milk")
		m.want(t, "new yori", "all 13", "new york")
		m.want(t, "qireless", "all 2", "wireless")
		m.want(t, "irele*", "all 2", "wireless")
		m.want(t, "pancake bxtter", "all 20", "pancake batter")
		m.want(t, "peanut batter", "all 18", "peanut butter")
		m.want(t, "cheddar lock", "all 24", "cheddar block")
		m.want(t, "batter", "all 20", "")
		m.want(t, "CREME, Brulle!", "all 17", "CREME, Brûlée!")
		m.want(t, "bakre's dozen", "all 23", "baker's dozen")
	})
	t.Run("single letter", func(t *testing.T) {
		m.want(t, "usb-c k*", "all 15>14", "")
		m.want(t, "i*", "all 16 3 4", "")
	})
	t.Run("misspelled products", m.misspelledProducts)
	t.Run("typo of a rare word", m.typoOfARareWord)
	t.Run("left out", m.leftOut)
}

func (m misspeller) text(typedText string) searchbox.Request {
	r := text(typedText)
	r.Restriction, r.SinglePage = m.restriction, true
	return r
}

func (m misspeller) want(t *testing.T, typedText, found, corrected string) {
	t.Helper()
	answer := m.find(t, m.text(typedText))
	wantSame(t, typedText, []string{described(answer, found), answer.Corrected}, []string{found, corrected})
}

func (m misspeller) misspelledProducts(t *testing.T) {
	for _, typedText := range []string{"mozarella", "mozarel*"} {
		answer := m.find(t, m.text(typedText))
		wantSame(t, typedText, []any{answer.Total, answer.Corrected}, []any{54, "mozzarella"})
		answer.SetHits(answer.Hits[:3])
		wantSame(t, "the first hits of "+typedText, []string{described(answer, ""), answer.Corrected}, []string{"all 151 152 153", ""})
	}
	wantSame(t, "the right word under a filter", described(m.find(t, filtered(t, m.text("mozzarella"), "id>=150")), ""), "all 150")
}

func (m misspeller) typoOfARareWord(t *testing.T) {
	m.want(t, "headphnes", "all 28 29 30 31", "headphones")
	m.want(t, "headphones", "all 28 29 30", "")
	m.want(t, "batter", "all 20", "")
}

func (m misspeller) leftOut(t *testing.T) {
	for _, typedText := range []string{"cheap blanket", "a wool blanket", "zzz blankit", "do you have any wool blanket to buy"} {
		r := m.text(typedText)
		r.Size, r.Facets, r.Sort = 1, []string{"brand"}, []query.Sort{{Field: "price"}}
		answer, click := m.find(t, r), m.find(t, filtered(t, r, "brand:Nord"))
		wantSame(t, typedText, []any{described(answer, ""), answer.Total, answer.Facets[0].Buckets[0].Count, click.Total}, []any{"some 500", 301, 151, 151})
	}
	for _, typedText := range []string{"red sofa", "red sofaa"} {
		answer := m.find(t, filtered(t, m.text(typedText), "price<100"))
		wantSame(t, typedText+" under a filter", []string{described(answer, ""), answer.Corrected}, []string{"all", ""})
	}
	m.want(t, "red sofa mouse", "some 9", "")
	m.want(t, "pen wirless", "some 2 8", "pen wireless")
}

// pagesKeepTheReading adds a product with the typed text after the first page.
func (s *shop) pagesKeepTheReading(t *testing.T) {
	for i, typedText := range []string{"cheap blanket", "blankit"} {
		r := filtered(t, text(typedText), "id<1000")
		r.Sort = []query.Sort{{Field: "price"}}
		first := s.find(t, r)
		s.put(t, product{ID: 1000 + i, Name: typedText})
		r.Cursor = first.Cursor
		next := s.find(t, r)
		ids := slices.Compact(sorted(idsOf(slices.Concat(first.Hits, next.Hits))))
		wantSame(t, fmt.Sprint("the pages of ", typedText), []any{len(ids), next.Matched, next.Corrected}, []any{301, first.Matched, first.Corrected})
	}
	r := text("bxtter")
	r.Size = 1
	r.Cursor = s.find(t, r).Cursor
	s.put(t, product{ID: 20, Name: "Pancake mix"})
	if _, err := s.try(t, r); !errors.Is(err, query.ErrCursorExpired) {
		t.Errorf("a page with other corrections: got %v, want an expired cursor", err)
	}
}

func (s *shop) usualTextNeedsOneRequest(t *testing.T) {
	counting, requests := *s, 0
	counting.box.Engine = func(ctx context.Context, q query.Query) (*query.Result, error) {
		requests++
		return s.box.Engine(ctx, q)
	}
	texts := []string{"w*", "wool b*", "wool blan ket"}
	for _, typedText := range texts {
		counting.find(t, text(typedText))
	}
	wantSame(t, "requests", requests, len(texts))
}

// editedReading checks that a cursor whose reading names words outside the text is refused, or finds nothing.
func (s *shop) editedReading(t *testing.T) {
	r := text("cheap blanket")
	raw, err := base64.RawURLEncoding.DecodeString(s.find(t, r).Cursor)
	must(t, err)
	var cursor map[string]json.RawMessage
	must(t, json.Unmarshal(raw, &cursor))
	for _, reading := range []string{`{"g":[[-1],[7],[]]}`, `{"d":[{"w":-1},{"w":7,"l":-1}],"g":[[1]]}`} {
		cursor["r"] = json.RawMessage(reading)
		r.Cursor = base64.RawURLEncoding.EncodeToString(encode(t, cursor))
		if answer, err := s.try(t, r); !errors.Is(err, query.ErrCursorExpired) && (err != nil || len(answer.Hits) > 0) {
			t.Errorf("%s: got hits or %v", reading, err)
		}
	}
}
