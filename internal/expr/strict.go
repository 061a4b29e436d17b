package expr

import (
	"errors"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// Strictness selects the tests that have no result: they give null or an error, and so do their negations.
type Strictness int

const (
	// Lenient has a result for each test. Values of different types are unequal, and a null condition is false.
	Lenient Strictness = iota
	// StrictTypes has no result for a comparison with a null value or with another type, and for a null condition.
	// has, coalesce and a comparison with the literal null can still give a missing value a default.
	StrictTypes
	// StrictPresence also has no result for a test of a missing value, and uses no default in its place.
	StrictPresence
)

// strictFunction returns the function that replaces a lenient one, or nil.
func (s Strictness) strictFunction(name string) function {
	switch {
	case s == Lenient:
		return nil
	case name == operators.Equals || name == operators.NotEquals:
		return strictEquals
	case name == operators.In:
		return strictIn
	case name == overloads.Size && s == StrictPresence:
		return strictSize
	case name == overloads.TypeConvertType && s == StrictPresence:
		return strictType
	}
	return nil
}

// strictEquals is == and !=. Lists and objects are only compared with constants, because two claims can be empty alike.
func strictEquals(c *call, f *frame, args []ref.Val) ref.Val {
	claim := 0
	if constant(c.args[0]) != nil || constant(c.args[1]) == nil && args[1] == types.NullValue {
		claim = 1
	}
	result := strictEqual(args[0], args[1])
	switch other := constant(c.args[1-claim]); {
	case other == types.NullValue && (args[claim] != other || c.cfg.Strictness == StrictTypes):
		result = types.Bool(args[claim] == other)
	case result == types.NullValue, other == nil && isCollection(args[claim]), isOtherType(c, args[0], result):
		return c.null(f, c.nullOperand(f, claim))
	}
	return types.Bool((result == types.True) == (c.name == operators.Equals))
}

func isCollection(v ref.Val) bool { return v.Type() == types.ListType || v.Type() == types.MapType }

// isOtherType reports whether a test of type(…) in a rule is false. It then has no result, like any other test of a
// claim with another type.
func isOtherType(c *call, tested, result ref.Val) bool {
	return c.cfg.Strictness == StrictPresence && tested.Type() == types.TypeType && result == types.False
}

// strictEqual returns null for a null, for different types, and for objects that differ: one may only lack a member.
func strictEqual(a, b ref.Val) ref.Val {
	switch {
	case a == types.NullValue || a.Type() != b.Type() && (!isNumber(a) || !isNumber(b)):
		return types.NullValue
	case isEqual(a, b):
		return types.True
	case a.Type() == types.MapType:
		return types.NullValue
	case a.Type() == types.ListType:
		x, y := elements(a.(traits.Lister)), elements(b.(traits.Lister))
		if hasOtherType(x, y) || hasOtherType(y, x) {
			return types.NullValue
		}
	}
	return types.False
}

// hasOtherType reports whether a list has an element that cannot be compared with the first one of another list.
func hasOtherType(list, other []ref.Val) bool {
	return len(other) > 0 && slices.ContainsFunc(list, func(v ref.Val) bool { return strictEqual(v, other[0]) == types.NullValue })
}

// strictIn is false only if the value differs from each element of a list. A name that an object lacks is missing.
func strictIn(c *call, f *frame, args []ref.Val) ref.Val {
	if i := slices.Index(args, ref.Val(types.NullValue)); i >= 0 {
		return c.null(f, c.nullOperand(f, i))
	}
	var result ref.Val = types.False
	switch all := args[1].(type) {
	case traits.Lister:
		for it := all.Iterator(); result != types.True && it.HasNext() == types.True; {
			if found := strictEqual(args[0], it.Next()); found != types.False {
				result = found
			}
		}
	case traits.Mapper:
		if c.cfg.Strictness == StrictTypes {
			return nil
		}
		if member, found := all.Find(toBinary(args[0])); found && member != types.NullValue {
			return types.True
		}
		result = types.NullValue
	default:
		return nil
	}
	if result == types.NullValue || isCollection(args[0]) || isOtherType(c, args[0], result) {
		return c.null(f, c.nullOperand(f, max(0, slices.IndexFunc(c.args, func(n node) bool { return constant(n) == nil }))))
	}
	return result
}

// strictSize has no result for an object or the empty text, which would pass for an empty list.
func strictSize(c *call, f *frame, args []ref.Val) ref.Val {
	if args[0].Type() == types.MapType || args[0] == types.String("") {
		return c.null(f, c.nullOperand(f, 0))
	}
	return nil
}

// strictType has no result for null.
func strictType(c *call, f *frame, args []ref.Val) ref.Val {
	if args[0] == types.NullValue {
		return c.null(f, c.nullOperand(f, 0))
	}
	return nil
}

// textTests are the functions that compare a text with another one, or with a list of texts.
var textTests = []string{operators.Equals, operators.NotEquals, operators.In, overloads.Contains, overloads.StartsWith, overloads.EndsWith, overloads.Matches}

// restrictConversion limits the types that string(x) accepts if a test compares it with constant texts. So
// string(x) != '1' accepts a number, and string(x) != 'guest' has no result for one.
func restrictConversion(test *call) {
	for i := 0; i < 2 && slices.Contains(textTests, test.name); i++ {
		conversion, isCall := test.args[i].(*call)
		texts := []ref.Val{constant(test.args[1-i])}
		if !isCall || conversion.name != overloads.TypeConvertString || texts[0] == nil {
			continue
		}
		if list, ok := texts[0].(traits.Lister); ok {
			texts = elements(list)
		}
		conversion.own = func(c *call, f *frame, args []ref.Val) ref.Val {
			if slices.ContainsFunc(texts, func(text ref.Val) bool { return spellsTypeOf(text, args[0]) }) {
				return toString(c, f, args)
			}
			return c.null(f, c.nullOperand(f, 0))
		}
	}
}

// spellsTypeOf reports whether a text could be the result of string() for a value with the type of v.
func spellsTypeOf(text, v ref.Val) bool {
	if v.Type() == types.BoolType {
		return text == types.String("true") || text == types.String("false")
	}
	return !isNumber(v) || !types.IsError(text.ConvertToType(types.DoubleType))
}

// present is has(…) without a result for a missing value.
func present(c *call, f *frame) ref.Val {
	v := unlessAbsent(types.NullValue)(c, f)
	switch {
	case v == types.NullValue:
		return c.null(f, c.nullOperand(f, 0))
	case types.IsError(v):
		return v
	}
	return types.True
}

// known returns its argument, and fails if that is null or an optional without a value.
func known(c *call, f *frame) ref.Val {
	v := c.args[0].Exec(f)
	if o, ok := v.(*types.Optional); v == types.NullValue || ok && (!o.HasValue() || o.GetValue() == types.NullValue) {
		return types.WrapErr(&nullError{c.nullOperand(f, 0)})
	}
	return v
}

// listOnly returns its argument, and null if that is no list. A loop would also accept an object, or the empty text.
func listOnly(c *call, f *frame) ref.Val {
	v := c.args[0].Exec(f)
	if v.Type() != types.ListType && !types.IsError(v) {
		return c.null(f, c.nullOperand(f, 0))
	}
	return v
}

// Undecided returns the name of the value for which a strict evaluation has no result. It is "" if that is not known.
func (r Result) Undecided(err error) string {
	name := r.null
	if null, ok := errors.AsType[*nullError](err); ok {
		name = null.operand
	}
	if name == unnamed {
		return ""
	}
	return name
}

// addListParts adds the ids of the parts of e that only collect the elements of its result. They stay lenient, because
// they can only omit an element, and nothing tests the list.
func addListParts(e ast.Expr, parts map[int64]bool) {
	call, loop := e.AsCall(), e.AsComprehension()
	switch name, args := call.FunctionName(), call.Args(); {
	case e.Kind() == ast.ComprehensionKind && loop.AccuInit().Kind() == ast.ListKind:
		parts[e.ID()], parts[loop.LoopStep().ID()] = true, true
		addListParts(loop.IterRange(), parts)
	case name == operators.Add:
		addListParts(args[0], parts)
		addListParts(args[1], parts)
	case name == coalesce && args[1].Kind() == ast.ListKind && args[1].AsList().Size() == 0:
		parts[e.ID()] = true
	}
}

// strictness returns the strictness of one part of the expression.
func (r *rewriter) strictness(id int64) Strictness {
	if r.listParts[id] {
		return Lenient
	}
	return r.strict
}

// isOptionalMember reports whether an expression is a.?b, a[?b], or a member of such a value.
func (r *rewriter) isOptionalMember(e ast.Expr) bool {
	isMember := e.Kind() == ast.SelectKind ||
		slices.Contains([]string{operators.Index, operators.OptIndex, operators.OptSelect}, e.AsCall().FunctionName())
	return isMember && r.checked.GetType(e.ID()).Kind() == types.OpaqueKind
}
