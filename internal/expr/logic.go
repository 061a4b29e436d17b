package expr

import (
	"errors"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// lazyFunctions are the functions that evaluate their arguments only as far as needed, or that see their errors.
var lazyFunctions = map[string]func(c *call, f *frame) ref.Val{
	and: logic(types.False), or: logic(types.True), holds: condition, coalesce: firstValue, asRange: loopRange, loop: loopResult,
	orNull: unlessAbsent(types.NullValue), orFalse: unlessAbsent(types.False), isPresent: present, asKnown: known, asList: listOnly,
}

// logic returns "and" or "or" with three values. The decisive value of an operand is the result, even if another
// operand fails or is null.
func logic(decisive types.Bool) func(c *call, f *frame) ref.Val {
	return func(c *call, f *frame) ref.Val {
		var failure ref.Val
		null := ""
		for i, arg := range c.args {
			switch v := arg.Exec(f).(type) {
			case types.Bool:
				if v == decisive {
					if null != "" {
						stateOf(f).null = ""
					}
					return v
				}
			case types.Null:
				if null == "" {
					null = c.nullOperand(f, i)
				}
			default:
				if failure == nil {
					failure = types.MaybeNoSuchOverloadErr(v)
				}
			}
		}
		switch {
		case failure != nil:
			return failure
		case null != "":
			return c.null(f, null)
		}
		return !decisive
	}
}

// condition returns its argument, but false for null.
func condition(c *call, f *frame) ref.Val {
	v := c.args[0].Exec(f)
	if v != types.NullValue {
		return v
	}
	if c.cfg.RefuseNull {
		return c.null(f, c.nullOperand(f, 0))
	}
	stateOf(f).null = ""
	return types.False
}

// firstValue returns the first argument that is neither null nor missing, or null.
func firstValue(c *call, f *frame) ref.Val {
	charge(f, 1)
	for i, arg := range c.args {
		v := arg.Exec(f)
		switch err, failed := v.(*types.Err); {
		case failed && c.isAbsence(err):
		case v != types.NullValue || i == len(c.args)-1:
			return v
		}
		stateOf(f).null = ""
	}
	return types.NullValue
}

// isAbsence reports whether a missing or null value caused err.
func (c *call) isAbsence(err error) bool {
	var null *nullError
	return isAbsent(err) || c.cfg.RefuseNull && errors.As(err, &null)
}

// isAbsent reports whether err is that of a member or an element that does not exist.
func isAbsent(err error) bool {
	return IsMissing(err) || strings.HasPrefix(err.Error(), "index out of bounds")
}

// nullRange is the error with which a null range ends its loop. cel-go has no other way to skip a loop.
type nullRange struct{ operand string }

func (e *nullRange) Error() string { return e.operand + " is null" }

func loopRange(c *call, f *frame) ref.Val {
	v := c.args[0].Exec(f)
	if v == types.NullValue {
		return types.WrapErr(&nullRange{c.nullOperand(f, 0)})
	}
	return v
}

// loopResult returns the result of a loop, or null if its range is null.
func loopResult(c *call, f *frame) ref.Val {
	v := c.args[0].Exec(f)
	if err, failed := v.(*types.Err); failed {
		if null, ok := errors.AsType[*nullRange](err); ok {
			return c.null(f, null.operand)
		}
	}
	return v
}
