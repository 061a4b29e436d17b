package envelopes

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
)

// Outbox is a table whose inserted rows are events. It need not keep them: a row that is deleted in the transaction
// that inserted it is an event all the same.
type Outbox struct {
	Table string `json:"table"` // schema.table
	// Columns maps the parts of an event, by their names in OutboxColumns, to columns of the table. Default:
	// columns of the same names.
	Columns map[string]string `json:"columns,omitempty"`
}

// OutboxColumns are the parts of an event that an outbox can have columns for. The first five are those of Debezium's
// event router. id, type and aggregateid must be there. Other columns become members of the metadata, by their names.
var OutboxColumns = []string{
	"id", "aggregatetype", "aggregateid", "type", "payload",
	"version", "metadata", "correlation_id", "causation_id", "traceparent", "tracingspancontext",
}

// ownOutbox is the table that lanternist migrations makes.
const ownOutbox = "lanternist.outbox"

// Validate returns an error if the outbox is not valid.
func (o *Outbox) Validate() error {
	var errs []error
	if namespace, name, ok := strings.Cut(o.Table, "."); !ok || namespace == "" || name == "" {
		errs = append(errs, fmt.Errorf("outbox %q: want schema.table", o.Table))
	}
	for _, part := range slices.Sorted(maps.Keys(o.Columns)) {
		if !slices.Contains(OutboxColumns, part) {
			errs = append(errs, fmt.Errorf("outbox %s: events have no attribute %q%s; want one of %s",
				o.Table, part, diag.Suggestion(part, OutboxColumns), strings.Join(OutboxColumns, ", ")))
		}
	}
	return errors.Join(errs...)
}

// in finds the outbox's columns in a definition of its table.
func (o *Outbox) in(s *row.Schema) (*written, error) {
	names := map[string]string{} // by column of the table
	for _, part := range OutboxColumns {
		names[o.Column(part)] = part
	}
	w := &written{id: -1, typ: -1, version: -1, category: -1, subject: -1, data: -1, trace: -1}
	for i := range s.Columns {
		switch part := names[s.Columns[i].Name]; part {
		case "id":
			w.id = i
		case "type":
			w.typ = i
		case "aggregatetype":
			w.category = i
		case "aggregateid":
			w.subject = i
		case "payload":
			w.data = i
		case "version":
			w.version = i
		case "tracingspancontext":
			w.trace = i
		case "":
			w.others = append(w.others, other{s.Columns[i].Name, i})
		default:
			w.others = append(w.others, other{part, i})
		}
	}
	var errs []error
	for column, part := range names {
		if s.Column(column) < 0 && (slices.Contains([]string{"id", "type", "aggregateid"}, part) || o.Columns[part] != "") {
			errs = append(errs, fmt.Errorf("%s has no column %q for the event's %s%s; name it in events.outbox.columns",
				s.QualifiedName(), column, part, diag.Suggestion(column, columnNames(s))))
		}
	}
	slices.SortFunc(errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return w, errors.Join(errs...)
}

// CheckOutboxes returns an error if an outbox is not captured, so that there would be no events, or lacks a column.
func CheckOutboxes(outboxes []Outbox, tables []*row.Schema) error {
	var errs []error
	for i := range outboxes {
		o := &outboxes[i]
		at := slices.IndexFunc(tables, func(s *row.Schema) bool { return s.QualifiedName() == o.Table })
		if at < 0 {
			names := make([]string, len(tables))
			for i, s := range tables {
				names[i] = s.QualifiedName()
			}
			errs = append(errs, fmt.Errorf("outbox %s is not captured%s; add it to source.tables", o.Table, diag.Suggestion(o.Table, names)))
			continue
		}
		_, err := o.in(tables[at])
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func columnNames(s *row.Schema) []string {
	names := make([]string, len(s.Columns))
	for i := range s.Columns {
		names[i] = s.Columns[i].Name
	}
	return names
}

// EventStoreTable is where lanternist.append puts the events of streams.
const EventStoreTable = "lanternist.events"

// storeIn finds the columns of the event store's table.
func storeIn(s *row.Schema) (*written, error) {
	w := &written{
		id: s.Column("event_id"), typ: s.Column("type"), version: s.Column("type_version"), category: -1, subject: s.Column("stream"),
		data: s.Column("data"), trace: -1,
	}
	for _, name := range []string{"metadata", "correlation_id", "causation_id"} {
		if column := s.Column(name); column >= 0 {
			w.others = append(w.others, other{name, column})
		}
	}
	if w.id < 0 || w.typ < 0 || w.subject < 0 {
		return w, fmt.Errorf("%s is not the table that lanternist migrations creates", EventStoreTable)
	}
	return w, nil
}
