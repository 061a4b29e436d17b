package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"

	"github.com/lanternist/lanternist/internal/unicode15"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/words"
)

// corpus is a live generation of sinktest.Shop. The ids of its documents count from 1.
type corpus struct{ sinktest.Engine }

// postgresCorpus stores documents in a generation.
func postgresCorpus(t *testing.T, section string, bodies ...string) corpus {
	t.Helper()
	s := testClient(t, nil).Store(sinktest.Shop(t, section))
	return newCorpus(t, sinktest.Engine{Store: s, Searcher: s.Searcher()}, bodies)
}

func elasticsearchCorpus(t *testing.T, bodies ...string) corpus {
	t.Helper()
	cluster := devstack.Elasticsearch(t)
	client, err := search.NewClient(search.Config{URLs: []string{cluster.URL()}, Prefix: cluster.Prefix()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close(context.Background()) })
	s := client.Store(sinktest.Shop(t))
	return newCorpus(t, sinktest.Engine{Store: s, Searcher: s}, bodies)
}

func newCorpus(t *testing.T, e sinktest.Engine, bodies []string) corpus {
	t.Helper()
	g, err := e.Store.Create(t.Context(), sink.Info{Number: 1})
	if err != nil {
		t.Fatal(err)
	}
	docs := make([]views.Document, len(bodies))
	for i, body := range bodies {
		docs[i] = views.Document{ID: strconv.Itoa(i + 1), Body: []byte(body)}
	}
	if failed, err := g.Write(t.Context(), 1, docs); err != nil || len(failed) > 0 {
		t.Fatalf("write: %v, %v", failed, err)
	}
	if err := e.Store.Promote(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	return corpus{e}
}

func (c corpus) search(t *testing.T, text string) *query.Result {
	t.Helper()
	result, err := c.Searcher.Search(t.Context(), query.Query{Text: text, Size: 1000, SinglePage: true, After: 1})
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	return result
}

func (c corpus) ids(t *testing.T, text string) []string {
	t.Helper()
	var ids []string
	for _, hit := range c.search(t, text).Hits {
		ids = append(ids, hit.ID)
	}
	slices.Sort(ids)
	return ids
}

// expect checks the ids that each text finds.
func (c corpus) expect(t *testing.T, cases map[string]string) {
	t.Helper()
	for text, want := range cases {
		if got := strings.Join(c.ids(t, text), " "); got != want {
			t.Errorf("%.80q finds %q, want %q", text, got, want)
		}
	}
}

// withNotes returns a document for each text.
func withNotes(texts ...string) []string {
	bodies := make([]string, len(texts))
	for i, text := range texts {
		quoted, _ := json.Marshal(text) // a string always can be encoded
		bodies[i] = `{"note":` + string(quoted) + `}`
	}
	return bodies
}

func TestEnginesAgreeOnText(t *testing.T) {
	t.Parallel()
	bodies := append(withNotes("città", "Åland хлеб", "land Россия", "公司 ภาษาไทย", "司机 AB-1042", "pizza 🍕 night", "night, salt & pepper",
		strings.Repeat("x", 255)+"yz it's"), `{"status":"€"}`)
	const all = "1 2 3 4 5 6 7 8 9"
	cases := map[string]string{
		"città": "1", "ÅLAND": "2", "хлеб": "2", "россия": "3", "公司": "4", "Åland\u00a0хлеб": "2",
		"ภาษาไทย": "4", "ภาษา*": "4", "าษาภ": "",
		"*": all, "🍕": "6", "night 🍕": "6", "night -🍕": "7", `"pizza night"`: "", `"pizza 🍕 night"`: "6",
		"salt & pepper": "7", "night *": "6 7", "€": "9", "-?": all, "()": "",
		"-night": "1 2 3 4 5 8 9", "città | -night -land": "1 2 4 5 8 9", "città | night pizza": "6", "pizza night | città": "1 6",
		"night+pizza": "6", "night + | città": "", "-(night pizza": "6", "night) \"salt": "7", `night \-pizza`: "6",
		strings.Repeat("-(", 41) + "night" + strings.Repeat(")", 41) + " -land -司": "1 2 8 9",
		"AB-10*": "5", "司机*": "5", `nig\*`: "", `night\~`: "6 7", "night~0": "6 7",
		"yz": "8", "it's": "8", `\'\\`: "", "a\x00\xff": "", "(\x00*)": "",
	}
	t.Run("postgres", func(t *testing.T) { postgresCorpus(t, "", bodies...).expect(t, cases) })
	t.Run("elasticsearch", func(t *testing.T) { elasticsearchCorpus(t, bodies...).expect(t, cases) })
}

func TestRefusedTexts(t *testing.T) {
	c := postgresCorpus(t, "", withNotes("pizza")...)
	for text, want := range map[string]string{
		"piza~1":                       "remove the ~",
		"-(a piza~)":                   "remove the ~",
		`"a b"~2`:                      "remove the ~",
		strings.Repeat("(", 129) + "a": "at most 128",
	} {
		_, err := c.Searcher.Search(t.Context(), query.Query{Text: text})
		if !errors.Is(err, query.ErrBadQuery) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

// TestEveryWordFindsItsDocument has a document for each script of Unicode.
func TestEveryWordFindsItsDocument(t *testing.T) {
	testplan.Subject(t, "search/queries")
	t.Parallel()
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	letters := map[string][]rune{}
	var scripts []string
	for name, table := range unicode.Scripts {
		for r := range rune(0x20000) {
			if unicode.IsLetter(r) && unicode.Is(table, r) && words.Count(string(r)) == 1 {
				letters[name] = append(letters[name], r)
			}
		}
		if len(letters[name]) > 0 {
			scripts = append(scripts, name)
		}
	}
	slices.Sort(scripts)
	texts := make([]string, len(scripts))
	for i, name := range scripts {
		for range 3 {
			for range 1 + random.IntN(6) {
				texts[i] += string(letters[name][random.IntN(len(letters[name]))])
			}
			texts[i] += " "
		}
	}
	c := postgresCorpus(t, "", withNotes(texts...)...)
	for i, text := range texts {
		for _, q := range append(strings.Fields(text), `"`+text+`"`, string([]rune(text)[0])+"*") {
			if !slices.Contains(c.ids(t, q), strconv.Itoa(i+1)) {
				t.Errorf("%s: %+q does not find %+q", scripts[i], q, text)
			}
		}
	}
}

func TestEveryScriptHasWords(t *testing.T) {
	for r := range rune(unicode.MaxRune) {
		// Tangut and the like are ideographs outside Han, which have no rule. Two letters attach to the one before.
		other := unicode.Is(unicode.Ideographic, r) && !unicode.Is(unicode.Han, r) || r == '\uff9e' || r == '\uff9f'
		if unicode.IsLetter(r) && unicode15.Has(r) && !other && words.Count(string(r)) != 1 {
			t.Errorf("%U is not a word", r)
		}
	}
}

func TestPhrasesInLargeDocuments(t *testing.T) {
	t.Parallel()
	numbered := func(n int) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, "numberedword%05d ", i)
		}
		return b.String()
	}
	items := strings.Repeat(`{"sku":"red shoe"},`, 200) + strings.Repeat(`{"sku":"one"},`, 300)
	bodies := append([]string{`{"items":[` + items + `{"sku":"last"}],"note":"gift wrap"}`},
		withNotes(numbered(40_000), strings.Repeat("again ", 257)+"finally", numbered(70_000))...)
	c := postgresCorpus(t, "", bodies...)
	c.expect(t, map[string]string{
		`"gift wrap"`: "1", `"shoe red"`: "", `"last gift"`: "",
		"numberedword39999": "2 4", "finally": "3",
		`"numberedword16381 numberedword16382"`: "2 4", `"numberedword16381 numberedword20000"`: "",
	})
	for _, hit := range c.search(t, "*").Hits {
		marked := slices.Contains(hit.Ignored, "note") || slices.Contains(hit.Ignored, "items.sku")
		if marked != (hit.ID != "1") {
			t.Errorf("document %s is marked with %q", hit.ID, hit.Ignored)
		}
	}
}

func TestPartsOfUnspacedScripts(t *testing.T) {
	beforeCut := strings.Repeat("ก", 253)
	c := postgresCorpus(t, "", withNotes("ภาษาไทยง่าย ๆ", "ยทไ", beforeCut+"ขคงจ", "ພາສາລາວ ភាសាខ្មែរ မြန်မာစာ")...)
	c.expect(t, map[string]string{
		"ไทย": "1", `"ไทยง่าย ๆ"`: "1", "ไท*": "1", "ภ": "1", "ไ": "1 2", "ขคงจ": "3", `"กขคงจ"`: "3",
		"ລາວ": "4", "ខ្មែរ": "4", "မြန်မာ": "4",
	})
	result, err := c.Searcher.Search(t.Context(), query.Query{Text: "ไทย", Highlight: true})
	if err != nil || len(result.Hits) != 1 || !slices.Equal(result.Hits[0].Highlight["note"], []string{"ภาษา<em>ไทย</em>ง่าย ๆ"}) {
		t.Errorf("%+v, %v", result, err)
	}
}

func TestApostrophes(t *testing.T) {
	for _, c := range []struct {
		language, note string
		texts          []string
	}{
		{"french", "l'école", []string{"école", "écoles", "l’école", "d'éc*"}},
		{"french", "Jusqu’aujourd’hui", []string{"aujourd'hui"}},
		{"italian", "dell’arte", []string{"arte", "l'arte"}},
		{"english", "company’s", []string{"company", "company's", "companies"}},
		{"dutch", "auto's", []string{"auto"}},
		{"turkish", "Ankara'da", []string{"ankara"}},
	} {
		docs := postgresCorpus(t, "postgres: {language: "+c.language+"}", withNotes(c.note, "l d s")...)
		for _, text := range c.texts {
			result, err := docs.Searcher.Search(t.Context(), query.Query{Text: text, Highlight: true})
			if err != nil || len(result.Hits) != 1 || len(result.Hits[0].Highlight["note"]) != 1 {
				t.Errorf("%s: %s does not find and mark %s: %+v, %v", c.language, text, c.note, result, err)
			}
		}
	}
}
