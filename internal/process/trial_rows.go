package process

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/suggest"
)

// statedTables has the rows of a test as JSON objects, by table and key. Commas separate the values of a key.
type statedTables map[string]map[string]json.RawMessage

// statedTables reads a line "rows" of a test.
func (p *parser) statedTables(n *yaml.Node, what string) statedTables {
	tables := statedTables{}
	p.pairs(n, what, nil, func(table, rows *yaml.Node) {
		if p.process != nil {
			var read []string
			for _, source := range p.process.rows {
				read = append(read, source.table)
			}
			if !slices.Contains(read, table.Value) {
				p.addf(table.Line, "%s: the process reads no table %q%s", what, table.Value, suggest.Hint(table.Value, read))
			}
		}
		tables[table.Value] = map[string]json.RawMessage{}
		p.pairs(rows, what+"."+table.Value, nil, func(key, columns *yaml.Node) {
			if columns.Kind != yaml.MappingNode {
				p.addf(columns.Line, "%s: a row is a mapping of columns, as in {%s: {42: {name: Ann}}}", what, table.Value)
			}
			tables[table.Value][key.Value] = p.json(columns)
		})
	})
	return tables
}

// makeCall reads the rows of a call, and keeps the request for expectations. Values of tables that the test has not
// stated are null. If a stated table lacks the row, the call is refused.
func (t *Trial) makeCall(c Call) error {
	columns := make([]json.RawMessage, len(c.Request.Rows))
	for n, v := range c.Request.Rows {
		rows, stated := t.tables[v.Table]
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
		t.requests[name] = request.HTTP.Body
	case request.SQL != nil:
		t.requests[name] = request.SQL.With
	}
	return err
}

// compareRequests compares the body or the arguments of the last call of each step.
func (t *Trial) compareRequests(want map[string]any) error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(want)) {
		request, made := t.requests[name]
		var got any // its numbers are written as those of the test: 99.50 is 99.5
		if !made {
			errs = append(errs, fmt.Errorf("requests: %s has not been called", name))
		} else if yaml.Unmarshal(request, &got) != nil || sortedJSON(got) != sortedJSON(want[name]) {
			errs = append(errs, fmt.Errorf("the request of %s is %s, want %s", name, sortedJSON(request), sortedJSON(want[name])))
		}
	}
	return errors.Join(errs...)
}
