package search_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/searchtest"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
	"github.com/lanternist/lanternist/views/typed"
)

// languageCases have the names of products, whose ids count from 1, and what texts find; see nameShop.want.
var languageCases = []struct {
	language string
	sections string
	names    []string
	synonyms [][]string
	found    map[string]string
	marked   map[string]string // the highlight of the first hit
}{{
	language: "english",
	names: []string{"Mill for pepper and salt", "Salt and pepper mill", "Salt & Pepper", "Salt, pepper", "R&B hits", "Fish &amp; chips",
		"Fish&nbsp;chips ?a=1&b=2", "Black & White", "Monochrome", "Rock and roll", "Rockabilly"},
	synonyms: [][]string{{"and", "&", "plus"}, {"black and white", "monochrome"}, {"rock & roll", "rockabilly"}},
	found: map[string]string{
		"salt and pepper": "2>3>1", "salt and pep*": "2>3>1", "salt an*": "1 2", "an*": "1 2 10", "salt & pepper": "1 2 3 4", "salt and peper": "1 2 3",
		"salt plus pepper": "1 2 3", "r and b": "5", "rb": "5", "fish and chips": "6", "&": "", "q=salt and pepper": "1 2 3", `q="salt pepper"`: "3 4",
		"monochrome": "8 9", "black & white": "8 9", "rock and roll": "10 11", "rockabilly": "10 11",
	},
	marked: map[string]string{"r and b": "<em>R</em><em>&amp;</em><em>B</em> hits"},
}, {
	language: "german",
	names:    []string{"Salz & Pfeffer", "Salz und Pfeffer", "Salz, Pfeffer", "Black＆Decker", "Black Decker"},
	found:    map[string]string{"salz und pfeffer": "1 2", "black and decker": "4"},
}, {
	language: "turkish",
	names: []string{"Sırt çantası", "Çanta", "EL ÇANTASI", "Okul çantaları", "Çan", "Boyama KİTABI", "Portakal suyu", "Çamaşır makinesi",
		"Su bardağı", "Koltuk kumaşı", "Kuma", "Bavul", "Çantada", "Kedi maması", "Ketçap"},
	synonyms: [][]string{{"makine", "cihaz"}, {"bavul", "bardak"}},
	found: map[string]string{
		"çanta": "1 2 3 4 13", "canta": "1 2 3 4 13", "sırt çanta": "1", "sirt canta*": "1", "çantası": "1 2 3 4 13", "cantasi": "1 2 3 4 13", "kitap": "6",
		"portakal su": "7", "makine": "8", "makıme": "8", "cihaz": "8", "cihazı": "8", "bardak": "9 12", "bardağı": "9 12", "kumaş": "10",
		"sırt çnata": "1", "kedi*": "14", "kitap*": "6", "q=el çanta": "3",
		longestTurkishText(): "some 1 2 3 4 13", "q=" + longestTurkishText(): "",
	},
	marked: map[string]string{"sırt çanta": "<em>Sırt</em> <em>çantası</em>"},
}, {
	language: "arabic",
	names:    []string{"شاي أخضر", "الشاي", "الحاسوب المحمول", "بالزعفران", "مدرسة", "ألمانيا", "قهـــوة", "كمبيوتر", "مستشفى"},
	synonyms: [][]string{{"شاي", "قهوة"}, {"حاسوب", "كمبيوتر"}},
	found: map[string]string{
		"شاى": "1 2 7", "الشاى": "1 2 7", "شاى اخضر": "1", "حاس*": "3 8", "محم*": "3", "زعف*": "4", "الزعف*": "4", "زعفرن": "4", "مدرسه": "5", "المدرسه": "5",
		"مان*": "", "قهوه": "1 2 7", "الكمبيوتر": "3 8", "مستشفي": "9", "q=شاى": "1 2",
	},
	marked: map[string]string{"محم*": "الحاسوب <em>المحمول</em>"},
}, {
	sections: "contains: [brand]\n",
	names: []string{"كتاب عربي", "کتاب فارسی", "کتاب\u200cها", "آیفون ۱۳", "ايفون ١٣", "۱۰٬۰۰۰ تومان", "۲٫۵ لیتر", "خانۀ", "१२३",
		"노트북을 샀다", "노트북", "노트북에서도", "책을", "포도", "마을", "iPhone을", "고양이가", "고양시", "랩탑",
		"手機殼", "手机壳", "洗濯機", "机", "電話", "마이크", "마이크로 SD"},
	synonyms: [][]string{{"노트북", "랩탑"}, {"座机", "电话"}},
	found: map[string]string{
		"کتاب": "1 2 3", "كتاب": "1 2 3", "کتا*": "1 2 3", "فارسي": "2", "فاريس": "2", "کتابها": "3", "کتاب ها": "3", "کتاب\u200cها": "3", "13": "4 5", "آيفون ١٣": "4 5",
		"10000": "6", "2.5": "7", "خانه": "8", "123": "9", `q="کتاب عربی"`: "1", "brand~کتاب": "1 2 3", "brand~13": "4 5",
		"노트북": "10 11 12 19", "노트북이": "10 11 12 19", "랩탑을": "10 11 12 19", "노트북 샀*": "10", "책": "13", "포": "", "마": "", "iphone": "16",
		"마이크로": "26>25", "고양이": "17", "고양이*": "17", "q=노트북": "10 11 12",
		"手机壳": "21>20", "手機殼": "20>21", "手机*": "20 21", "座機": "24", `q="手机壳"`: "20 21", "brand~机壳": "20 21",
	},
	marked: map[string]string{"노트북 샀다": "<em>노트북을</em> <em>샀다</em>", "电话": "<em>電</em><em>話</em>", "عربی": "كتاب <em>عربي</em>"},
}}

// longestTurkishText returns as many words as a search may have, each with many variants. Only the first is known.
func longestTurkishText() string {
	words := []string{"çantaları"}
	for i := range 127 {
		words = append(words, fmt.Sprintf("%c%ckitapları", 'a'+i/26, 'a'+i%26))
	}
	return strings.Join(words, " ")
}

func TestLanguages(t *testing.T) {
	for engine, open := range map[string]searchtest.Open{"postgres": inPostgres, "elasticsearch": engineOf(open)} {
		for _, c := range languageCases {
			t.Run(engine+"/"+c.language, func(t *testing.T) {
				view := namesView(t, c.language, c.sections)
				s := &nameShop{T: t, view: view, Engine: open(t, view), synonyms: c.synonyms}
				s.build(1, c.names)
				s.want(c.found)
				for text, want := range c.marked {
					if hits := s.find(text, nil).Hits; len(hits) == 0 || !slices.Equal(hits[0].Highlight["name"], []string{want}) {
						t.Errorf("%s: the hits are %+v, want first %s", text, hits, want)
					}
				}
			})
		}
	}
}

func namesView(t *testing.T, language, sections string) *views.View {
	if language != "" {
		language = "language: " + language + ", "
	}
	return searchtest.View(t, sections+"access: prepared\ntext: {"+language+"fields: {name: 3, secret: 2, description: 1}}\n")
}

// nameShop is an engine with products that have a name, which is also their brand.
type nameShop struct {
	*testing.T
	sinktest.Engine
	view     *views.View
	synonyms [][]string
	version  event.Offset // of the last write
}

func (s *nameShop) must(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

// build creates and promotes a generation.
func (s *nameShop) build(number int, names []string) {
	g, err := s.Store.Create(s.Context(), sink.Info{Number: number, Hash: s.view.Hash(), Epoch: "7-1"})
	s.must(err)
	s.write(g, names, 0)
	s.must(s.Store.(sink.Preparer).Prepare(s.Context(), number))
	s.must(s.Store.Promote(s.Context(), number))
}

// write writes the names from an index on.
func (s *nameShop) write(g sink.Generation, names []string, from int) {
	var docs []views.Document
	for i := from; i < len(names); i++ {
		docs = append(docs, views.Document{ID: fmt.Sprint(i + 1), Body: fmt.Appendf(nil, `{"id":%d,"name":"%s","brand":"%[2]s"}`, i+1, names[i])})
	}
	s.version++
	if failures, err := g.Write(s.Context(), s.version, docs); err != nil || len(failures) > 0 {
		s.Fatal(err, failures)
	}
}

// find searches for a typed text, in which a last * stands for prefix=true. "q=" precedes a value of q, and "brand~" is a
// filter.
func (s *nameShop) find(text string, restriction *query.Restriction) *searchbox.Answer {
	s.Helper()
	q := query.Query{Size: 50, After: s.version, Restriction: restriction, Highlight: true, SinglePage: true}
	if words, ok := strings.CutPrefix(text, "q="); ok {
		q.Text = words
	} else if part, ok := strings.CutPrefix(text, "brand~"); ok {
		q.Filters, q.Highlight = []query.Filter{{Field: "brand", Op: query.Contains, Values: []string{part}}}, false
	} else {
		q.Typed = &typed.Input{Text: strings.TrimSuffix(text, "*"), Prefix: strings.HasSuffix(text, "*")}
	}
	box := searchbox.Box{Engine: s.Searcher.Search, Tuning: searchbox.NewTuning(views.Tuning{Synonyms: s.synonyms})}
	answer, err := box.Search(s.Context(), searchbox.Request{Query: q})
	s.must(err)
	return answer
}

// want checks the ids that texts find, also for a restricted reader. ">" between ids demands their order, and "some"
// precedes them if words are left out.
func (s *nameShop) want(found map[string]string) {
	s.Helper()
	for _, restriction := range []*query.Restriction{nil, {Visible: func(path string) bool { return path != "secret" }}} {
		for text, want := range found {
			answer, separator := s.find(text, restriction), ">"
			var ids []string
			for _, hit := range answer.Hits {
				ids = append(ids, hit.ID)
			}
			if !strings.Contains(want, separator) {
				separator = " "
				slices.SortFunc(ids, func(a, b string) int { return strings.Compare(fmt.Sprintf("%3s", a), fmt.Sprintf("%3s", b)) })
			}
			got := strings.Join(ids, separator)
			if answer.Matched == "some" {
				got = "some " + got
			}
			if got != want {
				s.Errorf("%s, restricted: %t: got %q, want %q", text, restriction != nil, got, want)
			}
		}
	}
}
