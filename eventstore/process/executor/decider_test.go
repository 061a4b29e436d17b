package executor

import (
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
)

func TestEarlyEvents(t *testing.T) {
	r := newRig(t, week()+"early: 1h\n")
	r.send(1, "payment.received")
	r.send(9, "payment.received") // never starts
	r.pass(2 * time.Hour)
	r.send(1, "order.confirmed")
	r.is("1", "waiting_for_payment", process.Running)

	r.Send(2, "stock.reserved", "payment.received")
	r.decide()
	r.crash()
	r.send(2, "order.confirmed")
	r.is("2", "waiting_for_shipment", process.Running)
	r.send(3, "payment.received", "order.confirmed")
	r.is("3", "waiting_for_inventory", process.Running)
	r.expect("", "SELECT stream FROM lanternist.pending WHERE kind = 'early'")
}

func TestLocksAreTakenTogetherAndInTurn(t *testing.T) {
	r := newRig(t, `{process: p, start: begun, key: data.order_id, columns: {fence: bigint}, lock: ["'order-' + key", "'stock-1'"],
  states: {working: {on: {done: {to: completed}}}}}`)
	const owners = "SELECT owner FROM lanternist.locks ORDER BY subject"
	r.Exec("SELECT lanternist.lock('stock-1', 'clerk')")
	r.send(2, "begun")
	r.send(1, "begun", "done")
	r.is("2", "waiting_for_lock", process.Running)
	r.expect("clerk", owners)
	r.Exec("UPDATE lanternist.locks SET expires_at = now()")
	_, err := r.x.expireLocks(t.Context())
	r.must(err)
	r.expect("", owners)
	r.settle()
	r.expect("p-2 p-2", owners)
	r.expect(string(r.is("2", "working", process.Running).Columns["fence"]), "SELECT max(fence) FROM lanternist.locks")
	if _, err := r.Pool.Exec(t.Context(), "SELECT lanternist.assert_free('order-2')"); sqlState(err) != "LN003" {
		t.Errorf("assert_free: %v", err)
	}
	r.pass(2 * time.Hour)
	r.settle()
	r.is("1", "waiting_for_lock", process.Stuck)
	r.ask("2", "cancel", "")
	r.is("1", "completed", process.Completed)
	r.expect("", owners)
}

func TestRejectedDecisionStopsOneInstance(t *testing.T) {
	r := newRig(t, week())
	r.Exec("SELECT lanternist.set_event_types($1)", append(process.OwnTypes(), "order.confirmed", "payment.received", "stock.reserved"))
	r.Send(1, "order.confirmed")
	r.send(2, "order.confirmed", "payment.received", "stock.reserved")
	r.is("1", "waiting_for_payment", process.Running)
	if at := r.is("2", "waiting_for_payment", process.Stuck); !strings.Contains(at.Reason, "without a contract: stock.requested") {
		t.Errorf("reason: %s", at.Reason)
	}
	r.Exec("SELECT lanternist.set_event_types('{}')")
	r.ask("2", "resume", "")
	r.is("2", "waiting_for_shipment", process.Running)
}

func TestBadEvents(t *testing.T) {
	r := newRig(t, week())
	r.send(1, "order.confirmed")
	r.Exec(`SELECT lanternist.append('order_fulfilment-1', -1, '[{"type": "process.moved", "data": 7}]')`)
	r.must(r.deciders[0].Handle(t.Context(), []event.Envelope{
		{ID: "a", Type: "order.confirmed", Data: []byte(`null`)},
		{ID: "b", Type: "order.confirmed", Data: []byte(`{"order_id": "\u0000"}`)},
		{ID: "c", Type: "order.confirmed", Data: []byte(`{"order_id": "` + strings.Repeat("9", 600) + `"}`)},
		{ID: "d", Type: "order.confirmed", Data: []byte(`{"order_id": 2, "total": "\u0000"}`)},
		{ID: "e", Type: "process.asked", Subject: "order_fulfilment-1", Data: []byte(`{"action": "cancel", "why": "only a message"}`)},
	}))
	r.send(1, "payment.received")
	r.expect("waiting_for_inventory:running waiting_for_payment:stuck", "SELECT state || ':' || status FROM lanternist.instances ORDER BY stream")
}

func TestLoopBecomesStuck(t *testing.T) {
	r := newRig(t, `{process: p, start: begun, key: data.order_id, columns: {order_id: bigint},
  steps: [{again: {emit: {begun: {order_id: state.order_id + 1}}, undo: none}}]}`)
	r.send(0, "begun")
	r.is("200", "again", process.Stuck)
}

func TestChangedDefinition(t *testing.T) {
	r := newRig(t, week())
	r.send(1, "order.confirmed")
	r.send(2, "order.confirmed", "payment.received")
	r.send(3, "order.confirmed", "payment.received")
	r.pass(3 * day)
	r.settle()
	changed := strings.NewReplacer("waiting_for_inventory", "picking", "7d:", "4d:").Replace(week())
	r.deploy(changed)
	problems, err := r.x.Check(t.Context())
	if err != nil || len(problems) != 1 || !strings.Contains(problems[0].Error(), `"waiting_for_inventory" any more, which would strand 2 instances (2, 3)`) {
		t.Fatalf("%v, %v", problems, err)
	}
	r.deploy(changed + "moved: {waiting_for_inventory: picking}\n")
	if problems, err = r.x.Check(t.Context()); err != nil || problems != nil {
		t.Fatalf("%v, %v", problems, err)
	}
	r.send(3, "stock.refused") // before the upgrade has reached it
	r.is("3", "failed", process.Undone)
	r.must(r.deciders[0].Upgrade(t.Context()))
	r.expect(r.definitions[0].Hash(), "SELECT DISTINCT definition FROM lanternist.instances")
	if at := r.is("2", "picking", process.Running); at.Undo[0].Step != "picking" {
		t.Errorf("undo: %+v", at.Undo)
	}
	r.pass(day)
	r.settle()
	r.is("1", "failed", process.Undone)
	r.expect("2d 4d", fired)
}

func TestRecoverAndPurge(t *testing.T) {
	r := newRig(t, week())
	r.send(1, "order.confirmed")
	r.Send(1, "order.withdrawn") // the journal loses these two
	r.Send(2, "order.confirmed")
	r.must(r.deciders[0].Recover(t.Context(), time.Time{}))
	r.is("1", "failed", process.Undone)
	for want, before := range []time.Duration{-time.Hour, time.Hour} {
		if n, err := r.x.Purge(t.Context(), "order_fulfilment", time.Now().Add(before)); err != nil || n != int64(want) {
			t.Fatalf("%d purged, want %d: %v", n, want, err)
		}
	}
	r.send(1, "order.confirmed")
	r.expect("order_fulfilment-2", "SELECT stream FROM lanternist.events WHERE type LIKE 'process.%'")
}

func TestStaleCacheIsReadAgain(t *testing.T) {
	r := newRig(t, week())
	r.send(1, "order.confirmed")
	stale := r.deciders[0]
	r.crash()
	r.send(1, "payment.received")
	r.deciders[0] = stale
	r.send(1, "stock.reserved")
	r.is("1", "waiting_for_shipment", process.Running)
	r.expect("1", "SELECT count(*) FROM lanternist.events WHERE type = 'stock.requested'")
}

// A promoted standby may have other events at the cached version.
func TestCacheOfAnotherServerIsReadAgain(t *testing.T) {
	r := newRig(t, week())
	r.send(1, "order.confirmed")
	cached := r.deciders[0].cache.newer["1"]
	cached.server, cached.at.State = time.Unix(0, 0), "waiting_for_shipment"
	r.send(1, "payment.received")
	r.is("1", "waiting_for_inventory", process.Running)
}
