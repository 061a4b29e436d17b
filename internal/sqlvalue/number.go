package sqlvalue

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"strconv"
)

// compareNumeric orders decimal texts exactly. -Infinity is least, then the numbers, Infinity, NaN.
func compareNumeric(a, b []byte) int {
	ra, rb := numericRank(a), numericRank(b)
	if ra != rb || ra != 0 {
		return cmp.Compare(ra, rb)
	}
	na, nb := a[0] == '-', b[0] == '-'
	if na {
		a = a[1:]
	}
	if nb {
		b = b[1:]
	}
	c := compareMagnitude(a, b)
	switch {
	case na && nb:
		return -c
	case na != nb && isZero(a) && isZero(b):
		return 0
	case na:
		return -1
	case nb:
		return 1
	}
	return c
}

// numericRank returns 0 for a number, and another rank for each other value. An empty text, which is not a number,
// comes first.
func numericRank(text []byte) int {
	if len(text) == 0 {
		return -2
	}
	switch text[0] {
	case 'N':
		return 2
	case 'I':
		return 1
	case '-':
		if len(text) > 1 && text[1] == 'I' {
			return -1
		}
	}
	return 0
}

// compareMagnitude orders two unsigned decimals.
func compareMagnitude(a, b []byte) int {
	wholeA, fractionA := splitDecimal(a)
	wholeB, fractionB := splitDecimal(b)
	if c := cmp.Compare(len(wholeA), len(wholeB)); c != 0 {
		return c
	}
	if c := bytes.Compare(wholeA, wholeB); c != 0 {
		return c
	}
	return bytes.Compare(bytes.TrimRight(fractionA, "0"), bytes.TrimRight(fractionB, "0"))
}

// splitDecimal returns the digits before the point, without leading zeros, and those after it.
func splitDecimal(text []byte) (whole, fraction []byte) {
	whole, fraction, _ = bytes.Cut(text, []byte{'.'})
	return bytes.TrimLeft(whole, "0"), fraction
}

func isZero(text []byte) bool {
	for _, c := range text {
		if c != '0' && c != '.' {
			return false
		}
	}
	return true
}

// compareFloat orders floating point texts; NaN is greatest.
func compareFloat(a, b []byte) int {
	fa, errA := strconv.ParseFloat(string(a), 64)
	fb, errB := strconv.ParseFloat(string(b), 64)
	if errA != nil || errB != nil {
		return bytes.Compare(a, b)
	}
	if math.IsNaN(fa) || math.IsNaN(fb) {
		return -cmp.Compare(fa, fb) // cmp puts NaN first, and Postgres last
	}
	return cmp.Compare(fa, fb)
}

// appendNumericKey appends the rank, and for a number its sign and magnitude.
func appendNumericKey(dst, text []byte) []byte {
	rank := numericRank(text)
	if dst = append(dst, byte(rank+2)); rank != 0 {
		return dst
	}
	digits, negative := bytes.CutPrefix(text, []byte("-"))
	switch {
	case isZero(digits):
		return append(dst, 1)
	case negative:
		return appendMagnitudeKey(append(dst, 0), digits, true)
	}
	return appendMagnitudeKey(append(dst, 2), digits, false)
}

// appendMagnitudeKey appends the number of digits before the point, and the digits that count.
func appendMagnitudeKey(dst, text []byte, inverted bool) []byte {
	from := len(dst)
	whole, fraction := splitDecimal(text)
	if len(whole) < math.MaxUint8 {
		dst = append(dst, byte(len(whole)))
	} else {
		dst = binary.BigEndian.AppendUint32(append(dst, math.MaxUint8), uint32(len(whole)))
	}
	dst = append(append(append(dst, whole...), bytes.TrimRight(fraction, "0")...), 0)
	if inverted {
		invertBytes(dst[from:])
	}
	return dst
}

// floatKey returns a number that orders as f does. NaN is greatest, and both zeros are equal.
func floatKey(f float64) uint64 {
	switch {
	case math.IsNaN(f):
		return math.MaxUint64
	case f < 0:
		return ^math.Float64bits(f)
	}
	return math.Float64bits(f) | 1<<63
}

func invertBytes(b []byte) {
	for i := range b {
		b[i] = ^b[i]
	}
}

// appendShortNumeric appends a numeric without zeros at the end of its fraction, and 0 without a sign.
func appendShortNumeric(dst, text []byte) []byte {
	if bytes.IndexByte(text, '.') >= 0 {
		text = bytes.TrimSuffix(bytes.TrimRight(text, "0"), []byte("."))
	}
	if string(text) == "-0" {
		text = text[1:]
	}
	return append(dst, text...)
}

// AppendMoney appends a number with two decimals as Postgres writes money: "-$1,234.56".
func AppendMoney(dst, number []byte) []byte {
	digits, negative := bytes.CutPrefix(number, []byte("-"))
	if negative {
		dst = append(dst, '-')
	}
	dst = append(dst, '$')
	whole := bytes.IndexByte(digits, '.')
	for i, c := range digits {
		if i > 0 && i < whole && (whole-i)%3 == 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, c)
	}
	return dst
}
