package envelopes

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// storedEvents is what expressions see of a row of the event store.
var storedEvents = &row.Schema{Namespace: "lanternist", Name: "events", Columns: []row.Column{
	{Name: "stream", Type: textType}, {Name: "version", Type: foldTypes["bigint"]}, {Name: "type", Type: textType}, {Name: "type_version", Type: foldTypes["integer"]},
	{Name: "data", Type: foldTypes["jsonb"]}, {Name: "metadata", Type: foldTypes["jsonb"]}, {Name: "event_id", Type: foldTypes["uuid"]},
	{Name: "correlation_id", Type: textType}, {Name: "causation_id", Type: textType}, {Name: "recorded_at", Type: foldTypes["timestamptz"]},
}}

// Places of columns in storedEvents.
const (
	storedStream = iota
	storedVersion
	storedType
	storedTypeVersion
	storedData
	storedRecordedAt = 9
)

// StoredEvent is a row of the event store, as folds read it. It shares memory with the row.
type StoredEvent struct {
	Stream  string
	Version int64
	Type    string

	values []row.Value // by the columns of storedEvents
}

// ReadStored reads a row of the event store, of whatever version of its table.
func ReadStored(s *row.Schema, r row.Row) (*StoredEvent, error) {
	var room [16]row.Value
	values := r.Values(room[:0])
	e := &StoredEvent{values: make([]row.Value, len(storedEvents.Columns))}
	for i := range storedEvents.Columns {
		e.values[i].Kind = row.Null
		if at := s.Column(storedEvents.Columns[i].Name); at >= 0 && at < len(values) {
			e.values[i] = values[at]
		}
	}
	e.Stream, e.Type = string(e.values[storedStream].Text), string(e.values[storedType].Text)
	var err error
	if e.Version, err = strconv.ParseInt(string(e.values[storedVersion].Text), 10, 64); err != nil || e.Stream == "" {
		return nil, fmt.Errorf("%s is not the table that lanternist migrations creates: a row has no stream, or no version", EventStoreTable)
	}
	return e, nil
}

// Data returns the event's data, as it was written, or null if it has none.
func (e *StoredEvent) Data() json.RawMessage {
	if v := e.values[storedData]; v.IsText() {
		return v.Text
	}
	return json.RawMessage("null")
}

// TypeVersion returns the version of its type that the data was written in; 0 when that is not known.
func (e *StoredEvent) TypeVersion() int {
	version, err := strconv.Atoi(string(e.values[storedTypeVersion].Text))
	if err != nil {
		return 0
	}
	return version
}

// RecordedAt returns when the event was appended, by the database's clock.
func (e *StoredEvent) RecordedAt() (time.Time, error) {
	at, err := expr.ParseTime(string(e.values[storedRecordedAt].Text))
	if err != nil {
		return at, fmt.Errorf("recorded_at of event %d of stream %q: %w", e.Version, e.Stream, err)
	}
	return at, nil
}

// Next returns the row that a stream has after an event, or nil if it has none. state is the row after the event
// before, or nil; it is not changed.
//
// If an event cannot be applied, Next returns an error and the row that Failed makes. From there on, events only change
// the version of this row, until one deletes it.
func (f *Fold) Next(state row.Row, e *StoredEvent) (row.Row, error) {
	c := f.cases[e.Type]
	if f.next == nil && c == nil && state == nil || c != nil && c.delete {
		return nil, nil
	}
	was := f.values(state, e)
	is := slices.Clone(was)
	if failed := was[len(was)-1].IsText(); !failed {
		exists, err := true, error(nil)
		switch {
		case f.next != nil:
			exists, err = f.call(is, state, e)
		case c != nil && len(c.set) > 0:
			err = f.evaluate(c, was, is, e)
		}
		if err != nil {
			return f.Failed(state, e, err), err
		}
		if !exists {
			return nil, nil
		}
		is[len(is)-2] = e.values[storedRecordedAt]
	}
	is[foldVersion] = e.values[storedVersion]
	return row.New(is...), nil
}

// maxFailure is how many bytes of an error a row keeps.
const maxFailure = 500

// Failed returns the row of a stream whose event e could not be applied to state. It has the
// values of state, and the error.
func (f *Fold) Failed(state row.Row, e *StoredEvent, err error) row.Row {
	values := f.values(state, e)
	text := fmt.Sprintf("event %d (%s): %v", e.Version, e.Type, err)
	text = text[:min(len(text), maxFailure)]
	text = strings.ToValidUTF8(strings.ReplaceAll(text, "\x00", ""), "")
	values[foldVersion], values[len(values)-1] = e.values[storedVersion], row.Value{Kind: row.Text, Text: []byte(text)}
	return row.New(values...)
}

// values returns the values of a row, or those that a stream begins with.
func (f *Fold) values(state row.Row, e *StoredEvent) []row.Value {
	values := make([]row.Value, 0, len(f.schema.Columns))
	if state != nil {
		return state.Values(values)
	}
	_, id, _ := strings.Cut(e.Stream, "-")
	values = append(values, e.values[storedStream], row.Value{Kind: row.Text, Text: []byte(id)},
		row.Value{Kind: row.Text, Text: strconv.AppendInt(nil, e.Version-1, 10)})
	for len(values) < len(f.schema.Columns) {
		values = append(values, row.Value{Kind: row.Null})
	}
	return values
}

// evaluate puts the new values into is. All expressions see the row as it was.
func (f *Fold) evaluate(c *foldCase, was, is []row.Value, e *StoredEvent) error {
	data := e.Data()
	if c.version != 0 {
		t, err := f.contracts.Type(e.Type)
		if err != nil {
			return err
		}
		if data, err = t.Cast(data, e.TypeVersion(), c.version); err != nil {
			return err
		}
	}
	jsonType := &storedEvents.Columns[storedData].Type
	value, err := expr.ColumnValue(jsonType, row.Value{Kind: row.Text, Text: data})
	if err != nil {
		return errors.New("its data is no JSON")
	}
	variables := map[string]any{
		"state": &rowValue{schema: f.schema, values: was, complete: true},
		"event": &rowValue{schema: storedEvents, values: e.values, complete: true}, "data": value,
	}
	for _, a := range c.set {
		if is[a.at], err = a.value(&f.schema.Columns[a.at].Type, variables, data); err != nil {
			return fmt.Errorf("%s: %w", a.column, err)
		}
	}
	return nil
}

// value returns the new value of the column.
func (a *assignment) value(t *row.Type, variables map[string]any, data json.RawMessage) (row.Value, error) {
	if p := a.program; p.column != nil && p.column.typ.OID == t.OID && p.column.typ.Mod == t.Mod {
		return p.column.value(variables[p.variable].(*rowValue)), nil // its value to the last digit
	}
	if a.path != nil {
		text, err := valueAt(data, a.path)
		switch {
		case err != nil || len(text) == 0 || string(text) == "null":
			return row.Value{Kind: row.Null}, err
		case t.Class == row.JSON:
			return row.Value{Kind: row.Text, Text: text}, nil
		case t.Class == row.Numeric && text[0] != '"':
			return expr.ColumnText(t, types.String(text))
		}
	}
	result, err := a.program.program.Eval(expr.Variables(variables))
	if err == nil {
		err = result.Required() // a missing amount must not erase a balance
	}
	if err != nil {
		return row.Value{}, err
	}
	return expr.ColumnText(t, result.Value)
}

// valueAt returns the JSON at a path, as it is written, or nil if the path does not exist.
func valueAt(data json.RawMessage, path []string) (json.RawMessage, error) {
	for _, name := range path {
		var members map[string]json.RawMessage
		if data = bytes.TrimSpace(data); len(data) == 0 || data[0] != '{' {
			return nil, nil
		}
		if err := json.Unmarshal(data, &members); err != nil {
			return nil, errors.New("its data is no JSON")
		}
		data = members[name]
	}
	return data, nil
}

// Version returns the version of the last event that a row has.
func (f *Fold) Version(r row.Row) (int64, error) {
	version, err := strconv.ParseInt(string(r.Column(foldVersion).Text), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("row of %v has no version: %w", f, err)
	}
	return version, nil
}
