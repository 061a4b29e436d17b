package sqlvalue

import (
	"math"
	"math/big"
)

// The lengths by which Postgres divides an interval.
const (
	secondsPerDay         = 86400
	microsecondsPerSecond = 1_000_000
)

// intervalSum is an exact sum of finite intervals. As in Postgres, each part is added by itself.
type intervalSum struct {
	months, days int64 // an addend has 32 bits
	microseconds big.Int
	addend       big.Int // reused memory
}

// add adds a value times sign if it is finite, and returns its class.
func (s *intervalSum) add(text []byte, sign int64) specialSum {
	i, err := ParseInterval(string(text))
	switch {
	case err != nil:
		return notANumber
	case i == Infinity:
		return plusInfinity
	case i == NegativeInfinity:
		return minusInfinity
	}
	s.months, s.days = s.months+sign*i.Months, s.days+sign*i.Days
	if s.addend.SetInt64(i.Microseconds); sign < 0 {
		s.addend.Neg(&s.addend)
	}
	s.microseconds.Add(&s.microseconds, &s.addend)
	return finite
}

// value returns the sum. If its hours are beyond the range of Postgres, it has them as days.
func (s *intervalSum) value() Interval {
	if s.microseconds.IsInt64() {
		return Interval{Months: s.months, Days: s.days, Microseconds: s.microseconds.Int64()}
	}
	days, rest := new(big.Int).QuoRem(&s.microseconds, big.NewInt(secondsPerDay*microsecondsPerSecond), new(big.Int))
	return Interval{Months: s.months, Days: s.days + days.Int64(), Microseconds: rest.Int64()}
}

// appendInterval appends the sum of intervals, divided by n. It returns false if the total has no addends, or
// has both infinity and -infinity. Postgres raises an error in the second case.
func (t *Total) appendInterval(dst []byte, n int64) ([]byte, bool) {
	sum := t.interval.value()
	switch special := t.special(); {
	case t.Count() == 0 || special == notANumber:
		return dst, false
	case special == plusInfinity:
		sum = Infinity
	case special == minusInfinity:
		sum = NegativeInfinity
	case n > 1:
		sum = divideInterval(sum, float64(n))
	}
	return append(dst, sum.String()...), true
}

// divideInterval divides with the steps and the rounding of Postgres: the fraction of the months becomes days, and that of
// the days becomes seconds. The conversions to float64 prevent fused operations, which round differently.
func divideInterval(i Interval, n float64) Interval {
	round := func(f float64) float64 { return math.RoundToEven(f*microsecondsPerSecond) / microsecondsPerSecond }
	months, monthFraction := math.Modf(float64(i.Months) / n)
	days, dayFraction := math.Modf(float64(i.Days) / n)
	monthDays := round(float64(monthFraction * daysInMonth))
	seconds := round(float64((dayFraction + monthDays - math.Trunc(monthDays)) * secondsPerDay))
	secondDays := math.Trunc(seconds / secondsPerDay)
	seconds -= float64(secondDays * secondsPerDay)
	return Interval{
		Months:       int64(months),
		Days:         int64(days) + int64(secondDays) + int64(monthDays),
		Microseconds: int64(math.RoundToEven(float64(i.Microseconds)/n + float64(seconds*microsecondsPerSecond))),
	}
}
