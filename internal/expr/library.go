package expr

import (
	"fmt"
	"html"
	"net/url"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/functions"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/ext"

	"github.com/lanternist/lanternist/internal/unicode15"
)

// Functions that this package inserts. Users cannot write their names.
const (
	asNullable = "@nullable" // its argument, with a type that includes null
	asDouble   = "@double"   // an integer that is mixed with a double
	asChoice   = "@choice"   // an integer that is chosen in place of a double
	asKey      = "@key"      // an index, or a key of a map
	asRange    = "@range"    // what a loop iterates over
	asUnpadded = "@unpadded" // a character(n) as a text
	asWidened  = "@widened"  // a real as a double
	asReal     = "@real"     // a double as a real
	orNull     = "@orNull"   // a path into JSON, which is null if it does not exist
	orFalse    = "@orFalse"  // a test of such a path
	holds      = "@holds"    // a condition, which is false if it is null
	loop       = "@loop"     // a loop, which is null if its range is
	isPresent  = "@present"  // has(…), which is null for a missing value
	asKnown    = "@known"    // a condition or an optional, which fails without a value
	asList     = "@list"     // a range, which is null if it is no list
	and        = "@and"
	or         = "@or"
)

const coalesce = "coalesce"

// coreLibrary has the declarations of the first check. Another overload of one of its functions would change the types
// of existing expressions, so the versions of extensions are pinned.
var coreLibrary = sync.OnceValue(func() *cel.Env {
	var nullable []cel.FunctionOpt
	for _, t := range []*cel.Type{cel.BoolType, cel.IntType, cel.UintType, cel.DoubleType, cel.StringType, cel.BytesType} {
		nullable = append(nullable, cel.Overload("nullable_"+t.String(), []*cel.Type{cel.NullableType(t)}, cel.NullableType(t)))
	}
	return must(cel.NewEnv(
		cel.CrossTypeNumericComparisons(true), ext.Strings(ext.StringsVersion(5)), ext.Math(ext.MathVersion(3)),
		cel.Function(asNullable, nullable...),
		toDoubleFunction(asDouble), toDoubleFunction(asChoice),
		textFunction("urlencode", func(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }),
	))
})

var optionalLibrary = sync.OnceValue(func() *cel.Env {
	return must(coreLibrary().Extend(cel.OptionalTypes(cel.OptionalTypesVersion(4))))
})

// fullLibrary has all functions.
var fullLibrary = sync.OnceValue(func() *cel.Env {
	value := cel.TypeParamType("T")
	return must(optionalLibrary().Extend(
		ext.Lists(ext.ListsVersion(4)), ext.Regex(ext.RegexVersion(0)),
		cel.Macros(cel.GlobalVarArgMacro(coalesce, nestCoalesce)),
		cel.Function(coalesce, cel.Overload("coalesce", []*cel.Type{value, value}, value)),
		cel.Function("round",
			cel.Overload("round_double", []*cel.Type{cel.DoubleType}, cel.DoubleType),
			cel.Overload("round_double_int", []*cel.Type{cel.DoubleType, cel.IntType}, cel.DoubleType)),
		numberFunction("ln", 1), numberFunction("log10", 1), numberFunction("sqrt", 1), numberFunction("pow", 2),
		textFunction("html.unescape", html.UnescapeString),
		textFunction("lower", unicode15.Lower), textMethod("lower", unicode15.Lower),
		textFunction("upper", unicode15.Upper), textMethod("upper", unicode15.Upper),
	))
})

// originals has cel-go's implementations, by the id of an overload and by the name of a function.
var originals = sync.OnceValue(func() map[string]*functions.Overload {
	all := map[string]*functions.Overload{}
	for _, declared := range fullLibrary().Functions() {
		for _, binding := range must(declared.Bindings()) {
			all[binding.Operator] = binding
		}
	}
	return all
})

// must panics after an error in the declarations of this file. They do not depend on any input.
func must[T any](v T, err error) T {
	if err != nil {
		panic(fmt.Errorf("declare the functions of expressions: %w", err))
	}
	return v
}

// toDoubleFunction declares a function from a number to a double. Its argument can be a double already, if the checker
// has taken that for an int until its operands were converted.
func toDoubleFunction(name string) cel.EnvOption {
	var overloads []cel.FunctionOpt
	for _, t := range []*cel.Type{cel.IntType, cel.UintType, cel.DoubleType} {
		overloads = append(overloads, cel.Overload(name+"_"+t.String(), []*cel.Type{t}, cel.DoubleType))
	}
	return cel.Function(name, overloads...)
}

// numberFunction declares a function from one or two numbers of any type to a double. ownFunctions implements it.
func numberFunction(name string, arguments int) cel.EnvOption {
	numbers := []*cel.Type{cel.IntType, cel.UintType, cel.DoubleType}
	var overloads []cel.FunctionOpt
	for _, a := range numbers {
		for _, b := range numbers {
			if arguments == 2 || a == b {
				overloads = append(overloads, cel.Overload(fmt.Sprint(name, "_", a, "_", b), []*cel.Type{a, b}[:arguments], cel.DoubleType))
			}
		}
	}
	return cel.Function(name, overloads...)
}

// textFunction declares a function from a text to a text.
func textFunction(name string, fn func(string) string) cel.EnvOption {
	return cel.Function(name, cel.Overload(name+"_string", []*cel.Type{cel.StringType}, cel.StringType, textBinding(fn)))
}

// textMethod declares the same function in the form text.name().
func textMethod(name string, fn func(string) string) cel.EnvOption {
	return cel.Function(name, cel.MemberOverload("string_"+name, []*cel.Type{cel.StringType}, cel.StringType, textBinding(fn)))
}

func textBinding(fn func(string) string) cel.OverloadOpt {
	return cel.UnaryBinding(func(v ref.Val) ref.Val {
		text, ok := v.(types.String)
		if !ok {
			return types.MaybeNoSuchOverloadErr(v)
		}
		return types.String(fn(string(text)))
	})
}

// nestCoalesce expands coalesce(a, b, c) to coalesce(a, coalesce(b, c)).
func nestCoalesce(f cel.MacroExprFactory, _ ast.Expr, args []ast.Expr) (ast.Expr, *cel.Error) {
	if len(args) < 2 || len(args) > maxCoalesce {
		return nil, &cel.Error{Message: fmt.Sprintf("coalesce needs 2 to %d arguments, as in coalesce(row.discount, 0)", maxCoalesce)}
	}
	rest := args[len(args)-1]
	for i := len(args) - 2; i >= 0; i-- {
		rest = f.NewCall(coalesce, args[i], rest)
	}
	return rest, nil
}

// maxCoalesce is how many arguments coalesce may have.
const maxCoalesce = 32
