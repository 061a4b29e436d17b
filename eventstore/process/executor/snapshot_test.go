package executor

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
)

const snapshots = "SELECT version FROM lanternist.snapshots"

// longRig has an instance with 501 events, a timer, an undo and a kept event.
func longRig(t *testing.T) *rig {
	r := newRig(t, `{process: p, start: begun, key: data.order_id, columns: {n: bigint}, on: {counted: {set: {n: state.n + 1}}}, states: {
  open: {on: {next: {to: last}, reset: {set: {n: "0"}}}, after: {1d: {stuck: "'late'"}}, do: {sql: {function: shop.reserve, with: {order_id: key}}, undo: {emit: {closed: }}}},
  last: {on: {done: {to: completed}}}}}`)
	r.Send(1, "begun", "reset", "done")
	r.Exec("SELECT shop.send(1, 'counted') FROM generate_series(1, 493)")
	r.settle()
	r.expect("", snapshots)
	r.send(1, "counted", "counted")
	r.expect("501", snapshots)
	return r
}

func TestSnapshotReplacesEarlierEvents(t *testing.T) {
	r := longRig(t)
	r.send(1, "counted")
	r.expect("501", snapshots)
	load := func() string {
		text, err := json.Marshal(r.is("1", "open", process.Running))
		r.must(err)
		return string(text)
	}
	fromSnapshot := load()
	r.Exec("ALTER TABLE lanternist.snapshots RENAME TO hidden")
	if fromEvents := load(); fromSnapshot != fromEvents {
		t.Fatalf("the snapshot results in\n%s\nand the events in\n%s", fromSnapshot, fromEvents)
	}
	r.Exec("ALTER TABLE lanternist.hidden RENAME TO snapshots")
	r.Exec("DELETE FROM lanternist.events WHERE stream = 'p-1' AND version <= 501") // only the snapshot has them now
	r.checkpoint = 0
	r.crash()
	r.settle() // every input is delivered again
	r.pass(day)
	r.settle()
	r.is("1", "open", process.Stuck)
	r.send(1, "counted", "next")
	if at := r.is("1", "completed", process.Completed); string(at.Columns["n"]) != "497" {
		t.Errorf("%s inputs are counted, want 497", at.Columns["n"])
	}
}

func TestUnusableSnapshotIsIgnored(t *testing.T) {
	r := longRig(t)
	r.Exec(`UPDATE lanternist.snapshots SET state = '{"version": "many"}'`)
	if at := r.is("1", "open", process.Running); at.Version != 501 {
		t.Errorf("version %d", at.Version)
	}
	r.Exec("DELETE FROM lanternist.snapshots")
	r.x.saveSnapshot(t.Context(), &instance{stream: "p-1", at: r.is("1", "open", process.Running), server: time.Unix(0, 0)})
	r.expect("", snapshots) // it was read from another server
}

func TestPurgeDeletesSnapshots(t *testing.T) {
	r := longRig(t)
	purge := func() {
		_, err := r.x.Purge(t.Context(), "p", time.Now().Add(time.Hour))
		r.must(err)
	}
	purge()
	r.expect("501", snapshots)
	r.send(1, "next")
	r.Exec("SELECT lanternist.purge('p', now(), 10)") // leaves the snapshot, as a crash would
	r.send(1, "begun", "counted")
	if _, err := r.x.Load(t.Context(), "p", "1"); !errors.Is(err, ErrNotFound) {
		t.Errorf("a purged instance: %v", err)
	}
	purge()
	r.expect("", snapshots+" UNION ALL SELECT version FROM lanternist.events WHERE stream = 'p-1'")
}
