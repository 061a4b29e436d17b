package sqlvalue

import (
	"cmp"
	"math"
	"math/big"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// A Total adds the texts of Postgres' numbers and intervals exactly, and divides sums as avg does.
//
// The result of a Total depends only on the values that it has: not on their order, and not on values that were added
// and removed again. So a stored total that follows the changes of rows equals one that is computed from the rows.

// TotalKind is the kind of number that a Total adds.
type TotalKind uint8

// The kinds. Their numbers are part of the encoding of a Total.
const (
	ExactTotal    TotalKind = iota // integers and numeric
	DoubleTotal                    // double precision
	RealTotal                      // real
	MoneyTotal                     // money, whose sum has no average
	IntervalTotal                  // interval
)

// TotalKindOf returns the kind for a type that can be added.
func TotalKindOf(t *row.Type) TotalKind {
	switch {
	case t.Class == row.Money:
		return MoneyTotal
	case t.Class == row.Interval:
		return IntervalTotal
	case t.Class != row.Float:
		return ExactTotal
	case t.BaseName() == "real":
		return RealTotal
	}
	return DoubleTotal
}

// Total is a sum from which addends can be removed. The zero value is an empty total of the kind ExactTotal. A Total must not
// be copied after its first use.
type Total struct {
	Kind TotalKind // must not change after the first use

	counts   [notANumber + 1]int64 // of the addends, by their class
	decimal  DecimalSum            // Exact and MoneyTotal: the finite addends
	scales   []scaleCount          // the same by scale, in ascending order; no count is 0
	binary   wideFloat             // Double and RealTotal: the finite addends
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
	case DoubleTotal, RealTotal:
		t.counts[t.binary.add(text, t.Kind, sign)] += sign
		return
	case IntervalTotal:
		t.counts[t.interval.add(text, sign)] += sign
		return
	case MoneyTotal:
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
func (t *Total) exact() DecimalSum {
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
	switch sum := (DecimalSum{special: t.special()}); {
	case t.Count() == 0:
		return dst, false
	case t.Kind == IntervalTotal:
		return t.appendInterval(dst, 1)
	case sum.special != finite:
		return sum.Append(dst), true
	case t.Kind == ExactTotal:
		sum = t.exact()
		return sum.Append(dst), true
	case t.Kind == MoneyTotal:
		sum = t.exact()
		return AppendMoney(dst, sum.Append(nil)), true
	}
	return row.AppendFloat(dst, t.binary.float(), t.Kind == RealTotal), true
}

// AppendAverage appends the text of the average. It returns false if there are no addends. As in Postgres, the average
// is a numeric for the kind ExactTotal, an interval for IntervalTotal, and else a double precision. The kind must not be MoneyTotal.
func (t *Total) AppendAverage(dst []byte) ([]byte, bool) {
	n := t.Count()
	if n <= 0 || t.special() != finite {
		return t.AppendSum(dst)
	}
	if t.Kind == IntervalTotal {
		return t.appendInterval(dst, n)
	}
	if t.Kind == ExactTotal {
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
