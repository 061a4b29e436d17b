package e2e

import (
	"math/rand/v2"
	"slices"
	"strings"
	"unicode"
)

// vocabulary has words of many scripts. No keyword of the generated tables contains one of them.
var vocabulary = strings.Fields(`lamp lamps Lampshade shoe GIFT wrap desk x4711 città voilà Åland straße Šibenik dąb Việt
	хлеб Россия рыба ψωμί Ελλάδα մայր გამარჯობა שלום נחמד مرحبا كتاب अनार किताब বাংলা தமிழ் తెలుగు ಕನ್ನಡ മലയാളം සිංහල ኢትዮጵያ
	한국어 사과나무 カタカナ テレビ 你 公 司 机 🍕 🚀`)

var lowerVocabulary = modelWords(strings.Join(vocabulary, " "))

// prose generates a text of these words. A few texts are too long for a keyword, or have thousands of words.
func prose(r *rand.Rand) string {
	n, words := 1+r.IntN(6), vocabulary
	if r.IntN(10) == 0 {
		from := r.IntN(len(vocabulary) - 8)
		n, words = oneOf(r, 200, 600), vocabulary[from:from+8]
	}
	var b strings.Builder
	for range n {
		b.WriteString(oneOf(r, words...) + oneOf(r, " ", " ", " ", ", ", "\n", " - ", "\u00a0", "! "))
	}
	return strings.TrimSpace(b.String())
}

// modelWords splits a text into words in lower case. It is right for the texts that the vocabulary can match.
func modelWords(text string) []string {
	var words []string
	inside := false
	for _, c := range strings.ToLower(text) {
		switch {
		case unicode.Is(unicode.Han, c) || c >= 0x1f300 && c < 0x1fa00:
			words, inside = append(words, string(c)), false
		case !unicode.IsLetter(c) && !unicode.IsDigit(c) && !unicode.IsMark(c):
			inside = false
		case inside:
			words[len(words)-1] += string(c)
		default:
			words, inside = append(words, string(c)), true
		}
	}
	return words
}

// searchedValue is one value that q searches.
type searchedValue struct {
	words   []string
	keyword string // the whole value, if it is matched as one word; then words is empty
}

// textQuery is a value of q, and its meaning.
type textQuery struct {
	text    string
	matches func([]searchedValue) bool
}

// newTextQuery generates a query with up to depth levels of groups. texts are the words of some values in the view.
func newTextQuery(r *rand.Rand, texts [][]string, depth int) textQuery {
	if depth == 0 || r.IntN(3) == 0 {
		return newTerm(r, texts)
	}
	a, b := newTextQuery(r, texts, depth-1), newTextQuery(r, texts, depth-1)
	switch r.IntN(3) {
	case 0:
		return textQuery{"(" + a.text + " | " + b.text + ")", func(v []searchedValue) bool { return a.matches(v) || b.matches(v) }}
	case 1:
		return textQuery{"(" + a.text + " -" + b.text + ")", func(v []searchedValue) bool { return a.matches(v) && !b.matches(v) }}
	}
	return textQuery{"(" + a.text + oneOf(r, " ", " +", "  ") + b.text + ")", func(v []searchedValue) bool { return a.matches(v) && b.matches(v) }}
}

// newTerm generates a word, a prefix or a phrase.
func newTerm(r *rand.Rand, texts [][]string) textQuery {
	in := func(text string, matches func(searchedValue) bool) textQuery {
		return textQuery{text, func(values []searchedValue) bool { return slices.ContainsFunc(values, matches) }}
	}
	word := oneOf(r, vocabulary...)
	if r.IntN(8) == 0 {
		word = oneOf(r, "zulu", "Zulu", "bravo")
	}
	switch letters := []rune(word); r.IntN(4) {
	case 0:
		prefix := string(letters[:min(len(letters), 4)])
		return in(prefix+"*", func(v searchedValue) bool {
			return strings.HasPrefix(v.keyword, prefix) ||
				slices.ContainsFunc(v.words, func(w string) bool { return strings.HasPrefix(w, strings.ToLower(prefix)) })
		})
	case 1:
		phrase := []string{strings.ToLower(word), strings.ToLower(oneOf(r, vocabulary...))}
		if len(texts) > 0 && r.IntN(4) > 0 {
			words := oneOf(r, texts...)
			from := r.IntN(len(words) - 1)
			phrase = words[from:min(len(words), from+2+r.IntN(2))]
		}
		return in(`"`+strings.Join(phrase, " ")+`"`, func(v searchedValue) bool {
			for i := 0; i+len(phrase) <= len(v.words); i++ {
				if slices.Equal(v.words[i:i+len(phrase)], phrase) {
					return true
				}
			}
			return false
		})
	}
	return in(word, func(v searchedValue) bool {
		return v.keyword == word || slices.Contains(v.words, strings.ToLower(word))
	})
}

// typedText generates what a person may type into a search box: words and operators in any order. The evaluator does not
// know what it means, but the engines must agree.
func typedText(r *rand.Rand) string {
	var b strings.Builder
	for range 1 + r.IntN(6) {
		b.WriteString(oneOf(r, "", "", "", "-", "--", "+", "(", `"`, "| ", "* ", "- ", `\`))
		b.WriteString(oneOf(r, vocabulary...))
		b.WriteString(oneOf(r, " ", " ", " ", " | ", "|", ") ", `" `, "* ", "+", ", ", "? "))
	}
	return b.String()
}
