package exprtest

import (
	"bytes"
	"encoding/json"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// failure is the result of an evaluation that has no value.
type failure string

const (
	invalid failure = "an error"
	missing failure = "a missing member"
)

// numberText is the result of string() for a number, in any notation.
type numberText struct{ number any }

// reference evaluates expressions by the rules in docs/views/expressions.md. It shares only the parser with the program.
// Its values are nil, bool, int64, *big.Rat (exact), float64 (binary), string, []any, map[string]any and failure.
type reference struct {
	variables map[string]any
	// For the rule of processes: mixed types, an integer operation that lost something, and the second evaluation.
	mixed, lossy, again bool
	dividedByZero       bool
}

var parser = sync.OnceValues(func() (*cel.Env, error) { return cel.NewEnv(cel.ClearMacros()) })

// reference returns the value that an expression must have in the place. It reports whether the expression divides a
// double by zero. The value is then uncertain, because the zero of a big.Rat has no sign.
func (p Place) reference(text string) (v any, uncertain bool) {
	env, err := parser()
	if err != nil {
		return invalid, false
	}
	parsed, issues := env.Parse(text)
	if issues.Err() != nil {
		return invalid, false
	}
	sample := decode(JSON()).(map[string]any)
	if p.Name != "relays" && p.Name != "contracts" { // the others know the types of columns
		sample["d"], sample["f"] = big.NewRat(100, 1), 0.1
	}
	r := &reference{variables: map[string]any{"r": sample}}
	v = r.eval(parsed.NativeRep().Expr())
	if p.Name == "processes" && r.mixed && r.lossy {
		r.again = true
		if second := r.eval(parsed.NativeRep().Expr()); !failed(second) {
			v = second
		}
	}
	if v == missing && p.Name == "views" {
		v = nil
	}
	return v, r.dividedByZero
}

// decode returns the value of JSON.
func decode(text []byte) any {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if d.Decode(&v) != nil {
		return invalid
	}
	return withNumbers(v)
}

func withNumbers(v any) any {
	switch v := v.(type) {
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
		return exact(string(v))
	case []any:
		for i := range v {
			v[i] = withNumbers(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = withNumbers(v[name])
		}
	}
	return v
}

func failed(v any) bool {
	_, is := v.(failure)
	return is
}

func (r *reference) eval(e ast.Expr) any {
	switch e.Kind() {
	case ast.IdentKind:
		return r.variables[e.AsIdent()]
	case ast.SelectKind:
		return member(r.eval(e.AsSelect().Operand()), e.AsSelect().FieldName())
	case ast.LiteralKind:
		switch v := e.AsLiteral().(type) {
		case types.Null:
			return nil
		case types.Double:
			return exact(strconv.FormatFloat(float64(v), 'g', -1, 64))
		}
		return e.AsLiteral().Value()
	case ast.ListKind:
		return r.list(e.AsList().Elements())
	case ast.MapKind:
		object := map[string]any{}
		for _, entry := range e.AsMap().Entries() {
			v := r.eval(entry.AsMapEntry().Value())
			if failed(v) {
				return v
			}
			object[r.eval(entry.AsMapEntry().Key()).(string)] = v
		}
		return object
	}
	return r.call(e.AsCall())
}

// list returns the values of expressions, or the first failure.
func (r *reference) list(elements []ast.Expr) any {
	values := []any{}
	for _, e := range elements {
		v := r.eval(e)
		if failed(v) {
			return v
		}
		values = append(values, v)
	}
	return values
}

func member(of, key any) any {
	if failed(of) {
		return of
	}
	if failed(key) {
		return key
	}
	switch of := of.(type) {
	case map[string]any:
		name, _ := key.(string)
		if v, ok := of[name]; ok {
			return v
		}
	case []any:
		for i, v := range of {
			if equal(int64(i), key) {
				return v
			}
		}
		if key != nil {
			return invalid
		}
	}
	return missing
}

func (r *reference) call(c ast.CallExpr) any {
	name, operands := c.FunctionName(), c.Args()
	switch name {
	case "has":
		return !failed(r.eval(operands[0]))
	case "map", "filter", "exists", "all", "exists_one":
		return r.loop(name, r.eval(c.Target()), operands[1])
	case operators.Index:
		return member(r.eval(operands[0]), r.eval(operands[1]))
	case operators.LogicalAnd, operators.LogicalOr:
		decisive := name == operators.LogicalOr
		if left := r.eval(operands[0]); left != decisive {
			return logic(decisive, left, r.eval(operands[1]))
		}
		return decisive
	case operators.Conditional:
		switch condition := r.eval(operands[0]); condition {
		case true:
			return r.eval(operands[1])
		case false, nil:
			return r.eval(operands[2])
		case missing:
			return missing
		}
		return invalid
	}
	if c.IsMemberFunction() && c.Target().AsIdent() != "math" {
		operands = append([]ast.Expr{c.Target()}, operands...)
	}
	values := r.list(operands)
	args, ok := values.([]any)
	switch {
	case !ok:
		return values
	case name == operators.Equals || name == operators.NotEquals:
		return equal(args[0], args[1]) == (name == operators.Equals)
	case name == operators.In:
		if list, ok := args[1].([]any); ok {
			return slices.ContainsFunc(list, func(v any) bool { return equal(args[0], v) })
		}
		if args[1] == nil {
			return nil
		}
		return invalid
	case slices.Contains(args, nil):
		return nil
	case slices.ContainsFunc(args, isNumber) || name == "least" || name == "greatest":
		return r.calculate(name, args, slices.ContainsFunc(operands, isInteger))
	}
	return function(name, args)
}

// isInteger reports whether an expression asks for an integer.
func isInteger(e ast.Expr) bool {
	if e.Kind() != ast.CallKind {
		return false
	}
	switch e.AsCall().FunctionName() {
	case "int", "size", operators.Modulo:
		return true
	case operators.Add, operators.Subtract, operators.Multiply, operators.Divide, operators.Negate:
		return slices.ContainsFunc(e.AsCall().Args(), isInteger)
	}
	return false
}

// logic is "or" if decisive is true, and otherwise "and".
func logic(decisive bool, a, b any) any {
	if a == decisive || b == decisive {
		return decisive
	}
	for _, v := range []any{a, b} {
		if failed(v) {
			return v
		}
		if v != nil && v != !decisive {
			return invalid
		}
	}
	if a == nil || b == nil {
		return nil
	}
	return !decisive
}

// loop evaluates a macro whose variable is x.
func (r *reference) loop(name string, over any, body ast.Expr) any {
	list, ok := over.([]any)
	if over == nil || failed(over) {
		return over
	} else if !ok {
		return invalid
	}
	defer func(outer any) { r.variables["x"] = outer }(r.variables["x"])
	var truth any = name == "all"
	kept := []any{}
	for _, x := range list {
		r.variables["x"] = x
		switch v := r.eval(body); {
		case name == "exists" || name == "all":
			if truth = logic(name == "exists", truth, v); truth == (name == "exists") {
				return truth
			}
		case failed(v):
			return v
		case name == "map":
			kept = append(kept, v)
		case v == true:
			kept = append(kept, x)
		}
	}
	switch name {
	case "exists", "all":
		return truth
	case "exists_one":
		return len(kept) == 1
	}
	return kept
}

func equal(a, b any) bool {
	switch a := a.(type) {
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, equal)
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && equal(a["a"], b["a"])
	}
	if isNumber(a) && isNumber(b) {
		order, ok := compare(a, b)
		return ok && order == 0
	}
	return a == b
}

// function evaluates a function of texts, lists and conditions.
func function(name string, args []any) any {
	var texts []string
	for _, arg := range args {
		if text, ok := arg.(string); ok {
			texts = append(texts, text)
		}
	}
	if len(texts) == len(args) {
		return textFunction(name, texts)
	}
	switch first := args[0].(type) {
	case bool:
		second, ok := args[len(args)-1].(bool)
		switch {
		case name == operators.LogicalNot:
			return !first
		case name == "string":
			return strconv.FormatBool(first)
		case ok:
			return ordered(name, strings.Compare(strconv.FormatBool(first), strconv.FormatBool(second)))
		}
	case []any:
		if name == "size" {
			return int64(len(first))
		}
		if second, ok := args[len(args)-1].([]any); ok && name == operators.Add {
			return append(slices.Clone(first), second...)
		}
	}
	return invalid
}

func textFunction(name string, args []string) any {
	switch name {
	case operators.Add:
		return args[0] + args[1]
	case "size":
		return int64(len(args[0]))
	case "double":
		return exact(args[0])
	case "string":
		return args[0]
	case "upperAscii":
		return strings.ToUpper(args[0])
	case "startsWith":
		return strings.HasPrefix(args[0], args[1])
	case "replace":
		return strings.ReplaceAll(args[0], args[1], args[2])
	case "matches":
		return regexp.MustCompile(args[1]).MatchString(args[0])
	}
	return ordered(name, strings.Compare(args[0], args[len(args)-1]))
}

// ordered returns the result of a comparison, or invalid for another function.
func ordered(name string, order int) any {
	switch name {
	case operators.Less:
		return order < 0
	case operators.LessEquals:
		return order <= 0
	case operators.Greater:
		return order > 0
	case operators.GreaterEquals:
		return order >= 0
	}
	return invalid
}
