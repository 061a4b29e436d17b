package words

import (
	"iter"
	"unicode"
	"unicode/utf8"
)

// People type "Wi-Fi" also as "wifi". So a compound, which is a few words with connectors between them, also has a
// joined form.

// connectors has the text that stands for each connector in a joined form.
var connectors = map[string]string{
	"-": "", "‐": "", "‑": "", "–": "", ".": "", "_": "", "/": "", "&": "", "×": "x", "´": "'", "`": "'",
}

// compoundWordsMax keeps paths and UUIDs from being joined.
const compoundWordsMax = 4

// compound is the compound that ends with the last word of a text so far.
type compound struct {
	Segment
	words int
}

// add enters the next word of a text. It reports true if a compound has ended before the word.
func (c *compound) add(text string, word Segment) (ended Segment, ok bool) {
	if c.words > 0 && c.To < word.From && text[c.To] != ' ' {
		if between, is := connectors[text[c.To:word.From]]; is && joinable(c.Text, word.Text, between) {
			if c.words++; c.words <= compoundWordsMax {
				c.Text += between + word.Text
			} else {
				c.Text = word.Text
			}
			c.To = word.To
			return ended, false
		}
	}
	ended, ok = c.end()
	*c = compound{word, 1}
	return ended, ok
}

// end returns the joined form, if the last words have one.
func (c *compound) end() (Segment, bool) {
	return c.Segment, c.words > 1 && c.words <= compoundWordsMax
}

// joinable reports false for two numbers that would become another one, as in "3-4". After letters, as in "RS-25-48", they
// are parts of a name.
func joinable(left, right, between string) bool {
	last, _ := utf8.DecodeLastRuneInString(left)
	first, _ := utf8.DecodeRuneInString(right)
	begin, _ := utf8.DecodeRuneInString(left)
	numbers := between == "" && unicode.IsDigit(begin) && unicode.IsDigit(last) && unicode.IsDigit(first)
	return isJoinable(last) && isJoinable(first) && !numbers
}

func isJoinable(r rune) bool {
	return unicode.IsDigit(r) || unicode.In(r, unicode.Latin, unicode.Greek, unicode.Cyrillic, unicode.Inherited)
}

// joiner finds the joined forms of a text.
type joiner struct {
	analyzer Analyzer
	text     string
	stored   bool // the forms are for an index
	compound compound
	serial   serial
	forms    []Segment
}

// add enters the next word of the text.
func (j *joiner) add(word Segment) {
	j.keep(j.compound.add(j.text, word))
	j.keep(j.serial.add(j.text, word))
	j.keep(withSigns(j.text, word))
	form := word
	if form.Text = ungrouped(word.Text); form.Text != "" {
		j.keep(form, true)
	}
	if form.Text = j.analyzer.withoutApostrophes(word.Text); form.Text != "" {
		j.keep(form, !j.stored || nameWithApostrophe.MatchString(j.text[word.From:word.To]))
	}
}

func (j *joiner) keep(form Segment, ok bool) {
	if ok {
		j.forms = append(j.forms, form)
	}
}

// end returns the forms after the last word.
func (j *joiner) end() []Segment {
	j.keep(j.compound.end())
	j.keep(j.serial.end())
	if j.stored { // Reader.add enters the conjunctions
		return j.forms
	}
	return append(j.forms, j.analyzer.spelledOut(j.text, -1)...)
}

// Joined returns the joined forms of a text: its compounds, long numbers and names without their punctuation, its
// words with their signs, and the words for its ampersands.
func (a Analyzer) Joined(text string) iter.Seq[Word] {
	return func(yield func(Word) bool) {
		j := joiner{analyzer: a, text: text}
		for word := range a.split(text) {
			j.add(word)
		}
		for _, form := range j.end() {
			if !a.visit(form, yield) {
				return
			}
		}
	}
}
