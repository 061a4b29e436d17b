package contracts

import (
	"encoding/json"
	"fmt"
	"slices"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/schemas/shape"
)

// mapping is a declared cast. Members that it neither sets nor drops stay as they are, to the last digit.
//
// Each leaf below "set" is a CEL expression over data. If it only names a value, such as data.customer.id, that value
// is copied as it is written; if there is none, the member is left out. Any other expression is evaluated, with
// integers as int and other numbers as exact doubles. If it returns optional.none(), the member is left out. All expressions
// see the data as it was before the cast.
type mapping struct {
	drop []string
	set  []template
	from shape.Shape
	eval bool // an expression must be evaluated
}

// template makes one member: an object of other members, a copy, or the result of an expression.
type template struct {
	name    string
	members []template
	object  bool
	path    []string
	program *expr.Program
	place   string // file:line
}

// apply casts the data of one event.
func (m *mapping) apply(data json.RawMessage) (json.RawMessage, error) {
	out, err := readObject(data)
	if err != nil {
		return nil, err
	}
	in := &input{data: data, members: slices.Clone(out)}
	if m.eval {
		value, err := decode(data)
		if err != nil {
			return nil, err
		}
		in.variables = expr.Variables{"data": exactNumbers(m.from, value)}
	}
	for _, name := range m.drop {
		out = out.drop(name)
	}
	if out, err = in.fill(out, m.set); err != nil {
		return nil, err
	}
	return out.append(make([]byte, 0, len(data)+64)), nil
}

// exactNumbers replaces each json.Number in a value by an int64 or an exact double, as its shape declares.
func exactNumbers(of shape.Shape, value any) any {
	switch v := value.(type) {
	case json.Number:
		native := of.Native(v)
		if _, isDouble := native.(float64); isDouble {
			if exact, err := expr.Number(string(v)); err == nil {
				return exact
			}
		}
		return native
	case []any:
		items := of.Items()
		for i := range v {
			v[i] = exactNumbers(items, v[i])
		}
	case map[string]any:
		for name := range v {
			member, _ := of.Member(name)
			v[name] = exactNumbers(member, v[name])
		}
	}
	return value
}

// input is what templates read from.
type input struct {
	data      json.RawMessage
	members   object // of data
	variables expr.Variables
}

// fill sets members of an object.
func (in *input) fill(o object, members []template) (object, error) {
	for i := range members {
		value, err := in.value(&members[i])
		if err != nil {
			return nil, err
		}
		if value == nil {
			o = o.drop(members[i].name)
		} else {
			o = o.set(members[i].name, value)
		}
	}
	return o, nil
}

// value returns the value that a template makes; nil leaves the member out.
func (in *input) value(t *template) (json.RawMessage, error) {
	switch {
	case t.object:
		o, err := in.fill(nil, t.members)
		if err != nil {
			return nil, err
		}
		return o.append(nil), nil
	case t.program == nil && len(t.path) == 0:
		return in.data, nil
	case t.program == nil:
		return in.members.at(t.path), nil
	}
	result, err := t.program.Eval(in.variables)
	v := result.Value
	if optional, ok := v.(*types.Optional); ok && err == nil {
		if !optional.HasValue() {
			return nil, nil
		}
		v = optional.GetValue()
	}
	var value json.RawMessage
	if err == nil {
		value, err = expr.AppendJSON(nil, v)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %s: %w", t.place, t.name, err)
	}
	return value, nil
}
