package expr

import (
	"cmp"
	"math"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// comparer compares the operands of one call as Postgres compares values of their type. A nil comparer compares as CEL does.
type comparer struct {
	order      sqlvalue.Order
	equality   sqlvalue.Equality
	literals   map[string]string // Postgres' text of the literals that are written in another way
	knowsNaN   bool              // NaN equals itself, and is greater than all other numbers
	breaksTies bool              // see Columns.BreakTies
}

func (m *comparer) text(v types.String) []byte {
	if text, ok := m.literals[string(v)]; ok {
		return []byte(text)
	}
	return []byte(v)
}

func isNaN(v ref.Val) bool {
	f, ok := v.(types.Double)
	return ok && math.IsNaN(float64(f))
}

// identity returns a value that is the same in CEL for all that equal v in Postgres.
func (m *comparer) identity(v ref.Val) ref.Val {
	if m == nil {
		return v
	}
	return mapValues(v, func(v ref.Val) ref.Val {
		if text, ok := v.(types.String); ok {
			return types.String(m.equality.Append(nil, m.text(text)))
		}
		if m.knowsNaN && isNaN(v) {
			return types.String("NaN")
		}
		return v
	})
}

// compare returns -1, 0 or 1 as a types.Int, or an error if the values have no order.
func (m *comparer) compare(a, b ref.Val) ref.Val {
	if m == nil {
		return compare(a, b)
	}
	x, first := a.(types.String)
	y, second := b.(types.String)
	switch {
	case first && second:
		order := cmp.Compare(m.order.Compare(m.text(x), m.text(y)), 0)
		if order == 0 && m.breaksTies {
			order = cmp.Compare(x, y)
		}
		return types.Int(order)
	case m.knowsNaN && isNumber(a) && isNumber(b) && (isNaN(a) || isNaN(b)):
		return types.Int(-cmp.Compare(floatOf(a), floatOf(b))) // Go has NaN first
	}
	return compare(a, b)
}

// ordered computes <, <=, > or >= for a call that has a comparer.
func ordered(c *call, _ *frame, args []ref.Val) ref.Val {
	if isNumber(args[0]) && isNumber(args[1]) && !c.comparer.knowsNaN {
		return orderOperators[c.name].ofNumbers(c, nil, args[0], args[1])
	}
	return orderOperators[c.name].of(c.comparer.compare(args[0], args[1]))
}

// mapValues applies a function to a value, or to each value in a list or an optional.
func mapValues(v ref.Val, fn func(ref.Val) ref.Val) ref.Val {
	switch v := v.(type) {
	case traits.Lister:
		values := elements(v)
		for i := range values {
			values[i] = mapValues(values[i], fn)
		}
		return newList(values)
	case *types.Optional:
		if v.HasValue() {
			return types.OptionalOf(mapValues(v.GetValue(), fn))
		}
	}
	return fn(v)
}

// unpadded converts a character(n) to a text.
func unpadded(_ *call, _ *frame, args []ref.Val) ref.Val {
	return mapValues(args[0], func(v ref.Val) ref.Val {
		if text, ok := v.(types.String); ok {
			return types.String(strings.TrimRight(string(text), " "))
		}
		return v
	})
}

// ofDoubles returns a cast that applies a function to doubles.
func ofDoubles(fn func(float64) float64) function {
	return func(_ *call, _ *frame, args []ref.Val) ref.Val {
		return mapValues(args[0], func(v ref.Val) ref.Val {
			if isDouble(v) {
				return types.Double(fn(floatOf(v)))
			}
			return v
		})
	}
}

// exactReal returns the value of the real that a number shows.
func exactReal(shown float64) float64 { return float64(float32(shown)) }
