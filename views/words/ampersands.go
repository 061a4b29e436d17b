package words

import (
	"regexp"
	"slices"
	"strings"
)

// An ampersand is also stored as the words that people type for it. A token of its own would be rare,
// and so count far more than "and".

// isAmpersand reports whether a text is that sign, with or without spaces.
func isAmpersand(text string) bool {
	text = strings.TrimSpace(text)
	return text == "&" || text == "＆" || text == "&amp;"
}

// conjunctions has the word for an ampersand in the languages other than English.
var conjunctions = map[string]string{
	"arabic": "و", "danish": "og", "dutch": "en", "finnish": "ja", "french": "et", "german": "und", "hungarian": "és",
	"irish": "agus", "italian": "e", "norwegian": "og", "portuguese": "e", "romanian": "și", "russian": "и", "spanish": "y",
	"swedish": "och", "tamil": "மற்றும்", "turkish": "ve",
}

// conjunctions returns the words that stand for an ampersand. Brands have the English one in every language.
func (a Analyzer) conjunctions() []string {
	return strings.Fields("and " + conjunctions[a.language])
}

// ampersand also matches the rest of an HTML entity or of a parameter in a URL, in which the sign is no word.
var ampersand = regexp.MustCompile(`&(#?\w+;|\w+=)?|＆`)

// spelledOut returns the conjunctions for the first n ampersands of a text, or for all if n is negative.
func (a Analyzer) spelledOut(text string, n int) (words []Segment) {
	if !strings.Contains(text, "&") && !strings.Contains(text, "＆") {
		return nil
	}
	for _, at := range ampersand.FindAllStringIndex(text, -1) {
		if n != 0 && isAmpersand(text[at[0]:at[1]]) {
			for _, conjunction := range a.conjunctions() {
				words = append(words, Segment{Text: conjunction, From: at[0], To: at[1]})
			}
			n--
		}
	}
	return words
}

// Wordings returns a text, and the other ways to write its ampersands and conjunctions.
func (a Analyzer) Wordings(text string) []string {
	all := []string{text}
	text = strings.ReplaceAll(strings.ToLower(text), "＆", "&")
	for _, word := range a.conjunctions() {
		all = append(all, strings.ReplaceAll(text, "&", " "+word+" "), strings.ReplaceAll(text, " "+word+" ", " & "))
	}
	return append(all[:1], slices.DeleteFunc(all[1:], func(other string) bool { return other == text })...)
}

// withConjunctions returns the words of a name once for each conjunction, which it inserts before some of them.
func (r *Reader) withConjunctions(words []*Forms, before []int) (names [][]*Forms) {
	if len(before) == 0 || len(words) > nameWordsMax {
		return nil
	}
	for _, conjunction := range r.analyzer.conjunctions() {
		name := slices.Clone(words)
		for _, at := range slices.Backward(before) {
			name = slices.Insert(name, at, r.formsOf(conjunction))
		}
		names = append(names, name)
	}
	return names
}
