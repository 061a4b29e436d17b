package sqlvalue

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Postgres changes a tsvector that exceeds these limits.
const (
	positionMax  = 16383
	positionsMax = 256
)

var (
	// lexemeLiteral has a word in quotes, or one without, and its positions.
	lexemeLiteral = regexp.MustCompile(`(?s)^(?:'((?:[^'\\]|''|\\.)+)'|([^\s\v\x85\p{Z}'\\:]+))(?::(\d+[A-Da-d]?(?:,\d+[A-Da-d]?)*))?(?:\s+|$)`)
	lexemeEscape  = regexp.MustCompile(`(?s)'(')|\\(.)`)
	lexemeEscaper = strings.NewReplacer(`'`, `''`, `\`, `\\`)
)

// readTSVector sorts the words and their positions, and removes repeated ones. A position keeps its highest weight.
func readTSVector(literal string) (string, bool) {
	words := map[string]map[int]string{} // the weight of each position
	for literal != "" {
		m := lexemeLiteral.FindStringSubmatch(literal)
		if m == nil {
			return "", false
		}
		word := lexemeEscape.ReplaceAllString(m[1], "$1$2") + m[2]
		if words[word] == nil {
			words[word] = map[int]string{}
		}
		if !addPositions(words[word], m[3]) {
			return "", false
		}
		literal = literal[len(m[0]):]
	}
	var texts []string
	for _, word := range slices.Sorted(maps.Keys(words)) {
		text, separator := "'"+lexemeEscaper.Replace(word)+"'", ":"
		for _, at := range slices.Sorted(maps.Keys(words[word])) {
			text, separator = text+separator+strconv.Itoa(at)+strings.TrimSuffix(words[word][at], "D"), ","
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, " "), true
}

// addPositions enters a list such as "1,7A".
func addPositions(weights map[int]string, list string) bool {
	for position := range strings.FieldsFuncSeq(strings.ToUpper(list), func(r rune) bool { return r == ',' }) {
		digits := strings.TrimRight(position, "ABCD")
		at, err := strconv.Atoi(digits)
		if err != nil || at < 1 || at > positionMax {
			return false
		}
		weight := (position + "D")[len(digits):][:1]
		if other, repeated := weights[at]; repeated {
			weight = min(weight, other)
		}
		weights[at] = weight
	}
	return len(weights) <= positionsMax
}
