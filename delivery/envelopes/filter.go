package envelopes

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
)

// Filter selects envelopes: those that match all fields that are set. The zero value selects all of them. A gap is
// selected if such events may be missing in it.
type Filter struct {
	// Tables are schema.table, or schema.* for all of a schema: only envelopes of events of these tables.
	Tables []string
	// Types are types of envelopes: order.placed, or order.* for all that begin with order.
	Types   []string
	Subject string
	// Key is the key of the row, as event.Envelope.KeyText returns it: 42.
	Key           string
	CorrelationID string
	// ID is an id that the application gave to an event of an outbox, of a stream or of a message.
	ID string
}

// Validate returns an error if the filter is not valid.
func (f *Filter) Validate() error {
	events := f.events()
	errs := []error{events.Validate()}
	for _, t := range f.Types {
		if t == "" || t == "*" {
			errs = append(errs, fmt.Errorf("event type %q: want order.placed, or order.*", t))
		}
	}
	return errors.Join(errs...)
}

// events returns the part of the filter that applies before an event is translated.
func (f *Filter) events() stream.Filter { return stream.Filter{Tables: f.Tables} }

func (f *Filter) wants(t *Translator, e *event.Envelope) bool {
	if e.Type == event.Type(event.Gap, nil) {
		return t.Gives(e, f.wantsType) || f.wantsType(e.Type)
	}
	return f.wantsType(e.Type) &&
		(f.ID == "" || f.ID == e.ID) &&
		(f.Subject == "" || f.Subject == e.Subject) &&
		(f.Key == "" || f.Key == e.KeyText()) &&
		(f.CorrelationID == "" || f.CorrelationID == e.CorrelationID)
}

func (f *Filter) wantsType(name string) bool {
	return len(f.Types) == 0 || slices.ContainsFunc(f.Types, func(pattern string) bool { return stream.Matches(pattern, name) })
}
