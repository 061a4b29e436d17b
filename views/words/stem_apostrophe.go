package words

import (
	"slices"
	"strings"
)

// elisions are the short words that lose their vowel and join the next word with an apostrophe.
var elisions = map[string][]string{
	"french":  strings.Fields("c d j l m n s t qu jusqu lorsqu puisqu quoiqu"),
	"irish":   strings.Fields("b d m"),
	"italian": strings.Fields("c d l m n s t v un gl all coll dall dell nell sull quell quest agl dagl degl negl sugl"),
}

var plainApostrophes = strings.NewReplacer("’", "'", "‘", "'", "ʼ", "'", "＇", "'")

// TrimApostrophes removes what an apostrophe attaches to a word: the article of "l'école", the ending of "company’s",
// and the suffix of the Turkish "ankara'da". Apostrophes that remain become plain ones. The word must be in lower case.
// In the language "", words stay as they are.
func TrimApostrophes(language, word string) string {
	if language == "" || !strings.ContainsAny(word, "'’‘ʼ＇") {
		return word
	}
	word = plainApostrophes.Replace(word)
	for {
		before, after, _ := strings.Cut(word, "'")
		if language == "turkish" && before != "" {
			return before
		}
		if after == "" || !slices.Contains(elisions[language], before) {
			break
		}
		word = after
	}
	if base := strings.TrimSuffix(word, "'s"); base != "" {
		return base
	}
	return word
}
