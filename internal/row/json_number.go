package row

import (
	"bytes"
	"math"
	"math/big"
	"slices"
)

// appendMoney appends money ("-$1,234.56") as a number.
func appendMoney(dst, text []byte, shift int) ([]byte, bool) {
	if shift != 0 {
		return appendSmallestUnits(dst, text, 2-shift)
	}
	from := len(dst)
	dst = AppendMoneyDigits(dst, text)
	if !isJSONNumber(dst[from:]) {
		return dst[:from], false
	}
	return dst, true
}

// appendSmallestUnits appends the digits of money as a number with some decimals. The text may have the form of any
// locale, because a user's query runs in that of the database.
func appendSmallestUnits(dst, text []byte, decimals int) ([]byte, bool) {
	digits := slices.DeleteFunc(slices.Clone(text), func(c byte) bool { return c < '0' || c > '9' })
	units, ok := new(big.Int).SetString(string(digits), 10)
	if !ok {
		return dst, false
	}
	if bytes.ContainsAny(text, "-(") {
		units.Neg(units)
	}
	number := new(big.Rat).SetFrac(units, big.NewInt(int64(math.Pow10(decimals))))
	return append(dst, number.FloatString(decimals)...), true
}

// AppendMoneyDigits appends the decimal number of a money value, without currency sign and separators, and without
// regard to Type.Shift.
func AppendMoneyDigits(dst, text []byte) []byte {
	for _, c := range text {
		if c != '$' && c != ',' {
			dst = append(dst, c)
		}
	}
	return dst
}

// appendPoint appends a point ("(1,2)") as an array of two numbers. It reports false when one is not a number of JSON.
func appendPoint(dst, text []byte) ([]byte, bool) {
	if len(text) < 2 || text[0] != '(' || text[len(text)-1] != ')' {
		return dst, false
	}
	x, y, ok := bytes.Cut(text[1:len(text)-1], []byte{','})
	if !ok || !isJSONNumber(x) || !isJSONNumber(y) {
		return dst, false
	}
	dst = append(append(dst, '['), x...)
	dst = append(append(dst, ','), y...)
	return append(dst, ']'), true
}

// appendVector appends a vector ("[1,2.5,-3e-05]"), whose text is a JSON array already.
func appendVector(dst, text []byte) ([]byte, bool) {
	if len(text) < 2 || text[0] != '[' || text[len(text)-1] != ']' {
		return dst, false
	}
	for rest, more := text[1:len(text)-1], true; more; {
		var element []byte
		element, rest, more = bytes.Cut(rest, []byte{','})
		if !isJSONNumber(element) {
			return dst, false
		}
	}
	return append(dst, text...), true
}
