package expr

import (
	"math"
	"reflect"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"github.com/cockroachdb/apd/v3"

	"github.com/lanternist/lanternist/internal/row"
)

// maxDigits is how many digits an exact number may have when it is written out. A longer one is binary.
const maxDigits = 1000

// Decimal is an exact value of CEL's type double. A types.Double is a binary one. A Decimal is immutable. Its zero has
// a sign, as that of a float64 has.
type Decimal struct{ value apd.Decimal }

// Number returns the double that a text denotes. It is exact, unless it is NaN, infinite or has too many digits.
func Number(text string) (ref.Val, error) {
	if d := parseDecimal(text); d != nil {
		return d, nil
	}
	f, err := strconv.ParseFloat(text, 64)
	if math.IsInf(f, 0) {
		return types.Double(f), nil // also for a number beyond the range of floats
	}
	return types.Double(f), err
}

// parseDecimal returns nil if a text is no exact number.
func parseDecimal(text string) *Decimal {
	d := &Decimal{}
	if d.setShort(text) {
		return d
	}
	if len(text) > 2*maxDigits {
		return nil
	}
	if _, _, err := d.value.SetString(text); err != nil || d.value.Form != apd.Finite || !d.fits() {
		return nil
	}
	return d
}

// setShort reads the usual form of a number, which has at most 18 digits and no exponent. It reports false for any other.
func (d *Decimal) setShort(text string) bool {
	text, negative := strings.CutPrefix(text, "-")
	var coefficient int64
	point, digits := -1, 0
	for i := range len(text) {
		switch c := text[i]; {
		case c >= '0' && c <= '9' && digits < 18:
			coefficient, digits = coefficient*10+int64(c-'0'), digits+1
		case c == '.' && point < 0:
			point = digits
		default:
			return false
		}
	}
	if point < 0 {
		point = digits
	}
	d.value.SetFinite(coefficient, int32(point-digits))
	d.value.Negative = negative
	return digits > 0
}

// fits reports whether the number has at most maxDigits digits. It drops trailing zeros if that is necessary.
func (d *Decimal) fits() bool {
	digits := func() int64 {
		exponent := int64(d.value.Exponent)
		return max(d.value.NumDigits()+exponent, 0) + max(-exponent, 0)
	}
	if digits() > maxDigits {
		reduce(&d.value)
	}
	return digits() <= maxDigits
}

// reduce drops trailing zeros, and keeps the sign of zero.
func reduce(x *apd.Decimal) {
	negative := x.Negative
	x.Reduce(x)
	x.Negative = negative
}

// Float returns the nearest float64.
func (d *Decimal) Float() float64 {
	x := &d.value
	if !d.isShort() {
		f, _ := strconv.ParseFloat(x.Text('e'), 64) // beyond the range of floats, f is infinite
		return f
	}
	f := float64(x.Coeff.Uint64())
	if x.Exponent < 0 {
		f /= math.Pow10(int(-x.Exponent))
	} else {
		f *= math.Pow10(int(x.Exponent))
	}
	if x.Negative {
		return -f
	}
	return f
}

// isShort reports whether floats hold the coefficient and the power of ten exactly, and the number has 15 digits at most.
func (d *Decimal) isShort() bool {
	x := &d.value
	return x.Coeff.IsUint64() && x.Coeff.Uint64() < 1e15 && x.Exponent >= -22 && x.Exponent <= 22
}

// asFloat returns the nearest float64. It reports whether the number is written as that float: if its shortest text
// denotes the number, or if the number is beyond the range of floats, which sinks would refuse.
func (d *Decimal) asFloat() (float64, bool) {
	f := d.Float()
	if d.isShort() || f == 0 || math.IsInf(f, 0) {
		return f, true
	}
	return f, shortest(f).value.Cmp(&d.value) == 0
}

// shortest returns the number that the shortest text of a finite float denotes.
func shortest(f float64) *Decimal { return parseDecimal(strconv.FormatFloat(f, 'e', -1, 64)) }

// String returns all digits, without an exponent and without zeros at the end of a fraction.
func (d *Decimal) String() string {
	var x apd.Decimal
	reduce(x.Set(&d.value))
	return x.Text('f')
}

// AppendJSON implements JSONAppender.
func (d *Decimal) AppendJSON(dst []byte) ([]byte, error) {
	switch f, ok := d.asFloat(); {
	case !ok:
		return append(dst, d.String()...), nil
	case math.IsInf(f, 0):
		return append(row.AppendFloat(append(dst, '"'), f, false), '"'), nil
	default:
		return row.AppendFloat(dst, f, false), nil
	}
}

// ConvertToNative converts the nearest float64.
func (d *Decimal) ConvertToNative(t reflect.Type) (any, error) {
	return types.Double(d.Float()).ConvertToNative(t)
}

// ConvertToType implements ref.Val. Conversions to integers drop the fraction.
func (d *Decimal) ConvertToType(t ref.Type) ref.Val {
	switch t {
	case types.DoubleType:
		return d
	case types.StringType:
		if _, ok := d.asFloat(); !ok {
			return types.String(d.String())
		}
	case types.IntType:
		if n := d.signed(); n.IsInt64() {
			return types.Int(n.Int64())
		}
		return types.NewErr("integer overflow")
	case types.UintType:
		if n := d.signed(); d.value.Sign() >= 0 && n.IsUint64() {
			return types.Uint(n.Uint64())
		}
		return types.NewErr("unsigned integer overflow")
	}
	return types.Double(d.Float()).ConvertToType(t)
}

// signed returns the integer part.
func (d *Decimal) signed() *apd.BigInt {
	whole := d.round(0, towardsZero).value
	n := new(apd.BigInt).Mul(&whole.Coeff, powerOfTen(whole.Exponent))
	if whole.Negative && n.Sign() != 0 {
		n.Neg(n)
	}
	return n
}

// Equal implements ref.Val.
func (d *Decimal) Equal(other ref.Val) ref.Val { return equal(d, other) }

// IsZeroValue implements traits.Zeroer.
func (d *Decimal) IsZeroValue() bool { return d.value.IsZero() }

// Type returns double.
func (*Decimal) Type() ref.Type { return types.DoubleType }

// Value returns the nearest float64.
func (d *Decimal) Value() any { return d.Float() }

// Integer returns a number as an integer. It reports false for a fraction, a number beyond an int64 and any other value.
func Integer(v ref.Val) (int64, bool) {
	if !isNumber(v) {
		return 0, false
	}
	n, ok := v.ConvertToType(types.IntType).(types.Int)
	return int64(n), ok && equal(n, v) == types.True
}
