package expr

import (
	"hash/maphash"
	"slices"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// sortByKeys is the function that the macro sortBy calls, with a list and its keys.
const sortByKeys = "@sortByAssociatedKeys"

// elements returns a copy of the elements of a list.
func elements(list traits.Lister) []ref.Val {
	size, _ := list.Size().(types.Int)
	values := make([]ref.Val, size)
	for i := range size {
		values[i] = list.Get(i)
	}
	return values
}

func newList(values []ref.Val) ref.Val { return types.NewRefValList(types.DefaultTypeAdapter, values) }

// sortList sorts a list by itself, or by a second list of keys. Nulls are last, and ties keep their order.
func sortList(c *call, f *frame, args []ref.Val) ref.Val {
	list, isList := args[0].(traits.Lister)
	by, hasKeys := args[len(args)-1].(traits.Lister)
	if !isList || !hasKeys {
		return nil
	}
	type entry struct{ key, value ref.Val }
	var entries []entry
	var nulls []ref.Val
	for i, key := range elements(by) {
		if value := list.Get(types.Int(i)); key == types.NullValue {
			nulls = append(nulls, value)
		} else {
			entries = append(entries, entry{key, value})
		}
	}
	charge(f, len(nulls))
	hasOrder := true
	slices.SortStableFunc(entries, func(a, b entry) int {
		charge(f, 1)
		order, ok := c.comparer.compare(a.key, b.key).(types.Int)
		hasOrder = hasOrder && ok
		return int(order)
	})
	if !hasOrder {
		return types.NewErr("the list cannot be sorted: its elements have different types, or no order")
	}
	sorted := make([]ref.Val, len(entries), len(entries)+len(nulls))
	for i := range entries {
		sorted[i] = entries[i].value
	}
	return newList(append(sorted, nulls...))
}

// join joins the texts of a list. It skips nulls, as SQL's string_agg does.
func join(c *call, _ *frame, args []ref.Val) ref.Val {
	list, ok := args[0].(traits.Lister)
	if !ok {
		return nil
	}
	texts := slices.DeleteFunc(elements(list), func(v ref.Val) bool { return v == types.NullValue })
	return c.original(append([]ref.Val{newList(texts)}, args[1:]...))
}

// distinct keeps the first of equal elements. cel-go's function compares each pair.
func distinct(c *call, f *frame, args []ref.Val) ref.Val {
	list, ok := args[0].(traits.Lister)
	if !ok {
		return nil
	}
	seen := map[uint64][]ref.Val{}
	return newList(slices.DeleteFunc(elements(list), func(v ref.Val) bool {
		v = c.comparer.identity(v)
		sum := hash(f, v)
		charge(f, len(seen[sum]))
		if slices.ContainsFunc(seen[sum], func(other ref.Val) bool { return isEqual(v, other) }) {
			return true
		}
		seen[sum] = append(seen[sum], v)
		return false
	}))
}

var hashSeed = maphash.MakeSeed()

// hash returns the same for equal values.
func hash(f *frame, v ref.Val) (sum uint64) {
	charge(f, 1)
	switch v := v.(type) {
	case *Decimal, types.Double, types.Int, types.Uint:
		return maphash.Comparable(hashSeed, floatOf(v))
	case types.String:
		charge(f, len(v)/100)
		return maphash.String(hashSeed, string(v))
	case traits.Lister:
		for _, element := range elements(v) {
			sum = maphash.Comparable(hashSeed, [2]uint64{sum, hash(f, element)})
		}
		return sum
	case traits.Mapper:
		for it := v.Iterator(); it.HasNext() == types.True; {
			key := it.Next()
			sum += maphash.Comparable(hashSeed, [2]uint64{hash(f, key), hash(f, v.Get(key))})
		}
		return sum
	}
	text, err := AppendJSON(nil, v)
	if err != nil {
		return 0 // values without JSON are compared with each other
	}
	charge(f, len(text)/10)
	return maphash.Bytes(hashSeed, text)
}
