package words

import (
	_ "embed"
	"strings"
	"sync"
	"unicode"
)

// A spelling also ignores the keyboard on which an Arabic letter or a digit was typed, and whether a
// Chinese character is simplified.

// sameLetters has the letters and separators that keyboards encode differently. -1 removes a character.
var sameLetters = map[rune]rune{
	'ک': 'ك', 'ڪ': 'ك',
	'ی': 'ي', 'ے': 'ي',
	'ہ': 'ه', 'ھ': 'ه', 'ە': 'ه',
	'ۃ': 'ة',
	'ٱ': 'ا',
	'ـ': -1, // tatweel only stretches a word
	'٫': '.', '٬': ',', '،': ',',
}

// unify returns a text with ASCII digits, and with one of the sameLetters for each. No meaning is lost.
func unify(text string) string {
	if isASCII(text) {
		return text
	}
	return strings.Map(func(r rune) rune {
		if same, ok := sameLetters[r]; ok {
			return same
		}
		if !unicode.IsDigit(r) {
			return r
		}
		first := r // Unicode has the digits of each script in a row, and some rows follow each other
		for unicode.IsDigit(first - 1) {
			first--
		}
		return '0' + (r-first)%10
	}, text)
}

//go:embed simplified.txt
var simplifiedTable string

// plainCharacters returns the characters that people also write as another one. Like an accent, the difference can have
// a meaning. An entry for the character itself marks a simplified one that is another word in Japanese.
var plainCharacters = sync.OnceValue(func() map[rune]rune {
	plain := map[rune]rune{'ة': 'ه', 'ى': 'ي'}
	for line := range strings.Lines(simplifiedTable) {
		if characters := []rune(strings.TrimSpace(line)); !strings.HasPrefix(line, "#") {
			for _, other := range characters[1:] {
				plain[other] = characters[0]
			}
		}
	}
	return plain
})

// foldScripts unifies the letters and characters in a result of plainForm.
func foldScripts(text string) string {
	if isASCII(text) {
		return text
	}
	plain := plainCharacters()
	return strings.Map(func(r rune) rune {
		if other, ok := plain[r]; ok {
			return other
		}
		return r
	}, unify(text))
}

// isSharedCharacter reports whether a word is a character such as 机, which is a desk in Japanese and also stands for 機.
func isSharedCharacter(word string) bool {
	characters := []rune(word)
	return len(characters) == 1 && plainCharacters()[characters[0]] == characters[0]
}

// foldAll is fold with the rules of this file.
func foldAll(word string) string { return foldScripts(fold(unify(word))) }
