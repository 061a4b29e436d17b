package expr

import (
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// toInteger returns int() or uint().
func toInteger(t ref.Type) function {
	return func(_ *call, f *frame, args []ref.Val) ref.Val {
		if d, ok := args[0].(*Decimal); ok {
			charge(f, d.cost())
			return d.ConvertToType(t)
		}
		return nil
	}
}

func toDouble(c *call, f *frame, args []ref.Val) ref.Val {
	if d := exactOf(args[0]); d != nil {
		return d
	}
	result := c.original(args)
	if text, ok := args[0].(types.String); ok && !types.IsError(result) {
		if d := parseDecimal(string(text)); d != nil {
			charge(f, d.cost())
			return d
		}
	}
	return result
}

// mixedDouble converts the first argument if it is an integer, where a double is needed.
func mixedDouble(_ *call, f *frame, args []ref.Val) ref.Val {
	if !isInteger(args[0]) {
		return args[0]
	}
	stateOf(f).mixed = true
	return exactOf(args[0])
}

// chosenDouble converts an integer that a conditional or coalesce returns in place of a double. Nothing is calculated
// with it, so it does not count as mixed.
func chosenDouble(_ *call, _ *frame, args []ref.Val) ref.Val {
	if d := exactOf(args[0]); d != nil {
		return d
	}
	return args[0]
}

// classify lets math.isNaN and the like take integers.
func classify(c *call, f *frame, args []ref.Val) ref.Val {
	return c.original([]ref.Val{toBinary(mixedDouble(c, f, args))})
}

// toString is string(). Where the checker has inferred an int, as for data.total * 100, a whole number has no exponent.
func toString(c *call, f *frame, args []ref.Val) ref.Val {
	d, ok := args[0].(*Decimal)
	if !ok {
		return nil
	}
	charge(f, d.cost())
	if c.overload == overloads.IntToString {
		if n, whole := Integer(d); whole {
			return types.Int(n).ConvertToType(types.StringType)
		}
	}
	return d.ConvertToType(types.StringType)
}

// toKey converts an index or a key. No list or map has an element at null.
func toKey(_ *call, _ *frame, args []ref.Val) ref.Val {
	if args[0] == types.NullValue {
		return types.NewErr("no such key: null")
	}
	return toBinary(args[0])
}

// format passes binary numbers to format, which knows no others.
func format(c *call, _ *frame, args []ref.Val) ref.Val {
	return c.original([]ref.Val{args[0], allBinary(args[1])})
}

// allBinary is toBinary for a value and everything in it. Times that cel-go does not have become texts.
func allBinary(v ref.Val) ref.Val {
	switch v := v.(type) {
	case traits.Lister:
		values := elements(v)
		for i := range values {
			values[i] = allBinary(values[i])
		}
		return newList(values)
	case traits.Mapper:
		members := map[ref.Val]ref.Val{}
		for it := v.Iterator(); it.HasNext() == types.True; {
			key := it.Next()
			members[key] = allBinary(v.Get(key))
		}
		return types.NewRefValMap(types.DefaultTypeAdapter, members)
	}
	if isUnusualTime(v) {
		return unusualText(v)
	}
	return toBinary(v)
}
