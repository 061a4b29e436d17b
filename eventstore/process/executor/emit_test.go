package executor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/eventstore/process"
)

const noting = `process: p
start: begun
key: data.order_id
states:
  open:
    do: {emit: {noted: {by: key}, counted: , to: "'ledger'"}, undo: {emit: {withdrawn: , to: "'zone-' + key"}}}
    on: {failed: {to: undo}, sent: {emit: {passed: , to: data.stream}}}
`

const elsewhere = "SELECT concat_ws(':', stream, version, type) FROM lanternist.events WHERE stream ~ '^(ledger|zone)' ORDER BY stream, version"

func (r *rig) sendTo(stream string) {
	r.Exec(`SELECT lanternist.append('order-1', -1, jsonb_build_array(jsonb_build_object('type', 'sent', 'data',
		jsonb_build_object('order_id', 1, 'stream', $1::text))))`, stream)
	r.settle()
}

func TestEmitToHappensOnce(t *testing.T) {
	r := newRig(t, noting)
	r.Send(1, "begun")
	r.Send(2, "begun", "failed")
	stale := r.deciders[0].instance("2") // another decider has read the instance before the first one stores it
	late := r.deciders[0].plan(stale, []process.Input{{ID: "late", Type: "begun"}}, nil)
	late.Emit[0].Stream = "unused"
	r.decide()
	r.crash() // before the checkpoint
	r.settle()
	if open, err := r.deciders[0].commit(t.Context(), late); err != nil || len(open) != 1 {
		t.Fatalf("the late decision is not skipped: %v", err)
	}
	r.must(r.deciders[0].Recover(t.Context(), time.Time{}))
	r.expect("ledger:1:noted ledger:2:counted ledger:3:noted ledger:4:counted zone-2:1:withdrawn", elsewhere)
	r.expect("ledger:4 order-1:1 order-2:2 p-1:1 p-2:4 zone-2:1", "SELECT stream || ':' || version FROM lanternist.streams ORDER BY stream")
	r.expect("begun:p-1:1", `SELECT concat_ws(':', c.type, e.correlation_id, e.metadata -> 'process_depth')
		FROM lanternist.events s, lanternist.events e, lanternist.events c
		WHERE s.stream = 'p-1' AND e.event_id::text = s.data #>> '{emitted,0,id}' AND c.event_id::text = e.causation_id`)
}

func TestRejectedEmitStoresNothing(t *testing.T) {
	r := newRig(t, noting)
	r.Exec("SELECT lanternist.set_event_types($1)", append(process.OwnTypes(), "begun", "noted"))
	r.send(1, "begun")
	if at := r.is("1", "open", process.Stuck); !strings.Contains(at.Reason, "without a contract: counted") || at.Undo != nil {
		t.Errorf("%+v", at)
	}
	r.expect("", elsewhere)
	r.Exec("SELECT lanternist.set_event_types('{}')")
	r.ask("1", "resume", "")
	r.expect("ledger:1:noted ledger:2:counted", elsewhere)
}

func TestEmitToProcessIsRefused(t *testing.T) {
	const other = "---\n{process: %s, start: never, key: data.id, states: {open: {on: {done: {to: completed}}}}}"
	r := newRig(t, noting+fmt.Sprintf(other, "q"))
	r.Exec(`SELECT lanternist.append('in_go-1', 0, '[{"type": "process.started"}]')`)
	r.send(1, "begun")
	for stream, want := range map[string]string{"p-2": "the process p", "q-1": "the process q", "in_go-1": "in_go-1 is the stream of a process"} {
		r.sendTo(stream)
		if at := r.is("1", "open", process.Stuck); !strings.Contains(at.Reason, want) {
			t.Errorf("%s: %s", stream, at.Reason)
		}
		r.ask("1", "skip", "open")
	}
	r.expect("", "SELECT stream FROM lanternist.events WHERE type = 'passed'")

	r.deploy(noting + fmt.Sprintf(other, "zone"))
	r.send(2, "begun") // its undo could never run
	if at := r.is("2", "open", process.Stuck); !strings.Contains(at.Reason, "the process zone") {
		t.Errorf("reason: %s", at.Reason)
	}
}

// A transaction has locked the target, and then locks the instance, as append_all does. The decider must wait for the
// target before it locks the instance.
func TestEmitLocksStreamsInOrder(t *testing.T) {
	r := newRig(t, strings.Replace(noting, "data.stream", `"'ledger'"`, 1))
	r.send(1, "begun")
	r.Send(1, "sent")
	events, err := r.events("type = 'sent'")
	r.must(err)
	tx, err := r.Pool.Begin(t.Context())
	r.must(err)
	defer tx.Rollback(t.Context())
	_, err = tx.Exec(t.Context(), `SELECT lanternist.append('ledger', -1, '[{"type": "first"}]')`)
	r.must(err)
	var g errgroup.Group
	g.Go(func() error { return r.deciders[0].Handle(t.Context(), events) })
	r.awaitLockWait()
	_, err = tx.Exec(t.Context(), "SELECT FROM lanternist.streams WHERE stream = 'p-1' FOR UPDATE NOWAIT")
	r.must(err)
	r.must(tx.Commit(t.Context()))
	r.must(g.Wait())
	r.expect("ledger:1:noted ledger:2:counted ledger:3:first ledger:4:passed", elsewhere)
}

func TestOnlyEmitToNeedsItsMigration(t *testing.T) {
	r := newRig(t, noting)
	if problems, err := r.x.Check(t.Context()); problems != nil || err != nil {
		t.Fatalf("%v, %v", problems, err)
	}
	r.Exec("DROP FUNCTION lanternist.advance_and_emit")
	if problems, err := r.x.Check(t.Context()); err != nil || !strings.Contains(fmt.Sprint(problems), `p.yaml:6: emit with "to" needs`) {
		t.Fatalf("%v, %v", problems, err)
	}
	r.deploy(week())
	if problems, err := r.x.Check(t.Context()); problems != nil || err != nil {
		t.Fatalf("%v, %v", problems, err)
	}
	r.send(1, "order.confirmed", "payment.received")
	r.is("1", "waiting_for_inventory", process.Running)
}
