package views

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// costLimit bounds the work of one evaluation, in CEL's units. An expression over a list of 100,000 rows stays far
// below it. An expression over the cross product of such lists exceeds it.
const costLimit = 100_000_000

// cheapCostLimit bounds the work of an evaluation that delays the mirror's writer.
const cheapCostLimit = 1000

// program is a compiled expression. It is safe for concurrent use.
type program struct {
	what    string // "field big", "where of items": for messages
	place   string // file:line
	def     *exprDef
	program *expr.Program
	cheap   *expr.Program // the same with cheapCostLimit; only for the expressions of a reduction that use row alone
	usesDoc bool
	secret  string // a column that it reads and that looks like a secret, or ""
	celType *cel.Type
	typ     row.Type    // of the result, or of the elements when it is a list
	column  *columnPath // set if the field keeps the type and the text of a column
	many    bool
}

// program compiles an expression over the row of an object and, if withDoc, over the object's fields. It returns nil
// after a problem.
func (c *compiler) program(o *object, def *exprDef, withDoc bool) *program {
	p := c.expression(def, expr.Config{Variables: o.variables(withDoc)}, func(message string) (string, diag.Kind) { return c.meantInExpr(o, message, "row", withDoc) })
	if p == nil {
		return nil
	}
	if name := bareVariable(p.program.Tree()); name != "" {
		c.failf(def.line, "CEL: %s is used as a whole; name one of its fields, as in %s.id", name, name)
		return nil
	}
	ast.PreOrderVisit(p.program.Tree(), ast.NewExprVisitor(func(e ast.Expr) {
		p.usesDoc = p.usesDoc || e.AsIdent() == "doc"
		column := row.Column{Name: e.AsSelect().FieldName(), Type: row.Type{Class: row.String}} // or a member of a join
		if at := o.schema.Column(column.Name); at >= 0 {
			column = o.schema.Columns[at]
		}
		if IsSecret(o.schema, column) {
			p.secret = column.Name
		}
	}))
	return p
}

// variables returns the variables of the object's expressions.
func (o *object) variables(withDoc bool) map[string]*cel.Type {
	variables := map[string]*cel.Type{"row": types.NewObjectType(o.rowType)}
	if withDoc {
		variables["doc"] = types.NewObjectType(o.typ)
	}
	return variables
}

// compileCheap compiles an expression of o again with cheapCostLimit, if it uses the row alone. p may be nil.
func (c *compiler) compileCheap(o *object, p *program) {
	if p == nil || p.usesDoc || p.cheap != nil {
		return
	}
	var problems []expr.Problem
	p.cheap, problems = c.exprEnv(p.def, expr.Config{Variables: o.variables(false), CostLimit: cheapCostLimit}).Compile(p.def.text)
	for _, problem := range problems {
		c.failf(p.def.line+problem.Line, "%s", problem)
	}
}

// exprEnv returns the environment for one expression.
func (c *compiler) exprEnv(def *exprDef, cfg expr.Config) *expr.Env {
	c.env.line = def.line
	cfg.Types, cfg.CostLimit = c.env, cmp.Or(cfg.CostLimit, costLimit)
	cfg.Columns, cfg.AllTimes = cmp.Or(cfg.Columns, c.exprColumns()), true
	cfg.RefuseFraction = true // sinks index the field as an integer
	return expr.NewEnv(cfg)
}

// expression compiles an expression over the variables of cfg. After a problem it returns nil, and adds the suggestion
// that meant returns to the message.
func (c *compiler) expression(def *exprDef, cfg expr.Config, meant func(message string) (string, diag.Kind)) *program {
	compiled, problems := c.exprEnv(def, cfg).Compile(def.text)
	if compiled == nil {
		if slices.ContainsFunc(problems, func(p expr.Problem) bool { return c.env.unite(p.Message) }) {
			return c.expression(def, cfg, meant)
		}
		if hint := celHint(def.text); hint != "" {
			c.failf(def.line, "CEL is not SQL: %s", hint)
			return nil
		}
		if plainText.MatchString(def.text) {
			c.failf(def.line, `%q is no expression; put quotes around text: "'%[1]s'"`, def.text)
			return nil
		}
	}
	for _, problem := range problems {
		hint, kind := meant(problem.Message)
		c.failAs(kind, def.line+problem.Line, "%s%s%s", problem, typeHint(problem.Message), hint)
	}
	if compiled == nil {
		return nil
	}
	for _, warning := range compiled.Warnings(nil) {
		c.made.warnings = append(c.made.warnings, Problem{File: c.def.File, Line: def.line + warning.Line, Text: warning.String()})
	}
	p := &program{def: def, program: compiled, celType: compiled.Type(), place: fmt.Sprintf("%s:%d", c.def.File, def.line)}
	p.typ, p.many = resultType(p.celType)
	if p.typ.Class == row.String {
		p.typ.Collation = compiled.Origin().Collation()
	}
	c.reportFindings(p)
	return p
}

// filter compiles an expression that must be true or false.
func (c *compiler) filter(o *object, def *exprDef, withDoc bool) *program {
	return c.condition(o, def, withDoc, "where", o.path)
}

// joinFilters compiles the filters of a join, after its fields.
func (c *compiler) joinFilters(j *join, d *joinDef) {
	path := j.target.path
	if d.where != nil {
		j.where = c.filter(j.target, d.where, true)
	}
	if d.when != nil {
		j.when = c.condition(j.target.owner(), d.when, false, "when", path)
	}
	if d.throughWhere != nil && j.link != nil {
		j.throughWhere = c.condition(j.link, d.throughWhere, false, "through_where", path)
	}
}

// condition compiles the filter that has the given key in the join at path, or in the view if path is "".
func (c *compiler) condition(o *object, def *exprDef, withDoc bool, key, path string) *program {
	p := c.program(o, def, withDoc)
	if p == nil {
		return nil
	}
	c.refuseNullsKept(o, p)
	if kind := p.celType.Kind(); kind != types.BoolKind && kind != types.DynKind {
		c.failf(def.line, "%s must be true or false, and is %s", key, expr.TypeName(p.celType))
		return nil
	}
	p.what = key
	if path != "" {
		p.what = key + " of " + path
	}
	return p
}

var (
	undefinedField = regexp.MustCompile(`^undefined field '([^']*)'`)
	undeclaredName = regexp.MustCompile(`^undeclared reference to '([^']*)'`)
)

// typeHint returns the fix for a conditional or a concatenation whose operands have different types, or else "".
func typeHint(message string) string {
	if strings.Contains(message, "'_?_:_'") && strings.Contains(message, "null") {
		return "; write dyn(…) around the value that is not null"
	}
	if concatenation.MatchString(message) {
		return "; give both joins the same fields, with the same kinds of types"
	}
	return ""
}

// meantInExpr returns a suggestion, or "", for an unknown name in an expression of o. It also returns the kind of the
// problem. rowName is the variable that has the columns.
func (c *compiler) meantInExpr(o *object, message, rowName string, withDoc bool) (string, diag.Kind) {
	if m := undeclaredName.FindStringSubmatch(message); m != nil {
		if m[1] == "doc" && rowName == "row" {
			return "; only row can be used here", diag.Other
		}
		if withDoc && c.env.members[o][m[1]] != nil && (o.parent == nil || o.column(m[1]) < 0) {
			return fmt.Sprintf("; did you mean %q?", "doc."+m[1]), diag.Other
		}
		if o.column(m[1]) >= 0 {
			return fmt.Sprintf("; did you mean %q?", rowName+"."+m[1]), diag.Other
		}
		return fmt.Sprintf(`; if it is a text, put quotes around it: "'%s'"`, m[1]), diag.Other
	}
	m := undefinedField.FindStringSubmatch(message)
	if m == nil {
		return "", diag.Other
	}
	if o.group != nil && o.group.table.Column(m[1]) >= 0 && o.column(m[1]) < 0 {
		return "; column " + o.group.notAKey(m[1]), diag.Other
	}
	if why := unsent(o.schema, m[1]); why != "" {
		return fmt.Sprintf("; column %q of %s %s", m[1], o.schema.QualifiedName(), why), diag.Other
	}
	if f, declared := c.env.members[o][m[1]]; declared && f == nil {
		return "; it is computed further down", diag.Other
	}
	names := columnNames(o.schema)
	for _, other := range c.made.objects {
		names = append(names, c.env.names(other)...)
	}
	return suggestion(m[1], names), diag.NoColumn
}

// bareVariable returns "doc" or "row" if the expression uses that variable other than to select a field from it.
func bareVariable(root ast.Expr) string {
	uses := map[string]int{} // other than selections
	ast.PreOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		variable, _ := expr.Selection(e)
		uses[variable]--
		uses[e.AsIdent()]++
	}))
	for _, name := range []string{"doc", "row"} {
		if uses[name] > 0 {
			return name
		}
	}
	return ""
}

// eval evaluates the expression for an instance. It is null if it reads a member that JSON does not have. If the
// expression failed, the error wraps ErrEvaluate. If rows could not be read, it is the error of the mirror.
func (p *program) eval(in *instance) (ref.Val, error) {
	compiled := p.program
	if in.composer.cheap && p.cheap != nil {
		compiled = p.cheap
	}
	result, err := compiled.EvalContext(in.composer.ctx, (*activation)(in))
	switch failure := in.composer.failure; {
	case failure != nil:
		return nil, failure
	case expr.IsMissing(err):
		return types.NullValue, nil
	}
	return result.Value, p.failure(in.composer.ctx, err)
}

// failure returns the error of an evaluation, which wraps ErrEvaluate or is that of ctx. It returns nil for nil.
func (p *program) failure(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	if stopped := ctx.Err(); stopped != nil {
		return stopped
	}
	if p.secret != "" { // the error may quote its value
		return fmt.Errorf("%w: %s: %s: the cause is not shown, because %s looks like a secret", ErrEvaluate, p.place, p.what, p.secret)
	}
	return fmt.Errorf("%w: %s: %s: %w", ErrEvaluate, p.place, p.what, err)
}

// errNotBool is the error of a filter whose result is neither true nor false.
var errNotBool = errors.New("the result is neither true nor false")

// holds evaluates a filter. Null is false.
func (p *program) holds(in *instance) (bool, error) {
	out, err := p.eval(in)
	if err != nil {
		return false, err
	}
	b, ok := out.(types.Bool)
	if !ok && out != types.NullValue {
		return false, fmt.Errorf("%w: %s: %s: %w", ErrEvaluate, p.place, p.what, errNotBool)
	}
	return bool(b), nil
}
