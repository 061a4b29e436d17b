package process

import (
	"encoding/json"
	"strings"
)

// StatedTables has the rows of a test as JSON objects, by table and key. Commas separate the values of a key.
type StatedTables map[string]map[string]json.RawMessage

// makeCall reads the rows of a call, and keeps the request for expectations. Values of tables that the test has not
// stated are null. If a stated table lacks the row, the call is refused.
func (t *Trial) makeCall(c Call) error {
	columns := make([]json.RawMessage, len(c.Request.Rows))
	for n, v := range c.Request.Rows {
		rows, stated := t.Tables[v.Table]
		found := rows[strings.Join(v.KeyTexts(), ",")]
		if stated && found == nil {
			return t.Refuse(c.Step, v.NoRow().Error(), false)
		}
		var err error
		if columns[n], err = valueAt(found, []string{v.Column}); err != nil {
			return err
		}
	}
	request, err := c.Request.WithRows(columns)
	name := c.Step
	if c.Undo {
		name += ".undo"
	}
	switch {
	case err != nil:
	case request.HTTP != nil:
		t.Requests[name] = request.HTTP.Body
	case request.SQL != nil:
		t.Requests[name] = request.SQL.With
	}
	return err
}
