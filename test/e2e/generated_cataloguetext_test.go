package e2e

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// typedWord is a word or phrase of the catalogue as a visitor types it.
type typedWord struct {
	text      string
	condition string // in SQL
	feature   string // one of catalogueFeatures, or ""
}

func (w typedWord) isCorrected() bool {
	return w.feature == "typo" || w.feature == "typo in a prefix" || w.feature == "joined words"
}

// addText adds text, prefix, in and boost. The text has at most five words, so it is not read as a sentence.
func (c *generatedCatalogue) addText(q *catalogueSearch) {
	r, p := c.world.random, q.parameters
	prefix, searched, text := r.IntN(3) == 0, "", ""
	if r.IntN(4) == 0 {
		p.Set("in", "name")
		searched, q.features = "[1:2]", append(q.features, "in")
	}
	used := map[string]bool{} // a repeated word would count once
	for left, words := oneOf(r, 1, 1, 2, 2, 3, 4), 0; left > 0; {
		w, generate := oneOf(r, catalogueWords...), c.wholeWord
		if prefix && left == 1 {
			generate = c.beginning
		}
		typed := generate(w, searched)
		n := len(strings.Fields(typed.text))
		if words+n+left-1 > 5 || used[c.meaning(w)] {
			continue
		}
		left, words, used[c.meaning(w)] = left-1, words+n, true
		text += oneOf(r, " ", " ", ", ", " -", " | ", ` "`) + typed.text // none of these is an operator
		q.words, q.features = append(q.words, typed), append(q.features, typed.feature)
		if n > 1 && w.group == "" { // only the phrase of a synonym counts as one word
			q.words = append(q.words, typed)
		}
	}
	p.Set("text", strings.TrimSpace(text))
	p.Set("prefix", strconv.FormatBool(prefix))
	p.Set("boost", oneOf(r, "", "price", "_none"))
}

// wholeWord types a word, often with a mistake. searched is the subscript of the words in the searched fields.
func (c *generatedCatalogue) wholeWord(w catalogueWord, searched string) typedWord {
	r, has := c.world.random, c.has(w, searched)
	switch {
	case r.IntN(12) == 0:
		return typedWord{"qqqqq", "false", ""}
	case r.IntN(2) == 0 || len(w.spelling) <= 5 || w.group != "":
		return typedWord{oneOf(r, w.written, w.spelling, strings.ToUpper(w.spelling)), has, ""}
	case strings.Contains(w.spelling, " "):
		return typedWord{strings.ReplaceAll(w.spelling, " ", ""), has, "joined words"}
	case w.spelling == "bookshelf" || w.spelling == "wardrobe":
		return typedWord{w.spelling[:4] + " " + w.spelling[4:], has, "split word"}
	}
	return typedWord{misspell(r, w.spelling), has, "typo"}
}

// beginning is wholeWord for the last word of a text with prefix.
func (c *generatedCatalogue) beginning(w catalogueWord, searched string) typedWord {
	r := c.world.random
	word, _, _ := strings.Cut(w.spelling, " ")
	typed := word[:2+r.IntN(len(word)-1)]
	condition := fmt.Sprintf("EXISTS (SELECT FROM unnest(spellings%s) s WHERE s LIKE '%s%%')", searched, typed)
	if len(typed) > 5 && len(typed) < len(word)-1 {
		return typedWord{misspell(r, typed), condition, "typo in a prefix"}
	}
	found := func(w catalogueWord) bool {
		return w.spelling == typed || w.group == "sofa" && len(typed) >= 3 && strings.HasPrefix(w.spelling, typed)
	}
	if at := slices.IndexFunc(catalogueWords, found); at >= 0 {
		condition = "(" + condition + " OR " + c.has(catalogueWords[at], searched) + ")"
	}
	return typedWord{typed, condition, "prefix"}
}

func (c *generatedCatalogue) has(w catalogueWord, searched string) string {
	return "'" + c.meaning(w) + "' = ANY(meanings" + searched + ")"
}

// misspell replaces, adds, drops or swaps a letter after the first. A long word also gets a second mistake.
func misspell(r *rand.Rand, word string) string {
	if len(word) > 9 {
		word = word[:6] + "q" + word[7:]
	}
	rest := oneOf(r, "q"+word[2:], "q"+word[1:], word[2:], word[2:3]+word[1:2]+word[3:])
	if rest == word[1:] { // two equal letters were swapped
		rest = rest[1:]
	}
	return word[:1] + rest
}

// reading returns the condition of a text, and its value of matched. Filters have no effect on either. If no product
// has all words, it needs all known ones, or else all but one of these, or else any.
func (c *generatedCatalogue) reading(words []typedWord) (condition, matched string) {
	if words == nil {
		return "true", ""
	}
	sum, known := "0", 0
	for _, w := range words {
		if w.condition != "false" {
			sum, known = sum+" + ("+w.condition+")::int", known+1
		}
	}
	switch most := catalogueColumn[int](c, "max("+sum+")", "true")[0]; {
	case most == 0 || most == len(words):
		return fmt.Sprint(sum, " = ", len(words)), "all"
	case most >= known-1:
		return fmt.Sprint(sum, " = ", most), "some"
	}
	return sum + " > 0", "some"
}

// compareCorrected checks that the first page corrects exactly those mistakes whose word one of its hits has.
func (c *generatedCatalogue) compareCorrected(q *catalogueSearch, got *searchResult) error {
	size, err := strconv.Atoi(q.parameters.Get("size"))
	check(c.world.t, err)
	onPage, wanted := fmt.Sprintf("id = ANY('{%s}') AND ", strings.Join(got.ids()[:min(size, len(got.Documents))], ",")), false
	for _, w := range q.words {
		if !w.isCorrected() {
			continue
		}
		shown := len(catalogueColumn[int](c, "id", onPage+w.condition)) > 0
		if wanted = wanted || shown; got.Corrected != "" && shown == strings.Contains(got.Corrected, w.text) {
			return fmt.Errorf("corrected is %q, and a hit has the correction of %q: %t", got.Corrected, w.text, shown)
		}
	}
	if wanted != (got.Corrected != "") {
		return fmt.Errorf("corrected is %q, and a hit has a correction: %t", got.Corrected, wanted)
	}
	return nil
}
