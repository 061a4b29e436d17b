package live

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/query"
)

// integerTest compares integers exactly. One beyond the range of the field's type is no value.
func integerTest(of *field, c query.Filter) (test, error) {
	bounds := decimalsOf(c.Values)
	for i, value := range c.Values {
		if _, err := strconv.ParseInt(value, 10, 64); err == nil {
			continue
		}
		// Elasticsearch reads other bounds as doubles.
		double, err := strconv.ParseFloat(value, 64)
		if rounded, _ := parseDecimal(strconv.AppendFloat(nil, double, 'e', -1, 64)); err != nil || compareDecimals(rounded, bounds[i]) != 0 {
			return nil, fmt.Errorf("the engines round %.64q in different ways; write a whole number", value)
		}
	}
	bits := integerBits[of.typ]
	return ordered(c.Op, bounds, func(text []byte) (decimal, bool) {
		if _, err := strconv.ParseInt(string(text), 10, bits); err != nil {
			return decimal{}, false
		}
		return parseDecimal(text)
	}, compareDecimals), nil
}

// numberTest compares numbers that may have a fraction. Elasticsearch rounds them to doubles. Postgres compares
// them in the type of their column.
func numberTest(of *field, engine Engine, c query.Filter) (test, error) {
	bounds := make([]float64, len(c.Values))
	for i, value := range c.Values {
		var err error
		if bounds[i], err = strconv.ParseFloat(value, 64); err != nil {
			return nil, fmt.Errorf("%.64q is beyond 1.8e308, the limit in a live query", value)
		}
	}
	if engine == Postgres && of.class != row.Float {
		return ordered(c.Op, decimalsOf(c.Values), parseDecimal, compareDecimals), nil
	}
	read := func(text []byte) (float64, bool) {
		n, ok := readDouble(text, engine)
		if math.IsNaN(n) {
			n = math.Inf(1) // both exceed every bound
		}
		return n, ok
	}
	// In Elasticsearch, a negative number that is rounded to zero stays below zero.
	compare := func(a, b float64) int {
		return cmp.Or(cmp.Compare(a, b), cmp.Compare(math.Copysign(1, a), math.Copysign(1, b)))
	}
	return ordered(c.Op, bounds, read, compare), nil
}

// readDouble reads a number of a document.
func readDouble(text []byte, engine Engine) (float64, bool) {
	n, err := strconv.ParseFloat(string(text), 64)
	if n == 0 && (engine == Postgres || string(text) == "-0") {
		n = 0
	}
	return n, !errors.Is(err, strconv.ErrSyntax)
}

// decimal is a number of any size. It refers to the text that it was read from.
type decimal struct {
	sign   int    // -1, 0 or 1
	order  int    // the number is 0.digits times 10 to this power
	digits []byte // the first and the last are not 0; a point between them means nothing
}

// decimalsOf reads numbers that package query has checked.
func decimalsOf(values []string) []decimal {
	list := make([]decimal, len(values))
	for i, value := range values {
		list[i], _ = parseDecimal([]byte(value))
	}
	return list
}

// parseDecimal reads a number, Infinity, -Infinity or NaN, which is the greatest. It reports false for other texts.
func parseDecimal(text []byte) (decimal, bool) {
	d := decimal{sign: 1}
	if len(text) > 0 && text[0] == '-' {
		d.sign = -1
	}
	if text = bytes.TrimLeft(text, "+-"); string(text) == "Infinity" || string(text) == "NaN" {
		d.order, d.digits = math.MaxInt, text
		return d, true
	}
	if at := bytes.IndexAny(text, "eE"); at >= 0 {
		exponent, err := strconv.ParseInt(string(text[at+1:]), 10, 24)
		if err != nil {
			return decimal{}, false
		}
		text, d.order = text[:at], int(exponent)
	}
	if len(text) == 0 || len(bytes.TrimLeft(text, ".0123456789")) > 0 {
		return decimal{}, false
	}
	whole, fraction, _ := bytes.Cut(text, []byte("."))
	if whole = bytes.TrimLeft(whole, "0"); len(whole) > 0 {
		d.order += len(whole)
	} else {
		d.order -= len(fraction) - len(bytes.TrimLeft(fraction, "0"))
	}
	if d.digits = bytes.Trim(text, "0."); len(d.digits) == 0 {
		return decimal{}, true
	}
	return d, true
}

func compareDecimals(a, b decimal) int {
	switch {
	case a.sign != b.sign:
		return cmp.Compare(a.sign, b.sign)
	case a.order != b.order:
		return a.sign * cmp.Compare(a.order, b.order)
	}
	x, y := a.digits, b.digits
	for len(x) > 0 && len(y) > 0 {
		switch {
		case x[0] == '.':
			x = x[1:]
		case y[0] == '.':
			y = y[1:]
		case x[0] != y[0]:
			return a.sign * cmp.Compare(x[0], y[0])
		default:
			x, y = x[1:], y[1:]
		}
	}
	return a.sign * cmp.Compare(len(x), len(y))
}
