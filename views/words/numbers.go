package words

import (
	"regexp"
	"strings"
)

const digits = "0123456789"

// Lengths of a number such as an ISBN or a telephone number. A shorter one would be taken for another: "3-4" is not 34.
const (
	serialDigitsMin = 7
	serialDigitsMax = 20
)

// serial is the number with connectors that ends with the last word of a text so far.
type serial struct {
	Segment
	groups int
}

// add enters the next word of a text. It reports true if a number has ended before the word.
func (s *serial) add(text string, word Segment) (ended Segment, ok bool) {
	isNumber := strings.TrimLeft(word.Text, digits) == ""
	if s.groups > 0 && (isNumber || word.Text == "x") { // the check digit of an ISBN
		if between, is := connectors[text[s.To:word.From]]; is && between == "" {
			if s.To, s.groups = word.To, s.groups+1; len(s.Text) <= serialDigitsMax {
				s.Text += word.Text
			}
			return ended, false
		}
	}
	ended, ok = s.end()
	if *s = (serial{}); isNumber {
		*s = serial{word, 1}
	}
	return ended, ok
}

// end returns the digits of the last words, if they are such a number.
func (s *serial) end() (Segment, bool) {
	return s.Segment, s.groups > 1 && len(s.Text) >= serialDigitsMin && len(s.Text) <= serialDigitsMax
}

var thousands = regexp.MustCompile(`^[1-9]\d{0,2}([.,]\d{3})+\pL*$`)

var withoutSeparators = strings.NewReplacer(".", "", ",", "")

// ungrouped returns a word such as "10,000" without its separators, or "".
func ungrouped(word string) string {
	if word[0] > '9' || !strings.ContainsAny(word, ".,") || !thousands.MatchString(word) {
		return ""
	}
	return withoutSeparators.Replace(word)
}
