package words

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// withSigns returns a word with the signs at its end, as in "C++", "F#" and "S9+". It reports false if there are none. A
// single sign before another word, as in "salt+pepper", is punctuation.
func withSigns(text string, word Segment) (Segment, bool) {
	rest := text[word.To:]
	if rest == "" || rest[0] != '+' && rest[0] != '#' {
		return word, false
	}
	after := strings.TrimLeft(rest, rest[:1])
	signs := rest[:len(rest)-len(after)]
	last, _ := utf8.DecodeLastRuneInString(word.Text)
	next, _ := utf8.DecodeRuneInString(after)
	if !isJoinable(last) || len(signs) == 1 && isJoinable(next) {
		return word, false
	}
	return Segment{Text: word.Text + signs, From: word.From, To: word.To + len(signs)}, true
}

// isSignedLetter reports whether the signs make another word of a letter: "C++" and "C#" are not "C". A single plus does
// not, because it is also typed on the way to "C+D".
func isSignedLetter(word string) bool {
	return len(word) > 1 && unicode.IsLetter(rune(word[0])) && (word[1:] == "#" || word[1:] == "++" || word[1:] == "+++")
}
