package rules

import (
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// The kinds of JSON values, as messages name them.
const (
	kindBoolean = "boolean"
	kindNumber  = "number"
	kindText    = "text"
	kindObject  = "object"
)

// ClaimType is the type of a claim that is not null. The zero value allows any value.
type ClaimType struct {
	list bool
	kind string // describes the value or its elements; "" means any
}

// ClaimTypeOf returns the type of the claim that a field of a view gives.
func ClaimTypeOf(f *views.Field) ClaimType {
	t := ClaimType{list: f.Many || f.Type.Class == row.Array}
	switch class := f.Type.Element().Class; {
	case len(f.Children) > 0:
		t.kind = kindObject
	case class == row.Bool:
		t.kind = kindBoolean
	case class == row.Int:
		t.kind = kindNumber
	case class == row.String, class == row.Enum, class == row.UUID:
		t.kind = kindText
	}
	return t
}

// String returns the type with its article.
func (t ClaimType) String() string {
	switch {
	case t.list && t.kind == "":
		return "a list"
	case t.list:
		return "a list of " + t.kind + "s"
	case t.kind == kindObject:
		return "an object"
	}
	return "a " + t.kind
}

// excludes reports whether no value of the type is a single value of a kind.
func (t ClaimType) excludes(kind string) bool {
	return kind != "" && (t.list || t.kind != "" && t.kind != kind)
}

// TypeWarnings describes the parts of the rules that cannot work with the types of claims and fields. It judges only plain
// claims and constants, and nothing that an expression computes from claims.
func (s *Set) TypeWarnings(served *views.View, claims map[string]ClaimType) (warnings []string) {
	for i := range s.Declared() {
		r, c := &s.rules[i], typeCheck{claims: claims}
		if r.when != nil && r.when.program != nil {
			c.condition(r.when.program.Tree())
		}
		for _, e := range slices.Concat(r.rows, slices.Concat(r.any...)) {
			if t := served.RuleType(e.field); t != nil && e.program != nil {
				c.values(e, t)
				c.labels(e, served)
			}
		}
		for _, text := range c.found {
			warnings = append(warnings, fmt.Sprintf("rule %s of view %s %s", r.Name, served.Name(), text))
		}
	}
	return warnings
}

// typeCheck collects the warnings of one rule.
type typeCheck struct {
	claims map[string]ClaimType
	found  []string
}

func (c *typeCheck) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(c.found, text) {
		c.found = append(c.found, text)
	}
}

// condition checks an expression that must give a boolean.
func (c *typeCheck) condition(e ast.Expr) {
	switch args := e.AsCall().Args(); e.AsCall().FunctionName() {
	case operators.LogicalAnd, operators.LogicalOr, operators.LogicalNot:
		for _, arg := range args {
			c.condition(arg)
		}
	case operators.Equals, operators.NotEquals:
		c.equality(args[0], args[1])
		c.equality(args[1], args[0])
	case operators.In:
		name, kind := claimName(args[1]), literalKind(args[0])
		if t := c.claims[name]; t.list && (ClaimType{kind: t.kind}).excludes(kind) {
			c.warn("looks for a %s in user.%s, which is %s; they are never equal, so change the value or the claim's field", kind, name, t)
		}
	default:
		if name := claimName(e); c.claims[name].excludes(kindBoolean) {
			c.warn("uses user.%s as a condition, but it is %s; use a boolean claim, or a comparison", name, c.claims[name])
		}
	}
}

func (c *typeCheck) equality(claim, literal ast.Expr) {
	if name, kind := claimName(claim), literalKind(literal); c.claims[name].excludes(kind) {
		c.warn("compares a %s with user.%s, which is %s; they are never equal, so change the value or the claim's field", kind, name, c.claims[name])
	}
}

// literalKind returns "" for null, and for an expression that is no literal.
func literalKind(e ast.Expr) string {
	switch e.AsLiteral().(type) {
	case types.Bool:
		return kindBoolean
	case types.Int, types.Uint, types.Double:
		return kindNumber
	case types.String:
		return kindText
	}
	return ""
}

// values warns of a claim whose values valueOf never accepts for a field.
func (c *typeCheck) values(e comparison, field *row.Type) {
	name := claimName(e.program.Tree())
	switch t := c.claims[name]; {
	case t.kind == kindObject:
		c.warn("compares %s with user.%s, which is %s and never matches; give the claim's join a value in place of fields", e.field, name, t)
	case t.kind == kindBoolean && field.Class != row.Bool, t.kind == kindNumber && (field.Class == row.Bool || field.Class == row.UUID):
		c.warn("compares %s with user.%s, which is %s and never matches; use a claim of type %s", e.field, name, t, field.Name)
	}
}

// labels warns of a constant that the enum of a field lacks.
func (c *typeCheck) labels(e comparison, served *views.View) {
	field, constant := served.RuleType(e.field), newCondition(served, e.field)
	if field.Labels == "" || len(e.claims) > 0 || e.fill(&constant, served, nil) != nil {
		return
	}
	labels := strings.Split(strings.TrimSuffix(field.Labels, "\x00"), "\x00")
	for _, value := range constant.Values {
		if !slices.Contains(labels, value) {
			c.warn("compares %s with %q, which is no label of %s; use one of %q", e.field, value, field.Name, labels)
		}
	}
}

// claimName returns the name in an expression of the form user.name, and otherwise "".
func claimName(e ast.Expr) string {
	if e.Kind() != ast.SelectKind || e.AsSelect().IsTestOnly() || e.AsSelect().Operand().AsIdent() != "user" {
		return ""
	}
	return e.AsSelect().FieldName()
}
