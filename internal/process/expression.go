package process

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/expr/celjson"
	"github.com/lanternist/lanternist/internal/expr/celrow"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/suggest"
	"github.com/lanternist/lanternist/views"
)

// The variables that expressions can use, by where they are.
var (
	withStart   = []string{"data", "event"}
	withEvent   = []string{"data", "event", "key", "state"}
	withState   = []string{"key", "state"}
	withAnswer  = []string{"answer"}
	withFailure = []string{"failure", "key", "state"}
)

// members are the members of variables that always have the same ones. Those of state are the columns.
var members = map[string][]string{"event": {"id", "subject", "time", "type"}, "failure": {"reason", "step"}}

// expression is a compiled CEL expression.
type expression struct {
	text, what string // what names the place in messages
	line       int
	program    *expr.Program
	// root and path are set if the expression only names a value, as in data.customer.id. Its JSON is then copied, so
	// that no digit is lost.
	root    string
	path    []string
	columns []string // that it reads
	names   []string // of the variables that it reads
	// category is the text before the first '-' if the expression begins with a constant, as in 'order-' + key.
	category string
	length   int // the number of elements if the expression is written as a list, and otherwise 1
}

var (
	undeclared   = regexp.MustCompile(`^undeclared reference to '([^']*)'`)
	allVariables = []string{"answer", "data", "event", "failure", "key", "state"}
)

// compile compiles the expression of a scalar. It returns nil and reports every mistake if that is not possible.
func (p *parser) compile(text string, line int, what string, variables []string) *expression {
	program, problems := environment(variables).Compile(text)
	for _, problem := range problems {
		p.addf(line+problem.Line, "%s: %s%s", what, problem, p.meant(problem.Message, variables))
	}
	if program == nil {
		return nil
	}
	root := program.Tree()
	columns, valid := p.checkMembers(root, line, what)
	if !valid {
		return nil
	}
	for _, warning := range program.Warnings(p.process.columnType) {
		p.process.warnings = append(p.process.warnings, views.Problem{File: p.file, Line: line + warning.Line, Text: what + ": " + warning.String()})
	}
	for _, warning := range p.process.typeWarnings(root, what) {
		p.process.warnings = append(p.process.warnings, views.Problem{File: p.file, Line: line, Text: what + ": " + warning})
	}
	e := &expression{text: text, what: what, line: line, program: program, columns: columns, names: identifiers(root), category: categoryOf(root), length: 1}
	e.root, e.path = pathOf(root)
	if root.Kind() == ast.ListKind {
		e.length = root.AsList().Size()
	}
	return e
}

// environments has the *expr.Env of each list of variables.
var environments sync.Map

// environment returns the environment of expressions with these variables.
func environment(variables []string) *expr.Env {
	list := strings.Join(variables, " ")
	if env, ok := environments.Load(list); ok {
		return env.(*expr.Env)
	}
	declared := map[string]*cel.Type{}
	for _, name := range variables {
		declared[name] = cel.DynType
		if name == "key" {
			declared[name] = cel.StringType
		}
	}
	// Whether an amount in JSON is whole must not decide how much is charged.
	env := expr.NewEnv(expr.Config{Variables: declared, ExactQuotients: true})
	environments.Store(list, env)
	return env
}

// columnType returns the type of the column that a path such as state.total names, or nil.
func (p *Process) columnType(path string) *cel.Type {
	if name, ok := strings.CutPrefix(path, "state."); ok && p.column(name) != nil {
		return celrow.Type(&p.column(name).Type)
	}
	return nil
}

// meant returns the likely fix of an unknown name, or nothing.
func (p *parser) meant(message string, variables []string) string {
	m := undeclared.FindStringSubmatch(message)
	switch {
	case m == nil:
		return ""
	case m[1] == "rows":
		return rowsHint
	case slices.Contains(allVariables, m[1]):
		return fmt.Sprintf("; only %s can be used here", strings.Join(variables, ", "))
	case p.process.column(m[1]) != nil && slices.Contains(variables, "state"):
		return fmt.Sprintf(" (did you mean %q?)", "state."+m[1])
	}
	return fmt.Sprintf(`; put quotes around text: "'%s'"`, m[1])
}

// checkMembers reports members that a variable does not have. It returns the columns that are read.
func (p *parser) checkMembers(root ast.Expr, line int, what string) (columns []string, valid bool) {
	valid = true
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		variable, member := expr.Selection(e)
		known := members[variable]
		if variable == "state" {
			columns = append(columns, member)
			for i := range p.process.columns {
				known = append(known, p.process.columns[i].Name)
			}
		} else if known == nil {
			return
		}
		if !slices.Contains(known, member) {
			valid = false
			p.addf(line, "%s: %s has no %q%s; it has %s", what, variable, member, suggest.Hint(member, known), strings.Join(known, ", "))
		}
	}))
	return columns, valid
}

// identifiers returns the identifiers in an expression.
func identifiers(root ast.Expr) (names []string) {
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() == ast.IdentKind {
			names = append(names, strings.TrimPrefix(e.AsIdent(), ".")) // .data is data
		}
	}))
	return names
}

// pathOf returns the variable and the members if an expression does no more than name a value.
func pathOf(e ast.Expr) (root string, path []string) {
	for ; e.Kind() == ast.SelectKind && !e.AsSelect().IsTestOnly(); e = e.AsSelect().Operand() {
		path = append(path, e.AsSelect().FieldName())
	}
	if e.Kind() != ast.IdentKind {
		return "", nil
	}
	slices.Reverse(path)
	return e.AsIdent(), path
}

// categoryOf returns the text before the first '-' of every result of an expression, or "" if that is not known.
func categoryOf(e ast.Expr) string {
	for e.Kind() == ast.CallKind && e.AsCall().FunctionName() == operators.Add {
		e = e.AsCall().Args()[0]
	}
	if text, ok := e.AsLiteral().(types.String); ok {
		if category, _, found := strings.Cut(string(text), "-"); found {
			return category
		}
	}
	return ""
}

// values are what expressions see.
type values struct {
	process *Process
	key     string
	columns map[string]json.RawMessage
	input   *Input
	answer  json.RawMessage
	failure *Failure
}

// value evaluates the expression. The result is null if an operand is.
func (e *expression) value(v *values) (ref.Val, error) {
	result, err := e.evaluate(v)
	return result.Value, err
}

func (e *expression) evaluate(v *values) (result expr.Result, err error) {
	variables, err := v.variables(e.names)
	if err == nil {
		result, err = e.program.Eval(variables)
	}
	if err != nil {
		return expr.Result{}, fmt.Errorf("%s: %w", e.what, err)
	}
	if f, ok := result.Value.(types.Double); ok { // with floats, 19.99 - 10.0 is 9.989999999999998
		if rounded, err := strconv.ParseFloat(strconv.FormatFloat(float64(f), 'g', 15, 64), 64); err == nil {
			result.Value = types.Double(rounded)
		}
	}
	return result, nil
}

// variables returns the variables of CEL that have these names.
func (v *values) variables(names []string) (variables expr.Variables, err error) {
	variables = expr.Variables{"key": v.key}
	if slices.Contains(names, "state") {
		if variables["state"], err = v.state(); err != nil {
			return nil, err
		}
	}
	if v.failure != nil {
		variables["failure"] = map[string]string{"step": v.failure.Step, "reason": v.failure.Reason}
	}
	if v.input != nil && slices.Contains(names, "event") {
		variables["event"] = map[string]any{"id": v.input.ID, "type": v.input.Type, "subject": v.input.Subject, "time": v.input.Time}
	}
	if v.input != nil && slices.Contains(names, "data") {
		if variables["data"], err = decode(v.input.Data); err != nil {
			return nil, fmt.Errorf("data of %s: %w", v.input.Type, err)
		}
	}
	if v.answer != nil {
		if variables["answer"], err = decode(v.answer); err != nil {
			return nil, fmt.Errorf("the answer: %w", err)
		}
	}
	return variables, nil
}

// state returns the variable that has the columns.
func (v *values) state() (map[string]any, error) {
	state := map[string]any{}
	for i := range v.process.columns {
		c := &v.process.columns[i]
		text, err := columnText(&c.Type, v.columns[c.Name])
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
		value, err := celrow.Value(&c.Type, text)
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
		state[c.Name] = value
	}
	return state, nil
}

func decode(text json.RawMessage) (any, error) {
	if len(text) == 0 {
		return types.NullValue, nil
	}
	return celrow.JSON(text)
}

// json evaluates the expression for a key, an address or a column, and returns the result as JSON. A member that the
// data does not have is null. A null operand is an error: a missing amount must not erase a balance.
func (e *expression) json(v *values) (json.RawMessage, error) { return e.encode(v, true) }

// encode is json. Without required, a null operand makes the result null.
func (e *expression) encode(v *values, required bool) (json.RawMessage, error) {
	switch {
	case e.root == "data" && v.input != nil:
		return valueAt(v.input.Data, e.path)
	case e.root == "answer":
		return valueAt(v.answer, e.path)
	case e.root == "state" && len(e.path) == 1:
		if value := v.columns[e.path[0]]; value != nil {
			return value, nil
		}
		return json.RawMessage("null"), nil
	}
	result, err := e.evaluate(v)
	if err != nil {
		return nil, err
	}
	text, err := celjson.Append(nil, result.Value)
	if err == nil && required {
		err = result.Required()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", e.what, err)
	}
	return text, nil
}

// string evaluates the expression and returns the result as text: null is "".
func (e *expression) string(v *values) (string, error) {
	raw, err := e.json(v)
	if err != nil {
		return "", err
	}
	var text string
	if json.Unmarshal(raw, &text) == nil { // also for null
		return text, nil
	}
	return string(raw), nil
}

// holds evaluates a condition. Null is false.
func (e *expression) holds(v *values) (bool, error) {
	if e == nil {
		return true, nil
	}
	result, err := e.evaluate(v)
	if err != nil {
		return false, err
	}
	is, ok := result.Holds()
	if !ok {
		return false, fmt.Errorf("%s is a %s, and neither true nor false", e.what, result.Value.Type().TypeName())
	}
	return is, nil
}

var errNoJSON = errors.New("it is no JSON")

// valueAt returns the JSON at a path as it is written, or null if the path does not exist.
func valueAt(data json.RawMessage, path []string) (json.RawMessage, error) {
	for _, name := range path {
		var members map[string]json.RawMessage
		if data = bytes.TrimSpace(data); len(data) == 0 || data[0] != '{' {
			return json.RawMessage("null"), nil
		}
		if err := json.Unmarshal(data, &members); err != nil {
			return nil, errNoJSON
		}
		data = members[name]
	}
	if len(data) == 0 {
		return json.RawMessage("null"), nil
	}
	return data, nil
}

// columnText returns the text that Postgres has for a JSON value in a column of type t.
func columnText(t *row.Type, value json.RawMessage) (row.Value, error) {
	value = bytes.TrimSpace(value)
	switch {
	case len(value) == 0 || string(value) == "null":
		return row.Value{Kind: row.Null}, nil
	case t.Class == row.JSON:
		return row.Value{Kind: row.Text, Text: value}, nil
	case t.Class == row.Numeric && value[0] != '"' && !bytes.ContainsAny(value, "eE"):
		return celrow.Text(t, types.String(value)) // to the last digit
	}
	v, err := celrow.JSON(value)
	if err != nil {
		return row.Value{}, errNoJSON
	}
	return celrow.Text(t, v)
}

// columnJSON returns a JSON value in the form that a column of type t gives it, such as 12.50 for 12.5.
func columnJSON(t *row.Type, value json.RawMessage) (json.RawMessage, error) {
	text, err := columnText(t, value)
	if err != nil || !text.IsText() {
		return json.RawMessage("null"), err
	}
	return row.AppendJSON(nil, t, text.Text), nil
}

// template makes JSON: an expression, a column of a row, or an object of templates.
type template struct {
	value   *expression
	row     *rowColumn
	members []member
}

type member struct {
	name string
	*template
}

// json evaluates the template. A nil template and a column of a row are null.
func (t *template) json(v *values) (json.RawMessage, error) {
	switch {
	case t == nil, t.row != nil:
		return json.RawMessage("null"), nil
	case t.value != nil:
		return t.value.encode(v, false)
	}
	out := []byte{'{'}
	for i, m := range t.members {
		value, err := m.json(v)
		if err != nil {
			return nil, err
		}
		if i > 0 {
			out = append(out, ',')
		}
		out = append(append(row.AppendJSONString(out, []byte(m.name)), ':'), value...)
	}
	return append(out, '}'), nil
}
