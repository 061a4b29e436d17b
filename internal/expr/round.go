package expr

import (
	"math"

	"cel.dev/cel-go/common/types/ref"
	"github.com/cockroachdb/apd/v3"
)

// direction is a rounding mode.
type direction int

const (
	halfAway direction = iota // to the nearest; halves away from zero, as numeric in Postgres
	down
	up
	towardsZero
)

// round returns the number with at most so many digits after the point.
func (d *Decimal) round(digits int32, to direction) *Decimal {
	x := &d.value
	if -x.Exponent <= digits {
		return d
	}
	result := &Decimal{}
	result.value.Negative, result.value.Exponent = x.Negative, -digits
	unit := powerOfTen(-x.Exponent - digits)
	var rest apd.BigInt
	result.value.Coeff.QuoRem(&x.Coeff, unit, &rest)
	away := rest.Sign() != 0 && (to == down && x.Negative || to == up && !x.Negative)
	if away || to == halfAway && rest.Add(&rest, &rest).Cmp(unit) >= 0 {
		result.value.Coeff.Add(&result.value.Coeff, apd.NewBigInt(1))
	}
	return result
}

func powerOfTen(n int32) *apd.BigInt {
	if n <= 18 {
		return apd.NewBigInt(int64(math.Pow10(int(n))))
	}
	return new(apd.BigInt).Exp(apd.NewBigInt(10), apd.NewBigInt(int64(n)), nil)
}

// rounding returns a function that rounds to a whole double.
func rounding(to direction) function {
	return func(c *call, f *frame, args []ref.Val) ref.Val {
		if d, ok := mixedDouble(c, f, args).(*Decimal); ok {
			charge(f, d.cost())
			return d.round(0, to)
		}
		return nil
	}
}

// round is round(x) and round(x, digits). The result is exact, also for a binary number: its shortest text is rounded.
func round(c *call, f *frame, args []ref.Val) ref.Val {
	digits, ok := int64(0), true
	if len(args) == 2 {
		digits, ok = Integer(args[1])
	}
	if !ok || !isNumber(args[0]) {
		return nil
	}
	d, exact := mixedDouble(c, f, args).(*Decimal)
	if !exact {
		binary := floatOf(args[0])
		if math.IsNaN(binary) || math.IsInf(binary, 0) {
			return args[0]
		}
		d = shortest(binary)
	}
	digits = max(-maxDigits-1, min(digits, maxDigits))
	charge(f, d.cost()+int(max(-digits, 0))/40)
	return d.round(int32(digits), halfAway)
}
