package expr

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"cel.dev/cel-go/common/decls"
	"cel.dev/cel-go/common/functions"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/interpreter"
)

// call is a call of a function or an operator.
type call struct {
	site
	id             int64
	name, overload string
	args           []node
	cfg            *Config

	lazy               func(c *call, f *frame) ref.Val // evaluates the arguments itself; or nil
	numeric            numberOperator                  // or nil
	own                function                        // or nil
	comparer           *comparer                       // or nil
	estimate           estimate                        // or nil
	searches           bool                            // its work is checked before it runs
	loops              bool                            // the expression has a loop
	takesNull          bool                            // a null argument does not make the result null
	byName, byOverload *functions.Overload             // cel-go's implementations; each may be nil
}

// function computes a call from the values of its arguments. It returns nil to leave them to cel-go.
type function func(c *call, f *frame, args []ref.Val) ref.Val

// numberOperator computes an operator from two numbers.
type numberOperator func(c *call, f *frame, a, b ref.Val) ref.Val

// numberOperators are the most frequent calls. They need no list of arguments and no lookup of their cost.
var numberOperators = map[string]numberOperator{
	operators.Add: arithmetic(addition), operators.Subtract: arithmetic(subtraction),
	operators.Multiply: arithmetic(multiplication), operators.Divide: arithmetic(division),
	operators.Less: less.ofNumbers, operators.LessEquals: atMost.ofNumbers, operators.Equals: same.ofNumbers,
	operators.Greater: greater.ofNumbers, operators.GreaterEquals: atLeast.ofNumbers,
}

// takeNull are the functions for which null is a value like any other.
var takeNull = []string{
	operators.Equals, operators.NotEquals, operators.In, "type", "dyn", asNullable, asChoice, asKey, asUnpadded, asWidened, asReal,
	"optional.of", "optional.ofNonZeroValue", "hasValue",
}

// ownFunctions are the functions that must see exact numbers, all times, or nulls in a list.
var ownFunctions = map[string]function{
	operators.Negate: negate, operators.Equals: equals, operators.NotEquals: notEquals, operators.In: in, "hasValue": hasValue,
	operators.Add: timeSum(1), operators.Subtract: timeSum(-1),

	"int": toInteger(types.IntType), "uint": toInteger(types.UintType), "double": toDouble, "string": toString,
	"dyn": identity, asNullable: identity, asDouble: mixedDouble, asChoice: chosenDouble, asKey: toKey, "format": format,
	"optional.of": unconverted, "optional.ofNonZeroValue": unconverted,
	asUnpadded: unpadded, asWidened: ofDoubles(exactReal), asReal: ofDoubles(shownReal),

	"round": round, "math.round": rounding(halfAway), "math.floor": rounding(down), "math.ceil": rounding(up), "math.trunc": rounding(towardsZero),
	"math.abs": abs, "math.sign": sign, "math.@min": extreme(-1), "math.@max": extreme(1),
	"math.isNaN": classify, "math.isInf": classify, "math.isFinite": classify,
	"ln": logarithm(math.Log, powers.Ln), "log10": logarithm(log10, powers.Log10), "sqrt": ofNumbers(squareRoot), "pow": ofNumbers(power),

	"distinct": distinct, "sort": sortList, sortByKeys: sortList, "join": join,
}

// ID implements interpreter.Interpretable.
func (c *call) ID() int64 { return c.id }

// Function implements cost.Call.
func (c *call) Function() string { return c.name }

// OverloadID implements cost.Call. The cost of a call depends on it.
func (c *call) OverloadID() string { return c.overload }

// Eval implements interpreter.Interpretable.
func (c *call) Eval(variables interpreter.Activation) ref.Val {
	return interpreter.EvalActivation(variables, c.Exec)
}

// Exec evaluates the call. An error of an argument comes before a null of another.
func (c *call) Exec(f *frame) ref.Val {
	if c.loops {
		return c.execInLoop(f)
	}
	return c.exec(f)
}

func (c *call) exec(f *frame) ref.Val {
	if c.lazy != nil {
		return c.lazy(c, f)
	}
	args, null := make([]ref.Val, 0, 4), ""
	for i, arg := range c.args {
		v := arg.Exec(f)
		if types.IsError(v) {
			return v
		}
		if _, isNull := v.(types.Null); isNull && null == "" && !c.takesNull {
			null = c.nullOperand(f, i)
		}
		args = append(args, v)
	}
	switch {
	case null != "":
		charge(f, 1)
		return c.null(f, null)
	case c.numeric != nil && isNumber(args[0]) && isNumber(args[1]):
		charge(f, 1)
		return c.numeric(c, f, args[0], args[1])
	}
	return c.apply(f, slices.Clone(args)) // only the copy is allocated
}

// apply computes the call from its arguments, and charges what cel-go charges for it.
func (c *call) apply(f *frame, args []ref.Val) ref.Val {
	c.admit(f, args)
	var result ref.Val
	if c.own != nil {
		result = c.own(c, f, args)
	}
	if result == nil {
		for i := range args {
			args[i] = toBinary(args[i])
		}
		if i := slices.IndexFunc(args, isUnusualTime); i >= 0 {
			result = c.withUnusualTime(args, i)
		} else {
			result = c.original(args)
		}
	}
	c.hold(f, result)
	if costs := f.CostTracker(); costs != nil {
		costs.EvalVarArgs(f, c.id, c, args, result)
	}
	return result
}

// unnamed stands for a null operand that is no path.
const unnamed = "@"

// nullOperand returns the name of the value that made an argument null. The argument must just have been evaluated.
func (c *call) nullOperand(f *frame, i int) string {
	if i < len(c.operands) && c.operands[i] != "" {
		return c.operands[i]
	}
	return cmp.Or(stateOf(f).null, unnamed)
}

// null returns the result of a call with a null operand.
func (c *call) null(f *frame, operand string) ref.Val {
	if c.cfg.RefuseNull {
		return types.WrapErr(&nullError{operand})
	}
	stateOf(f).null = operand
	return types.NullValue
}

// original calls cel-go's implementation. The checker's choice of an overload can be wrong: it takes data.price * 2 for
// an int, and math.abs(data['n']) for a double. Then the values choose.
func (c *call) original(args []ref.Val) ref.Val {
	if c.byOverload != nil {
		result := c.invoke(c.byOverload, args)
		if err, failed := result.(*types.Err); !failed || !strings.HasPrefix(err.Error(), "no such overload") {
			return result
		}
	}
	return c.invoke(c.byName, args)
}

// invoke calls an implementation as cel-go's interpreter would. impl may be nil.
func (c *call) invoke(impl *functions.Overload, args []ref.Val) ref.Val {
	if impl != nil && (impl.OperandTrait == 0 || args[0].Type().HasTrait(impl.OperandTrait)) {
		switch {
		case len(args) == 1 && impl.Unary != nil:
			return impl.Unary(args[0])
		case len(args) == 2 && impl.Binary != nil:
			return impl.Binary(args[0], args[1])
		case impl.Function != nil:
			return impl.Function(args...)
		}
	}
	if len(args) > 0 {
		if receiver, ok := args[0].(traits.Receiver); ok && args[0].Type().HasTrait(traits.ReceiverType) {
			return receiver.Receive(c.name, c.overload, args[1:])
		}
	}
	return decls.MaybeNoSuchOverload(c.name, args...)
}

func identity(_ *call, _ *frame, args []ref.Val) ref.Val { return args[0] }

// unconverted calls a function of cel-go that only stores its argument.
func unconverted(c *call, _ *frame, args []ref.Val) ref.Val { return c.original(args) }
