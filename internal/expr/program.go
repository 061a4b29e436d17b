package expr

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/interpreter"
)

// interruptEvery is the number of iterations of an expression's loops after which its context is checked.
const interruptEvery = 16

// Program is a compiled expression. It is safe for concurrent use.
type Program struct {
	cfg      *Config
	checked  *ast.AST
	planned  cel.Program
	loops    bool // the expression has a macro such as map or exists
	origin   Origin
	findings Findings
}

func newProgram(env *cel.Env, checked *ast.AST, text string, cfg *Config) (*Program, error) {
	t := &tracer{Columns: cfg.Columns, checked: checked, comparers: map[int64]*comparer{}, casts: map[int64][]string{}}
	var origin Origin
	if cfg.Columns != nil {
		t.castMissing()
		origin = t.trace(checked.Expr(), nil)
	}
	r := newRewriter(checked, text, t.casts, cfg.Strictness)
	tree := r.tree()
	planned, err := env.PlanProgram(tree, cel.CustomDecoratorV2((&planner{cfg, r.sites, t.comparers, r.loops}).decorate),
		cel.CostLimit(cfg.CostLimit), cel.EvalOptions(cel.OptOptimize), cel.InterruptCheckFrequency(interruptEvery))
	if err != nil {
		return nil, err
	}
	return &Program{cfg: cfg, checked: checked, planned: planned, loops: r.loops, origin: origin, findings: t.Findings}, nil
}

// Type returns the type of the result. Every result can also be null.
func (p *Program) Type() *cel.Type { return p.checked.GetType(p.checked.Expr().ID()) }

// Tree returns the checked expression. It must not be changed.
func (p *Program) Tree() ast.Expr { return p.checked.Expr() }

// Origin returns what the result comes from. It needs Config.Columns.
func (p *Program) Origin() Origin { return p.origin }

// Findings returns where the expression cannot give the result of SQL, and the rules that it uses. It needs Config.Columns.
func (p *Program) Findings() Findings { return p.findings }

// Result is the result of an evaluation.
type Result struct {
	Value ref.Val
	Cost  uint64 // in CEL's units; also set after an error

	null string // the operand that made Value null, or ""
}

// Required returns an error if the value is null because an operand was. Keys, addresses and stored columns must not
// take such a null. A null that the expression only names is no error.
func (r Result) Required() error {
	if r.null == "" {
		return nil
	}
	return &nullError{r.null}
}

// Holds returns the value of a condition, which is false for null. It reports false for any other value.
func (r Result) Holds() (is, ok bool) {
	b, ok := r.Value.(types.Bool)
	return bool(b), ok || r.Value == types.NullValue
}

// nullError is the error of a null operand where the result must not be null.
type nullError struct{ operand string }

func (e *nullError) Error() string {
	if e.operand == unnamed {
		return "an operand is null; give it a default with coalesce(…, …)"
	}
	return fmt.Sprintf("%[1]s is null; give it a default with coalesce(%[1]s, …)", e.operand)
}

// IsMissing reports whether Eval failed because an object lacks a member.
func IsMissing(err error) bool { return err != nil && strings.HasPrefix(err.Error(), "no such key") }

// Eval evaluates the expression.
func (p *Program) Eval(variables cel.Activation) (Result, error) {
	return p.EvalContext(context.Background(), variables)
}

// EvalContext evaluates the expression until ctx ends. The error is then that of ctx.
func (p *Program) EvalContext(ctx context.Context, variables cel.Activation) (Result, error) {
	e := evaluations.Get().(*evaluation)
	e.variables = variables
	defer e.release()
	result, err := p.run(ctx, e)
	if e.mixed && e.lossy {
		// The second evaluation fails if the quotient must be an integer, as an index must.
		if second, failure := p.run(ctx, &evaluation{variables: variables, again: true}); failure == nil {
			result, err = second, nil
		}
	}
	if stopped := ctx.Err(); stopped != nil { // also if || has dropped the error of an interrupted loop
		return Result{Cost: result.Cost}, stopped
	}
	if err == nil && e.mixed && p.cfg.RefuseFraction {
		result.Value, err = withIntegers(p.Type(), result.Value)
	}
	return result, err
}

func (p *Program) run(ctx context.Context, e *evaluation) (result Result, err error) {
	var details *cel.EvalDetails
	if p.loops && ctx.Done() != nil { // only loops can be interrupted, and watching a context has a cost
		result.Value, details, err = p.planned.ContextEval(ctx, e)
	} else {
		result.Value, details, err = p.planned.Eval(e)
	}
	if cost := details.ActualCost(); cost != nil {
		result.Cost = *cost
	}
	if err == nil && p.loops && addWhole(0, result.Value) > maxBytes {
		return Result{Cost: result.Cost}, errMemory
	}
	if result.Value == types.NullValue {
		result.null = e.null
	}
	return result, err
}

var errFraction = errors.New("the expression has the type int, but its result is no integer; write a number with a point, as in 100.0, or use int(…)")

// withIntegers converts the doubles in a value to the integers that its type promises.
func withIntegers(t *cel.Type, v ref.Val) (ref.Val, error) {
	if (t.Kind() == types.IntKind || t.Kind() == types.UintKind) && isDouble(v) {
		if n, ok := Integer(v); ok {
			return types.Int(n), nil
		}
		return nil, errFraction
	}
	list, ok := v.(traits.Lister)
	if !ok || t.Kind() != types.ListKind {
		return v, nil
	}
	values := elements(list)
	for i := range values {
		var err error
		if values[i], err = withIntegers(t.Parameters()[0], values[i]); err != nil {
			return nil, err
		}
	}
	return newList(values), nil
}

// Variables has the values of variables. A value of type func() ref.Val is called when it is first needed.
type Variables map[string]any

// ResolveName implements cel.Activation.
func (v Variables) ResolveName(name string) (any, bool) {
	value, ok := v[name]
	if lazy, is := value.(func() ref.Val); is {
		value = lazy()
		v[name] = value
	}
	return value, ok
}

// Parent implements cel.Activation.
func (Variables) Parent() cel.Activation { return nil }

// evaluation is the state of one evaluation. Calls find it as a variable.
type evaluation struct {
	variables cel.Activation
	null      string // the operand that caused the latest null, until a test or coalesce takes that null
	held      int    // the bytes of the values that were made, and may still be needed
	collected int    // the bytes of the elements that loops have put into lists, and may still need
	mixed     bool   // an integer was used as a double
	lossy     bool   // with ExactQuotients: an operation on integers truncated its result, or failed
	again     bool   // such operations are done with decimals
}

const evaluationName = "@evaluation"

var evaluations = sync.Pool{New: func() any { return new(evaluation) }}

func (e *evaluation) release() {
	*e = evaluation{}
	evaluations.Put(e)
}

// ResolveName implements cel.Activation.
func (e *evaluation) ResolveName(name string) (any, bool) {
	if name == evaluationName {
		return e, true
	}
	return e.variables.ResolveName(name)
}

// Parent implements cel.Activation.
func (*evaluation) Parent() cel.Activation { return nil }

// frame has the variables and the cost of an evaluation.
type frame = interpreter.ExecutionFrame

// stateOf returns the state of the evaluation. Constants are computed without one.
func stateOf(f *frame) *evaluation {
	found, _ := f.ResolveName(evaluationName)
	if e, ok := found.(*evaluation); ok {
		return e
	}
	return &evaluation{}
}

// charge adds to the cost of the evaluation, which ends if it exceeds its limit.
func charge(f *frame, units int) {
	if costs := f.CostTracker(); costs != nil {
		for range units {
			costs.Qualify(0) // adds 1; the tracker has no method that adds more
		}
	}
}
