package envelopes

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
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
	if table == "" || table == EventStoreTable {
		return true
	}
	names := t.namesOf(table)
	if slices.ContainsFunc(names, func(name string) bool { return t.outboxes[name] != nil }) { // rows can have any type
		return true
	}
	namespace, name, _ := strings.Cut(table, ".")
	for _, op := range []event.Op{event.Insert, event.Update, event.Delete, event.Truncate, event.Existing} {
		if wants(event.Type(op, &row.Schema{Namespace: namespace, Name: name})) {
			return true
		}
	}
	return slices.ContainsFunc(t.rules, func(r *Rule) bool {
		return wants(r.Event) && slices.ContainsFunc(append(r.Tables(), r.former...), func(read string) bool { return slices.Contains(names, read) })
	})
}

// namesOf returns a qualified name, and all names of the tables that have or had it.
func (t *Translator) namesOf(table string) []string {
	names := []string{table}
	for _, now := range t.current() {
		if versions := t.versions(now.OID); (&Outbox{Table: table}).Names(versions) {
			for _, s := range versions {
				names = append(names, s.QualifiedName())
			}
		}
	}
	return names
}
