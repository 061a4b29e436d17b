package executor

import (
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// In the shop, version 2 of order.placed adds a currency, and version 3 moves it into the total.
const versioned = `process: p
start: begun
key: data.order_id
early: 1h
versions: {order.placed: 2, order.shipped: 2}
states:
  first:
    do: {emit: {order.shipped: }, undo: {emit: {order.shipped: }}}
    on: {continued: {to: second}}
  second:
    on: {order.placed: {emit: {noted: "data.currency + '!'"}, to: undo}}
`

const notedTexts = "SELECT data #>> '{}' FROM lanternist.events WHERE type = 'noted' ORDER BY stream"

func (r *rig) deployWithContracts(definition string) {
	r.t.Helper()
	registry, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	r.must(err)
	r.deploy(definition)
	r.must(processfile.UseContracts(registry, r.definitions...))
}

func (r *rig) placeFirstVersion(order int) {
	r.Exec(`SELECT lanternist.append('orders', -1, jsonb_build_array(jsonb_build_object('type', 'order.placed', 'data',
		jsonb_build_object('order_id', $1::int, 'customer_id', 7, 'total', 5))))`, order)
}

// An early and a kept event are cast for the definition that handles them. An undo keeps the version of its data.
func TestVersionsOfStoredEvents(t *testing.T) {
	r := newRig(t, versioned)
	r.deployWithContracts(versioned)
	r.placeFirstVersion(1)
	r.send(2, "begun")
	r.placeFirstVersion(2)
	r.settle()
	r.deployWithContracts(strings.NewReplacer("placed: 2", "placed: 3", "shipped: 2", "shipped: 1", "data.currency", "data.total.currency").Replace(versioned))
	r.send(1, "begun", "continued")
	r.send(2, "continued")
	r.expect("EUR! EUR!", notedTexts)
	r.expect("1 1 2 2", "SELECT type_version FROM lanternist.events WHERE type = 'order.shipped' ORDER BY stream")
}

func TestRecoveredEventWaitsForItsCast(t *testing.T) {
	r := newRig(t, versioned)
	r.send(1, "begun", "continued")
	r.placeFirstVersion(1)
	r.must(r.deciders[0].Recover(t.Context(), time.Time{}))
	if at := r.is("1", "second", process.Stuck); !strings.Contains(at.Reason, "has version 1") {
		t.Error(at.Reason)
	}
	r.deployWithContracts(versioned)
	r.ask("1", "resume", "")
	r.expect("EUR!", notedTexts)
}
