package row

import (
	"math"
	"strconv"
)

// AppendFloat appends a float in Postgres' text form. single means that it is a real.
func AppendFloat(dst []byte, f float64, single bool) []byte {
	switch {
	case math.IsNaN(f):
		return append(dst, "NaN"...)
	case math.IsInf(f, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(f, -1):
		return append(dst, "-Infinity"...)
	}
	bits, large := 64, 1e15
	if single {
		bits, large = 32, 1e6
		if math.IsInf(float64(float32(f)), 0) {
			return append(dst, "Infinity"...)
		}
	}
	if abs := math.Abs(f); abs != 0 && (abs < 1e-4 || abs >= large) {
		return strconv.AppendFloat(dst, f, 'e', -1, bits)
	}
	return strconv.AppendFloat(dst, f, 'f', -1, bits)
}
