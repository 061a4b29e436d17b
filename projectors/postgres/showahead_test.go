package postgres

import (
	"context"
	"errors"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/sinktest"
)

func TestShowAhead(t *testing.T) {
	v, ctx := newChangingView(t), t.Context()
	v.define("{qty: }", "qty integer")
	v.build(`{"qty":1}`)
	v.complete(`{"qty":2}`)
	orders := v.client.Store(sinktest.Shop(t))
	createdWith(t, orders, 1, "1", `{"id":1}`)
	promote(t, orders, 1)
	createdWith(t, orders, 2, "1", `{"id":2}`)
	both := []Upcoming{{orders, 2}, {v.store, 2}}
	const read = "SELECT concat(o.document, qty) FROM lanternist_views.orders o, lanternist_views.t"

	report := execute(t, connected(t, v.db), takeSnapshot)
	wantBlockedBy(t, v.client.ShowAhead(ctx, both), report, "older snapshot")
	execute(t, report, "COMMIT; BEGIN; SELECT FROM lanternist_views.t")
	wantBlockedBy(t, v.client.ShowAhead(ctx, both), report, "has a lock on lanternist_views.t")
	v.maintain()
	v.wantWarning("has a lock on")
	v.want(read, `{"id":1}1`)

	execute(t, report, "COMMIT")
	if err := v.client.ShowAhead(ctx, both); err != nil {
		t.Fatal(err)
	}
	v.maintain()
	v.wantWarning()
	v.want(read, `{"id":2}2`)
	if doc, err := v.store.Documents().Get(ctx, "1"); err != nil || string(doc.Body) != `{"qty":1}` {
		t.Errorf("before the promotion the API has %s, %v", doc.Body, err)
	}
	execute(t, report, takeSnapshot+" FROM lanternist_views.t, lanternist_views.orders")
	promote(t, v.store, 2)
	promote(t, orders, 2)
	v.maintain()
	v.want(read, `{"id":2}2`)
}

func TestSQLViewReturnsWithoutAPromotion(t *testing.T) {
	for _, end := range []string{"cancel", "crash", "retire"} {
		t.Run(end, func(t *testing.T) {
			v := newChangingView(t)
			v.define("{qty: }", "qty integer")
			v.build(`{"qty":1}`)
			v.maintain()
			live := v.store
			v.define("{qty: , note: }", "qty text", "note text")
			v.complete(`{"qty":"two","note":"new"}`)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if err := v.client.ShowAhead(ctx, []Upcoming{{v.store, 2}}); err != nil {
				t.Fatal(err)
			}
			v.store = live
			v.maintain()
			v.wantRow(`qty text "two", note text "new"`)
			switch end {
			case "cancel":
				cancel()
				v.maintain()
			case "crash":
				v.store.shared = &shared{}
				v.maintain()
			case "retire":
				report := execute(t, connected(t, v.db), "BEGIN; SELECT FROM lanternist_views.t")
				wantBlockedBy(t, v.store.Retire(ctx, 2), report, "has a lock on")
				execute(t, report, "COMMIT")
				if err := v.store.Retire(ctx, 2); err != nil {
					t.Fatal(err)
				}
				if err := v.store.Promote(ctx, 2); !errors.Is(err, sink.ErrNoGeneration) {
					t.Errorf("promotion of the removed generation: %v", err)
				}
			}
			v.wantRow("qty bigint 1, note text null")
		})
	}
}
