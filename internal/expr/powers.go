package expr

import (
	"math"
	"slices"
	"strconv"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"github.com/cockroachdb/apd/v3"
)

// powers computes results that are then rounded to the nearest float. Package math is less precise than the C library
// of Postgres: its Pow(100, 1.5) is not 1000.
var powers = apd.BaseContext.WithPrecision(24)

var powerFunctions = []string{"ln", "log10", "sqrt", "pow"}

// powerCost is what one of powerFunctions costs, in CEL's units.
const powerCost = 1000

// logarithm returns ln or log10. It uses the faster binary, unless rounding the argument to a float would change the result.
func logarithm(binary func(float64) float64, op func(result, x *apd.Decimal) (apd.Condition, error)) function {
	return ofNumbers(func(args []ref.Val) ref.Val {
		switch x, f := digitsOf(args[0]), floatOf(args[0]); {
		case isNegative(args[0]):
			return types.NewErr("cannot take logarithm of a negative number")
		case x == nil:
			return args[0]
		case x.IsZero():
			return types.NewErr("cannot take logarithm of zero")
		case f > 1e-300 && f < 0.5 || f >= 2 && f < 1e300:
			return types.Double(binary(f))
		default:
			return nearest(args, func(result *apd.Decimal) (apd.Condition, error) { return op(result, x) })
		}
	})
}

// log10 returns a whole number for a power of ten, which math.Log10 does not.
func log10(x float64) float64 {
	result := math.Log(x) / math.Ln10
	if whole := math.Round(result); math.Pow10(int(whole)) == x {
		return whole
	}
	return result
}

func squareRoot(args []ref.Val) ref.Val {
	switch x := digitsOf(args[0]); {
	case isNegative(args[0]):
		return types.NewErr("cannot take square root of a negative number")
	case !hasDecimals(args):
		return types.Double(math.Sqrt(floatOf(args[0])))
	default:
		return nearest(args, func(result *apd.Decimal) (apd.Condition, error) { return powers.Sqrt(result, x) })
	}
}

func power(args []ref.Val) ref.Val {
	if !hasDecimals(args) {
		args = []ref.Val{types.Double(floatOf(args[0])), types.Double(floatOf(args[1]))}
	}
	x, y := digitsOf(args[0]), digitsOf(args[1])
	estimate := math.Pow(floatOf(args[0]), floatOf(args[1]))
	switch {
	case x != nil && x.IsZero() && isNegative(args[1]):
		return types.NewErr("zero raised to a negative power is undefined")
	case isNegative(args[0]) && y != nil && (&Decimal{*y}).round(0, towardsZero).value.Cmp(y) != 0:
		return types.NewErr("a negative number raised to a non-integer power yields a complex result")
	case x == nil || y == nil || !hasDecimals(args) && (x.IsZero() || y.IsZero()):
		return types.Double(estimate)
	case y.IsZero():
		return exactOf(types.Int(1))
	case math.IsInf(estimate, 0):
		return types.NewErr("value out of range: overflow")
	case estimate == 0 && hasDecimals(args):
		return exactOf(types.Int(0))
	case estimate == 0:
		return types.NewErr("value out of range: underflow")
	}
	return nearest(args, func(result *apd.Decimal) (apd.Condition, error) {
		base := new(apd.Decimal)
		rounded, err := powers.Round(base, x) // Pow would compute with all digits of the base
		if err != nil {
			return 0, err
		}
		condition, err := powers.Pow(result, base, y)
		return condition | rounded, err
	})
}

// ofNumbers returns a function that leaves arguments other than numbers to cel-go, which refuses them.
func ofNumbers(fn func(args []ref.Val) ref.Val) function {
	return func(_ *call, f *frame, args []ref.Val) ref.Val {
		if slices.ContainsFunc(args, func(v ref.Val) bool { return !isNumber(v) }) {
			return nil
		}
		charge(f, powerCost)
		return fn(args)
	}
}

// nearest returns the result of an operation as a float, unless it is an exact result of decimals.
func nearest(args []ref.Val, op func(result *apd.Decimal) (apd.Condition, error)) ref.Val {
	d := new(Decimal)
	condition, err := op(&d.value)
	switch {
	case err != nil:
		return types.NewErr("value out of range: %v", err)
	case hasDecimals(args) && !condition.Inexact() && d.fits():
		return d
	}
	return types.Double(d.Float())
}

// hasDecimals reports whether Postgres would compute with the type numeric: one number is a decimal, and none is binary.
func hasDecimals(args []ref.Val) bool {
	return slices.ContainsFunc(args, isDouble) && !slices.ContainsFunc(args, func(v ref.Val) bool { return exactOf(v) == nil })
}

func isNegative(v ref.Val) bool {
	if d := exactOf(v); d != nil {
		return d.value.Sign() < 0
	}
	return floatOf(v) < 0
}

// digitsOf returns the value of a number, or nil if it is not finite. Of a binary number it returns 40 digits.
func digitsOf(v ref.Val) *apd.Decimal {
	d := exactOf(v)
	if d == nil {
		if d = parseDecimal(strconv.FormatFloat(floatOf(v), 'e', 39, 64)); d == nil {
			return nil
		}
	}
	return &d.value
}
