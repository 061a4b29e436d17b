package relay

import (
	"bytes"
	"iter"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/tablename"
)

// Order determines which other events an event stays in order with. Two events stay in order if they have a key in common, or
// if one concerns the whole of a scope that the other is in. The zero value belongs to an event that is not selected.
type Order struct {
	// Key is the key of the event's message.
	Key string

	row, oldRow string // subjects of the changed row; oldRow only if its primary key changes
	oldKey      string // of the tombstone that follows an update
	subject     string // only if the key is an expression, which may fail for another event of the subject
	table       string
	whole       scopeKind // of the scope that the event concerns as a whole
}

// scopeKind is a kind of set of events.
type scopeKind uint8

const (
	noScope      scopeKind = iota
	subjectScope           // the events of a subject; the whole is concerned if the key of an event cannot be computed
	tableScope             // the changes of a table; TRUNCATE concerns the whole
	changesScope           // the changes of all tables; a gap concerns the whole
)

// AllChanges names the scope that a gap concerns as a whole.
const AllChanges = "changes"

// scope is a set of events.
type scope struct {
	kind scopeKind
	name string
}

func (s scope) String() string {
	return [...]string{subjectScope: "subject ", tableScope: "table ", changesScope: AllChanges}[s.kind] + s.name
}

// keys yields the different keys.
func (o *Order) keys() iter.Seq[string] {
	return func(yield func(string) bool) {
		all := [...]string{o.Key, o.row, o.oldRow, o.oldKey}
		for i, key := range all {
			if key != "" && !slices.Contains(all[:i], key) && !yield(key) {
				return
			}
		}
	}
}

// scope returns the event's scope of a kind, and reports whether it has one.
func (o *Order) scope(kind scopeKind) (scope, bool) {
	switch kind {
	case subjectScope:
		return scope{kind, o.subject}, o.subject != ""
	case tableScope:
		return scope{kind, o.table}, o.table != ""
	default:
		return scope{kind: kind}, o.table != "" || o.whole == changesScope
	}
}

// AddTo adds the keys and scopes that an order lacks.
func (o *Order) AddTo(order *stream.Order) {
	add := func(names *[]string, name string) {
		if !slices.Contains(*names, name) {
			*names = append(*names, name)
		}
	}
	for key := range o.keys() {
		add(&order.Keys, key)
	}
	for kind := subjectScope; kind <= changesScope; kind++ {
		if s, ok := o.scope(kind); ok && kind == o.whole {
			add(&order.Whole, s.String())
		} else if ok {
			add(&order.Within, s.String())
		}
	}
}

// Change is the row or table that an event of the journal changes. It is empty for the events of outboxes and messages.
type Change struct {
	op                 event.Op
	table, row, oldRow string
	event              *event.Event // nil for a document
}

// ChangeOf returns the change of an event. envelopes are those that a Translator has made of it.
func ChangeOf(ev *event.Event, envelopes []event.Envelope) Change {
	if ev.Schema == nil || len(envelopes) == 0 {
		return Change{}
	}
	if tablename.IsLedger(ev.Schema.Name) {
		return changeOfDocument(ev, &envelopes[0])
	}
	var room [160]byte
	own, length := &envelopes[0], len(ev.Schema.Namespace)+1+len(ev.Schema.Name)
	if own.Type != string(event.AppendType(room[:0], ev.Op, ev.Schema)) || len(own.Subject) < length ||
		!strings.HasSuffix(own.Subject[:length], ev.Schema.Name) {
		return Change{} // the row is an event
	}
	c := Change{op: ev.Op, table: own.Subject[:length], event: ev}
	if len(own.Subject) > length {
		c.row = own.Subject
	}
	if changesKey(ev) {
		old := event.Event{Schema: ev.Schema, Before: ev.Before}
		if subject := old.AppendSubject(room[:0]); len(subject) > length {
			c.oldRow = string(subject)
		}
	}
	return c
}

// changesKey reports whether an event is an update of a row's primary key.
func changesKey(ev *event.Event) bool {
	if ev.Op != event.Update || ev.Before == nil {
		return false
	}
	for _, column := range ev.Schema.Key {
		if !bytes.Equal(ev.Before.Column(column).Text, ev.After.Column(column).Text) {
			return true
		}
	}
	return false
}

// isGap reports whether an envelope is that of a gap. A producer may write the same type.
func isGap(e *event.Envelope) bool { return e.Type == "gap" && e.Subject == event.GapPrefix }

// lacksRow reports whether an event is a gap or a TRUNCATE. Expressions that were written for rows fail for them.
func (c *Change) lacksRow(e *event.Envelope) bool { return c.op == event.Truncate || isGap(e) }
