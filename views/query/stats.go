package query

import "math/big"

// Stats describes the values of a number in all matching documents.
type Stats struct {
	Field         string
	Count         int64
	Min, Max, Sum float64 // 0 if Count is 0; Sum may be infinite

	// Digits has the same numbers as exact decimals. They are "" if Count is 0, and if the engine computes with doubles.
	Digits struct{ Min, Max, Sum string }
	// Rounded reports that the numbers may differ from the exact ones in their last digits.
	Rounded bool
}

// Avg returns the mean, or NaN if Count is 0.
func (s Stats) Avg() float64 {
	if s.Digits.Sum == "" {
		return s.Sum / float64(s.Count)
	}
	sum := decimal(s.Digits.Sum)
	mean, _ := sum.Quo(sum, big.NewRat(s.Count, 1)).Float64()
	return mean
}

// add includes the values of other documents.
func (s *Stats) add(other Stats) {
	if s.Count == 0 {
		*s = other
		return
	}
	if other.Count == 0 {
		return
	}
	if (rank{number: other.Min, digits: other.Digits.Min}).compare(rank{number: s.Min, digits: s.Digits.Min}, false) < 0 {
		s.Min, s.Digits.Min = other.Min, other.Digits.Min
	}
	if (rank{number: other.Max, digits: other.Digits.Max}).compare(rank{number: s.Max, digits: s.Digits.Max}, false) > 0 {
		s.Max, s.Digits.Max = other.Max, other.Digits.Max
	}
	s.Count, s.Sum, s.Rounded = s.Count+other.Count, s.Sum+other.Sum, s.Rounded || other.Rounded
	if s.Digits.Sum != "" {
		sum := new(big.Rat).Add(decimal(s.Digits.Sum), decimal(other.Digits.Sum))
		places, _ := sum.FloatPrec()
		s.Digits.Sum = sum.FloatString(places)
		s.Sum, _ = sum.Float64()
	}
}
