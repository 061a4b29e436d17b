package exprtest

import (
	"cmp"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/operators"
)

func exact(text string) any {
	if r, ok := new(big.Rat).SetString(text); ok {
		return r
	}
	return invalid
}

// rat returns an exact number or an integer as a fraction, and nil for any other value.
func rat(v any) *big.Rat {
	if n, ok := v.(int64); ok {
		return new(big.Rat).SetInt64(n)
	}
	r, _ := v.(*big.Rat)
	return r
}

func binary(v any) float64 {
	if f, ok := v.(float64); ok {
		return f
	}
	f, _ := rat(v).Float64()
	return f
}

func isNumber(v any) bool {
	_, is := v.(float64)
	return is || rat(v) != nil
}

// compare orders two numbers. It reports false if one is NaN.
func compare(a, b any) (int, bool) {
	if x, y := rat(a), rat(b); x != nil && y != nil {
		return x.Cmp(y), true
	}
	return cmp.Compare(binary(a), binary(b)), !math.IsNaN(binary(a)) && !math.IsNaN(binary(b))
}

// calculate evaluates a function of numbers. With integer, an operand asks for integer arithmetic.
func (r *reference) calculate(name string, args []any, integer bool) any {
	if list, ok := args[0].([]any); ok && len(args) == 1 {
		args = list
	}
	switch {
	case slices.Contains(args, nil):
		return nil
	case len(args) == 0 || slices.ContainsFunc(args, func(v any) bool { return !isNumber(v) }):
		return invalid
	case name == "least" || name == "greatest":
		best := args[0]
		for _, v := range args[1:] {
			if order, ok := compare(v, best); !ok {
				return invalid
			} else if order != 0 && order < 0 == (name == "least") {
				best = v
			}
		}
		return best
	case len(args) == 1:
		return r.unary(name, args[0])
	case slices.Contains([]string{operators.Add, operators.Subtract, operators.Multiply, operators.Divide, operators.Modulo}, name):
		return r.arithmetic(name, args[0], args[1], integer)
	}
	if order, ok := compare(args[0], args[1]); ok {
		return ordered(name, order)
	}
	return false // NaN has no order
}

func (r *reference) arithmetic(name string, a, b any, integer bool) any {
	m, leftInt := a.(int64)
	n, rightInt := b.(int64)
	switch {
	case name == operators.Modulo && leftInt && rightInt && n != 0:
		return m % n
	case name == operators.Modulo:
		return invalid
	case leftInt && rightInt:
		var result any = invalid
		whole := false
		if name != operators.Divide || n != 0 {
			value := fraction(name, rat(a), rat(b))
			result, whole = truncate(value), value.IsInt()
		}
		if whole && result != invalid || integer {
			return result
		}
		if r.lossy = true; !r.again {
			return result
		}
	case leftInt || rightInt:
		r.mixed = true
	}
	x, y := rat(a), rat(b)
	if name == operators.Divide && binary(b) == 0 {
		r.dividedByZero = true
	} else if x != nil && y != nil {
		if value := fraction(name, x, y); name != operators.Divide || fitsDigits(value, 34) {
			return value
		}
	}
	switch name {
	case operators.Add:
		return binary(a) + binary(b)
	case operators.Subtract:
		return binary(a) - binary(b)
	case operators.Multiply:
		return binary(a) * binary(b)
	}
	return binary(a) / binary(b)
}

func fraction(name string, x, y *big.Rat) *big.Rat {
	switch name {
	case operators.Add:
		return new(big.Rat).Add(x, y)
	case operators.Subtract:
		return new(big.Rat).Sub(x, y)
	case operators.Multiply:
		return new(big.Rat).Mul(x, y)
	}
	return new(big.Rat).Quo(x, y)
}

// fitsDigits reports whether a number can be written with so many significant digits.
func fitsDigits(x *big.Rat, digits int) bool {
	places, finite := x.FloatPrec()
	return finite && len(strings.Trim(strings.Replace(x.FloatString(places), ".", "", 1), "-0")) <= digits
}

// truncate returns the integer part of a number, or invalid if no int64 has it.
func truncate(x *big.Rat) any {
	if n := new(big.Int).Quo(x.Num(), x.Denom()); n.IsInt64() {
		return n.Int64()
	}
	return invalid
}

func (r *reference) unary(name string, v any) any {
	_, isInt := v.(int64)
	x := rat(v)
	switch {
	case name == "string":
		return numberText{v}
	case name == "sqrt":
		return math.Sqrt(binary(v))
	case x == nil:
		return binaryFunction(name, binary(v))
	}
	var result *big.Rat
	switch name {
	case "int":
		return truncate(x)
	case "double":
		return x
	case operators.Negate:
		result = new(big.Rat).Neg(x)
	case "abs":
		result = new(big.Rat).Abs(x)
	case "sign":
		result = big.NewRat(int64(x.Sign()), 1)
	case "round", "floor", "ceil", "trunc":
		r.mixed = r.mixed || isInt
		floor := new(big.Int).Div(x.Num(), x.Denom())
		if name == "round" {
			return exact(x.FloatString(0))
		} else if !x.IsInt() && (name == "ceil" || name == "trunc" && x.Sign() < 0) {
			floor.Add(floor, big.NewInt(1))
		}
		return new(big.Rat).SetInt(floor)
	default:
		return invalid
	}
	if isInt {
		return truncate(result)
	}
	return result
}

func binaryFunction(name string, f float64) any {
	switch name {
	case "int":
		if math.Abs(f) < math.MaxInt64 {
			return int64(f)
		}
	case "double":
		return f
	case operators.Negate:
		return -f
	case "sign":
		if math.IsNaN(f) {
			return f
		}
		return float64(cmp.Compare(f, 0))
	}
	if fn := map[string]func(float64) float64{"abs": math.Abs, "round": math.Round, "floor": math.Floor, "ceil": math.Ceil, "trunc": math.Trunc}[name]; fn != nil {
		return fn(f)
	}
	return invalid
}

// hasFraction reports whether a value is, or is a list with, a number that no integer can hold.
func hasFraction(v any) bool {
	if list, ok := v.([]any); ok {
		return slices.ContainsFunc(list, hasFraction)
	}
	if x := rat(v); x != nil {
		return !x.IsInt() || truncate(x) == invalid
	}
	return isNumber(v)
}

// denotes reports whether a result is the wanted value. Processes round a binary result to 15 digits.
func (p Place) denotes(result string, want any) bool {
	if result == Failed || failed(want) {
		return result == Failed && failed(want)
	}
	if f, ok := want.(float64); ok && p.Name == "processes" {
		want, _ = strconv.ParseFloat(strconv.FormatFloat(f, 'g', 15, 64), 64)
	}
	return same(decode([]byte(result)), want)
}

// same reports whether decoded JSON is the wanted value.
func same(got, want any) bool {
	switch want := want.(type) {
	case numberText:
		text, ok := got.(string)
		if number := exact(text); number != invalid {
			return same(number, want.number)
		}
		return ok && same(text, want.number)
	case float64:
		if text, ok := got.(string); ok { // NaN or an infinity
			f, err := strconv.ParseFloat(text, 64)
			return err == nil && cmp.Compare(f, want) == 0
		}
	case []any:
		list, ok := got.([]any)
		return ok && slices.EqualFunc(list, want, same)
	case map[string]any:
		object, ok := got.(map[string]any)
		return ok && same(object["a"], want["a"]) && same(object["b"], want["b"])
	}
	return equal(got, want)
}
