package domain

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/row"
)

// isRecoveredChange reports whether an event is a difference between two states of a table. A row of an outbox or of
// the event store is more than that: it is an event of the application, however late it was found.
func (t *Translator) isRecoveredChange(ev *event.Event) bool {
	if ev.Schema == nil || ev.Transaction == nil || !ev.Transaction.Recovered {
		return false
	}
	return ev.Op != event.Insert || t.meaning(ev.Schema).written == nil
}

// Gives reports whether an envelope is for a reader of the wanted types. A gap is, unless it is of a table that has no
// such events.
func (t *Translator) Gives(e *event.Envelope, wants func(eventType string) bool) bool {
	if e.Type == event.Type(event.Gap, nil) {
		return t.misses(e.GapTable(), wants)
	}
	return wants(e.Type)
}

// misses reports whether a reader may miss events in the gap of a table. "" stands for all tables.
func (t *Translator) misses(table string, wants func(string) bool) bool {
	if table == "" || table == EventStoreTable || t.isOutbox(table) { // rows can have any type
		return true
	}
	namespace, name, _ := strings.Cut(table, ".")
	for _, op := range []event.Op{event.Insert, event.Update, event.Delete, event.Truncate, event.Existing} {
		if wants(event.Type(op, &row.Schema{Namespace: namespace, Name: name})) {
			return true
		}
	}
	for _, rules := range t.rules {
		if slices.ContainsFunc(rules, func(r *Rule) bool { return r.Reads(table) && wants(r.Event) }) {
			return true
		}
	}
	return false
}

// Reads reports whether the rule reads rows of the table with a qualified name.
func (r *Rule) Reads(table string) bool {
	for _, w := range r.with {
		if w.table == table {
			return true
		}
	}
	return r.Table == table
}
