package views

import (
	"context"
	"errors"
	"fmt"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
)

// pair binds the variables of a merge function.
type pair struct{ a, b ref.Val }

// ResolveName finds a and b.
func (p *pair) ResolveName(name string) (any, bool) {
	switch name {
	case "a":
		return p.a, true
	case "b":
		return p.b, true
	}
	return nil, false
}

// Parent returns nil, because there are no other variables.
func (p *pair) Parent() cel.Activation { return nil }

// errNeither is the error of a function of two rows that returns neither of them.
var errNeither = errors.New("the result is neither a nor b")

// foldRows merges rows in their order: a is the result of the rows before b. It returns nil if there are no rows.
func (p *program) foldRows(rows []instance) (*instance, error) {
	if len(rows) == 0 {
		return nil, nil
	}
	won := &rows[0]
	for i := 1; i < len(rows); i++ {
		var err error
		if won, err = p.choose(won, &rows[i]); err != nil {
			return nil, err
		}
	}
	return won, nil
}

// errNothing is the error of a function of two values that returns null.
var errNothing = errors.New("the result is null")

// folded merges the values of the column in the order of their rows, two at a time. It ignores nulls, and returns null
// if there is no other value.
func (m *merge) folded(rows []instance) (ref.Val, error) {
	var merged ref.Val = types.NullValue
	for i := range rows {
		v, err := expr.ColumnValue(&m.join.target.slots[m.slot].typ, rows[i].values[m.slot])
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %s: %w", ErrEvaluate, m.function.place, m.function.what, err)
		}
		switch {
		case v == types.NullValue:
			continue
		case merged == types.NullValue:
			merged = v
			continue
		}
		if merged, err = m.function.combine(rows[i].composer.ctx, merged, v); err != nil {
			return nil, err
		}
	}
	return merged, nil
}

// run calls the function. The error wraps ErrEvaluate, or is that of ctx.
func (p *program) run(ctx context.Context, operands *pair) (ref.Val, error) {
	result, err := p.program.EvalContext(ctx, operands)
	return result.Value, p.failure(ctx, err)
}

// combine calls the function with two values.
func (p *program) combine(ctx context.Context, a, b ref.Val) (ref.Val, error) {
	v, err := p.run(ctx, &pair{a, b})
	if err == nil && v == types.NullValue {
		err = fmt.Errorf("%w: %s: %s: %w", ErrEvaluate, p.place, p.what, errNothing)
	}
	return v, err
}

// choose calls the function with two rows, and returns one of them.
func (p *program) choose(a, b *instance) (*instance, error) {
	v, err := p.run(a.composer.ctx, &pair{(*rowValue)(a), (*rowValue)(b)})
	if err != nil {
		return nil, err
	}
	won, ok := v.(*rowValue)
	if !ok {
		return nil, fmt.Errorf("%w: %s: %s: %w", ErrEvaluate, p.place, p.what, errNeither)
	}
	return (*instance)(won), nil
}
