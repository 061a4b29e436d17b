package words

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// A Korean keyboard changes the last syllable with each key: it shows 부, 붓 and 부사 on the way to 부산. Only the keys
// are a prefix of each other.

// The keys of the letters in a decomposed syllable, in the order of Unicode.
var (
	initialKeys = strings.Fields("ㄱ ㄲ ㄴ ㄷ ㄸ ㄹ ㅁ ㅂ ㅃ ㅅ ㅆ ㅇ ㅈ ㅉ ㅊ ㅋ ㅌ ㅍ ㅎ")
	vowelKeys   = strings.Fields("ㅏ ㅐ ㅑ ㅒ ㅓ ㅔ ㅕ ㅖ ㅗ ㅗㅏ ㅗㅐ ㅗㅣ ㅛ ㅜ ㅜㅓ ㅜㅔ ㅜㅣ ㅠ ㅡ ㅡㅣ ㅣ")
	finalKeys   = strings.Fields("ㄱ ㄲ ㄱㅅ ㄴ ㄴㅈ ㄴㅎ ㄷ ㄹ ㄹㄱ ㄹㅁ ㄹㅂ ㄹㅅ ㄹㅌ ㄹㅍ ㄹㅎ ㅁ ㅂ ㅂㅅ ㅅ ㅆ ㅇ ㅈ ㅊ ㅋ ㅌ ㅍ ㅎ")
)

// keystrokes returns a spelling with the keys in place of its Korean syllables, or "" if it has none.
func keystrokes(spelling string) string {
	if !strings.ContainsFunc(spelling, func(r rune) bool { return unicode.Is(unicode.Hangul, r) }) {
		return ""
	}
	var keys strings.Builder
	for _, r := range norm.NFD.String(spelling) {
		switch {
		case r >= 0x1100 && r <= 0x1112:
			keys.WriteString(initialKeys[r-0x1100])
		case r >= 0x1161 && r <= 0x1175:
			keys.WriteString(vowelKeys[r-0x1161])
		case r >= 0x11a8 && r <= 0x11c2:
			keys.WriteString(finalKeys[r-0x11a8])
		default:
			keys.WriteRune(r)
		}
	}
	return shorten(keys.String())
}
