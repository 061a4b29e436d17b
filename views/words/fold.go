package words

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// plainLetters has the letters that Unicode does not decompose, or that need no mark to be understood, and the forms of
// the apostrophe.
var plainLetters = map[rune]string{
	'ß': "ss", 'æ': "ae", 'œ': "oe", 'ø': "o", 'ł': "l", 'đ': "d", 'ð': "d", 'þ': "th", 'ħ': "h", 'ŧ': "t", 'ı': "i",
	'ŋ': "n", 'ĸ': "k", 'ə': "e", 'ς': "σ", 'ё': "е", '’': "'", '‘': "'", 'ʼ': "'", 'ʻ': "",
}

// fold returns a word in lower case without accents, ligatures, wide forms and invisible characters. Only Latin,
// Greek, Arabic and Hebrew letters lose their marks: й is not и, and が is not か.
func fold(word string) string {
	if isASCII(word) {
		return word
	}
	if first, _ := utf8.DecodeRuneInString(word); strings.ContainsRune("®™©", first) { // pasted with a brand
		return ""
	}
	return strings.TrimLeft(plainForm(word, isInvisible), SpellingMark+WeightMark)
}

// plainForm returns a text in lower case, without accents and without the dropped characters.
func plainForm(text string, dropped func(rune) bool) string {
	var kept strings.Builder
	losesMarks := false
	for _, r := range norm.NFKD.String(text) {
		switch {
		case dropped(r):
		case unicode.Is(unicode.Mn, r):
			if !losesMarks {
				kept.WriteRune(r)
			}
		default:
			losesMarks = unicode.In(r, unicode.Latin, unicode.Greek, unicode.Arabic, unicode.Hebrew)
			kept.WriteRune(unicode.ToLower(r))
		}
	}
	var plain strings.Builder
	for _, r := range norm.NFC.String(kept.String()) {
		if letters, ok := plainLetters[r]; ok {
			plain.WriteString(letters)
		} else {
			plain.WriteRune(r)
		}
	}
	return plain.String()
}

func isInvisible(r rune) bool {
	return unicode.In(r, unicode.Cf, unicode.Z, unicode.Variation_Selector)
}

func isASCII(word string) bool {
	for i := range len(word) {
		if word[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// spellingBytesMax leaves room for marks in the 255 characters after which Elasticsearch would split a token.
const spellingBytesMax = 240

// shorten cuts a spelling at a character.
func shorten(spelling string) string {
	if len(spelling) <= spellingBytesMax {
		return spelling
	}
	return strings.ToValidUTF8(spelling[:spellingBytesMax], "")
}
