package issuer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"strconv"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/lanternist/lanternist/internal/expr"
)

// costLimit bounds the work of one expression, in CEL's units.
const costLimit = 100_000

// editableClaims has the claims that users of Supabase, Auth0 and Clerk can edit themselves, each with the one that only
// the application sets.
var editableClaims = map[string]string{"user_metadata": "app_metadata", "unsafe_metadata": "public_metadata", "unsafeMetadata": "publicMetadata"}

var environment = expr.NewEnv(expr.Config{
	Variables: map[string]*cel.Type{"jwt": cel.MapType(cel.StringType, cel.DynType)},
	CostLimit: costLimit, Strictness: expr.StrictTypes,
})

// compileExpression returns nil after it has reported a mistake.
func compileExpression(text string, report func(message string)) *expr.Program {
	if strings.TrimSpace(text) == "" {
		report("it is empty; write an expression such as jwt.sub")
		return nil
	}
	program, problems := environment.Compile(text)
	for _, p := range problems {
		report(p.String())
	}
	if program == nil {
		return nil
	}
	if claim := editableClaimIn(program.Tree()); claim != "" {
		report("users can edit their own " + claim + ", so it proves nothing; use " + editableClaims[claim])
		return nil
	}
	return program
}

func compileCondition(text string, report func(message string)) *expr.Program {
	program := compileExpression(text, report)
	if program != nil && program.Type().Kind() != types.BoolKind && program.Type().Kind() != types.DynKind {
		report(fmt.Sprintf("it has the type %s; write a condition such as jwt.client_id == 'abc'", expr.TypeName(program.Type())))
		return nil
	}
	return program
}

// editableClaimIn returns the first of editableClaims that an expression names, or "".
func editableClaimIn(tree ast.Expr) (claim string) {
	ast.PostOrderVisit(tree, ast.NewExprVisitor(func(e ast.Expr) {
		text, _ := e.AsLiteral().(types.String)
		claim = cmp.Or(claim, editableClaim(string(text)), editableClaim(e.AsSelect().FieldName()))
	}))
	return claim
}

// editableClaim returns which of editableClaims a name is, or "". It may have a namespace, as
// https://shop.example/user_metadata has.
func editableClaim(name string) string {
	for claim := range editableClaims {
		if strings.HasSuffix(name, claim) {
			return claim
		}
	}
	return ""
}

// variables returns what expressions see of a payload. It leaves out the editable claims, which an expression could
// otherwise pass on without naming them.
func variables(payload map[string]any) (expr.Variables, error) {
	payload = maps.Clone(payload)
	maps.DeleteFunc(payload, func(name string, _ any) bool { return editableClaim(name) != "" })
	text, err := json.Marshal(payload)
	if err != nil {
		return nil, err
	}
	value, err := expr.JSONValue(text)
	return expr.Variables{"jwt": value}, err
}

// evaluate checks require, and returns the claims of a verified token. absent has the error of each claim that failed.
func (i *issuer) evaluate(t *token) (claims map[string]any, absent map[string]error, err error) {
	vars, err := variables(t.payload)
	if err != nil {
		return nil, nil, invalid("its claims cannot be read: %s", quote(err.Error()))
	}
	if i.require != nil {
		result, err := i.require.Eval(vars)
		if err != nil {
			return nil, nil, invalid("require of the issuer %s fails: %s", i.Name, quote(err.Error()))
		}
		if holds, _ := result.Holds(); !holds {
			return nil, nil, invalid("require of the issuer %s is not true: %s", i.Name, i.Require)
		}
	}
	claims, absent = make(map[string]any, len(i.claims)), map[string]error{}
	for name, program := range i.claims {
		if value, err := claimValue(program, vars); err != nil {
			absent[name] = err
		} else {
			claims[name] = value
		}
	}
	return claims, absent, nil
}

func claimValue(program *expr.Program, vars expr.Variables) (any, error) {
	result, err := program.Eval(vars)
	if err != nil {
		return nil, err
	}
	return native(result.Value)
}

// native converts a result to the types of access.Principal.Claims.
func native(v ref.Val) (any, error) {
	switch v := v.(type) {
	case types.Null:
		return nil, nil
	case types.Bool, types.Int, types.Uint, types.String:
		return v.Value(), nil
	case *expr.Decimal:
		return nativeDecimal(v)
	case types.Double:
		if f := float64(v); math.Abs(f) < 1<<53 {
			return f, nil
		}
		return nil, inexact(fmt.Sprint(v))
	case traits.Lister:
		return nativeList(v)
	case traits.Mapper:
		return nativeMap(v)
	}
	return nil, fmt.Errorf("a claim cannot have the type %s; convert it with string(…)", v.Type().TypeName())
}

// nativeDecimal never rounds, because a rounded id is that of another tenant.
func nativeDecimal(d *expr.Decimal) (any, error) {
	text := d.String()
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n, nil
	}
	if n, err := strconv.ParseUint(text, 10, 64); err == nil {
		return n, nil
	}
	if f := d.Float(); math.Abs(f) < 1<<53 && strconv.FormatFloat(f, 'f', -1, 64) == text {
		return f, nil
	}
	return nil, inexact(text)
}

func inexact(number string) error {
	return fmt.Errorf("the number %s does not fit in 64 bits exactly; put it into the token as a string", shorten(number))
}

func nativeList(list traits.Lister) (any, error) {
	values := []any{}
	for it := list.Iterator(); it.HasNext() == types.True; {
		value, err := native(it.Next())
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

func nativeMap(m traits.Mapper) (any, error) {
	members := map[string]any{}
	for it := m.Iterator(); it.HasNext() == types.True; {
		key := it.Next()
		name, ok := key.(types.String)
		if !ok {
			return nil, fmt.Errorf("a map in a claim cannot have keys of type %s; convert them with string(…)", key.Type().TypeName())
		}
		value, err := native(m.Get(key))
		if err != nil {
			return nil, err
		}
		members[string(name)] = value
	}
	return members, nil
}
