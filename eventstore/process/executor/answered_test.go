package executor

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/store/control"
)

// newMarks restarts the executor with an empty store of marks.
func (r *rig) newMarks() {
	store, err := control.OpenPebble(r.t.TempDir(), r.x.log)
	r.must(err)
	r.t.Cleanup(func() { store.Close() })
	r.marks = store
	r.crash()
}

func TestNotFoundBlocksUntilTheServiceHasAnswered(t *testing.T) {
	r := newBankRig(t, checkout, 404, 401, 404, 404, 200, 404, 404, 404)
	r.newMarks()
	r.send(1, "begun")
	for range 4 { // more than the step's attempts
		r.is("1", "charge", process.Running)
		r.crash()
		r.retry()
	}
	r.is("1", "ship", process.Running)
	r.received(charged, charged, charged, charged, charged)

	r.crash()
	r.send(2, "begun")
	r.is("2", "undone", process.Undone)

	bank := r.services["bank"]
	bank.URL = strings.Replace(bank.URL, "//", "//user:password@", 1)
	r.x.PutService("bank", bank)
	r.send(3, "begun")
	r.is("3", "undone", process.Undone)

	bank.URL += "/v2"
	r.services["bank"] = bank
	r.crash()
	r.send(4, "begun")
	r.is("4", "charge", process.Running)
}

// Earlier versions have stored no marks.
func TestNotFoundAfterAnUpgrade(t *testing.T) {
	for _, earlier := range []int{200, 422} {
		r := newBankRig(t, checkout, earlier, 404)
		r.send(1, "begun")
		r.newMarks()
		r.send(2, "begun")
		r.is("2", "undone", process.Undone)
	}
}
