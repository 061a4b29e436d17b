package process

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ErrNoRow means that a row that a call reads does not exist.
var ErrNoRow = errors.New("has no row with the key")

// RowSource is an entry of "rows": the row of a table that has a key.
type RowSource struct {
	Name, Table string
	Line        int
	Key         *Expression
}

// RowColumn is a value of a call that names a column of a row, as in rows.customer.email.
type RowColumn struct {
	Source  *RowSource
	Line    int
	Column  string
	Members []string // within a JSON column
}

// RowValue describes a value that a request takes from a row when the call is made. It does not contain the value, so
// events may store it.
type RowValue struct {
	At      []string        `json:"at,omitempty"` // the path in the body or the arguments
	Table   string          `json:"table"`
	Key     json.RawMessage `json:"key"` // a list if the key has several columns
	Column  string          `json:"column"`
	Members []string        `json:"members,omitempty"` // the path within the column's JSON
}

// KeyTexts returns the values of the key as texts, or nil if one is null.
func (v *RowValue) KeyTexts() (texts []string) {
	var parts []json.RawMessage
	if json.Unmarshal(v.Key, &parts) != nil {
		parts = []json.RawMessage{v.Key}
	}
	for _, part := range parts {
		text := string(part)
		if text == "null" || part[0] == '"' && json.Unmarshal(part, &text) != nil {
			return nil
		}
		texts = append(texts, text)
	}
	return texts
}

// NoRow returns the error for a row that does not exist. It wraps ErrNoRow.
func (v *RowValue) NoRow() error { return fmt.Errorf("%s %w %s", v.Table, ErrNoRow, v.Key) }

// data returns the template of a call's body or arguments, or nil.
func (a *Action) data() *Template {
	switch {
	case a.HTTP != nil:
		return a.HTTP.Body
	case a.SQL != nil:
		return a.SQL.With
	}
	return nil
}

// rowColumns calls visit for each value that names a column of a row. at is the path of the template.
func (t *Template) rowColumns(at []string, visit func(at []string, c *RowColumn)) {
	if t == nil {
		return
	}
	if t.Row != nil {
		visit(at, t.Row)
	}
	for _, m := range t.Members {
		m.rowColumns(append(slices.Clip(at), m.Name), visit)
	}
}

// rowValues evaluates the keys of the rows that a call reads.
func (a *Action) rowValues(v *Values) (all []RowValue, err error) {
	a.data().rowColumns(nil, func(at []string, c *RowColumn) {
		if err == nil {
			value := RowValue{At: at, Table: c.Source.Table, Column: c.Column, Members: c.Members}
			value.Key, err = c.Source.Key.json(v)
			all = append(all, value)
		}
	})
	return all, err
}

// WithRows returns a copy of a call's request that has the values of rows. columns has the JSON of the column for each
// element of Rows.
func (r *Request) WithRows(columns []json.RawMessage) (*Request, error) {
	filled, data := &Request{}, new(json.RawMessage)
	switch {
	case r.HTTP != nil:
		filled.HTTP = new(*r.HTTP)
		data = &filled.HTTP.Body
	case r.SQL != nil:
		filled.SQL = new(*r.SQL)
		data = &filled.SQL.With
	}
	for n, v := range r.Rows {
		value, err := valueAt(columns[n], v.Members)
		if err == nil {
			*data, err = replaceAt(*data, v.At, value)
		}
		if err != nil {
			return nil, fmt.Errorf("%s from %s.%s: %w", strings.Join(v.At, "."), v.Table, v.Column, err)
		}
	}
	return filled, nil
}

// replaceAt returns JSON with another value at a path that exists.
func replaceAt(data json.RawMessage, path []string, value json.RawMessage) (_ json.RawMessage, err error) {
	if len(path) == 0 {
		return value, nil
	}
	var members map[string]json.RawMessage
	if json.Unmarshal(data, &members) != nil || members == nil {
		return nil, ErrNoJSON
	}
	if members[path[0]], err = replaceAt(members[path[0]], path[1:], value); err != nil {
		return nil, err
	}
	return json.Marshal(members)
}
