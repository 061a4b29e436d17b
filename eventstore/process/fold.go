package process

import (
	"encoding/json"
	"fmt"
)

// NextRow changes the row of an instance in the table folds.NAME by an event.
func (p *Process) NextRow(row map[string]string, typ string, data json.RawMessage) (map[string]string, error) {
	if !IsDecision(typ) || typ == called {
		return row, nil
	}
	var r struct { // the members of Record that the row shows
		State, Status, Reason, Since, Due string
		Columns                           map[string]json.RawMessage
	}
	if err := json.Unmarshal(data, &r); err != nil {
		return nil, err
	}
	if row == nil {
		row = map[string]string{}
	}
	if r.State != "" {
		row["state"] = r.State
	}
	if r.Status != "" {
		if row["status"], row["reason"] = r.Status, r.Reason; r.Reason == "" {
			delete(row, "reason")
		}
	}
	if r.Since != "" {
		row["since"] = r.Since
	}
	if delete(row, "due"); r.Due != "" {
		row["due"] = r.Due
	}
	for i := range p.Columns {
		c := &p.Columns[i]
		if value, changed := r.Columns[c.Name]; changed {
			text, err := p.ColumnText(&c.Type, value)
			if err != nil {
				return nil, fmt.Errorf("column %s: %w", c.Name, err)
			}
			if delete(row, c.Name); text.IsText() {
				row[c.Name] = string(text.Text)
			}
		}
	}
	return row, nil
}
