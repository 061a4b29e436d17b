package sqlvalue

import (
	"math"
	"math/big"
	"strconv"
)

// smallestExponent is the binary exponent of the smallest float64. Every finite float64 is a multiple of that number.
const smallestExponent = -1074

// wideFloat is an exact sum of finite floats.
type wideFloat struct {
	units  big.Int // the sum divided by 2^smallestExponent
	addend big.Int // reused memory
}

// add adds a value times sign if it is finite, and returns its class.
func (w *wideFloat) add(text []byte, kind TotalKind, sign int64) specialSum {
	size := 64
	if kind == RealTotal {
		size = 32
	}
	f, err := strconv.ParseFloat(string(text), size)
	switch {
	case err != nil || math.IsNaN(f):
		return notANumber
	case math.IsInf(f, 1):
		return plusInfinity
	case math.IsInf(f, -1):
		return minusInfinity
	}
	bits := math.Float64bits(f)
	mantissa, shift := int64(bits&(1<<52-1)), uint(bits>>52&0x7ff)
	if shift > 0 { // a normal number has an implicit leading bit
		mantissa, shift = mantissa|1<<52, shift-1
	}
	if f < 0 {
		sign = -sign
	}
	w.addend.SetInt64(mantissa * sign)
	w.units.Add(&w.units, w.addend.Lsh(&w.addend, shift))
	return finite
}

// value returns the sum with all its bits.
func (w *wideFloat) value() *big.Float {
	f := new(big.Float).SetInt(&w.units)
	return f.SetMantExp(f, smallestExponent)
}

// float returns the float64 that is nearest to the sum.
func (w *wideFloat) float() float64 {
	f, _ := w.value().Float64()
	return f
}

// quotient returns the sum divided by n.
func (w *wideFloat) quotient(n int64) float64 {
	f, _ := new(big.Float).Quo(w.value(), new(big.Float).SetInt64(n)).Float64()
	return f
}
