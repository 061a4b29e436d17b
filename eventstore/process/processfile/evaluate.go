package processfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// celProgram is the process.Program of an expression in CEL.
type celProgram struct {
	what    string // names the place in messages
	program *expr.Program
	names   []string // of the variables that it reads
}

func (e *celProgram) JSON(v *process.Values, required bool) (json.RawMessage, error) {
	result, err := e.evaluate(v)
	if err != nil {
		return nil, err
	}
	text, err := expr.AppendJSON(nil, result.Value)
	if err == nil && required {
		err = result.Required()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", e.what, err)
	}
	return text, nil
}

func (e *celProgram) Holds(v *process.Values) (bool, error) {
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

func (e *celProgram) Time(v *process.Values) (*time.Time, error) {
	result, err := e.evaluate(v)
	if err != nil {
		return nil, err
	}
	var at time.Time
	switch value := result.Value.(type) {
	case types.Null:
		return nil, nil
	case types.Timestamp:
		at = value.Time
	case types.String:
		if at, err = time.Parse(time.RFC3339, string(value)); err != nil {
			return nil, fmt.Errorf("%s: %q is no time such as 2026-03-01T10:00:00Z", e.what, string(value))
		}
	default:
		return nil, fmt.Errorf("%s is a %s, and no time such as state.departure - duration('24h')", e.what, result.Value.Type().TypeName())
	}
	return &at, nil
}

// evaluate returns the result of the expression. It is null if an operand is.
func (e *celProgram) evaluate(v *process.Values) (result expr.Result, err error) {
	variables, err := variablesOf(v, e.names)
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

// variablesOf returns the variables of CEL that have these names.
func variablesOf(v *process.Values, names []string) (variables expr.Variables, err error) {
	variables = expr.Variables{"key": v.Key}
	if slices.Contains(names, "state") {
		if variables["state"], err = stateOf(v); err != nil {
			return nil, err
		}
	}
	if v.Failure != nil {
		variables["failure"] = map[string]string{"step": v.Failure.Step, "reason": v.Failure.Reason}
	}
	if v.Input != nil && slices.Contains(names, "event") {
		variables["event"] = map[string]any{"id": v.Input.ID, "type": v.Input.Type, "subject": v.Input.Subject, "time": v.Input.Time}
	}
	if v.Input != nil && slices.Contains(names, "data") {
		data, err := v.Data()
		if err != nil {
			return nil, err
		}
		if variables["data"], err = decode(data); err != nil {
			return nil, fmt.Errorf("data of %s: %w", v.Input.Type, err)
		}
	}
	if v.Answer != nil {
		if variables["answer"], err = decode(v.Answer); err != nil {
			return nil, fmt.Errorf("the answer: %w", err)
		}
	}
	return variables, nil
}

// stateOf returns the variable that has the columns.
func stateOf(v *process.Values) (map[string]any, error) {
	state := map[string]any{}
	for i := range v.Process.Columns {
		c := &v.Process.Columns[i]
		text, err := columnText(&c.Type, v.Columns[c.Name])
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
		value, err := expr.ColumnValue(&c.Type, text)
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
	return expr.JSONValue(text)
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
		return expr.ColumnText(t, types.String(value)) // to the last digit
	}
	v, err := expr.JSONValue(value)
	if err != nil {
		return row.Value{}, process.ErrNoJSON
	}
	return expr.ColumnText(t, v)
}
