package words

import (
	"iter"
	"strings"
	"unicode/utf8"
)

// SplitPaired is like Split, but returns the overlapping pairs of characters in place of a run of Thai or a similar script.
// These scripts have no spaces between words, so any part of a run must find it.
func SplitPaired(text string) iter.Seq[Segment] {
	return func(yield func(Segment) bool) {
		runEnd := -1 // of the last run
		for word := range Split(text) {
			if !IsUnspaced(word.Text) {
				if !yield(word) {
					return
				}
				continue
			}
			if word.From == runEnd { // a long run was cut here, and the pair across the cut belongs to it
				_, size := utf8.DecodeLastRuneInString(text[:runEnd])
				word.From -= size
			}
			runEnd = word.To
			if !pairs(text, word.From, word.To, yield) {
				return
			}
		}
	}
}

// pairs visits the pairs of characters in a run, or its only character. It reports false if yield does.
func pairs(text string, from, to int, yield func(Segment) bool) bool {
	for {
		_, first := utf8.DecodeRuneInString(text[from:to])
		_, second := utf8.DecodeRuneInString(text[from+first : to])
		end := from + first + second
		if !yield(Segment{Text: text[from:end], From: from, To: end}) {
			return false
		}
		if end == to {
			return true
		}
		from += first
	}
}

// Characters returns the characters of a pair. An index stores them too, so that each finds the run. It returns nil
// for any other word.
func Characters(word string) []string {
	if !IsUnspaced(word) {
		return nil
	}
	return strings.Split(word, "")
}
