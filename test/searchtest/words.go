package searchtest

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

var catalogue = []product{
	{ID: 1, Name: "Leather sofa", Brand: "Nord", Description: "A red sofa for three", Price: price("900.10")},
	{ID: 2, Name: "Blue couch", Brand: "Süd", Description: "Goes with a leather stool", Price: price("400")},
	{ID: 3, Name: "Café table", Brand: "Nord", Description: "Straße, Øresund and Łódź <b>", Price: price("123456789012345678901234567890.5")},
	{ID: 4, Name: "Running shoes", Brand: "Süd", Description: "Women's, red, size 42, AB-1042"},
	{ID: 5, Name: "Television set", Description: "The refrigerator's neighbour"},
	{ID: 6, Name: "Chess set", Description: "As seen on television"},
	{ID: 7, Name: "Хлеб и йод", Description: "مرحبا 北京大学 ภาษาไทย がっこう 🙂"},
	{ID: 8, Name: "Armchair", Description: "A lamp is not included"},
	{ID: 9, Name: "Lamp", Description: "An armchair is not included"},
}

func words(t *testing.T, open Open) {
	s := newShop(t, open, textSection, catalogue)
	t.Run("text", s.typedTexts)
	t.Run("q", s.syntax)
	t.Run("every prefix", s.everyPrefix)
	t.Run("highlights", s.highlights)
	t.Run("documents", s.documents)
	t.Run("refused", s.refused)
	t.Run("own filter", s.ownFilterKeepsTheStep)
	t.Run("changes", s.changes)
	t.Run("forms", s.forms)
}

// forms checks that words find each other whether they are written together or apart.
func (s *shop) forms(t *testing.T) {
	s.put(t,
		product{ID: 21, Name: "Wi-Fi router"}, product{ID: 22, Name: "WiFi cable 3.5mm"}, product{ID: 23, Name: "Sony WH-1000XM5"},
		product{ID: 24, Name: "Shampoo 250 ml"}, product{ID: 25, Name: "T-Shirts", Description: "For 3-4 years, by O'Reilly"},
		product{ID: 26, Name: "Organ stand"}, product{ID: 27, Name: "Organic tea"},
		product{ID: 28, Name: "Paper A4"}, product{ID: 29, Name: "Sticker, a 4 pack"}, product{ID: 30, Name: "RTX4070Ti", Description: "RS-25-48"},
	)
	s.wantFound(t, map[string]string{
		"wifi": "all 21 22", "wi-fi": "all 21 22", "wif*": "all 21 22", "wi-f*": "all 21 22", "3.5 mm": "all 22", "wh1000xm5": "all 23", "wh100*": "all 23",
		"250ml": "all 24", "tshirt": "all 25", "34": "all", "O´Reilly": "all 25", "organic": "all 27>26", "organ": "all 26>27",
		"organic wi-fi a1 b2": "some 21 22", "a4": "all 28>29", "rtx 4070 ti": "all 30", "rtx": "all 30", "rs2548": "all 30", "250m*": "all 24",
	})
	r := text("wifi router")
	r.Highlight = true
	wantSame(t, "highlight", s.find(t, r).Hits[0].Highlight, map[string][]string{"name": {"<em>Wi-Fi</em> <em>router</em>"}})
}

// ownFilterKeepsTheStep checks that a filter without hits leaves out no word, and that the other values are counted.
func (s *shop) ownFilterKeepsTheStep(t *testing.T) {
	r := filtered(t, text("lether three"), "brand:Süd")
	r.Facets, r.IgnoreOwnFilter = []string{"brand"}, []string{"brand"}
	answer, counts := s.find(t, r), map[string]int64{}
	for _, bucket := range answer.Facets[0].Buckets {
		counts[string(bucket.Value)] = bucket.Count
	}
	wantSame(t, "hits and counts", []any{described(answer, ""), counts}, []any{"all", map[string]int64{`"Nord"`: 1}})
}

// described returns how an answer matched, and its ids: sorted, or in their order if want has a >.
func described(answer *searchbox.Answer, want string) string {
	if strings.Contains(want, ">") {
		return string(answer.Matched) + " " + strings.Join(idsOf(answer.Hits), ">")
	}
	return strings.TrimSpace(string(answer.Matched) + " " + strings.Join(sorted(idsOf(answer.Hits)), " "))
}

func (s *shop) wantFound(t *testing.T, texts map[string]string) {
	t.Helper()
	for typedText, want := range texts {
		wantSame(t, typedText, described(s.find(t, text(typedText)), want), want)
	}
}

func (s *shop) typedTexts(t *testing.T) {
	s.wantFound(t, map[string]string{
		// weights
		"leather": "all 1>2", "lamp": "all 9>8", "armchair": "all 8>9", "lam*": "all 9>8",
		// accents, case and forms
		"cafe": "all 3", "CAFÉ": "all 3", "cafe\u0301": "all 3", "ｃａｆｅ": "all 3", "strasse oresund lodz": "all 3", "sud": "all 2 4",
		"shoe run": "all 4", "women’s": "all 4", "ab 1042": "all 4", "AB-1042": "all 4", "ab1042": "all 4",
		"хлеб": "all 7", "иод": "all", "مرحبا": "all 7", "北京": "all 7", "ไทย": "all 7", "ไ": "all 7", "か": "all", "🙂": "all 7",
		// no operators
		`"red" -sofa |`: "all 1", "lamp) OR (": "some 9>8", "!!!": "all", "\x00 \xff lamp' \\": "all 8 9",
		// typos
		"lether": "all 1 2", "laether couch": "all 1 2", "refrigaratr": "all 5", "keather": "all 1 2", "lmap": "all 8 9", "lethr": "all", "runnign": "all 4",
		"1043": "all", "lether*": "all 1 2", "couhc": "all 1 2", "setee": "all 8 9", "stoools": "all 2", "cuoches": "all 1 2",
		// synonyms
		"sofa": "all 1 2", "couches": "all 1 2", "red couch": "all 1", "tv": "all 5", "television set": "all 5 6", "settee": "all 8 9",
		// prefixes
		"runni*": "all 4", "runni": "all", "red sho*": "all 4", "red s*": "all 1 4", "red sho *": "some 1 4", "lamps*": "all 8 9", "r*": "all 1 4 5",
		"couc*": "all 2>1", "zzz couc*": "some 2>1", "sette*": "all 8 9",
		// some words
		"red sofa zzz": "some 1", "lether chess": "some 1 2 6",
	})
	none := s.find(t, filtered(t, text("leather"), "brand:none"))
	wantSame(t, "a word that only filtered documents have", described(none, ""), "all")
}

func (s *shop) syntax(t *testing.T) {
	for q, want := range map[string]string{
		"cafe": "3", "red -sofa": "4", "lamp | chess": "6 8 9", `"television set"`: "5", `"set television"`: "", "runni*": "4", "lamps*": "8 9",
		"couch": "2", "lether": "", "-red -set -lamp": "2 3 7", "*": "1 2 3 4 5 6 7 8 9", `"sofa leather"`: "", `"sofa nord"`: "", "AB-10*": "4", "€": "",
		// The most words, with a level for each.
		"sofa " + strings.Repeat("red | zzz ", 63) + "| chess": "1 6",
	} {
		wantSame(t, "q="+q, described(s.find(t, searchbox.Request{Text: q}), ""), want)
	}
}

func (s *shop) everyPrefix(t *testing.T) {
	for _, p := range catalogue {
		for word := range strings.FieldsSeq(p.Name) {
			for n := 2; n <= len([]rune(word)); n++ {
				r := filtered(t, text(string([]rune(word)[:n])+"*"), "id:"+strconv.Itoa(p.ID))
				r.SinglePage = true
				wantSame(t, r.Typed.Text, described(s.find(t, r), ""), fmt.Sprint("all ", p.ID))
			}
		}
	}
}

func (s *shop) highlights(t *testing.T) {
	for typedText, want := range map[string]map[string][]string{
		"cafe lodz":     {"name": {"<em>Café</em> table"}, "description": {"Straße, Øresund and <em>Łódź</em> &lt;b&gt;"}},
		"shoe runni*":   {"name": {"<em>Running</em> <em>shoes</em>"}},
		"blue sofa zzz": {"name": {"<em>Blue</em> <em>couch</em>"}},
		"tabel nord":    {"name": {"Café <em>table</em>"}, "brand": {"<em>Nord</em>"}},
	} {
		r := text(typedText)
		r.Highlight = true
		if hits := s.find(t, r).Hits; len(hits) == 0 {
			t.Errorf("%s finds nothing", typedText)
		} else {
			wantSame(t, typedText, hits[0].Highlight, want)
		}
	}
}

// documents checks that what an engine adds to a document is never read.
func (s *shop) documents(t *testing.T) {
	for _, hit := range s.find(t, searchbox.Request{}).Hits {
		id, err := strconv.Atoi(hit.ID)
		must(t, err)
		read, _, err := s.Searcher.Get(t.Context(), hit.ID)
		must(t, err)
		want := string(encode(t, catalogue[id-1]))
		wantSame(t, "hit and document", []string{string(hit.Source), string(read.Source)}, []string{want, want})
	}
}

func (s *shop) refused(t *testing.T) {
	with := func(change func(r *searchbox.Request)) searchbox.Request {
		r := text("lamp")
		change(&r)
		return r
	}
	first := s.find(t, with(func(r *searchbox.Request) { r.Size = 1 }))
	for want, r := range map[string]searchbox.Request{
		"q and text exclude each other": with(func(r *searchbox.Request) { r.Text = "lamp" }),
		"text has 200 words":            text(strings.Repeat("a ", 200)),
		"text has 3000 bytes":           text(strings.Repeat("a", 3000)),
		"needs an embedding section":    with(func(r *searchbox.Request) { r.Share = 0.5 }),
		"belongs to another query":      with(func(r *searchbox.Request) { r.Cursor, r.Typed.Prefix = first.Cursor, true }),
		"page and cursor exclude":       with(func(r *searchbox.Request) { r.Cursor, r.Numbered = first.Cursor, true }),
		"reach the first 10000":         with(func(r *searchbox.Request) { r.Numbered, r.Offset = true, query.WindowMax }),
		`"name" is not a number`:        with(func(r *searchbox.Request) { r.Stats = []string{"name"} }),
		`"sizes" is in a list`:          with(func(r *searchbox.Request) { r.Stats = []string{"sizes"} }),
		"the bounds must ascend":        with(func(r *searchbox.Request) { r.Ranges = []query.Ranges{{Field: "price", Bounds: []string{"5", "5.0"}}} }),
		`"x" is not a date`:             with(func(r *searchbox.Request) { r.Ranges = []query.Ranges{{Field: "added", Bounds: []string{"x"}}} }),
		`"price" is not a place`:        with(func(r *searchbox.Request) { r.Near = &query.Near{Field: "price"} }),
		"_distance needs a place":       with(func(r *searchbox.Request) { r.Sort = []query.Sort{{Field: query.DistanceField}} }),
		"it is a place; use near":       with(func(r *searchbox.Request) { r.Sort = []query.Sort{{Field: "place"}} }),
		`do not have "brand"`:           with(func(r *searchbox.Request) { r.IgnoreOwnFilter = []string{"brand"} }),
	} {
		if _, err := s.try(t, r); !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a bad query with %q", err, want)
		}
	}
}

// changes checks that the documents decide whether a word exists, and not statistics from before.
func (s *shop) changes(t *testing.T) {
	long := strings.Repeat("filler words of a long text ", 5000) + "finale"
	s.put(t, product{ID: 10, Name: "Lether", Description: long}, product{ID: 5, Name: "Radio"})
	s.write(t, s.version, views.Document{ID: "4"})
	s.wantFound(t, map[string]string{"lether": "all 10", "finale": "all 10", "refrigaratr": "all", "runnign": "all", "radio": "all 5"})
}
