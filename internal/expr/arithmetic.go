package expr

import (
	"math"

	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"github.com/cockroachdb/apd/v3"
)

// quotientDigits is how many digits an exact quotient may have. A longer one is binary.
const quotientDigits = 34

var quotients = apd.BaseContext.WithPrecision(quotientDigits)

// operation is an arithmetic operator. exact reports false if the result has no exact form.
type operation struct {
	exact   func(result, x, y *apd.Decimal) bool
	binary  func(x, y float64) float64
	integer func(a, b ref.Val) ref.Val
}

var (
	addition = operation{
		unrounded(apd.BaseContext.Add),
		func(x, y float64) float64 { return x + y },
		func(a, b ref.Val) ref.Val { return a.(traits.Adder).Add(b) },
	}
	subtraction = operation{
		unrounded(apd.BaseContext.Sub),
		func(x, y float64) float64 { return x - y },
		func(a, b ref.Val) ref.Val { return a.(traits.Subtractor).Subtract(b) },
	}
	multiplication = operation{
		unrounded(apd.BaseContext.Mul),
		func(x, y float64) float64 { return x * y },
		func(a, b ref.Val) ref.Val { return a.(traits.Multiplier).Multiply(b) },
	}
	division = operation{
		divide,
		func(x, y float64) float64 { return x / y },
		func(a, b ref.Val) ref.Val { return a.(traits.Divider).Divide(b) },
	}
)

func unrounded(op func(result, x, y *apd.Decimal) (apd.Condition, error)) func(result, x, y *apd.Decimal) bool {
	return func(result, x, y *apd.Decimal) bool {
		condition, err := op(result, x, y)
		return err == nil && !condition.Inexact()
	}
}

func divide(result, x, y *apd.Decimal) bool {
	if y.IsZero() || !unrounded(quotients.Quo)(result, x, y) {
		return false
	}
	reduce(result)
	return true
}

// arithmetic returns the function of an operator. Two integers give an integer, two exact numbers an exact one.
func arithmetic(op operation) numberOperator {
	return func(c *call, f *frame, a, b ref.Val) ref.Val {
		switch {
		case isInteger(a) && isInteger(b):
			if result := op.integer(a, b); !c.repeats(f, result, a, b) {
				return result
			}
		case isInteger(a) || isInteger(b):
			stateOf(f).mixed = true
		}
		if x, y := exactOf(a), exactOf(b); x != nil && y != nil {
			charge(f, x.cost()+y.cost())
			if d := new(Decimal); op.exact(&d.value, &x.value, &y.value) && d.fits() {
				return d
			}
		}
		return types.Double(op.binary(floatOf(a), floatOf(b)))
	}
}

// refusingZero returns a division that fails where that of Postgres does.
func refusingZero(divide numberOperator) numberOperator {
	return func(c *call, f *frame, a, b ref.Val) ref.Val {
		if equal(b, types.IntZero) == types.True && !math.IsNaN(floatOf(a)) {
			return types.NewErr("division by zero")
		}
		return divide(c, f, a, b)
	}
}

// repeats reports whether an operation on integers must be done again with decimals. See Config.ExactQuotients.
func (c *call) repeats(f *frame, result, a, b ref.Val) bool {
	if !c.cfg.ExactQuotients || c.integer {
		return false
	}
	if !types.IsError(result) && (c.name != operators.Divide || equal(a.(traits.Modder).Modulo(b), types.IntZero) == types.True) {
		return false
	}
	e := stateOf(f)
	e.lossy = true
	return e.again
}

// cost returns what an operation on the number costs beyond the first unit. It is 0 for usual numbers.
func (d *Decimal) cost() int {
	return (d.value.Coeff.BitLen()/3 + int(max(d.value.Exponent, -d.value.Exponent))) / 40
}

func isInteger(v ref.Val) bool {
	switch v.(type) {
	case types.Int, types.Uint:
		return true
	}
	return false
}

func isDouble(v ref.Val) bool {
	switch v.(type) {
	case *Decimal, types.Double:
		return true
	}
	return false
}

func isNumber(v ref.Val) bool { return isInteger(v) || isDouble(v) }

// exactOf returns an integer or an exact double as a Decimal, and nil for any other value.
func exactOf(v ref.Val) *Decimal {
	switch v := v.(type) {
	case *Decimal:
		return v
	case types.Int:
		d := &Decimal{}
		d.value.SetInt64(int64(v))
		return d
	case types.Uint:
		d := &Decimal{}
		d.value.Coeff.SetUint64(uint64(v))
		return d
	}
	return nil
}

// floatOf returns the float64 that is nearest to a number.
func floatOf(v ref.Val) float64 {
	if d, ok := v.(*Decimal); ok {
		return d.Float()
	}
	f, _ := v.ConvertToType(types.DoubleType).(types.Double)
	return float64(f)
}

// toBinary returns a value as cel-go knows it.
func toBinary(v ref.Val) ref.Val {
	if d, ok := v.(*Decimal); ok {
		return types.Double(d.Float())
	}
	return v
}

// withSign returns an exact double with the sign that negative chooses, and nil for any other value.
func withSign(v ref.Val, negative func(was bool) bool) ref.Val {
	d, ok := v.(*Decimal)
	if !ok {
		return nil
	}
	result := &Decimal{}
	result.value.Set(&d.value).Negative = negative(d.value.Negative)
	return result
}

func negate(_ *call, _ *frame, args []ref.Val) ref.Val {
	return withSign(args[0], func(was bool) bool { return !was })
}

func abs(_ *call, _ *frame, args []ref.Val) ref.Val {
	return withSign(args[0], func(bool) bool { return false })
}

func sign(_ *call, _ *frame, args []ref.Val) ref.Val {
	if d, ok := args[0].(*Decimal); ok {
		return exactOf(types.Int(d.value.Sign()))
	}
	return nil
}
