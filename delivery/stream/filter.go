package stream

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// Filter selects events. The zero value selects all. If it has tables, an event must be of one of them. If it has
// types, an event must be of one of them. A gap is selected unless it is of one table, which Tables leaves out.
type Filter struct {
	// Tables are schema.table, or schema.* for all of a schema. Logical messages belong to no table.
	Tables []string
	// Types are of events: orders.created, sales.orders.deleted, message; or orders.* for all of a table.
	Types []string
}

// Validate returns an error that lists everything that is wrong with the filter.
func (f Filter) Validate() error {
	var errs []error
	for _, t := range f.Tables {
		if namespace, name, ok := strings.Cut(t, "."); !ok || namespace == "" || name == "" {
			errs = append(errs, fmt.Errorf("table %q: want schema.table, or schema.*", t))
		}
	}
	for _, t := range f.Types {
		if t == "" || t == "*" {
			errs = append(errs, fmt.Errorf("event type %q: want orders.created, or orders.*", t))
		}
	}
	return errors.Join(errs...)
}

// selection is a filter that remembers its result for each table definition and kind of change. It is not safe for
// concurrent use.
type selection struct {
	narrow func(*event.Event) bool // see Config.Select; may be nil
	filter Filter
	known  map[selected]bool
}

type selected struct {
	schema *row.Schema
	op     event.Op
}

func newSelection(f Filter) *selection { return &selection{filter: f, known: map[selected]bool{}} }

// wants reports whether the event is selected.
func (s *selection) wants(ev *event.Event) bool {
	if ev.Op == event.Gap {
		table := ev.GapTable()
		return table == "" || (len(s.filter.Tables) == 0 || among(s.filter.Tables, table)) && (s.narrow == nil || s.narrow(ev))
	}
	if s.narrow != nil && !s.narrow(ev) {
		return false
	}
	if len(s.filter.Tables) == 0 && len(s.filter.Types) == 0 {
		return true
	}
	key := selected{ev.Schema, ev.Op}
	wanted, ok := s.known[key]
	if !ok {
		if len(s.known) > 1<<12 {
			clear(s.known)
		}
		wanted = s.filter.wants(ev)
		s.known[key] = wanted
	}
	return wanted
}

func (f *Filter) wants(ev *event.Event) bool {
	if len(f.Tables) > 0 {
		if ev.Schema == nil || !among(f.Tables, ev.Schema.QualifiedName()) {
			return false
		}
	}
	return len(f.Types) == 0 || among(f.Types, ev.Type())
}

// among reports whether a name matches one of the patterns.
func among(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return Matches(pattern, name) })
}

// Matches reports whether a name is the pattern, or is under a pattern that ends in ".*".
func Matches(pattern, name string) bool {
	all, ok := strings.CutSuffix(pattern, "*")
	return pattern == name || ok && strings.HasSuffix(all, ".") && strings.HasPrefix(name, all)
}
