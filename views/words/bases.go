package words

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The base of a word lacks an article, a particle or an ending that the stemmer does not remove reliably. Without a
// dictionary it is a guess. So it is a variant, and never replaces the word.

// bases returns the bases of a word, which is given with its accents.
func (a Analyzer) bases(accented, spelling string) (words []Word) {
	if a.language == "arabic" { // a last ه may be a pronoun, although its spelling is stemmed as ة
		words = append(words, Word{Spelling: spelling, Term: shorten(foldAll(a.stem(fold(accented))))})
	}
	bases := koreanBases(spelling)
	if a.language == "turkish" { // the stemmer reduces "çantada" to "çanta", but "çanta" further
		bases = slices.Concat(bases, turkishBases(accented), []string{a.stem(accented)})
	}
	if article := arabicArticle.FindStringSubmatch(spelling); a.language == "arabic" && article != nil && !hamzaFirst.MatchString(accented) {
		bases = append(bases, article[1])
	}
	for _, base := range bases {
		if base = a.spelling(base); base != "" {
			words = append(words, Word{Spelling: base, Term: a.Term(base)})
		}
	}
	return words
}

var (
	// arabicArticle matches the article, also after "and" and a preposition, and captures the rest.
	arabicArticle = regexp.MustCompile(`^[وف]?(?:[بك]?ال|لل)(..+)`)
	// hamzaFirst matches a word such as ألمانيا, which only seems to have the article once its marks are removed.
	hamzaFirst = regexp.MustCompile(`^[أإآ]`)
)

// turkishEndings capture what precedes the plural and the possessive, which is the usual end of a product's name. They
// ignore the harmony of vowels, because capitals and foreign keyboards do not tell i from ı.
var turkishEndings = []*regexp.Regexp{
	regexp.MustCompile(`^(..+)l[ae]r[ıi]?$`),
	regexp.MustCompile(`^(.+[aeıioöuü])s[ıiuü]$`),
	regexp.MustCompile(`^(.*[aeıioöuü].*[^aeıioöuü]|[aeıioöuü][^aeıioöuü])[ıiuü]$`),
	regexp.MustCompile(`^(.*su)yu$`),
}

// hardConsonants has the last letters of bases that change before a vowel, as in "kitap" and "kitabı".
var hardConsonants = map[rune]string{'b': "p", 'd': "t", 'g': "k", 'ğ': "k"}

// turkishBases returns a word without each of the turkishEndings that it has.
func turkishBases(word string) (bases []string) {
	for _, ending := range turkishEndings {
		found := ending.FindStringSubmatch(word)
		if found == nil {
			continue
		}
		base := found[1]
		bases = append(bases, base)
		last, size := utf8.DecodeLastRuneInString(base)
		if hard, ok := hardConsonants[last]; ok && word[len(base)] != 'l' {
			bases = append(bases, base[:len(base)-size]+hard)
		}
	}
	return bases
}

// koreanParticles matches what can follow a noun: the plural, and then particles or the copula.
var koreanParticles = regexp.MustCompile(`^들?(?:[이가을를]|이?나|이?랑|입니다|이다|이에요|예요|` +
	`(?:에|에서|에게|에게서|한테|께|께서|으?로|으?로서|으?로써|으?로부터|[과와]|하고|부터|까지|보다|처럼|마다|조차|밖에|만)?[은는도만의]?)$`)

// koreanBases returns a word without its particles. They are a single syllable that ends many nouns, as in 포도 and 종이,
// only after two other syllables.
func koreanBases(word string) (bases []string) {
	for at, first := range word {
		if at == 0 || !unicode.Is(unicode.Hangul, first) || !koreanParticles.MatchString(word[at:]) {
			continue
		}
		last, size := utf8.DecodeLastRuneInString(word[:at])
		if (size < at || !slices.Contains(nounEndings, word[at:])) && mayFollow(last, first) {
			bases = append(bases, word[:at])
		}
	}
	return bases
}

var nounEndings = strings.Fields("이 가 과 와 도 만 의 로 나 랑 들 께")

// mayFollow reports whether a particle can begin with a syllable after a character. Most have one form after a vowel, and
// one after a consonant.
func mayFollow(last, first rune) bool {
	const finals, rieul = 28, 8
	switch final := (last - '가') % finals; {
	case last < '가' || last > '힣':
		return true
	case final == 0:
		return !strings.ContainsRune("이을은과으", first)
	default:
		return !strings.ContainsRune("가를는와나랑예", first) && (first != '로' || final == rieul)
	}
}

// halfSpace separates the parts of a Persian word, such as a noun and its plural ending.
const halfSpace = "\u200c"

// halves returns the parts of a word in the Arabic script that has a halfSpace.
func (a Analyzer) halves(written string) (words []Word) {
	if first, _ := utf8.DecodeRuneInString(written); !unicode.Is(unicode.Arabic, first) || !strings.Contains(written, halfSpace) {
		return nil
	}
	for half := range strings.SplitSeq(written, halfSpace) {
		if spelling := a.spelling(half); spelling != "" {
			words = append(words, Word{Spelling: spelling, Term: a.Term(spelling)})
		}
	}
	return words
}
