package executor

import (
	_ "embed" // for the stored instances
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
)

//go:embed testdata/released.sql
var releasedInstances string

// The release ran checkout with the undo /refnud, and with a charge that reads a row. It has stored five instances:
//
//  1. stuck, because the undo was refused
//  2. stuck, because the undo had no answer
//  3. with an open undo, a charge that will never have a result, and a snapshot
//  4. waiting for an event, with a snapshot
//  5. with an open charge whose row was read
func TestReleasedInstancesContinue(t *testing.T) {
	r := newBankRig(t, strings.Replace(checkout, "body: {amount: state.total}}", "body: {amount: state.total, iban: rows.account.iban}}", 1))
	r.iban = `"secret 2"`
	r.Exec(releasedInstances)
	r.Exec("UPDATE lanternist.pending SET due = now() + '1 hour'")
	r.keys = strings.Fields(r.Text("SELECT event_id FROM lanternist.events WHERE type = 'process.called' ORDER BY position"))
	for _, key := range []string{"3", "4"} {
		i := r.deciders[0].instance(key)
		r.must(r.Pool.QueryRow(t.Context(), "SELECT pg_postmaster_start_time()").Scan(&i.server))
		if r.x.readSnapshot(t.Context(), i); i.at.Version == 0 {
			t.Fatalf("the snapshot of %s is not read", key)
		}
		r.deciders[0].cache.put(i)
	}
	r.settle()
	r.received()

	r.ask("1", "resume", "")
	r.received(`9 /refund {"amount": 19.99, "charge": "c1"}`)
	r.ask("2", "resume", "")
	r.received(`4 /refnud {"amount": 19.99, "charge": "c1"}`)
	r.retry()
	slices.Sort(r.requests)
	r.received(`6 /refnud {"amount": 19.99, "charge": null}`, `8 /charge {"iban": "secret 1", "amount": 19.99}`)
	r.send(4, "withdrawn")
	r.received(`10 /refnud {"amount": 19.99, "charge": "c1"}`)
	r.send(5, "shipped")
	for _, key := range []string{"1", "2", "3", "4"} {
		r.is(key, "undone", process.Undone)
	}
	r.is("5", "completed", process.Completed)
}
