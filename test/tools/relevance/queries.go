package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// drawsMax is how many products are tried for one query.
const drawsMax = 10_000

// kind is one way to search for a product.
type kind struct {
	name string
	// text returns what is typed for the words of a name, or "" if the name does not suit the kind.
	text    func(g generator, words []string) string
	prefix  bool // the last word is unfinished
	popular bool // products are drawn and ranked by their sales
}

// kinds are the rows of the result. The position of a kind is its seed.
var kinds = []kind{
	{name: "whole name", text: func(_ generator, words []string) string { return strings.Join(words, " ") }},
	{name: "two words", text: generator.twoWords},
	{name: "typo", text: generator.typo},
	{name: "prefix", text: generator.prefix, prefix: true},
	{name: "typo in a prefix", text: generator.prefixTypo, prefix: true},
	{name: "joined words", text: generator.joined},
	{name: "split word", text: generator.split},
	{name: "popular prefix", text: generator.shortPrefix, prefix: true, popular: true},
}

// shopQuery is the search for one product.
type shopQuery struct {
	kind   kind
	text   string
	name   string   // of the product
	wanted []string // the ids of all products with that name
}

// generator derives queries from names.
type generator struct {
	*catalog
	random *rand.Rand
}

// queries returns count queries of each kind, ordered by kind. A lower count gives the first ones of a higher count.
func (c *catalog) queries(count int) (all []shopQuery, err error) {
	for i, k := range kinds {
		g := generator{c, rand.New(rand.NewPCG(1, uint64(i)))}
		for range count {
			q, err := g.query(k)
			if err != nil {
				return nil, err
			}
			all = append(all, q)
		}
	}
	return all, nil
}

func (g generator) query(k kind) (shopQuery, error) {
	for range drawsMax {
		p := draw(g.random, g.products)
		if k.popular {
			p = g.drawSold(g.random)
		}
		name := typedName(p.Name)
		if text := k.text(g, strings.Fields(name)); text != "" {
			return shopQuery{k, text, p.Name, g.named[name]}, nil
		}
	}
	return shopQuery{}, fmt.Errorf("too few names suit the queries of kind %q; use a larger catalogue", k.name)
}

// twoWords returns the two rarest words, in the order of the name.
func (g generator) twoWords(words []string) string {
	first := g.rarest(words, 3, "")
	second := g.rarest(words, 3, first)
	if second == "" {
		return ""
	}
	if slices.Index(words, first) > slices.Index(words, second) {
		first, second = second, first
	}
	return first + " " + second
}

// typo returns the two rarest words, with a mistake in one.
func (g generator) typo(words []string) string {
	two, i := strings.Fields(g.twoWords(words)), g.random.IntN(2)
	if len(two) == 0 || !hasLetters(two[i], 5) {
		return ""
	}
	two[i] = g.mistype(two[i], two[i])
	return strings.Join(two, " ")
}

func (g generator) prefix(words []string) string { return strings.Join(g.beginning(words, 3), " ") }

func (g generator) shortPrefix(words []string) string { return g.prefix(words[:min(2, len(words))]) }

// prefixTypo returns the beginning of a name, with a mistake in the unfinished word.
func (g generator) prefixTypo(words []string) string {
	typed := g.beginning(words, 5)
	if last := len(typed) - 1; last >= 0 {
		typed[last] = g.mistype(typed[last], words[last])
	}
	return strings.Join(typed, " ")
}

// joined returns the rarest two neighbours as one word.
func (g generator) joined(words []string) (text string) {
	lowest := 0
	for i := range len(words) - 1 {
		a, b := words[i], words[i+1]
		if n := g.frequency[a] * g.frequency[b]; hasLetters(a, 3) && hasLetters(b, 3) && (text == "" || n < lowest) {
			text, lowest = a+b, n
		}
	}
	return text
}

// split returns the rarest long word in two parts. It prefers parts that are words of the catalogue.
func (g generator) split(words []string) string {
	word := []rune(g.rarest(words, 6, ""))
	var texts []string
	for i := 3; i <= len(word)-3; i++ {
		a, b := string(word[:i]), string(word[i:])
		if g.frequency[a] > 0 && g.frequency[b] > 0 {
			return a + " " + b
		}
		texts = append(texts, a+" "+b)
	}
	if len(texts) == 0 {
		return ""
	}
	return draw(g.random, texts)
}

// rarest returns the rarest word with at least that many letters, or "".
func (g generator) rarest(words []string, letters int, except string) (found string) {
	for _, word := range words {
		if word != except && hasLetters(word, letters) && (found == "" || g.frequency[word] < g.frequency[found]) {
			found = word
		}
	}
	return found
}

// beginning returns up to three first words. The last one is unfinished, and has at least that many letters.
func (g generator) beginning(words []string, letters int) []string {
	for i := min(3, len(words)) - 1; i >= 0; i-- {
		if hasLetters(words[i], letters+1) {
			word := []rune(words[i])
			return append(slices.Clone(words[:i]), string(word[:letters+g.random.IntN(len(word)-letters)]))
		}
	}
	return nil
}

// mistype makes one mistake at any place of typed, which is word or its beginning. word does not begin with the result.
func (g generator) mistype(typed, word string) string {
	for {
		letters := []rune(typed)
		i, other := g.random.IntN(len(letters)), 'a'+g.random.Int32N(26)
		switch g.random.IntN(4) {
		case 0:
			letters = slices.Delete(letters, i, i+1)
		case 1:
			letters = slices.Insert(letters, i, other)
		case 2:
			letters[i] = other
		default:
			slices.Reverse(letters[i:min(i+2, len(letters))])
		}
		if !strings.HasPrefix(word, string(letters)) {
			return string(letters)
		}
	}
}

// hasLetters reports whether a word consists of at least n letters, and of nothing else.
func hasLetters(word string, n int) bool {
	return utf8.RuneCountInString(word) >= n && strings.TrimFunc(word, unicode.IsLetter) == ""
}
