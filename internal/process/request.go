package process

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
)

// request evaluates an action.
func (a *action) request(v *values) (*Request, error) {
	rows, err := a.rowValues(v)
	if err != nil {
		return nil, err
	}
	switch {
	case a.http != nil:
		path, err := a.http.path.string(v)
		if err != nil {
			return nil, err
		}
		made := &HTTPRequest{Service: a.http.service, Method: a.http.method, Path: path}
		if a.http.body != nil {
			made.Body, err = a.http.body.json(v)
		}
		return &Request{HTTP: made, Rows: rows}, err
	case a.sql != nil:
		with, err := a.sql.with.json(v)
		return &Request{SQL: &SQLRequest{Function: a.sql.function, With: with}, Rows: rows}, err
	}
	events, err := evaluateEvents(a.emit, v)
	return &Request{Emit: events}, err
}

// assign evaluates the new values of columns. All expressions see the values from before.
func assign(p *Process, all []*assignment, v *values) (map[string]json.RawMessage, error) {
	if len(all) == 0 {
		return nil, nil
	}
	columns := map[string]json.RawMessage{}
	var errs []error
	for _, a := range all {
		value, err := a.value.json(v)
		if err == nil {
			if value, err = columnJSON(&p.column(a.column).Type, value); err != nil {
				err = fmt.Errorf("%s: %w", a.value.what, err)
			}
		}
		errs = append(errs, err)
		columns[a.column] = value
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
