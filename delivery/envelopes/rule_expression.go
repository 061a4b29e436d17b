package envelopes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// scope has the variables that expressions can name.
type scope struct {
	env    *expr.Env
	rows   map[string]tableVersions // by variable
	others map[string]*cel.Type
}

// newScope returns the scope of rows and of other variables. With asSQL, expressions compare values by their types in
// Postgres, as those of rules do. Otherwise they compare texts, as those of folds do.
func newScope(rows map[string]tableVersions, others map[string]*cel.Type, asSQL bool) *scope {
	provider := &rowTypes{Provider: expr.StandardTypes(), tables: map[string]tableVersions{}}
	declared := map[string]*cel.Type{}
	maps.Copy(declared, others)
	for name, v := range rows {
		provider.tables[rowType(v.then)] = v
		declared[name] = types.NewObjectType(rowType(v.then))
	}
	cfg := expr.Config{Variables: declared, Types: provider, AllTimes: asSQL}
	if asSQL {
		cfg.Columns = &expr.Columns{Origin: provider.origin}
	}
	return &scope{env: expr.NewEnv(cfg), rows: rows, others: others}
}

// program is a compiled expression. It is safe for concurrent use.
type program struct {
	program  *expr.Program
	typ      *cel.Type
	warnings []ruleMistake
	refusals []ruleMistake // comparisons that cannot give the result of SQL
	secrets  []ruleMistake // columns whose values must not be in an event
	tests    []columnTest
	// An expression that only names a column gets its exact value, from here.
	column   *placedColumn
	variable string
}

// compile compiles an expression and returns every mistake in it, with its line.
func (s *scope) compile(e expression, what string) (*program, []ruleMistake) {
	compiled, problems := s.env.Compile(e.text)
	if compiled == nil {
		var mistakes []ruleMistake
		for _, problem := range problems {
			meant, isName := s.meant(problem.Message)
			if isName { // the hint knows columns, CEL only variables
				problem.Message, _, _ = strings.Cut(problem.Message, " (did you mean ")
			}
			mistakes = append(mistakes, ruleMistake{e.line + problem.Line, fmt.Sprintf("%s: %s%s", what, problem, meant)})
		}
		return nil, mistakes
	}
	p := &program{program: compiled, typ: compiled.Type(), tests: columnTestsOf(compiled.Tree())}
	for _, warning := range compiled.Warnings(nil) {
		p.warnings = append(p.warnings, ruleMistake{e.line + warning.Line, what + ": " + warning.String()})
	}
	for _, refusal := range compiled.Findings().Impossible {
		p.refusals = append(p.refusals, ruleMistake{e.line + refusal.Line, what + ": " + refusal.String()})
	}
	ast.PreOrderVisit(compiled.Tree(), ast.NewExprVisitor(func(x ast.Expr) {
		of := x.AsSelect()
		if v, ok := s.rows[of.Operand().AsIdent()]; ok && !of.IsTestOnly() && v.column(of.FieldName()).isSecretIn(v.then) {
			p.secrets = append(p.secrets, ruleMistake{e.line, what + ": " + row.SecretError(of.FieldName()).Error()})
		}
	}))
	if root := compiled.Tree(); root.Kind() == ast.SelectKind && !root.AsSelect().IsTestOnly() {
		variable, member := expr.Selection(root)
		if v, ok := s.rows[variable]; ok {
			p.variable, p.column = variable, v.column(member)
		}
	}
	return p, nil
}

// ruleMistake is one mistake of a rule, on a line of its file.
type ruleMistake struct {
	line int
	text string
}

var (
	undefinedField = regexp.MustCompile(`^undefined field '([^']*)'`)
	undeclaredName = regexp.MustCompile(`^undeclared reference to '([^']*)'`)
)

// meant returns a suggestion for an unknown name, or nothing. isName reports that it suggests another name.
func (s *scope) meant(message string) (hint string, isName bool) {
	if m := undeclaredName.FindStringSubmatch(message); m != nil {
		for _, variable := range []string{"after", "row", "state"} {
			if v, ok := s.rows[variable]; ok && v.column(m[1]) != nil {
				return fmt.Sprintf(" (did you mean %q?)", variable+"."+m[1]), true
			}
		}
		return fmt.Sprintf(`; put quotes around text: "'%s'"`, m[1]), false
	}
	if m := undefinedField.FindStringSubmatch(message); m != nil {
		var names []string
		for _, v := range s.rows {
			names = append(names, columnNames(v.then)...)
		}
		slices.Sort(names)
		hint = diag.Suggestion(m[1], slices.Compact(names))
	}
	return hint, hint != ""
}

// eval evaluates the expression of a rule until ctx ends. That is no failure of the rule.
func (p *program) eval(ctx context.Context, variables expr.Variables) (expr.Result, error) {
	for _, t := range p.tests {
		if err := checkStored(variables[t.variable], t.column); err != nil {
			return expr.Result{}, err
		}
	}
	result, err := p.program.EvalContext(ctx, variables)
	if err != nil && ctx.Err() != nil {
		return result, &passingError{ctx.Err()}
	}
	return result, err
}

// appendJSON appends the value of the expression as JSON.
func (p *program) appendJSON(ctx context.Context, dst []byte, variables expr.Variables) ([]byte, error) {
	if p.column != nil {
		if r, ok := variables[p.variable].(*rowValue); ok && !p.column.isSecretIn(r.schema) {
			if value := p.column.value(r); value.Kind != row.Unchanged {
				return appendValue(dst, &p.column.typ, value), nil
			}
		}
	}
	result, err := p.eval(ctx, variables)
	if err != nil {
		return dst, err
	}
	return expr.AppendJSON(dst, result.Value)
}

var errNotBool = errors.New("it is neither true nor false")

// holds evaluates a condition. Null is false.
func (p *program) holds(ctx context.Context, variables expr.Variables) (bool, error) {
	result, err := p.eval(ctx, variables)
	if err != nil {
		return false, err
	}
	is, ok := result.Holds()
	if !ok {
		return false, errNotBool
	}
	return is, nil
}
