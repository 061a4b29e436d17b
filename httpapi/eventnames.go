package httpapi

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/schemas/listing"
)

// A filter may name a table or an event type that has no events yet, so an unknown name is not always a mistake. It is
// refused only if it is similar to a known name.

// typeScanTime bounds how long the journal is searched for events of an unknown type.
const typeScanTime = 2 * time.Second

// eventNames caches the results of name checks, so that a repeated request is answered at once.
type eventNames struct {
	mu    sync.Mutex
	found map[string]event.Offset
}

const eventNamesMax = 4096

// known is stored instead of an offset for a valid name.
const known = event.Offset(1<<63 - 1)

// upto returns the offset up to which the journal has no event of a name, or known.
func (n *eventNames) upto(name string) event.Offset {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.found[name]
}

func (n *eventNames) put(name string, upto event.Offset) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.found == nil || len(n.found) >= eventNamesMax {
		n.found = map[string]event.Offset{}
	}
	n.found[name] = upto
}

// checkNames refuses tables and event types that are likely misspelt. Its error is a Problem that names all of them.
// The notes name types that are similar to a known one but may be correct.
func (s *eventRoutes) checkNames(ctx context.Context, f *envelopes.Filter) (notes []string, err error) {
	if s.schemas == nil {
		return nil, nil
	}
	p := route.NewProblem(route.CodeInvalidRequest, "validation failed")
	for _, names := range []struct {
		parameter, what string
		given           []string
		known           func() ([]string, error)
	}{
		{"table", "table", f.Tables, s.tableNames},
		{"type", "event type", f.Types, s.typeNames},
	} {
		given := slices.DeleteFunc(slices.Clone(names.given), func(name string) bool { return s.names.upto(names.parameter+" "+name) == known })
		if len(given) == 0 {
			continue
		}
		all, err := names.known()
		if err != nil {
			return nil, err
		}
		for _, name := range given {
			likely, unknown := listing.Misspelt(name, all)
			if !unknown || names.parameter == "type" && s.hasEvents(ctx, name) {
				s.names.put(names.parameter+" "+name, known)
				continue
			}
			message := fmt.Sprintf("there is no %s %q; did you mean %q?", names.what, name, likely)
			if names.parameter == "type" && listing.SameThing(name, likely) {
				notes = append(notes, message) // order.created may be an event of the application, and orders.created that of a table
				continue
			}
			p.Errors = append(p.Errors, &huma.ErrorDetail{Location: "query." + names.parameter, Value: name, Message: message})
		}
	}
	if len(p.Errors) > 0 {
		return nil, p
	}
	return notes, nil
}

// tableNames returns the present and the former names of the tables.
func (s *eventRoutes) tableNames() ([]string, error) {
	var names []string
	for _, t := range s.schemas.TableSchemas() {
		names = append(names, t.Table)
		for i := range t.Versions {
			names = append(names, t.Versions[i].Table)
		}
	}
	return names, nil
}

// typeNames returns the event types that are declared or derived from tables.
func (s *eventRoutes) typeNames() ([]string, error) {
	types, err := s.schemas.EventTypes()
	names := make([]string, len(types))
	for i := range types {
		names[i] = types[i].Type
	}
	return names, err
}

// hasEvents reports whether the journal has an event of a type, or is too long to be sure that it has none.
func (s *eventRoutes) hasEvents(ctx context.Context, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, typeScanTime)
	defer cancel()
	span := stream.Span{After: max(event.NewOffset(s.journal.First(), 0)-1, s.names.upto("type "+name)), Last: s.journal.Head().Offset}
	_, err := s.find(ctx, eventQuery{filter: envelopes.Filter{Types: []string{name}}}, span, time.Time{})
	if !isNotFound(err) {
		return true
	}
	s.names.put("type "+name, span.Last)
	return false
}
