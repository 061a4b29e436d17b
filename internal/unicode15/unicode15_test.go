package unicode15

import (
	"bytes"
	"testing"
	"unicode"
)

func TestLaterLettersHaveNoCase(t *testing.T) {
	for _, c := range []struct{ text, lower, upper string }{
		{"Émile", "émile", "ÉMILE"},
		{"\U00010570", "\U00010597", "\U00010570"},                               // Unicode 14
		{"\U00010d50\U00010d70", "\U00010d50\U00010d70", "\U00010d50\U00010d70"}, // a pair of Unicode 16
		{"\ua7dc\u019b", "\ua7dc\u019b", "\ua7dc\u019b"},                         // an old letter that got its capital in Unicode 16
	} {
		if lower, upper := Lower(c.text), Upper(c.text); lower != c.lower || upper != c.upper {
			t.Errorf("%+q: got %+q and %+q, want %+q and %+q", c.text, lower, upper, c.lower, c.upper)
		}
	}
}

// The numbers are those of UnicodeData.txt in version 15.0.
func TestCasePairsAreThoseOfTheVersion(t *testing.T) {
	lower, upper := 0, 0
	for r := range unicode.MaxRune {
		if text := string(r); Lower(text) != text {
			lower++
		}
		if text := string(r); Upper(text) != text {
			upper++
		}
	}
	if lower != 1433 || upper != 1450 {
		t.Errorf("%d characters have a lower case and %d an upper case, want 1433 and 1450", lower, upper)
	}
}

func TestAppendLeavesOutLaterCharacters(t *testing.T) {
	mark := func(run []byte) []byte { return bytes.Join([][]byte{{'<'}, run, {'>'}}, nil) }
	got, want := Append([]byte("x"), []byte("a\xff\U00010d50é"), mark), "x<a\xff>\U00010d50<é>"
	if string(got) != want {
		t.Errorf("got %+q, want %+q", got, want)
	}
}
