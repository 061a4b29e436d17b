package relay_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/test/relaytest"
)

// nowhere is a target that stores nothing.
type nowhere struct{}

func (nowhere) Capabilities() relay.Capabilities {
	return relay.Capabilities{MaxMessages: 1000, Binding: relay.Binding{Prefix: "ce_"}}
}
func (nowhere) Send(context.Context, []relay.Message) ([]relay.Rejected, error) { return nil, nil }
func (nowhere) Close() error                                                    { return nil }

// BenchmarkHandle sends a slice of 8,000 updates of 2,000 rows.
func BenchmarkHandle(b *testing.B) {
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	registry, err := contracts.Load(contracts.Config{})
	must(err)
	set, err := consumers.New(map[string]consumers.Config{"test": {}}, registry)
	must(err)
	cfg := relay.Config{Route: &relay.Route{}}
	cfg.Consumer, err = set.Get("test")
	must(err)
	cfg.Translator, err = envelopes.New(envelopes.Config{}, event.Source{SystemID: "1", Database: "shop"}, nil)
	must(err)
	r := relay.New(cfg, nowhere{})
	r.Configure(&stream.Config{})
	schema, _ := relaytest.Tables{}.Schema(1)
	events, tx := make([]event.Event, 8000), &event.Transaction{XID: 1, CommitLSN: 1000}
	for i := range events {
		id := fmt.Sprint(i % 2000)
		events[i] = event.Event{
			Offset: event.NewOffset(1, i), Transaction: tx, Ordinal: uint32(i), Op: event.Update, Schema: schema,
			Before: row.Of(&id, new("a")), BeforeComplete: true, After: row.Of(&id, new("b")),
		}
	}
	b.ReportAllocs()
	for b.Loop() {
		must(r.Handle(b.Context(), events))
	}
}
