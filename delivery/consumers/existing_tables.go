package consumers

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// Table is a captured table.
type Table struct {
	Schema    *row.Schema // its newest definition
	Problem   string      // why its changes are not followed; "" if they are
	HasEvents bool        // its rows are events: it is an outbox or the event store
	// Secrets has the names of the columns that no event has, so that existing rows do not wait for them.
	Secrets []string
}

// Selection selects the tables whose existing rows a consumer can receive.
type Selection struct {
	Wants      func(eventType string) bool
	OnlyOutbox bool   // the consumer's form of messages exists only for the events of outboxes
	Ledger     string // the only table of a consumer with a view
	Filter     string // identifies the documents that such a consumer selects
}

// RefusedError lists why the requested rows cannot be sent.
type RefusedError struct{ Reasons []string }

// Error implements error.
func (e *RefusedError) Error() string { return strings.Join(e.Reasons, "\n") }

func refused(reasons ...string) error { return &RefusedError{Reasons: reasons} }

// Choose returns the named tables, or all that the consumer reads if there are no names. They are ordered by name. A
// name without a schema is in public. The error is a RefusedError.
func (s Selection) Choose(captured []Table, names []string) ([]*row.Schema, error) {
	if s.OnlyOutbox {
		return nil, refused("preset debezium sends only the events of outboxes; use another consumer for existing rows")
	}
	var chosen []*row.Schema
	var reasons []string
	for _, name := range names {
		if t, err := s.named(captured, name); err != nil {
			reasons = append(reasons, err.Error())
		} else if !slices.Contains(chosen, t) {
			chosen = append(chosen, t)
		}
	}
	for _, t := range captured {
		if len(names) == 0 && s.check(t) == nil {
			chosen = append(chosen, t.Schema)
		}
	}
	if len(reasons) > 0 {
		return nil, refused(reasons...)
	}
	if len(chosen) == 0 {
		return nil, refused(nothingSelected(captured).Error())
	}
	slices.SortFunc(chosen, func(a, b *row.Schema) int { return cmp.Compare(a.QualifiedName(), b.QualifiedName()) })
	return chosen, nil
}

func (s Selection) named(captured []Table, name string) (*row.Schema, error) {
	var known []string
	for _, t := range captured {
		qualified := t.Schema.QualifiedName()
		if name == qualified || "public."+name == qualified {
			return t.Schema, s.check(t)
		}
		known = append(known, qualified, strings.TrimPrefix(qualified, "public."))
	}
	return nil, fmt.Errorf("table %q is not in source.tables%s", name, diag.Suggestion(name, known))
}

// check returns why the consumer cannot get the rows of a table.
func (s Selection) check(t Table) error {
	name, eventType := t.Schema.QualifiedName(), event.Type(event.Existing, t.Schema)
	switch {
	case name == s.Ledger:
	case s.Ledger != "":
		return errors.New("the consumer gets the documents of a view; name no table")
	case tablename.IsLedger(name):
		return fmt.Errorf("%s is only for consumers with a view", name)
	case t.HasEvents:
		return fmt.Errorf("the rows of %s are events; send stored events again with lanternist replay", name)
	case !s.Wants(eventType):
		return fmt.Errorf("the consumer does not read the rows of %s; add %s to its types", name, eventType)
	}
	return nil
}

func nothingSelected(captured []Table) error {
	i := slices.IndexFunc(captured, func(t Table) bool { return !t.HasEvents })
	if i < 0 {
		return errors.New("source.tables has only outboxes and the event store, whose rows are events; from: beginning sends stored events")
	}
	return fmt.Errorf("the consumer reads the existing rows of no captured table; add a type such as %s to its types",
		event.Type(event.Existing, captured[i].Schema))
}

// find returns the table of a cursor: the same one under any name, or else the one that has replaced it.
func (c cursor) find(captured []Table) (Table, bool) {
	i := slices.IndexFunc(captured, func(t Table) bool { return t.Schema.OID == c.OID })
	if i < 0 {
		i = slices.IndexFunc(captured, func(t Table) bool { return t.Schema.QualifiedName() == c.Name })
	}
	if i < 0 {
		return Table{}, false
	}
	return captured[i], true
}
