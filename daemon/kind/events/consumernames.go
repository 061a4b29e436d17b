package events

import (
	"cmp"
	"slices"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/consumers"
	"github.com/lanternist/lanternist/projectors/envelopes"
	"github.com/lanternist/lanternist/projectors/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/projectors/stream"
)

// KnownTables returns the tables with which the names in a file are compared. applied are those of its target.
func KnownTables(h *kind.Host, applied []*row.Schema) consumers.Tables {
	return consumers.Tables{Registry: h.Registry, Captured: func() []*row.Schema { return h.State().CapturedTables() }, Applied: applied}
}

// AdmitNames returns the error with which a projector waits before a change that lacks a name of its file, or nil.
func AdmitNames(names *consumers.Names, ev *event.Event) error {
	if _, err := names.Table(ev); err != nil {
		return sink.Fatalf("correct the file, and run `lanternist apply`; it then continues with this change, and misses none",
			"it waits at the change %s: %w", ev.Offset, err)
	}
	return nil
}

// selectEvents sets which events the projector of a consumer without a view hands on, and at which it waits.
func selectEvents(h *kind.Host, cfg *stream.Config, spec *consumerSpec, feed envelopes.Feed, consumer *consumers.Consumer, route *relay.Route, sender *consumers.Sender) {
	names := route.Follow(consumer, KnownTables(h, spec.tables))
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
