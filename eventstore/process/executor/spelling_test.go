package executor

import (
	"testing"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/eventstore/process"
)

const numbered = `{process: p, start: begun, key: data.id, early: 1h, columns: {account: numeric}, lock: state.account,
  states: {working: {on: {done: {to: completed}}}}}`

// sendJSON appends an event with this data, and handles it.
func (r *rig) sendJSON(typ, data string) {
	r.t.Helper()
	r.Exec("SELECT lanternist.append('order-1', NULL, jsonb_build_array(jsonb_build_object('type', $1::text, 'data', $2::jsonb)))", typ, data)
	r.settle()
}

func TestEqualNumbersNameOneInstance(t *testing.T) {
	r := newRig(t, numbered)
	r.sendJSON("begun", `{"id": 7.0, "account": 1.0}`)
	r.sendJSON("begun", `{"id": 7, "account": 2}`)
	r.sendJSON("begun", `{"id": 8.50, "account": 1.00}`)
	r.expect("p-7 p-8.5", "SELECT stream FROM lanternist.instances ORDER BY stream")
	r.is("8.5", "waiting_for_lock", process.Running)
	r.sendJSON("done", `{"id": 7.00}`)
	r.is("7", "completed", process.Completed)
	r.is("8.5", "working", process.Running)
	_, err := r.x.Ask(t.Context(), "p", "8.500", uuid.Nil, process.Asked{Action: process.ActionCancel, Why: "test"})
	r.must(err)
	r.settle()
	r.expect("", "SELECT owner FROM lanternist.locks")
}

// A text is a key as it is written, so it makes the streams that releases made of numbers.
func TestInstancesWithOtherSpellingsGetTheirEvents(t *testing.T) {
	r := newRig(t, numbered)
	for _, key := range []string{"7", "7.0", "8.00", "8.001", "9.50"} {
		r.sendJSON("begun", `{"id": "`+key+`", "account": `+key+`1}`)
	}
	r.sendJSON("done", `{"id": "6.0"}`)
	r.crash()
	r.settle()
	for _, number := range []string{"7.0", "8", "9.500"} {
		r.sendJSON("done", `{"id": `+number+`}`)
	}
	r.sendJSON("begun", `{"id": 6, "account": 6}`)
	for _, key := range []string{"6.0", "7.0", "8.00", "9.50"} {
		r.is(key, "completed", process.Completed)
	}
	r.expect("p-7 p-8.001", "SELECT owner FROM lanternist.locks ORDER BY owner")
	if key, err := r.x.StoredKey(t.Context(), "p", "9.5"); key != "9.50" || err != nil {
		t.Errorf("9.5 is stored as %q, %v", key, err)
	}
}
