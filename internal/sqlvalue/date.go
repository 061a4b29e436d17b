package sqlvalue

import (
	"bytes"
	"cmp"
)

// compareDate orders dates and timestamps of one type in ISO text form: infinities at the ends, years BC
// before all others, and within an era the year by its number and the rest by its text.
func compareDate(a, b []byte) int {
	ea, eb := timeEra(a), timeEra(b)
	if ea != eb || ea == -2 || ea == 2 {
		return cmp.Compare(ea, eb)
	}
	yearA, restA := splitYear(a)
	yearB, restB := splitYear(b)
	c := compareMagnitude(yearA, yearB)
	if ea < 0 {
		c = -c
	}
	if c != 0 {
		return c
	}
	return bytes.Compare(restA, restB)
}

// timeEra returns -2 for -infinity, -1 for BC, 1 for AD, 2 for infinity.
func timeEra(text []byte) int {
	switch {
	case bytes.HasPrefix(text, []byte("-i")):
		return -2
	case bytes.HasPrefix(text, []byte("i")):
		return 2
	case bytes.HasSuffix(text, []byte("BC")):
		return -1
	}
	return 1
}

func splitYear(text []byte) (year, rest []byte) {
	if i := bytes.IndexByte(text, '-'); i >= 0 {
		return text[:i], text[i:]
	}
	return text, nil
}

func appendDateKey(dst, text []byte) []byte {
	era := timeEra(text)
	if dst = append(dst, byte(era+2)); era == -2 || era == 2 {
		return dst
	}
	year, rest := splitYear(text)
	return appendBytesKey(appendMagnitudeKey(dst, year, era < 0), rest)
}
