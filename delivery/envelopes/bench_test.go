package envelopes_test

import (
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// BenchmarkAppend makes envelopes of an update: of the change alone, and of the event that a rule makes of it, too.
func BenchmarkAppend(b *testing.B) {
	const rule = `
event: order.shipped
on: public.orders
when: before.status != 'shipped' && after.status == 'shipped'
data: {order_id: after.id, total: after.total}
`
	for name, cfg := range map[string]envelopes.Config{"change": {}, "rule": {Rules: rules(b, rule)}} {
		b.Run(name, func(b *testing.B) {
			j := openJournal(b, store)
			part := transaction(1, update(orders, []any{1, 7, "paid", "10.50"}, []any{1, 7, "shipped", "10.50"}))
			if _, err := j.Append(b.Context(), []journal.Part{part}); err != nil {
				b.Fatal(err)
			}
			batch, err := j.Read(b.Context(), j.Head().Offset.Sequence())
			if err != nil {
				b.Fatal(err)
			}
			translator, err := envelopes.New(cfg, source, j)
			if err != nil {
				b.Fatal(err)
			}
			want := 1 + len(cfg.Rules)
			var envelopes []event.Envelope
			b.ReportAllocs()
			for b.Loop() {
				if envelopes, err = translator.Append(b.Context(), envelopes[:0], &batch.Parts[0].Events[0]); err != nil || len(envelopes) != want {
					b.Fatalf("%d envelopes, want %d: %v", len(envelopes), want, err)
				}
			}
		})
	}
}
