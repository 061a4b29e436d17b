package process

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
)

// request evaluates an action.
func (a *Action) request(v *Values) (*Request, error) {
	rows, err := a.rowValues(v)
	if err != nil {
		return nil, err
	}
	switch {
	case a.HTTP != nil:
		path, err := a.HTTP.Path.string(v)
		if err != nil {
			return nil, err
		}
		made := &HTTPRequest{Service: a.HTTP.Service, Method: a.HTTP.Method, Path: path}
		if a.HTTP.Body != nil {
			made.Body, err = a.HTTP.Body.JSON(v)
		}
		return &Request{HTTP: made, Rows: rows}, err
	case a.SQL != nil:
		with, err := a.SQL.With.JSON(v)
		return &Request{SQL: &SQLRequest{Function: a.SQL.Function, With: with}, Rows: rows}, err
	}
	events, err := evaluateEvents(a.Emit, v)
	return &Request{Emit: events}, err
}

// assign evaluates the new values of columns. All expressions see the values from before.
func assign(p *Process, all []*Assignment, v *Values) (map[string]json.RawMessage, error) {
	if len(all) == 0 {
		return nil, nil
	}
	columns := map[string]json.RawMessage{}
	var errs []error
	for _, a := range all {
		value, err := a.Value.json(v)
		if err == nil {
			if value, err = p.ColumnJSON(&p.Column(a.Column).Type, value); err != nil {
				err = fmt.Errorf("%s: %w", a.Value.What, err)
			}
		}
		errs = append(errs, err)
		columns[a.Column] = value
	}
	return columns, errors.Join(errs...)
}

// merge returns columns with changes.
func merge(columns, changes map[string]json.RawMessage) map[string]json.RawMessage {
	merged := map[string]json.RawMessage{}
	maps.Copy(merged, columns)
	maps.Copy(merged, changes)
	return merged
}
