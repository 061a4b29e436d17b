package executor

import (
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/test/processtest"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestEveryCrashPoint runs all paths of both examples side by side, and crashes after the n-th step, for every n. A
// step stores decisions, saves the checkpoint, takes leases, sends requests, stores results or fires timers.
func TestEveryCrashPoint(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	r := newRig(t, examples)
	r.Exec("CREATE INDEX ON lanternist.events (position)")
	for point := 1; ; point++ {
		r.Start(100*point, processtest.Paths)
		steps := 0
		for before := -1; steps > before; {
			before = steps
			r.React()
			r.EndLeases()
			for _, step := range []func() bool{r.tick, r.decide, r.save, r.lease, r.attempt, r.finish} {
				if !step() {
					continue
				}
				if steps++; steps == point {
					r.crash()
					break
				}
			}
		}
		if err := r.Verify(100*point, processtest.Paths); err != nil {
			t.Fatalf("crash after step %d: %v", point, err)
		}
		if steps < point {
			t.Logf("%d crash points, each with %d paths", steps, len(processtest.Paths))
			return
		}
	}
}

// A caller that was paused beyond its lease must not run a function again, or after the undo.
func TestLateSQLCallHasNoEffect(t *testing.T) {
	r := newRig(t, examples)
	r.Send(1, "order.submitted")
	r.Send(2, "order.submitted")
	for r.decide() {
		r.lease()
	}
	late := r.calls
	r.crash()
	r.ask("1", "undo", "")
	r.EndLeases()
	r.settle()
	if len(late) != 2 {
		t.Fatalf("%d calls", len(late))
	}
	for _, c := range late {
		if o := r.x.attempt(t.Context(), c); o.class != obsolete {
			t.Errorf("the late call of %s is %s: %s", c.stream, o.class, o.reason)
		}
	}
	r.expect("2create 2reserve 2charges", "SELECT order_id || action FROM shop.books ORDER BY n")
}

func TestReplayChangesNothing(t *testing.T) {
	r := newRig(t, week())
	r.send(1, "payment.received") // before the instance, so it is ignored
	r.send(1, "order.confirmed")
	r.send(2, "order.confirmed", "stock.reserved", "payment.received")
	r.send(3, "order.confirmed", "order.withdrawn", "payment.received")
	const count = "SELECT count(*) FROM lanternist.events"
	before := r.Text(count)
	r.checkpoint = 0
	r.crash()
	r.settle()
	r.expect(before, count)
	r.is("1", "waiting_for_payment", process.Running)
	r.is("2", "waiting_for_shipment", process.Running)
	r.is("3", "failed", process.Undone)
}
