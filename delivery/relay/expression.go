package relay

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/projectors/sink"
)

// eventEnv is the language of expressions about events. The variables have the names of the members of events in JSON.
var eventEnv = sync.OnceValue(func() *expr.Env {
	declared := map[string]*cel.Type{
		"event_version": cel.IntType, "timestamp": cel.TimestampType, "key": cel.DynType, "data": cel.DynType, "metadata": cel.DynType,
		"recovered": cel.BoolType,
	}
	for _, name := range []string{"event_id", "event_type", "source", "subject", "correlation_id", "causation_id", "traceparent", "aggregate_type", "aggregate_id"} {
		declared[name] = cel.StringType
	}
	return expr.NewEnv(expr.Config{Variables: declared})
})

// expression is a compiled CEL expression about an event. It is safe for concurrent use.
type expression struct {
	text    string
	program *expr.Program
}

// compile compiles an expression that returns a value of one of the types. what names it in errors.
func compile(text, what string, want ...*cel.Type) (*expression, error) {
	program, problems := eventEnv().Compile(text)
	if program == nil {
		var errs []error
		for _, problem := range problems {
			errs = append(errs, fmt.Errorf("%s: %s", what, problem))
		}
		return nil, errors.Join(errs...)
	}
	typ, suits := program.Type(), false
	for _, t := range append(want, cel.DynType) {
		suits = suits || typ.IsExactType(t)
	}
	if !suits {
		return nil, fmt.Errorf("%s: %s is a %s, want a %s", what, text, expr.TypeName(typ), want[0])
	}
	return &expression{text, program}, nil
}

// errNoField means that an expression names a member that the event does not have.
var errNoField = errors.New("the event has no such field")

func (x *expression) evaluate(v *variables) (expr.Result, error) {
	result, err := x.program.Eval(v)
	if expr.IsMissing(err) {
		err = errNoField
	}
	if err != nil {
		return expr.Result{}, sink.Permanentf("%s: %w", x.text, err)
	}
	return result, nil
}

// matches evaluates a condition. Null is false, and an event without one of the fields that it names does not match.
func (x *expression) matches(v *variables) (bool, error) {
	result, err := x.evaluate(v)
	if errors.Is(err, errNoField) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if yes, ok := result.Holds(); ok {
		return yes, nil
	}
	return false, sink.Permanentf("%s is a %s, want true or false", x.text, result.Value.Type().TypeName())
}

// string evaluates an expression whose value is a text or a number. A field that is null gives "", but calculating with
// one is an error.
func (x *expression) string(v *variables) (string, error) {
	result, err := x.evaluate(v)
	if err != nil {
		return "", err
	}
	if err := result.Required(); err != nil {
		return "", sink.Permanentf("%s: %w", x.text, err)
	}
	value := result.Value
	if value.Type() == types.NullType {
		return "", nil
	}
	if n, whole := expr.Integer(value); whole && x.program.Type().Kind() == types.IntKind {
		value = types.Int(n) // data.total * 100 has no exponent
	}
	text, ok := value.ConvertToType(types.StringType).(types.String)
	if !ok {
		return "", sink.Permanentf("%s is a %s, want a text", x.text, value.Type().TypeName())
	}
	return string(text), nil
}

// variables has the values of an event's variables. It decodes JSON when an expression first names it.
type variables struct {
	envelope *event.Envelope
	change   *Change // that has the envelope; may be nil
	decoded  map[string]any
}

// ResolveName implements cel.Activation.
func (v *variables) ResolveName(name string) (any, bool) {
	e := v.envelope
	switch name {
	case "event_id":
		return e.ID, true
	case "event_type":
		return e.Type, true
	case "event_version":
		return int64(e.Version), true
	case "timestamp":
		return e.Time, true
	case "source":
		return e.Source, true
	case "subject":
		return e.Subject, true
	case "correlation_id":
		return e.CorrelationID, true
	case "causation_id":
		return e.CausationID, true
	case "traceparent":
		return e.TraceParent, true
	case "recovered":
		return e.Recovered, true
	case "aggregate_type":
		return e.AggregateType, true
	case "aggregate_id":
		return e.AggregateID, true
	case "key":
		return v.decode(name, e.Key), true
	case "data":
		return v.decode(name, e.Data), true
	case "metadata":
		return v.decode(name, e.Metadata), true
	}
	return nil, false
}

// Parent implements cel.Activation.
func (v *variables) Parent() cel.Activation { return nil }

func (v *variables) decode(name string, text json.RawMessage) any {
	if value, ok := v.decoded[name]; ok {
		return value
	}
	var value any = types.NullValue
	if text != nil {
		if decoded, err := expr.JSONValue(text); err == nil { // events are valid JSON; one that is not has no fields
			value = decoded
		}
	}
	if v.decoded == nil {
		v.decoded = map[string]any{}
	}
	v.decoded[name] = value
	return value
}

// template is a text with expressions in braces: "orders.{data.country}".
type template struct {
	texts       []string // before, between and after the expressions
	expressions []*expression
}

// parseTemplate compiles a template. what names it in errors.
func parseTemplate(text, what string) (*template, error) {
	t := &template{}
	var errs []error
	for rest := text; ; {
		before, after, found := strings.Cut(rest, "{")
		t.texts = append(t.texts, before)
		if !found {
			return t, errors.Join(errs...)
		}
		inside, next, closed := strings.Cut(after, "}")
		if !closed {
			return nil, fmt.Errorf("%s: %q has a { without a }", what, text)
		}
		x, err := compile(inside, what, cel.StringType, cel.IntType, cel.DoubleType, cel.BoolType)
		t.expressions, errs = append(t.expressions, x), append(errs, err)
		rest = next
	}
}

// string returns the text for an event.
func (t *template) string(v *variables) (string, error) {
	var b strings.Builder
	for i, text := range t.texts {
		b.WriteString(text)
		if i == len(t.expressions) {
			break
		}
		value, err := t.expressions[i].string(v)
		if err != nil {
			return "", err
		}
		b.WriteString(value)
	}
	return b.String(), nil
}
