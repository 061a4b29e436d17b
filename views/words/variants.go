package words

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Variants has the tokens that keep what the spelling of a word loses.
type Variants struct {
	// Same has the words that stand for the word: with the stem that its accents lead to, and with "ue" for "ü".
	Same []Word
	// Bases has those of Same that lack an article, a particle or an ending. Their synonyms count too.
	Bases []Word
	// Halves has the parts of a Persian word. They find the word, but it does not find them.
	Halves []Word
	// Accented has terms with the accents of the word. They rank "Sång" before "Säng".
	Accented []string
	// Keys is the spelling of a Korean word as it is typed, or "".
	Keys string
}

// digraphs has the letters that people write as two if their keyboard lacks them.
var digraphs = map[string]*strings.Replacer{
	"danish":    strings.NewReplacer("å", "aa", "ø", "oe"),
	"german":    strings.NewReplacer("ä", "ae", "ö", "oe", "ü", "ue"),
	"norwegian": strings.NewReplacer("å", "aa", "ø", "oe"),
}

// Variants returns the variants of a word, which is given as it is written.
func (a Analyzer) Variants(written string) (v Variants) {
	if isASCII(written) && a.language != "turkish" || IsUnspaced(written) {
		return v
	}
	written = strings.ToLower(written)
	spelling, accented := a.spelling(written), unify(shorten(TrimApostrophes(a.language, keepAccents(written))))
	if v.Keys = keystrokes(spelling); spelling == "" || accented == "" {
		return v
	}
	if a.hasAccents(accented) || a.restoresTehMarbuta() {
		a.addAccents(&v, accented, spelling)
	}
	if isSharedCharacter(accented) {
		v.Accented = append(v.Accented, accented+"'") // the character alone is also the term of its traditional forms
	}
	for _, base := range a.bases(accented, spelling) {
		isKnown := base.Term == a.Term(spelling) && strings.HasPrefix(spelling, base.Spelling)
		if base.Term != "" && !isKnown && !slices.Contains(v.Same, base) {
			v.Same, v.Bases = append(v.Same, base), append(v.Bases, base)
		}
	}
	v.Halves = a.halves(written)
	return v
}

// addAccents adds the variants that follow from the accents of a word.
func (a Analyzer) addAccents(v *Variants, accented, spelling string) {
	root := a.stemOf(accented)
	if term := shorten(foldAll(root)); term != a.Term(spelling) && term != "" {
		v.Same = append(v.Same, Word{Spelling: spelling, Term: term})
	}
	if letters := digraphs[a.language]; letters != nil {
		if other := a.spelling(letters.Replace(accented)); other != spelling && other != "" {
			v.Same = append(v.Same, Word{Spelling: other, Term: a.Term(other)})
		}
	}
	if a.hasAccents(root) {
		v.Accented = append(v.Accented, root)
	}
	if a.hasAccents(strings.TrimPrefix(accented, root)) { // "pâté" has the stem of "pâte"
		v.Accented = append(v.Accented, accented)
	}
}

// Words returns all variants of the word with a spelling, as they are stored.
func (v Variants) Words(spelling string) []Word {
	words := slices.Concat(v.Same, v.Halves)
	for _, term := range v.Accented {
		words = append(words, Word{Spelling: spelling, Term: term})
	}
	if v.Keys != "" {
		words = append(words, Word{Spelling: v.Keys, Term: v.Keys})
	}
	return words
}

// The French stemmer of Postgres is newer than ours. It reads a diaeresis as a consonant before its vowel.
var (
	openDiaeresis  = strings.NewReplacer("ë", "He", "ï", "Hi")
	closeDiaeresis = strings.NewReplacer("He", "ë", "Hi", "ï", "H", "")
)

// stemOf returns the stem of a word with its accents.
func (a Analyzer) stemOf(word string) string {
	switch {
	case a.stem == nil:
		return word
	case a.language == "french":
		return closeDiaeresis.Replace(a.stem(openDiaeresis.Replace(word)))
	}
	return a.stem(word)
}

// keepAccents is like fold, but keeps the marks and the special letters.
func keepAccents(word string) string {
	return strings.TrimLeft(strings.Map(func(r rune) rune {
		switch {
		case isInvisible(r):
			return -1
		case plainLetters[r] == "'":
			return '\''
		case r == 'ș': // the Romanian stemmer knows these two only with a cedilla
			return 'ş'
		case r == 'ț':
			return 'ţ'
		case r == 'ς':
			return 'σ'
		}
		return r
	}, strings.ToLower(norm.NFKC.String(word))), SpellingMark+WeightMark)
}

func (a Analyzer) hasAccents(word string) bool { return foldAll(word) != word }
