package search

import (
	"strings"
	"unicode"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/words"
)

// The companion of a field that the view lists in contains has the trigrams of its folded values, in their order. A text
// contains a value if it has the phrase of the value's trigrams. This needs no limit of length, and no module of the server.

// trigramPadding follows each stored text, so that a trigram begins at each character, and an empty text has one too. The
// results of words.Fold have no capitals.
const trigramPadding = "EEE"

// containsCompanions prepares the store for the operator ~ on some fields.
func (s *Store) containsCompanions(paths []string) (list []companion) {
	s.fields.AllowContains(paths)
	for _, path := range paths {
		list = append(list, companion{path, object{"type": "text", "analyzer": "whitespace", "norms": false}, appendTrigrams})
	}
	return list
}

// withoutSpaces replaces the characters at which the server would split a folded text.
func withoutSpaces(folded string) string {
	const privateUse = 0xf0000
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return 'S'
		case r < ' ' || unicode.IsSpace(r):
			return privateUse + r
		}
		return r
	}, folded)
}

// trigrams returns the trigrams of a text, each with a space after it.
func trigrams(text string) (list []byte) {
	for rest := []rune(text); len(rest) >= 3; rest = rest[1:] {
		list = append(append(list, string(rest[:3])...), ' ')
	}
	return list
}

func appendTrigrams(dst, values []byte) []byte {
	jsonscan.Any(values, "", func(value []byte) bool {
		text := withoutSpaces(words.Fold(string(jsonscan.Text(value))))
		dst = append(row.AppendJSONString(dst, trigrams(text+trigramPadding)), ',')
		return false
	})
	return dst
}

// containsClause returns the query for the operator ~.
func containsClause(f *query.PlannedFilter) object {
	field, value := companionField(f.On.Path), withoutSpaces(f.Values[0])
	if phrase := trigrams(value); phrase != nil {
		return object{"match_phrase": object{field: string(phrase)}}
	}
	return object{"prefix": object{field: value}}
}
