package searchtest

import (
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

var named = []product{
	{ID: 10, Name: "Baby food with oats, apple and banana", Price: price("5000")},
	{ID: 11, Name: "Dried banana", Price: price("-7")},
	{ID: 12, Name: "Banana chips", Price: price("0.5")},
	{ID: 13, Name: "Banana"},
	{ID: 14, Name: "Muesli", Description: "With banana slices", Price: price("1e-400")},
	{ID: 20, Name: "Case for Nova 15"},
	{ID: 21, Name: "Nova 15", Description: strings.Repeat("A phone with a long description. ", 10)},
	{ID: 22, Name: "Pear juice"},
	{ID: 23, Name: "Ripe pears"},
	{ID: 24, Name: "Fresh green tea"},
	{ID: 25, Name: "Green tea in bags"},
	{ID: 30, Name: "Cookies with milk chocolate and nuts"},
	{ID: 31, Name: "Chocolate milk"},
	{ID: 32, Name: "Milk chocolate"},
	{ID: 33, Name: "Milk"},
	{ID: 40, Name: "Walnut desk", Description: "Oiled top"},
	{ID: 41, Name: "Shelf", Brand: "Walnut desk"},
	{ID: 42, Name: "Stool", Secret: "Walnut desk"},
	{ID: 43, Name: "Desk lamp", Description: "Suits a walnut desk or a walrus"},
	{ID: 44, Name: "Rope", Secret: strings.Repeat("knot ", 17_000), Description: "knot hemp"},
}

// names checks the order of names, boost and in, for a reader of everything and for an end user.
func names(t *testing.T, open Open) {
	s := newShop(t, open, "text: {language: english, fields: {name: 3, brand: 2, secret: 1, description: 1}}\naccess: prepared\n", named)
	s.version++
	s.write(t, s.version,
		views.Document{ID: "15", Body: []byte(`{"name":"Bread","description":"No banana","price":"Infinity"}`)},
		views.Document{ID: "50", Body: []byte(`{"brand":["Night Rain Falls"]}`)},
		views.Document{ID: "51", Body: []byte(`{"brand":["Rain coats","Light rain"]}`)},
		views.Document{ID: "52", Body: []byte(`{"brand":["Blue","Rain","Slow piano","Evening"]}`)},
	)
	for reader, restriction := range map[string]*query.Restriction{"all": nil, "end user": hiding("secret")} {
		t.Run("order for "+reader, func(t *testing.T) { s.orderOfNames(t, restriction) })
		t.Run("boost for "+reader, func(t *testing.T) { s.boosts(t, restriction) })
		t.Run("in for "+reader, func(t *testing.T) { s.chosenFields(t, restriction) })
	}
	t.Run("default boost", s.defaultBoost)
	t.Run("refused", s.refusedBoostAndIn)
	t.Run("without a text section", func(t *testing.T) {
		plain := newShop(t, open, "access: prepared\n", named[:4])
		for _, r := range []searchbox.Request{asked("q=banana", nil), asked("q=banana", hiding("secret")), asked("q=", hiding("secret"))} {
			plain.wantBoosted(t, r, named)
			r.In = []string{"name"}
			if _, err := plain.try(t, r); !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), "in needs a text section") {
				t.Errorf("in: got %v", err)
			}
		}
	})
}

func hiding(field string) *query.Restriction {
	return &query.Restriction{Key: field, Visible: func(path string) bool { return !strings.HasPrefix(path, field) }}
}

// asked is text, or the request for what follows "q=".
func asked(words string, restriction *query.Restriction) searchbox.Request {
	r := text(words)
	if q, ok := strings.CutPrefix(words, "q="); ok {
		r.Typed, r.Text = nil, q
	}
	r.Restriction = restriction
	return r
}

func (s *shop) orderOfNames(t *testing.T, restriction *query.Restriction) {
	for words, want := range map[string]string{
		"banan*": "13>12>11>10>14>15", "nova 15": "21>20", "milk": "33>32>31>30", "rain": "52>51>50", "pears": "23>22", "pears*": "23>22",
		"chocolate milk": "31>32>30", "milk chocolate": "32>30>31", "milk choc*": "32>30>31", "milk chocollate": "32>30>31",
		"green te*": "25>24",
	} {
		wantSame(t, words, described(s.find(t, asked(words, restriction)), ">"), "all "+want)
	}
}

// wantBoosted checks that boost=price multiplies each score by the factor of its product, once.
func (s *shop) wantBoosted(t *testing.T, r searchbox.Request, all []product) {
	t.Helper()
	values, want := map[string]float64{}, map[string]float64{}
	for _, p := range all {
		if p.Price != nil {
			value, err := p.Price.Float64()
			must(t, err)
			values[strconv.Itoa(p.ID)] = max(0, value)
		}
	}
	for _, hit := range s.find(t, r).Hits {
		if want[hit.ID] = math.Log(2 + values[hit.ID]); r.Typed != nil || r.Text != "" {
			want[hit.ID] *= *hit.Score
		}
	}
	r.Boost = "price"
	hits := s.find(t, r).Hits
	if len(hits) < 2 || len(hits) != len(want) {
		t.Fatalf("%s: %d hits, and %d without the boost", r.Fingerprint(), len(hits), len(want))
	}
	wantScores(t, r.Fingerprint(), hits, want)
	r.Size = len(hits)/2 + 1
	wantSame(t, "pages", idsOf(s.follow(t, r)), idsOf(hits))
}

func (s *shop) boosts(t *testing.T, restriction *query.Restriction) {
	for _, words := range []string{"banan*", "banana milk", "q=banana", "q="} {
		s.wantBoosted(t, asked(words, restriction), named)
	}
	r := filtered(t, asked("q=", restriction), "id<13")
	r.Boost = "price"
	wantSame(t, "a filter alone", idsOf(s.find(t, r).Hits), []string{"10", "12", "11"})
	r.Sort = []query.Sort{{Field: "id", Descending: true}}
	wantSame(t, "a sort", idsOf(s.find(t, r).Hits), []string{"12", "11", "10"})
}

func (s *shop) defaultBoost(t *testing.T) {
	defer func() { s.box.Tuning.Boost = "" }()
	for _, c := range []struct{ standard, boost, words, hidden, first string }{
		{"price", "", "banana", "secret", "10"},
		{"price", query.NoBoost, "banana", "secret", "13"},
		{"price", "id", "banana", "secret", "13"},
		{"price", "", "banana", "price", "13"},
		{"price", "", "q=oats | muesli | slices", "secret", "14"},
		{"not_built_yet", "", "banana", "secret", "13"},
	} {
		r := asked(c.words, hiding(c.hidden))
		s.box.Tuning.Boost, r.Boost = c.standard, c.boost
		if answer := s.find(t, r); answer.Hits[0].ID != c.first || (len(answer.Notes) > 0) != (c.standard != "price") {
			t.Errorf("%+v: got %v with the notes %q", c, idsOf(answer.Hits), answer.Notes)
		}
	}
}

func (s *shop) chosenFields(t *testing.T, restriction *query.Restriction) {
	for _, c := range []struct{ in, words, want string }{
		{"name", "walnut", "all 40"}, {"brand", "wal*", "all 41"}, {"description", "waln*", "all 43"},
		{"description,name", "walnut oiled", "all 40"}, {"brand,description", "desk", "all 41 43"},
		{"description", "walruss", "all 43"}, {"name", "walruss", "all"},
		{"description", `q="walnut desk"`, "43"}, {"name", "q=desk -walnut", "43"}, {"description", "q=oiled -walnut", "40"},
		{"description", "knot hemp", "all 44"}, {"description", "rope", "all"},
	} {
		r := asked(c.words, restriction)
		r.In, r.Highlight = strings.Split(c.in, ","), true
		answer := s.find(t, r)
		wantSame(t, c.words+" in "+c.in, described(answer, ""), c.want)
		for _, hit := range answer.Hits {
			marked := slices.Collect(maps.Keys(hit.Highlight))
			if len(marked) == 0 || slices.ContainsFunc(marked, func(path string) bool { return !slices.Contains(r.In, path) }) {
				t.Errorf("%s in %s marks %v", c.words, c.in, marked)
			}
		}
	}
}

func (s *shop) refusedBoostAndIn(t *testing.T) {
	r := text("banana")
	r.Size = 1
	cursor := s.find(t, r).Cursor
	for want, q := range map[string]query.Query{
		`boost: "name" is not a number`:        {Boost: "name"},
		`boost: "sizes" is in a list`:          {Boost: "sizes"},
		`boost: the view has no field "price"`: {Boost: "price", Restriction: hiding("price")},
		`in: "price" is not a searched field`:  {In: []string{"name", "price"}},
		"has name, brand, description":         {In: []string{"secret"}, Restriction: hiding("secret")},
		"belongs to another":                   {Boost: "price", Cursor: cursor},
		"belongs to another query":             {In: []string{"name"}, Cursor: cursor},
	} {
		q.Typed = r.Typed
		if _, err := s.try(t, searchbox.Request{Query: q}); !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a bad query with %q", err, want)
		}
	}
}
