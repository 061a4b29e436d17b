package typed

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/lanternist/lanternist/views/match"
)

// Lengths of words, in letters.
const (
	// TypoLettersMin is the length of the shortest typo.
	TypoLettersMin    = 4
	oneMistakeLetters = 5
	// TwoMistakesLetters is the length from which a word may have two mistakes.
	TwoMistakesLetters = 9
	lettersMax         = 40 // of a word that is corrected
)

// Typo is a spelling that may be mistyped.
type Typo struct {
	Spelling string
	Mistakes int // how many it may have
	// Incomplete reports that it may also stand for the beginning of a word. The letters before TwoMistakesLetters then
	// have at most one mistake.
	Incomplete bool
	// AnyFirst reports that the first letter may be wrong, if that is the only mistake.
	AnyFirst bool
	// Beginnings has all texts that the meant word can begin with, so that an index can find it.
	Beginnings []string

	lacksLetter bool // the mistake must be a missing letter
}

// typoOf reports false for a word in which no letter is corrected. Short words and first letters have many corrections.
// They are tried only among keywords that find nothing else.
func typoOf(w word, d Doubt, keywords bool, mistakesMax int) (Typo, bool) {
	letters, bold := []rune(w.Spelling), keywords && d.Least <= 1
	if len(letters) < TypoLettersMin || len(letters) < oneMistakeLetters && !bold || len(letters) > lettersMax ||
		slices.ContainsFunc(letters, unicode.IsDigit) {
		return Typo{}, false
	}
	t := Typo{Spelling: w.Spelling, Mistakes: 1, Incomplete: w.incomplete, Beginnings: []string{string(letters[:1])}}
	t.lacksLetter = len(letters) < oneMistakeLetters && d.isKnown()
	if len(letters) >= TwoMistakesLetters && !d.isKnown() {
		t.Mistakes = mistakesMax
	}
	alphabet := alphabetOf(letters[0])
	if !keywords || alphabet == "" {
		return t, true
	}
	if t.Mistakes == 1 { // either the first three letters are right, or all others
		t.Beginnings = slices.Concat([]string{string(letters[:3])}, edits(letters, 1, alphabet), edits(letters, 2, alphabet))
	}
	if t.AnyFirst = bold; bold {
		for _, other := range edits(letters, 0, alphabet) {
			if max(len(letters), utf8.RuneCountInString(other)) >= oneMistakeLetters {
				t.Beginnings = append(t.Beginnings, other)
			}
		}
	}
	return t, true
}

// alphabets has the letters of spellings in the Latin, Greek and Cyrillic scripts.
var alphabets = []string{"abcdefghijklmnopqrstuvwxyz'", "αβγδεζηθικλμνξοπρστυφχψω", "абвгдежзийклмнопрстуфхцчшщъыьэюяіїєґўђјљњћџ'"}

// alphabetOf returns the alphabet that has a letter, or "".
func alphabetOf(letter rune) string {
	for _, alphabet := range alphabets {
		if strings.ContainsRune(alphabet, letter) {
			return alphabet
		}
	}
	return ""
}

// edits returns the words that differ by a mistake at one letter, which is not the last.
func edits(letters []rune, at int, alphabet string) []string {
	before, letter, after := string(letters[:at]), string(letters[at]), string(letters[at+1:])
	list := []string{before + after, before + string(letters[at+1]) + letter + string(letters[at+2:])}
	for _, other := range alphabet {
		list = append(list, before+string(other)+after, before+string(other)+letter+after)
	}
	return list
}

// Right returns the beginning that has no mistake: the first letter, or "" with AnyFirst.
func (t Typo) Right() string {
	if t.AnyFirst {
		return ""
	}
	return firstLetter(t.Spelling)
}

func firstLetter(spelling string) string {
	_, size := utf8.DecodeRuneInString(spelling)
	return spelling[:size]
}

// IsNear reports whether a spelling is within the mistakes of the typo. Not each of these is a correction.
func (t Typo) IsNear(spelling string) bool {
	switch {
	case !strings.HasPrefix(spelling, t.Right()):
		return false
	case t.Incomplete:
		return nearestBeginning(t.Spelling, spelling).mistakes <= t.Mistakes
	}
	return match.Mistakes(t.Spelling, spelling) <= t.Mistakes
}

// correctionTo returns the correction that finds a spelling. It reports false if the typo is too far from it.
func (t Typo) correctionTo(spelling string) (correction, bool) {
	begins := func(beginning string) bool { return strings.HasPrefix(spelling, beginning) }
	if !slices.ContainsFunc(t.Beginnings, begins) || strings.ContainsFunc(spelling, unicode.IsDigit) {
		return correction{}, false
	}
	best := correctionOf(t.Spelling, spelling)
	if letters := []rune(t.Spelling); t.Incomplete {
		if early := string(letters[:min(len(letters), TwoMistakesLetters-1)]); nearestBeginning(early, spelling).mistakes <= 1 {
			best = nearestBeginning(t.Spelling, spelling)
		}
	}
	if t.lacksLetter && utf8.RuneCountInString(best.spellings[0]) < oneMistakeLetters {
		return correction{}, false
	}
	return best, best.mistakes == 1 || best.mistakes == t.Mistakes && begins(firstLetter(t.Spelling))
}

// nearestBeginning returns the correction to a spelling, or to a beginning of it that is nearer.
func nearestBeginning(typed, spelling string) correction {
	best, letters, length := correctionOf(typed, spelling), []rune(spelling), utf8.RuneCountInString(typed)
	for n := length - 2; n <= length+2 && n < len(letters); n++ {
		if c := correctionOf(typed, string(letters[:n])); c.compareDistance(best) < 0 {
			best, best.partial = c, true
		}
	}
	return best
}

func correctionOf(typed, meant string) correction {
	c := correction{spellings: []string{meant}, mistakes: match.Mistakes(typed, meant)}
	if firstLetter(typed) != firstLetter(meant) {
		c.oddness++
	}
	unused := []rune(meant)
	for _, letter := range slices.Compact([]rune(typed)) {
		if at := slices.Index(unused, letter); at >= 0 {
			unused = slices.Delete(unused, at, at+1)
		} else {
			c.oddness++
		}
	}
	return c
}

// splits returns the corrections that put a space into a word. They never divide a number.
func splits(w word) (list []correction) {
	letters := []rune(w.Spelling)
	if len(letters) < TypoLettersMin || len(letters) > lettersMax {
		return nil
	}
	for at := 1; at < len(letters); at++ {
		if !unicode.IsLetter(letters[at-1]) && !unicode.IsLetter(letters[at]) {
			continue
		}
		c, rest := correction{spellings: []string{string(letters[:at]), string(letters[at:])}, mistakes: 1}, len(letters)-at
		if at == 1 || rest == 1 {
			c.oddness++
		}
		if list = append(list, c); w.incomplete && at >= 3 && rest >= 2 {
			c.partial, c.oddness = true, 1 // no phrase ends in a prefix, so the two words may be far apart
			list = append(list, c)
		}
	}
	return list
}
