package expr

import (
	"cmp"
	"fmt"
	"regexp"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
)

// DefaultCostLimit bounds the work of one evaluation, in CEL's units. It is far above what an event takes.
const DefaultCostLimit = 10_000_000

// Config describes the expressions of one place.
type Config struct {
	// Variables are the names that expressions can use.
	Variables map[string]*cel.Type
	// Types knows the fields of the variables' object types. It must embed StandardTypes. Default: there are none.
	Types types.Provider
	// Columns describes the columns that values come from. Default: all texts are compared by their bytes.
	Columns *Columns
	// CostLimit bounds the work of one evaluation. Default: DefaultCostLimit.
	CostLimit uint64
	// Optionals declares optional values in the first check, for a place that has always had them.
	Optionals bool
	// AllTimes lets a sum of a time and a duration leave the years 1 to 9999, as columns can.
	AllTimes bool
	// RefuseNull makes it an error to calculate with null.
	RefuseNull bool
	// RefuseFraction makes it an error if an expression of type int has a fraction, as data.price * 2 can.
	RefuseFraction bool
	// ExactQuotients repeats an evaluation that has mixed integers with doubles, if it has also truncated a quotient of
	// integers. The second evaluation keeps the fraction, so total * (percent / 100) is not 0.
	ExactQuotients bool
	// Strictness selects the tests that have no result. Default: Lenient.
	Strictness Strictness
}

// Env compiles the expressions of one place. It is safe for concurrent use if Config.Types is.
type Env struct {
	cfg         Config
	first, full func() (*cel.Env, error)
}

// NewEnv returns the environment of a place.
func NewEnv(cfg Config) *Env {
	cfg.CostLimit = cmp.Or(cfg.CostLimit, DefaultCostLimit)
	var options []cel.EnvOption
	if cfg.Types != nil {
		options = append(options, cel.CustomTypeProvider(cfg.Types))
	}
	for name, typ := range cfg.Variables {
		options = append(options, cel.Variable(name, typ))
	}
	extend := func(base func() *cel.Env) func() (*cel.Env, error) {
		return sync.OnceValues(func() (*cel.Env, error) { return base().Extend(options...) })
	}
	e := &Env{cfg: cfg, first: extend(coreLibrary), full: extend(fullLibrary)}
	if cfg.Optionals {
		e.first = extend(optionalLibrary)
	}
	return e
}

// StandardTypes returns the provider of CEL's own types.
func StandardTypes() types.Provider { return fullLibrary().CELTypeProvider() }

// Problem is a mistake in an expression, or a warning about it.
type Problem struct {
	Line    int // the first is 0, so that it can be added to a line of a file
	Column  int // the first is 1; 0 if the problem has no place
	Message string
}

// String returns the problem with its column.
func (p Problem) String() string {
	if p.Column == 0 {
		return "CEL: " + p.Message
	}
	return fmt.Sprintf("CEL, column %d: %s", p.Column, p.Message)
}

func problemAt(checked *ast.AST, e ast.Expr, message string) Problem {
	at := checked.SourceInfo().GetStartLocation(e.ID())
	return Problem{max(at.Line()-1, 0), at.Column() + 1, message}
}

// Compile compiles an expression. It returns nil and every mistake if that is not possible.
func (e *Env) Compile(text string) (*Program, []Problem) {
	env, checked, _ := check(e.first, valueOrNull, text) // the second check reports the problems
	if checked == nil {
		var problems []Problem
		if env, checked, problems = check(e.full, mixedOperands, text); checked == nil {
			return nil, problems
		}
	}
	p, err := newProgram(env, checked.NativeRep(), text, &e.cfg)
	if err != nil {
		return nil, []Problem{{Message: err.Error()}}
	}
	return p, nil
}

// Parse returns the tree of an expression without checking it, or nil if its syntax is wrong.
func Parse(text string) ast.Expr {
	parsed, _ := fullLibrary().Parse(text) // Compile reports the problems
	if parsed == nil {
		return nil
	}
	return parsed.NativeRep().Expr()
}

var nullableType = regexp.MustCompile(`wrapper\((\w+)\)`)

// withoutWrappers removes from a text that types can be null, because every value can.
func withoutWrappers(text string) string { return nullableType.ReplaceAllString(text, "$1") }

// TypeName returns the name of a type for a message.
func TypeName(t *cel.Type) string { return withoutWrappers(t.String()) }
