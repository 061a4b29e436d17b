package words

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func split(text string) []string {
	var list []string
	for word := range Split(text) {
		list = append(list, word.Text)
	}
	return list
}

func TestSplit(t *testing.T) {
	long := strings.Repeat("é", wordUnitsMax)
	for text, want := range map[string]string{
		"The RED lamp, AB-1042.":       "the red lamp ab 1042",
		"don't 3.14 a.b snake_case __": "don't 3.14 a.b snake_case",
		"İSTANBUL ΟΔΟΣ Straße":         "istanbul οδοσ straße",
		"公司のテレビ 한국어":                   "公 司 の テレビ 한국어",
		"ภาษาไทย ງ່າຍ":                 "ภาษาไทย ງ່າຍ",
		`צה"ל ג'`:                      `צה"ל ג'`,
		"pizza🍕🍕 👍🏽 🇳🇴🇸🇪 #️⃣ # €":      "pizza 🍕 🍕 👍🏽 🇳🇴 🇸🇪 #️⃣",
		"👩\u200d💻":                     "👩\u200d💻",
		long + "x":                     long + " x",
		"a\x00b\xffc":                  "a b c",
		"a\U00010d50b\U0002ebf0":       "a b", // letters after Unicode 15
	} {
		if got := strings.Join(split(text), " "); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// samples has characters of every class.
var samples = []rune("abZéßİΣж١٢19５אבカｶーひ公々〆한ᄀกัງកक्ि_‿'\".,:;·’-/ \n\u00a0\u0301\u00ad\u200b\u200c\u200d\u200d" +
	"\ufe0e\ufe0f\u20e3#*©☺❤👍👩🏽🇳🇴ℹⓂ€½Ⅷ𝐀𠀀")

func TestWordsAreThoseOfElasticsearch(t *testing.T) {
	cluster := devstack.Elasticsearch(t)
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	for range 20 {
		texts := make([]string, 200)
		for i := range texts {
			var b strings.Builder
			for range 1 + random.IntN(10) {
				n := 1
				if random.IntN(500) == 0 {
					n = 120 + random.IntN(200)
				}
				b.WriteString(strings.Repeat(string(samples[random.IntN(len(samples))]), n))
			}
			texts[i] = b.String()
		}
		compare(t, cluster.URL(), texts)
	}
}

// compare analyzes all texts in one request, and each by itself if the words differ.
func compare(t *testing.T, url string, texts []string) {
	t.Helper()
	all := strings.Join(texts, "\n")
	got, want := split(all), analyze(t, url, all)
	switch {
	case slices.Equal(got, want):
	case len(texts) == 1:
		t.Errorf("%+q: %+q, want %+q", all, got, want)
	default:
		compare(t, url, texts[:len(texts)/2])
		compare(t, url, texts[len(texts)/2:])
	}
}

func analyze(t *testing.T, url, text string) []string {
	t.Helper()
	body, err := json.Marshal(map[string]string{"analyzer": "standard", "text": text})
	if err != nil {
		t.Fatal(err)
	}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+"/_analyze", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	var answer struct{ Tokens []struct{ Token string } }
	if err := json.NewDecoder(res.Body).Decode(&answer); err != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("%s: %v", res.Status, err)
	}
	var words []string
	for _, token := range answer.Tokens {
		words = append(words, token.Token)
	}
	return words
}
