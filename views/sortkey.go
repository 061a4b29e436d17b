package views

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"

	"github.com/lanternist/lanternist/row"
)

// appendSortKey appends bytes that order as compareRows orders the rows. No key is a prefix of another one of the same
// order. It returns false if a value has no place in the order.
func appendSortKey(dst []byte, values []row.Value, order []orderColumn) ([]byte, bool) {
	for _, by := range order {
		v := values[by.slot]
		if v.Kind != row.Text {
			dst = append(dst, 1)
			continue
		}
		var ok bool
		if dst, ok = appendValueKey(append(dst, 0), by.class, v.Text, by.descending); !ok {
			return dst, false
		}
	}
	return dst, true
}

// appendValueKey appends bytes that order as compareText orders the values, or the other way round.
func appendValueKey(dst []byte, class row.Class, text []byte, descending bool) ([]byte, bool) {
	from := len(dst)
	switch class {
	case row.Int, row.Numeric:
		dst = appendNumericKey(dst, text)
	case row.Money:
		dst = appendNumericKey(dst, row.AppendMoneyDigits(nil, text))
	case row.Float:
		f, err := strconv.ParseFloat(string(text), 64)
		if err != nil {
			return dst, false
		}
		dst = binary.BigEndian.AppendUint64(dst, floatKey(f))
	case row.Date, row.Timestamp, row.TimestampTZ:
		dst = appendTimeKey(dst, text)
	default:
		dst = appendBytesKey(dst, text)
	}
	if descending {
		invertBytes(dst[from:])
	}
	return dst, true
}

func invertBytes(b []byte) {
	for i := range b {
		b[i] = ^b[i]
	}
}

// appendBytesKey ends the text with 0 0, and writes a zero byte in it as 0 1.
func appendBytesKey(dst, text []byte) []byte {
	for _, c := range text {
		if dst = append(dst, c); c == 0 {
			dst = append(dst, 1)
		}
	}
	return append(dst, 0, 0)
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

func appendTimeKey(dst, text []byte) []byte {
	era := timeEra(text)
	if dst = append(dst, byte(era+2)); era == -2 || era == 2 {
		return dst
	}
	year, rest := splitYear(text)
	return appendBytesKey(appendMagnitudeKey(dst, year, era < 0), rest)
}
