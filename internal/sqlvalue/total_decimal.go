package sqlvalue

import (
	"bytes"
	"math"
	"math/big"
	"strconv"
	"strings"
)

// DecimalSum adds decimal texts exactly. The result has the scale of the addend with the largest one. It does not allocate
// while an int64 is enough. The zero value is the sum 0.
type DecimalSum struct {
	small   int64    // the sum times 10^scale, while big is nil
	big     *big.Int // the same, once small was too small
	scale   int
	special specialSum
}

// specialSum is the sum of the addends that are infinite or NaN.
type specialSum uint8

const (
	finite specialSum = iota
	plusInfinity
	minusInfinity
	notANumber
)

// specialOf classifies a text by its beginning. An empty text is not a number.
func specialOf(text []byte) specialSum {
	switch {
	case len(text) == 0 || text[0] == 'N':
		return notANumber
	case text[0] == 'I':
		return plusInfinity
	case text[0] == '-' && len(text) > 1 && text[1] == 'I':
		return minusInfinity
	}
	return finite
}

// plus returns the sum of two classes of values.
func (s specialSum) plus(v specialSum) specialSum {
	if s != finite && s != v {
		return notANumber
	}
	return v
}

// Add adds one value, written as Postgres writes an integer or a numeric. Any other text makes the sum NaN.
func (s *DecimalSum) Add(text []byte) {
	if v := specialOf(text); v != finite {
		s.special = s.special.plus(v)
	} else if !s.add(text, 1) {
		s.special = notANumber
	}
}

// add adds a finite value times sign, which is 1 or -1. It returns false if the text is not a number.
func (s *DecimalSum) add(text []byte, sign int64) bool {
	scale := scaleOf(text)
	s.rescale(scale)
	if s.big == nil {
		if v, ok := parseScaled(text, s.scale-scale); ok {
			v *= sign
			sum := s.small + v
			if (sum > s.small) == (v > 0) {
				s.small = sum
				return true
			}
		}
		s.big = big.NewInt(s.small)
	}
	digits := strings.Replace(string(text), ".", "", 1)
	v, ok := new(big.Int).SetString(digits, 10)
	if !ok {
		return false
	}
	if sign < 0 {
		v.Neg(v)
	}
	s.big.Add(s.big, v.Mul(v, powerOfTen(s.scale-scale)))
	return true
}

// scaleOf returns the number of digits after the point.
func scaleOf(text []byte) int {
	if i := bytes.IndexByte(text, '.'); i >= 0 {
		return len(text) - i - 1
	}
	return 0
}

// unscaled returns the sum times 10^scale. The caller must not change it.
func (s *DecimalSum) unscaled() *big.Int {
	if s.big != nil {
		return s.big
	}
	return big.NewInt(s.small)
}

// decimalOf returns the number unscaled / 10^scale.
func decimalOf(unscaled *big.Int, scale int) DecimalSum {
	if unscaled.IsInt64() {
		return DecimalSum{small: unscaled.Int64(), scale: scale}
	}
	return DecimalSum{big: unscaled, scale: scale}
}

// rescale makes the scale at least the given one.
func (s *DecimalSum) rescale(scale int) {
	if scale <= s.scale {
		return
	}
	by := scale - s.scale
	s.scale = scale
	if s.big == nil {
		if v, ok := timesPower(s.small, by); ok {
			s.small = v
			return
		}
		s.big = big.NewInt(s.small)
	}
	s.big.Mul(s.big, powerOfTen(by))
}

// Append appends the text of the sum.
func (s *DecimalSum) Append(dst []byte) []byte {
	switch s.special {
	case plusInfinity:
		return append(dst, "Infinity"...)
	case minusInfinity:
		return append(dst, "-Infinity"...)
	case notANumber:
		return append(dst, "NaN"...)
	}
	var scratch [32]byte
	digits := strconv.AppendInt(scratch[:0], s.small, 10)
	if s.big != nil {
		digits = s.big.Append(scratch[:0], 10)
	}
	if digits[0] == '-' {
		dst = append(dst, '-')
		digits = digits[1:]
	}
	if whole := len(digits) - s.scale; whole > 0 {
		dst = append(dst, digits[:whole]...)
		digits = digits[whole:]
	} else {
		dst = append(dst, '0')
	}
	if s.scale == 0 {
		return dst
	}
	dst = append(dst, '.')
	for range s.scale - len(digits) {
		dst = append(dst, '0')
	}
	return append(dst, digits...)
}

// parseScaled returns the digits of a decimal text as an integer, times 10^by; false if that may not fit.
func parseScaled(text []byte, by int) (int64, bool) {
	negative := text[0] == '-'
	if negative {
		text = text[1:]
	}
	if len(text) > 18 {
		return 0, false
	}
	v := int64(0)
	for _, c := range text {
		if c == '.' {
			continue
		}
		if c < '0' || c > '9' {
			return 0, false
		}
		v = v*10 + int64(c-'0')
	}
	if negative {
		v = -v
	}
	return timesPower(v, by)
}

// timesPower returns v times 10^by; false if that does not fit.
func timesPower(v int64, by int) (int64, bool) {
	for range by {
		if v > math.MaxInt64/10 || v < math.MinInt64/10 {
			return 0, false
		}
		v *= 10
	}
	return v, true
}

func powerOfTen(n int) *big.Int {
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil)
}
