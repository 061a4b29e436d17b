package process

import (
	"bytes"
	"encoding/json"
	"errors"
	"time"

	"github.com/lanternist/lanternist/internal/row"
)

// Program evaluates a compiled expression. Its errors name the place of the expression.
type Program interface {
	// JSON returns the result. A null operand is an error if the result is required, and otherwise makes it null.
	JSON(v *Values, required bool) (json.RawMessage, error)
	// Holds evaluates a condition. Null is false.
	Holds(v *Values) (bool, error)
	// Time returns the result as a time, or nil for null.
	Time(v *Values) (*time.Time, error)
}

// Expression is a compiled expression, with what is known about it before it is evaluated.
type Expression struct {
	Text, What string // What names the place in messages
	Line       int
	Program    Program
	// Root and Path are set if the expression only names a value, as in data.customer.id. Its JSON is then copied, so
	// that no digit is lost.
	Root    string
	Path    []string
	Columns []string // that it reads
	// Members has the paths that it reads of each variable. An empty path is the whole value.
	Members map[string][][]string
	// Comparisons has the members that are operands of a comparison.
	Comparisons []Comparison
	Constant    bool // it reads no variable
	// Category is the text before the first '-' if the expression begins with a constant, as in 'order-' + key.
	Category string
	Length   int // the number of elements if the expression is written as a list, and otherwise 1
}

// Comparison is a member of a variable that an expression compares with another value.
type Comparison struct {
	Root    string
	Path    []string
	Ordered bool // the operator is none of equality
}

// MemberPaths returns the paths that the expression reads of a variable. e may be nil.
func (e *Expression) MemberPaths(variable string) [][]string {
	if e == nil {
		return nil
	}
	return e.Members[variable]
}

// Values are what expressions see.
type Values struct {
	Process *Process
	Key     string
	Columns map[string]json.RawMessage
	Input   *Input
	Answer  json.RawMessage
	Failure *Failure
}

// json evaluates the expression for a key, an address or a column, and returns the result as JSON. A member that the
// data does not have is null. A null operand is an error: a missing amount must not erase a balance.
func (e *Expression) json(v *Values) (json.RawMessage, error) { return e.encode(v, true) }

// encode is json. Without required, a null operand makes the result null.
func (e *Expression) encode(v *Values, required bool) (json.RawMessage, error) {
	switch {
	case e.Root == "data" && v.Input != nil:
		data, err := v.Data()
		if err != nil {
			return nil, err
		}
		return valueAt(data, e.Path)
	case e.Root == "answer":
		return valueAt(v.Answer, e.Path)
	case e.Root == "state" && len(e.Path) == 1:
		if value := v.Columns[e.Path[0]]; value != nil {
			return value, nil
		}
		return json.RawMessage("null"), nil
	}
	return e.Program.JSON(v, required)
}

// string evaluates the expression and returns the result as text: null is "".
func (e *Expression) string(v *Values) (string, error) {
	raw, err := e.json(v)
	return textOf(raw), err
}

// holds evaluates a condition. Null is false.
func (e *Expression) holds(v *Values) (bool, error) {
	if e == nil {
		return true, nil
	}
	return e.Program.Holds(v)
}

// ErrNoJSON means that a value is not valid JSON.
var ErrNoJSON = errors.New("it is no JSON")

// valueAt returns the JSON at a path as it is written, or null if the path does not exist.
func valueAt(data json.RawMessage, path []string) (json.RawMessage, error) {
	for _, name := range path {
		var members map[string]json.RawMessage
		if data = bytes.TrimSpace(data); len(data) == 0 || data[0] != '{' {
			return json.RawMessage("null"), nil
		}
		if err := json.Unmarshal(data, &members); err != nil {
			return nil, ErrNoJSON
		}
		data = members[name]
	}
	if len(data) == 0 {
		return json.RawMessage("null"), nil
	}
	return data, nil
}

// ColumnJSON returns a JSON value in the form that a column of type t gives it, such as 12.50 for 12.5.
func (p *Process) ColumnJSON(t *row.Type, value json.RawMessage) (json.RawMessage, error) {
	text, err := p.ColumnText(t, value)
	if err != nil || !text.IsText() {
		return json.RawMessage("null"), err
	}
	return row.AppendJSON(nil, t, text.Text), nil
}

// Template makes JSON: an expression, a column of a row, or an object of templates.
type Template struct {
	Value   *Expression
	Row     *RowColumn
	Members []Member
}

// Member is a member of an object that a template makes.
type Member struct {
	Name string
	*Template
}

// JSON evaluates the template. A nil template and a column of a row are null.
func (t *Template) JSON(v *Values) (json.RawMessage, error) {
	switch {
	case t == nil, t.Row != nil:
		return json.RawMessage("null"), nil
	case t.Value != nil:
		return t.Value.encode(v, false)
	}
	out := []byte{'{'}
	for i, m := range t.Members {
		value, err := m.JSON(v)
		if err != nil {
			return nil, err
		}
		if i > 0 {
			out = append(out, ',')
		}
		out = append(append(row.AppendJSONString(out, []byte(m.Name)), ':'), value...)
	}
	return append(out, '}'), nil
}
