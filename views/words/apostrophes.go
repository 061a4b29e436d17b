package words

import (
	"regexp"
	"strings"
)

const apostrophes = "'’‘ʼ"

// withoutApostrophes returns a word such as "l'oréal" as "loreal". It returns "" if that has the term of the word.
func (a Analyzer) withoutApostrophes(word string) string {
	if strings.IndexByte(word, '\'') < 0 && (isASCII(word) || !strings.ContainsAny(word, apostrophes)) {
		return ""
	}
	closed := strings.ReplaceAll(fold(word), "'", "")
	if a.Term(closed) == a.Term(a.spelling(word)) {
		return ""
	}
	return closed
}

// nameWithApostrophe matches "L'Oréal" and "Levi's". Only such words are stored without their apostrophes, or "dune"
// would find "d'une", and "well" "we'll".
var nameWithApostrophe = regexp.MustCompile(`[` + apostrophes + `](\p{Lu}|s$)`)
