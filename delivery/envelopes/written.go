package envelopes

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// written describes a table whose rows are events that the application wrote: it has the places of the columns for the
// parts of an event. A place is -1 when the table has no such column.
type written struct {
	id, typ, version, category, subject, data, trace int
	// others are the columns that event.ParseContext reads: correlation_id, metadata and so on by their
	// names, and all remaining ones.
	others []other
}

type other struct {
	name   string
	column int
}

// envelope returns the event of an inserted row, with the parts that the row has.
func (w *written) envelope(ev *event.Event) (event.Envelope, error) {
	e := event.Envelope{Key: ev.Key(), Version: 1}
	var room [16]row.Value
	values := ev.After.Values(room[:0])
	raw := func(column int) []byte {
		if column < 0 || column >= len(values) || !values[column].IsText() {
			return nil
		}
		return values[column].Text
	}
	text := func(column int) string { return string(raw(column)) }
	e.ID, e.Type = text(w.id), text(w.typ)
	if category := raw(w.category); len(category) > 0 {
		e.Subject = string(category) + "-" + string(raw(w.subject))
		e.AggregateType, e.AggregateID = e.Subject[:len(category)], e.Subject[len(category)+1:]
	} else {
		e.Subject = text(w.subject)
		if category, id, ok := strings.Cut(e.Subject, "-"); ok && w.category < 0 {
			e.AggregateType, e.AggregateID = category, id
		}
	}
	if version := text(w.version); version != "" {
		var err error
		if e.Version, err = strconv.Atoi(version); err != nil {
			return e, fmt.Errorf("version %q is no number", version)
		}
	}
	e.Data = dataOf(ev.Schema, w.data, values)
	if err := w.addContext(&e, ev.Schema, values); err != nil {
		return e, err
	}
	if e.TraceParent == "" {
		e.TraceParent = traceParent(text(w.trace))
	}
	return e, complete(&e)
}

// addContext sets the fields of an envelope that a transaction's context can have, from the other columns. Most rows
// have only the two ids, which need no JSON.
func (w *written) addContext(e *event.Envelope, s *row.Schema, values []row.Value) error {
	var members map[string]json.RawMessage
	var correlation, causation string
	for _, o := range w.others {
		if o.column >= len(values) || !values[o.column].IsText() {
			continue
		}
		switch typ, text := &s.Columns[o.column].Type, values[o.column].Text; {
		case typ.Class == row.String && o.name == "correlation_id":
			correlation = string(text)
		case typ.Class == row.String && o.name == "causation_id":
			causation = string(text)
		case members == nil:
			members = map[string]json.RawMessage{o.name: row.AppendJSON(nil, typ, text)}
		default:
			members[o.name] = row.AppendJSON(nil, typ, text)
		}
	}
	err := add(e, members)
	e.CorrelationID, e.CausationID = cmp.Or(correlation, e.CorrelationID), cmp.Or(causation, e.CausationID)
	return err
}

// complete returns an error if an event lacks its id or its type, or has no valid version.
func complete(e *event.Envelope) error {
	var errs []error
	if e.ID == "" {
		errs = append(errs, errors.New("it has no id"))
	}
	if e.Type == "" {
		errs = append(errs, errors.New("it has no type"))
	}
	if e.Version < 1 {
		errs = append(errs, fmt.Errorf("its version is %d; versions begin with 1", e.Version))
	}
	return errors.Join(errs...)
}

// add sets the fields of an envelope that a transaction's context can have, from members in the form of a context.
func add(e *event.Envelope, members map[string]json.RawMessage) error {
	if len(members) == 0 {
		return nil
	}
	text, err := json.Marshal(members)
	if err != nil {
		return err
	}
	c := event.ParseContext(text)
	e.CorrelationID, e.CausationID, e.TraceParent, e.Metadata = c.CorrelationID, c.CausationID, c.TraceParent, c.Metadata
	return nil
}

// dataOf returns the value of a column as JSON. Valid JSON in a text column is taken as JSON, not as a string.
func dataOf(s *row.Schema, column int, values []row.Value) json.RawMessage {
	if column < 0 || column >= len(values) || !values[column].IsText() {
		return json.RawMessage("null")
	}
	text, typ := values[column].Text, &s.Columns[column].Type
	if typ.Class == row.JSON {
		return withoutSpace(text)
	}
	if typ.Class == row.String {
		if line, err := compact(text); err == nil {
			return line
		}
	}
	return row.AppendJSON(nil, typ, text)
}

// compact returns JSON in one line.
func compact(text []byte) (json.RawMessage, error) {
	var line bytes.Buffer
	if err := json.Compact(&line, text); err != nil {
		return nil, err
	}
	return line.Bytes(), nil
}

// withoutSpace is compact for JSON that Postgres has validated.
func withoutSpace(text []byte) json.RawMessage {
	line, kept := make([]byte, 0, len(text)), 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case ' ', '\t', '\n', '\r':
			line, kept = append(line, text[kept:i]...), i+1
		case '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		}
	}
	return append(line, text[kept:]...)
}

// traceParent returns the trace context from a column that tracing libraries write. It has one property a line,
// among them traceparent=….
func traceParent(properties string) string {
	for line := range strings.Lines(properties) {
		if value, ok := strings.CutPrefix(strings.TrimSpace(line), "traceparent="); ok {
			return strings.ReplaceAll(value, `\`, "") // properties files escape with it
		}
	}
	return ""
}
