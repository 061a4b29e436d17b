package events

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/schemas/listing"
)

// CheckFilterNames refuses names of tables and event types that are probably misspelt, and prints notes about those
// that may be. Like the API, commands call it for a filter that found nothing.
func CheckFilterNames(ctx context.Context, s *stores.Stores, t *envelopes.Translator, declared *contracts.Registry, f envelopes.Filter, notes io.Writer) error {
	var tables, types []string
	for _, e := range listing.Join(listing.Declared(declared), listing.BuiltIn()) {
		types = append(types, e.Type)
	}
	for _, schema := range s.Registry.Tables() {
		tables = append(tables, schema.QualifiedName())
		derived, err := listing.Derived([]*row.Schema{schema})
		if err != nil {
			return err
		}
		for _, e := range derived {
			types = append(types, e.Type)
		}
	}
	var problems []error
	check := func(what, name string, known []string, only envelopes.Filter) error {
		likely, misspelt := listing.Misspelt(name, known)
		if !misspelt {
			return nil
		}
		found, err := hasEvents(ctx, s, t, only)
		if err != nil || found {
			return err
		}
		problem := fmt.Errorf("there is no %s %q; did you mean %q?", what, name, likely)
		if len(only.Types) > 0 && listing.SameThing(name, likely) {
			fmt.Fprintf(notes, "Note: %v\n", problem)
			return nil
		}
		problems = append(problems, problem)
		return nil
	}
	for _, name := range f.Tables {
		if err := check("table", name, tables, envelopes.Filter{Tables: []string{name}}); err != nil {
			return err
		}
	}
	for _, name := range f.Types {
		if err := check("event type", name, types, envelopes.Filter{Types: []string{name}}); err != nil {
			return err
		}
	}
	if len(problems) > 0 {
		return diag.BadInput(errors.Join(problems...))
	}
	return nil
}

// hasEvents reports whether the journal or its archive has an event that matches a filter.
func hasEvents(ctx context.Context, s *stores.Stores, t *envelopes.Translator, f envelopes.Filter) (bool, error) {
	span, err := stream.Resolve(ctx, s.Journal, stream.Range{To: stream.End()})
	if err != nil {
		return false, err
	}
	reader := envelopes.NewReader(t, s.Journal, span, f)
	for {
		envelopes, err := reader.Read(ctx, stream.Bounds{Events: 1000, Bytes: 4 << 20, Batches: 64})
		for i := range envelopes {
			if envelopes[i].Type != event.Type(event.Gap, nil) { // which no filter leaves out
				return true, nil
			}
		}
		switch {
		case errors.Is(err, io.EOF):
			return false, nil
		case err == nil && len(envelopes) == 0:
			err = context.Cause(ctx)
		}
		if err != nil {
			return false, err
		}
	}
}
