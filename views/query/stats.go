package query

import (
	"math"
	"math/big"
	"strings"
	"time"
)

// Stats describes the values of a number in all matching documents. Times count as milliseconds since 1970.
type Stats struct {
	Field string
	// Distinct reports that Count is the number of different values, and that the other numbers have no meaning.
	Distinct bool
	// Time reports that the values are times, and DateOnly that they are dates.
	Time, DateOnly bool

	Count         int64
	Min, Max, Sum float64 // 0 if Count is 0; Sum may be infinite

	// Digits has the same numbers as exact decimals. They are "" if Count is 0, and if the engine computes with doubles.
	Digits struct{ Min, Max, Sum string }
	// Rounded reports that the numbers may differ from the exact ones in their last digits. If Distinct is set, it
	// reports that Count is an estimate.
	Rounded bool
}

// NewStats returns the statistics of a field without values.
func NewStats(f *Field) Stats {
	return Stats{Field: f.Path, Distinct: f.Distinct, Time: f.Kind == KindDate && !f.Distinct, DateOnly: f.DateOnly && !f.Distinct}
}

// Span returns Min and Max of times, in the form of a group's key.
func (s Stats) Span() (earliest, latest string) {
	format := func(milliseconds float64) string {
		seconds := math.Floor(milliseconds / 1000)
		t := time.Unix(int64(seconds), 1000*int64(math.Round(1000*(milliseconds-1000*seconds)))).UTC()
		return strings.Trim(string(GroupKey{}.TimeValue(&Field{DateOnly: s.DateOnly}, t)), `"`)
	}
	return format(s.Min), format(s.Max)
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
	if other.Digits.Sum == "" {
		s.Digits = other.Digits
	} else if s.Digits.Sum != "" {
		sum := new(big.Rat).Add(decimal(s.Digits.Sum), decimal(other.Digits.Sum))
		places, _ := sum.FloatPrec()
		s.Digits.Sum = sum.FloatString(places)
		s.Sum, _ = sum.Float64()
	}
}
