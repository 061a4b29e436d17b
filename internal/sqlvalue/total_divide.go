package sqlvalue

import "math/big"

// Postgres stores a numeric in groups of four digits. It chooses the scale of a quotient from the first group of each
// operand, so that the quotient has at least 16 significant digits.
const (
	groupDigits       = 4
	significantDigits = 16
	maxQuotientScale  = 1000
)

// divide returns the number divided by n, which must be positive, with the scale and the rounding of Postgres.
func (s *DecimalSum) divide(n int64) DecimalSum {
	dividend, divisor := new(big.Int).Abs(s.unscaled()), big.NewInt(n)
	weight, first := firstGroup(dividend, s.scale)
	divisorWeight, divisorFirst := firstGroup(divisor, 0)
	weight -= divisorWeight
	if first <= divisorFirst {
		weight--
	}
	scale := min(max(significantDigits-weight*groupDigits, s.scale), maxQuotientScale)
	if scale >= s.scale {
		dividend.Mul(dividend, powerOfTen(scale-s.scale))
	} else {
		divisor.Mul(divisor, powerOfTen(s.scale-scale))
	}
	quotient, rest := new(big.Int).QuoRem(dividend, divisor, new(big.Int))
	if rest.Lsh(rest, 1).Cmp(divisor) >= 0 { // a half is rounded away from zero
		quotient.Add(quotient, big.NewInt(1))
	}
	if s.unscaled().Sign() < 0 {
		quotient.Neg(quotient)
	}
	return decimalOf(quotient, scale)
}

// firstGroup returns the first group of digits of unscaled / 10^scale that is not zero, and its weight: the power of
// 10,000 that it counts. Both are 0 for the number 0. The number must not be negative.
func firstGroup(unscaled *big.Int, scale int) (weight, group int) {
	if unscaled.Sign() == 0 {
		return 0, 0
	}
	digits := unscaled.String()
	exponent := len(digits) - scale - 1 // of the first digit
	inGroup := (exponent%groupDigits + groupDigits) % groupDigits
	for i := range inGroup + 1 {
		group *= 10
		if i < len(digits) {
			group += int(digits[i] - '0')
		}
	}
	return (exponent - inGroup) / groupDigits, group
}
