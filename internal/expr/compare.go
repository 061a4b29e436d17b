package expr

import (
	"slices"

	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// compare returns -1, 0 or 1 as a types.Int, or an error if the values have no order.
func compare(a, b ref.Val) ref.Val {
	if isDouble(a) || isDouble(b) {
		if x, y := exactOf(a), exactOf(b); x != nil && y != nil {
			return types.Int(x.value.Cmp(&y.value))
		}
	}
	switch a.(type) {
	case types.Duration, longDuration:
		return compareTimes(a, b)
	}
	if ordered, ok := toBinary(a).(traits.Comparer); ok {
		return ordered.Compare(toBinary(b))
	}
	return types.MaybeNoSuchOverloadErr(a)
}

// relation is a comparison operator. It is true if compare returns from least to most.
type relation struct{ least, most types.Int }

var (
	less, atMost, same, atLeast, greater = relation{-1, -1}, relation{-1, 0}, relation{0, 0}, relation{0, 1}, relation{1, 1}

	orderOperators = map[string]relation{
		operators.Less: less, operators.LessEquals: atMost, operators.GreaterEquals: atLeast, operators.Greater: greater,
	}
)

// of returns the operator's value for a result of compare, or its error.
func (r relation) of(compared ref.Val) ref.Val {
	if order, ok := compared.(types.Int); ok {
		return types.Bool(order >= r.least && order <= r.most)
	}
	return compared
}

// ofNumbers is the numberOperator of the relation. It is false for NaN.
func (r relation) ofNumbers(_ *call, _ *frame, a, b ref.Val) ref.Val {
	order, ok := compare(a, b).(types.Int)
	return types.Bool(ok && order >= r.least && order <= r.most)
}

// equal is CEL's equality. cel-go's own numbers never equal a Decimal, so it also compares lists and maps.
func equal(a, b ref.Val) ref.Val {
	switch a := a.(type) {
	case *Decimal, types.Double, types.Int, types.Uint:
		return types.Bool(isNumber(b) && compare(a, b) == types.IntZero)
	case traits.Lister:
		b, ok := b.(traits.Lister)
		return types.Bool(ok && a.Size() == b.Size() && slices.EqualFunc(elements(a), elements(b), isEqual))
	case traits.Mapper:
		b, ok := b.(traits.Mapper)
		return types.Bool(ok && a.Size() == b.Size() && hasMembers(b, a))
	case *types.Optional:
		if b, ok := b.(*types.Optional); ok && a.HasValue() && b.HasValue() {
			return equal(a.GetValue(), b.GetValue())
		}
	}
	return types.Equal(a, b)
}

func isEqual(a, b ref.Val) bool { return equal(a, b) == types.True }

// hasMembers reports whether m has all members of another map, with equal values.
func hasMembers(m, of traits.Mapper) bool {
	for it := of.Iterator(); it.HasNext() == types.True; {
		key := it.Next()
		if v, found := m.Find(key); !found || !isEqual(of.Get(key), v) {
			return false
		}
	}
	return true
}

// tested forgets why an argument is null, because the result of a test is not.
func tested(f *frame, args []ref.Val) {
	if args[0] == types.NullValue || args[1] == types.NullValue {
		stateOf(f).null = ""
	}
}

func equals(c *call, f *frame, args []ref.Val) ref.Val {
	tested(f, args)
	return equal(c.comparer.identity(args[0]), c.comparer.identity(args[1]))
}

func notEquals(c *call, f *frame, args []ref.Val) ref.Val {
	tested(f, args)
	return types.Bool(!isEqual(c.comparer.identity(args[0]), c.comparer.identity(args[1])))
}

// in looks for a value, which may be null, in a list or a map. If that is null, so is the result.
func in(c *call, f *frame, args []ref.Val) ref.Val {
	if args[1] == types.NullValue {
		return c.null(f, c.nullOperand(f, 1))
	}
	tested(f, args)
	list, ok := args[1].(traits.Lister)
	if !ok {
		return nil
	}
	wanted := c.comparer.identity(args[0])
	for it := list.Iterator(); it.HasNext() == types.True; {
		if isEqual(wanted, c.comparer.identity(it.Next())) {
			return types.True
		}
	}
	return types.False
}

// hasValue is optional.hasValue(value).
func hasValue(c *call, _ *frame, args []ref.Val) ref.Val {
	if optional, ok := args[0].(*types.Optional); ok && len(args) == 2 {
		return types.Bool(optional.HasValue() && isEqual(c.comparer.identity(optional.GetValue()), c.comparer.identity(args[1])))
	}
	return nil
}

// extreme returns math.least for the order -1, and math.greatest for 1. The result is null if a number is.
func extreme(order types.Int) function {
	return func(c *call, f *frame, args []ref.Val) ref.Val {
		if list, ok := args[0].(traits.Lister); ok && len(args) == 1 {
			args = elements(list)
		}
		if slices.Contains(args, ref.Val(types.NullValue)) {
			return c.null(f, unnamed)
		}
		if len(args) == 0 || slices.ContainsFunc(args, func(v ref.Val) bool { return !isNumber(v) }) {
			return nil
		}
		best := args[0]
		for _, v := range args[1:] {
			if found := c.comparer.compare(v, best); types.IsError(found) {
				return found
			} else if found == order {
				best = v
			}
		}
		return best
	}
}
