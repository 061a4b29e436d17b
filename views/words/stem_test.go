package words

import (
	"math/rand/v2"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestStems(t *testing.T) {
	for language, words := range map[string][2]string{
		"english": {"shoes", "shoe"},
		"german":  {"häuser", "haus"},
		"french":  {"continuellement", "continuel"},
		"russian": {"книги", "книг"},
		"turkish": {"evler", "ev"},
	} {
		stem, ok := Stemmer(language)
		if !ok {
			t.Fatalf("no language %s", language)
		}
		if got := stem(words[0]); got != words[1] {
			t.Errorf("%s: the stem of %s is %s, want %s", language, words[0], got, words[1])
		}
	}
	if stem, ok := Stemmer(""); stem != nil || !ok {
		t.Error("words without a language are stemmed")
	}
	if _, ok := Stemmer("klingon"); ok {
		t.Error("an unknown language is accepted")
	}
}

// Documents and queries contain words of all languages. No algorithm may fail on a word, or remove all of it.
func TestStemsOfAnyWord(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	alphabets := [][]rune{[]rune("abcdeilmnrsty'"), []rune("äöüßéèçñåøőűığşțăêîô"), []rune("абвгдеийклмнорстуыьюя"), []rune("ابةتجدرسعفقلمنهويىأـ"), []rune("அஆஇகஙசடதநபமயரலவழளறனாிீுூெேைொோ்"), []rune("日本語😀\x00\ufffd")}
	for _, language := range Languages() {
		stem, _ := Stemmer(language)
		for range 3000 {
			letters := alphabets[random.IntN(len(alphabets))]
			word := make([]rune, 1+random.IntN(12))
			for i := range word {
				word[i] = letters[random.IntN(len(letters))]
			}
			if stem(string(word)) == "" {
				t.Errorf("%s: %q has no stem", language, string(word))
			}
		}
		stem("\xff\xfeing") // a query may have any bytes
	}
}
