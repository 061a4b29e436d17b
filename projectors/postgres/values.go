package postgres

import (
	"math/big"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/views/query"
)

// read returns a value of a document as the column's type reads it, whatever the settings of the session are. It
// reports false if the column cannot hold the value.
func (c *column) read(value string) (string, bool) {
	switch c.Type {
	case sqlText:
		return value, isStorable(value)
	case sqlSmallint, sqlInteger, sqlBigint:
		_, err := strconv.ParseInt(value, 10, c.bits())
		return value, err == nil
	case sqlFloat:
		_, err := strconv.ParseFloat(value, 64)
		return value, err == nil
	case sqlNumeric:
		value = strings.TrimSpace(value)
		return value, isNumeric(value)
	case sqlBool:
		if value == "" { // as in Elasticsearch
			return "false", true
		}
		return value, value == "true" || value == "false"
	case sqlInet:
		_, ok := parseNetwork(value)
		return value, ok
	}
	return readTime(value, c.Type)
}

// bits returns the size of an integer column; 0 for other types.
func (c *column) bits() int {
	switch c.Type {
	case sqlSmallint:
		return 16
	case sqlInteger:
		return 32
	case sqlBigint:
		return 64
	}
	return 0
}

// hasNaN reports whether the column can hold NaN.
func (c *column) hasNaN() bool { return c.Type == sqlFloat || c.Type == sqlNumeric }

// integerRanges has the integers just below and just above each integer type of Elasticsearch. So 127.5 is a byte.
var integerRanges = map[string][2]string{
	"byte": {"-129", "128"}, "short": {"-32769", "32768"}, "integer": {"-2147483649", "2147483648"},
	"long": {"-9223372036854775809", "9223372036854775808"}, "unsigned_long": {"-1", "18446744073709551616"},
}

// counts reports whether searches use a value that the column holds. present is the same in SQL.
func (c *column) counts(value string) bool {
	if !c.Narrow {
		return true
	}
	var numbers [3]big.Float
	for i, text := range [3]string{integerRanges[c.As][0], value, integerRanges[c.As][1]} {
		if _, ok := numbers[i].SetPrec(128).SetString(text); !ok {
			return false
		}
	}
	return numbers[0].Cmp(&numbers[1]) < 0 && numbers[1].Cmp(&numbers[2]) < 0
}

// The digits of a numeric before and after the point.
const (
	numericWholeMax = 131072
	numericScaleMax = 16383
)

// isNumeric reports whether numeric holds the number.
func isNumeric(value string) bool {
	if value == "NaN" || value == "Infinity" || value == "-Infinity" {
		return true
	}
	exponent := 0
	if at := strings.IndexAny(value, "eE"); at >= 0 {
		n, err := strconv.ParseInt(value[at+1:], 10, 24)
		if err != nil {
			return false
		}
		value, exponent = value[:at], int(n)
	}
	if value != "" && (value[0] == '-' || value[0] == '+') {
		value = value[1:]
	}
	whole, fraction, _ := strings.Cut(value, ".")
	return len(whole)+len(fraction) > 0 && allDigits(whole) && allDigits(fraction) &&
		len(whole)+exponent <= numericWholeMax && len(fraction)-exponent <= numericScaleMax
}

func allDigits(text string) bool {
	rest, _ := cutDigits(text, len(text))
	return rest == ""
}

// cutDigits removes digits from the beginning of a text. It reports whether there were any, and not more than most.
func cutDigits(text string, most int) (rest string, ok bool) {
	n := 0
	for n < len(text) && isDigit(text[n]) {
		n++
	}
	return text[n:], n > 0 && n <= most
}

func isDigit(b byte) bool { return b >= '0' && b <= '9' }

// parseNetwork reads a network, or an address as the network of this address alone.
func parseNetwork(text string) (netip.Prefix, bool) {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(addr, addr.BitLen()), addr.Zone() == ""
	}
	network, err := netip.ParsePrefix(text)
	return network, err == nil
}

// readTime is column.read for dates and times. A time without a zone is in UTC, and digits beyond microseconds are
// dropped.
func readTime(value, typ string) (string, bool) {
	if value == "infinity" || value == "-infinity" {
		return value, true
	}
	if isUsualTime(value) && (typ != sqlTimestampTZ || strings.HasSuffix(value, "+00:00")) {
		_, err := time.Parse(time.DateOnly, value[:10])
		return value, err == nil
	}
	if len(value) > 11 && value[10] == ' ' && isDigit(value[11]) {
		value = value[:10] + "T" + value[11:]
	}
	if len(value) != 4 && strings.LastIndexByte(value, '-') <= 0 {
		return "", false // a number, and not a year
	}
	p, err := query.ParseDate(value)
	if err != nil || p.From.Before(earliest) || !p.From.Before(endOf(typ)) {
		return "", false
	}
	return sqlTime(p.From), true
}

// isUsualTime reports whether a value has the form of most dates and times, as in 2026-01-31T12:00:00.5+00:00. It is
// much faster than the regular expression.
func isUsualTime(value string) bool {
	rest, ok := cutForm(value, "0000-00-00")
	if ok = ok && value[:4] != "0000"; !ok || rest == "" {
		return ok
	}
	if rest, ok = cutForm(rest, "T00:00:00"); !ok || value[11:13] > "23" || value[14] > '5' || value[17] > '5' {
		return false
	}
	if fraction, found := strings.CutPrefix(rest, "."); found {
		if rest, ok = cutDigits(fraction, 6); !ok {
			return false
		}
	}
	return rest == "" || rest == "+00:00"
}

// cutForm removes the beginning of a text if it has the given form, in which 0 stands for a digit.
func cutForm(text, form string) (rest string, ok bool) {
	if len(text) < len(form) {
		return text, false
	}
	for i := range len(form) {
		if text[i] != form[i] && (form[i] != '0' || !isDigit(text[i])) {
			return text, false
		}
	}
	return text[len(form):], true
}
