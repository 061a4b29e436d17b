package expr

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/internal/unicode15"
)

// Findings lists where an expression cannot give the result of SQL, and the comparison rules that it uses.
type Findings struct {
	// Impossible has the comparisons that SQL refuses, or that cannot be done as in SQL. They compare bytes.
	Impossible []Problem
	// Rules names the orders and equalities that the result depends on, other than those of bytes and of numbers.
	Rules []string
	// Placed has each use of a rule, with the number of its call.
	Placed string
	// Labels has row.Type.Labels of each enum whose order the result depends on.
	Labels []string
}

// tracer finds the origin of each value in a checked tree. From these it decides how calls compare their operands.
type tracer struct {
	*Columns
	Findings
	checked   *ast.AST
	calls     int                 // that were traced
	comparers map[int64]*comparer // by call
	casts     map[int64][]string  // by node: functions that are applied to its value
}

// bindings has the origins of the variables of loops.
type bindings map[string]Origin

func (b bindings) with(name string, o Origin) bindings {
	inner := bindings{}
	maps.Copy(inner, b)
	inner[name] = o
	return inner
}

// trace returns the origin of an expression's value.
func (t *tracer) trace(e ast.Expr, vars bindings) (o Origin) {
	switch e.Kind() {
	case ast.LiteralKind:
		if text, ok := e.AsLiteral().(types.String); ok {
			o.literals = []string{string(text)}
		}
	case ast.IdentKind:
		if bound, ok := vars[e.AsIdent()]; ok {
			return bound
		}
		return t.Origin("", e.AsIdent())
	case ast.SelectKind:
		s := e.AsSelect()
		if of := t.trace(s.Operand(), vars); !s.IsTestOnly() {
			return t.member(s.Operand(), of, s.FieldName())
		}
	case ast.ListKind:
		for _, element := range e.AsList().Elements() {
			o = o.or(t.trace(element, vars))
		}
		return o.List()
	case ast.MapKind:
		o.members = map[string]Origin{}
		for _, entry := range e.AsMap().Entries() {
			m := entry.AsMapEntry()
			t.useAsText(m.Key(), t.trace(m.Key(), vars))
			o.members[textOf(m.Key())] = o.members[textOf(m.Key())].or(t.trace(m.Value(), vars))
		}
	case ast.ComprehensionKind:
		c := e.AsComprehension()
		first := t.trace(c.AccuInit(), vars)
		step := t.trace(c.LoopStep(), vars.with(c.AccuVar(), first).with(c.IterVar(), t.trace(c.IterRange(), vars).element()))
		return t.trace(c.Result(), vars.with(c.AccuVar(), first.or(step)))
	case ast.CallKind:
		operands := operandsOf(e.AsCall())
		origins := make([]Origin, len(operands))
		for i, operand := range operands {
			origins[i] = t.trace(operand, vars)
		}
		return t.call(e, operands, origins)
	}
	return o
}

// textOf returns the value of a literal text, and "" for any other expression.
func textOf(e ast.Expr) string {
	text, _ := e.AsLiteral().(types.String)
	return string(text)
}

// typeOf returns the type of an expression's value, also if that is optional.
func (t *tracer) typeOf(e ast.Expr) *types.Type {
	typ := t.checked.GetType(e.ID())
	if typ.Kind() == types.OpaqueKind && len(typ.Parameters()) == 1 {
		return typ.Parameters()[0]
	}
	return typ
}

func (t *tracer) member(operand ast.Expr, of Origin, name string) Origin {
	if typ := t.typeOf(operand); typ.Kind() == types.StructKind {
		return t.Origin(typ.TypeName(), name)
	}
	return of.member(name)
}

// call returns the origin of a call's result. It notes how the call compares its operands.
func (t *tracer) call(e ast.Expr, operands []ast.Expr, origins []Origin) Origin {
	if len(operands) == 0 {
		return Origin{}
	}
	t.calls++
	first, last := origins[0], origins[len(origins)-1]
	switch name := e.AsCall().FunctionName(); name {
	case operators.Equals, operators.NotEquals, operators.In, "hasValue":
		if t.typeOf(operands[len(operands)-1]).Kind() == types.MapKind {
			t.useAsText(operands[0], first)
		} else if len(operands) == 2 && !slices.ContainsFunc(operands, isNull) {
			t.compare(e, operands, origins, forEquality)
		}
		return Origin{}
	case operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals:
		if first.depth > 0 || last.depth > 0 || first.whole && last.whole {
			t.Impossible = append(t.Impossible, problemAt(t.checked, e, "arrays and whole JSON values have no order here; compare their elements or members"))
		} else {
			t.compare(e, operands, origins, forOrder)
		}
		return Origin{}
	case "distinct":
		t.compare(e, operands, origins, forEquality)
		return first
	case "sort", sortByKeys:
		t.compare(e, operands[len(operands)-1:], origins[len(origins)-1:], forOrder)
		return first
	case "math.@min", "math.@max":
		t.compare(e, operands, origins, forOrder)
	case operators.Conditional:
		return t.choice(last.or(origins[1]), operands[1:], origins[1:]) // SQL looks at ELSE first
	case coalesce, "or", "orValue":
		return t.choice(first.or(last), operands, origins)
	case "dyn", asNullable, asChoice, "optional.of", "optional.ofNonZeroValue", "value", "slice", "optional.unwrap", "unwrapOpt", operators.Negate, "math.abs":
		return first
	case "first", "last":
		return first.element()
	case "flatten":
		first.depth = 1
		return first
	case operators.OptSelect:
		return t.member(operands[0], first, textOf(operands[1]))
	case operators.Index, operators.OptIndex:
		if first.depth > 0 || t.typeOf(operands[1]).Kind() == types.IntKind && first.members == nil {
			return first.element()
		}
		t.useAsText(operands[1], last)
		return first.member(textOf(operands[1]))
	case operators.Divide:
		if divisor, _ := literalNumber(operands[1]); divisor == 0 && t.typeOf(e).Kind() != types.IntKind {
			t.depend("no division by zero")
		}
	case "lower", "upper":
		t.depend("letter case of Unicode " + unicode15.Version)
	}
	return t.function(e, operands, origins)
}

// choice returns the origin of a call that gives one of its operands. If the result is a text, so becomes a character(n).
func (t *tracer) choice(all Origin, operands []ast.Expr, origins []Origin) Origin {
	if typ := all.textType(); typ != nil && !sqlvalue.IsPadded(typ) {
		for i, operand := range operands {
			t.useAsText(operand, origins[i])
		}
	}
	return all
}

func isNull(e ast.Expr) bool { return e.AsLiteral() == types.NullValue }

// seePadding are the functions that get a character(n) with its blanks, as ~ and format do in SQL, or ignore them.
var seePadding = []string{"matches", "format", "trim", "startsWith", overloads.TypeConvertType}

// function returns the origin of the result of a call that computes a new value.
func (t *tracer) function(e ast.Expr, operands []ast.Expr, origins []Origin) Origin {
	name, isList := e.AsCall().FunctionName(), origins[0].depth > 0
	var all Origin
	for _, o := range origins {
		all = all.or(o)
	}
	if isList && (name == operators.Add || name == "reverse") {
		return all
	}
	for i, operand := range operands {
		if (origins[i].depth == 0 || name == "join") && !slices.Contains(seePadding, name) {
			t.useAsText(operand, origins[i])
		}
		if (isArithmetic(e) || name == overloads.TypeConvertDouble || slices.Contains(powerFunctions, name)) && origins[i].isReal() {
			t.cast(operand, asWidened) // SQL keeps its binary value, and not its shortest text
		}
	}
	if isArithmetic(e) && origins[0].isReal() && origins[1].isReal() {
		t.cast(e, asReal)
		return all
	}
	all.binary = name == "math.sqrt" || slices.Contains(powerFunctions, name) || all.binary && name != "round"
	return all.computed(t.checked.GetType(e.ID()))
}

// useAsText notes that an operand is converted to a text. SQL then drops the blanks that fill a character(n).
func (t *tracer) useAsText(operand ast.Expr, o Origin) {
	if o.isPadded() {
		t.cast(operand, asUnpadded)
	}
}

func (t *tracer) cast(e ast.Expr, function string) {
	t.casts[e.ID()] = append(t.casts[e.ID()], function)
}

func (t *tracer) depend(rule string) {
	t.Rules = union(t.Rules, []string{rule})
	t.Placed += fmt.Sprintf(", %d: %s", t.calls, rule)
}

func (t *tracer) impossible(e ast.Expr, err error) {
	text := err.Error()
	if _, isLiteral := errors.AsType[wrongLiteral](err); !isLiteral {
		text += "; write string(…) around each column to compare their texts"
	}
	t.Impossible = append(t.Impossible, problemAt(t.checked, e, text))
}
