package events

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/control"
)

// BindingRecords begins the keys of envelopes.Bindings in the control store. The name of the object follows.
const BindingRecords = "deployment/columns/"

// BindColumns returns the tables with which the names in an object's file are compared. names are the columns that it
// reads. It changes def, so that an apply replaces the object if a name in its file or in an event rule means another
// column. Open then stores the object's bindings.
func BindColumns(ctx context.Context, h *kind.Host, t kind.Target, def *kind.Definition, names []string) (consumers.Tables, error) {
	tables := consumers.Tables{Registry: h.Registry, Captured: func() []*row.Schema { return h.State().CapturedTables() }, Applied: t.Tables}
	ofRules, err := boundColumns(ctx, h, t)
	if def.Rules += ofRules; err != nil || len(names) == 0 {
		return tables, err
	}
	key, open, present := BindingRecords+def.Name, def.Open, t.Tables
	found, err := jsonrecord.Read(ctx, h.Control, key, jsonrecord.First, &tables.Bindings)
	file := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, def.Settings)))
	if err == nil && t.File == nil && file != tables.Bindings.File { // a start applies only a changed file
		if present = t.Now.CapturedTables(); !found {
			present, err = tablesLastRead(ctx, h.Control, def.Name, present)
		}
	}
	if err != nil {
		return tables, fmt.Errorf("read which columns %s reads: %w", def.Name, err)
	}
	tables.Bind(file, names, present)
	def.Rules += fmt.Sprint(tables.Bindings.Numbers)
	def.Open = func(ctx context.Context, o kind.Opening) (*kind.Instance, error) {
		if err := jsonrecord.Write(ctx, h.Control, key, tables.Bindings); err != nil {
			return nil, fmt.Errorf("store which columns %s reads: %w", def.Name, err)
		}
		return open(ctx, o)
	}
	return tables, nil
}

// tablesLastRead returns tables as they were before the daemon stopped, or unchanged if the object is new. Older
// releases stored no bindings, and the registry already has the migrations that ran since the stop.
func tablesLastRead(ctx context.Context, store control.Store, object string, tables []*row.Schema) ([]*row.Schema, error) {
	if _, exists, err := store.Get(ctx, kind.StreamCheckpoints+object); !exists {
		return tables, err
	}
	return ingest.LastChecked(ctx, store, tables)
}

// AdmitNames returns the error with which a projector waits before a change that lacks a name of its file, or nil.
func AdmitNames(names *consumers.Names, ev *event.Event) error {
	if err := names.Admit(ev); err != nil {
		return sink.Fatalf("correct the file, and run `lanternist apply`; it then continues with this change, and misses none",
			"it waits at the change %s: %w", ev.Offset, err)
	}
	return nil
}

// selectEvents sets which events the projector of a consumer without a view hands on, and at which it waits.
func selectEvents(cfg *stream.Config, spec *consumerSpec, feed envelopes.Feed, consumer *consumers.Consumer, route *relay.Route, sender *consumers.Sender) {
	names := route.Follow(consumer, spec.tables)
	wants := func(eventType string) bool {
		return consumer.Wants(eventType) || slices.ContainsFunc(names.Synonyms(eventType), consumer.Wants)
	}
	cfg.Admit = func(ev *event.Event) error { return cmp.Or(AdmitNames(names, ev), feed.Admit(ev)) }
	cfg.Select = func() func(*event.Event) bool {
		all, written := feed.Candidates(wants, true), feed.Candidates(wants, false)
		return func(ev *event.Event) bool {
			if ev.Transaction != nil && ev.Transaction.Recovered && spec.GetsRecovered(sender.SendsRows()) {
				return all(ev)
			}
			return written(ev)
		}
	}
}
