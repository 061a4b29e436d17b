// Package total adds the texts of Postgres' numbers and intervals exactly, and divides sums as avg does.
//
// The result of a Total depends only on the values that it has: not on their order, and not on values that were added
// and removed again. So a stored total that follows the changes of rows equals one that is computed from the rows.
package total

import (
	"cmp"
	"math"
	"math/big"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// Kind is the kind of number that a Total adds.
type Kind uint8

// The kinds. Their numbers are part of the encoding of a Total.
const (
	Exact    Kind = iota // integers and numeric
	Double               // double precision
	Real                 // real
	Money                // money, whose sum has no average
	Interval             // interval
)

// KindOf returns the kind for a type that can be added.
func KindOf(t *row.Type) Kind {
	switch {
	case t.Class == row.Money:
		return Money
	case t.Class == row.Interval:
		return Interval
	case t.Class != row.Float:
		return Exact
	case t.BaseName() == "real":
		return Real
	}
	return Double
}

// Total is a sum from which addends can be removed. The zero value is an empty total of the kind Exact. A Total must not
// be copied after its first use.
type Total struct {
	Kind Kind // must not change after the first use

	counts   [notANumber + 1]int64 // of the addends, by their class
	decimal  Decimal               // Exact and Money: the finite addends
	scales   []scaleCount          // the same by scale, in ascending order; no count is 0
	binary   wideFloat             // Double and Real: the finite addends
	interval intervalSum           // Interval: the finite addends
}

type scaleCount struct {
	scale int
	count int64
}

// Add adds a value that is not null. A text that is not a number counts as NaN.
func (t *Total) Add(text []byte) { t.change(text, 1) }

// Remove removes a value that was added before.
func (t *Total) Remove(text []byte) { t.change(text, -1) }

func (t *Total) change(text []byte, sign int64) {
	switch t.Kind {
	case Double, Real:
		t.counts[t.binary.add(text, t.Kind, sign)] += sign
		return
	case Interval:
		t.counts[t.interval.add(text, sign)] += sign
		return
	case Money:
		text = row.AppendMoneyDigits(nil, text)
	}
	class := specialOf(text)
	if class == finite && !t.decimal.add(text, sign) {
		class = notANumber
	}
	t.counts[class] += sign
	if class == finite {
		t.countScale(scaleOf(text), sign)
	}
}

func (t *Total) countScale(scale int, by int64) {
	i, found := slices.BinarySearchFunc(t.scales, scale, func(s scaleCount, scale int) int { return cmp.Compare(s.scale, scale) })
	if !found {
		t.scales = slices.Insert(t.scales, i, scaleCount{scale: scale})
	}
	if t.scales[i].count += by; t.scales[i].count == 0 {
		t.scales = slices.Delete(t.scales, i, i+1)
	}
}

// Count returns the number of addends.
func (t *Total) Count() int64 {
	return t.counts[finite] + t.counts[plusInfinity] + t.counts[minusInfinity] + t.counts[notANumber]
}

// special returns the sum of the addends that are infinite or NaN.
func (t *Total) special() specialSum {
	sum := finite
	for class := plusInfinity; class <= notANumber; class++ {
		if t.counts[class] != 0 {
			sum = sum.plus(class)
		}
	}
	return sum
}

// exact returns the sum of the finite addends, with the largest scale that one of them has.
func (t *Total) exact() Decimal {
	scale := 0
	if n := len(t.scales); n > 0 {
		scale = t.scales[n-1].scale
	}
	if scale == t.decimal.scale {
		return t.decimal
	}
	return decimalOf(new(big.Int).Quo(t.decimal.unscaled(), powerOfTen(t.decimal.scale-scale)), scale)
}

// AppendSum appends the text of the sum. It returns false if there are no addends. A sum of floats is rounded once.
func (t *Total) AppendSum(dst []byte) ([]byte, bool) {
	switch sum := (Decimal{special: t.special()}); {
	case t.Count() == 0:
		return dst, false
	case t.Kind == Interval:
		return t.appendInterval(dst, 1)
	case sum.special != finite:
		return sum.Append(dst), true
	case t.Kind == Exact:
		sum = t.exact()
		return sum.Append(dst), true
	case t.Kind == Money:
		sum = t.exact()
		return sqlvalue.AppendMoney(dst, sum.Append(nil)), true
	}
	return row.AppendFloat(dst, t.binary.float(), t.Kind == Real), true
}

// AppendAverage appends the text of the average. It returns false if there are no addends. As in Postgres, the average
// is a numeric for the kind Exact, an interval for Interval, and else a double precision. The kind must not be Money.
func (t *Total) AppendAverage(dst []byte) ([]byte, bool) {
	n := t.Count()
	if n <= 0 || t.special() != finite {
		return t.AppendSum(dst)
	}
	if t.Kind == Interval {
		return t.appendInterval(dst, n)
	}
	if t.Kind == Exact {
		sum := t.exact()
		average := sum.divide(n)
		return average.Append(dst), true
	}
	average := t.binary.float() / float64(n)
	if math.IsInf(average, 0) { // only the sum is out of range
		average = t.binary.quotient(n)
	}
	return row.AppendFloat(dst, average, false), true
}
