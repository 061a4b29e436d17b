package e2e

import (
	"encoding/json"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/eventstore/decider"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	billingSaga = `process: billing
start: order.placed
key: data.id
columns: {amount: integer}
steps:
  - bill: {emit: {order.billed: {amount: state.amount, currency: "'USD'"}, to: "'bill-' + key"}, undo: none}
`
	billsQuery = "SELECT concat_ws(':', stream, type_version, data -> 'amount') FROM lanternist.events WHERE type = 'order.billed' ORDER BY 1"
)

// installBilling declares two types. Version 2 of order.placed renames a member, and that of order.billed adds one.
func installBilling(t *testing.T) *sagas {
	t.Helper()
	s := installSagas(t, devstack.Postgres(t))
	s.replace("events: {", "events: {contracts: {dir: events}, ")
	for name, members := range map[string]string{
		"order.placed/v1": `"id": {}, "total": {}`, "order.placed/v2": `"id": {}, "amount": {}`,
		"order.billed/v1": `"amount": {}`, "order.billed/v2": `"amount": {}, "currency": {}`,
	} {
		s.write("events/"+name+".json", []byte(`{"$schema": "https://json-schema.org/draft/2020-12/schema", "title": "An order",
			"type": "object", "properties": {`+members+`}}`))
	}
	s.write("events/order.placed/type.yaml", []byte("casts: [{from: 1, to: 2, set: {amount: data.total}, drop: [total]}]"))
	s.write("events/order.billed/type.yaml", []byte(`casts: [{from: 1, to: 2, set: {currency: "'EUR'"}}]`))
	return s
}

func (s *sagas) placeInVersion(version int, data string) {
	s.Exec(`SELECT lanternist.append('orders', -1, jsonb_build_array(
		jsonb_build_object('type', 'order.placed', 'type_version', $1::int, 'data', $2::text::jsonb)))`, version, data)
}

func TestSagaCastsAndLabelsEvents(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	s := installBilling(t)
	s.write("processes/billing.yaml", []byte(billingSaga))
	s.want(t, 2, "versions: {order.placed: 2}", "check") // a start accepts it, as after an upgrade
	d := s.start()
	d.ready()
	s.placeInVersion(1, `{"id": 1, "total": 10}`)
	s.placeInVersion(2, `{"id": 2, "amount": 20}`)
	s.returns(d, "2", "SELECT count(*) FROM lanternist.events WHERE type = 'order.billed'")
	if got := s.Text(billsQuery); got != "bill-1:2:10 bill-2:2:20" {
		t.Fatalf("bills: %s", got)
	}

	s.write("processes/billing.yaml", []byte(billingSaga+"versions: {order.placed: 3}"))
	s.want(t, 2, "billing.yaml:7: versions: version 3 of order.placed is not declared", "apply")
	s.write("processes/billing.yaml", []byte(billingSaga+"versions: {order.placed: 2, order.billed: 2}"))
	s.want(t, 0, "2 decisions compared, 0 different", "processes", "test", "--history", "2", s.dir+"/processes/billing.yaml")
	s.want(t, 0, `{"amount":10,"id":1}`, "processes", "show", "billing", "1", "--as-test")
	s.want(t, 0, "process.billing", "apply", "--wait")
	s.placeInVersion(1, `{"id": 3, "total": 30}`)
	s.placeInVersion(3, `{"id": 4, "cents": 4000}`)
	s.returns(d, "billing-4", "SELECT stream FROM lanternist.instances WHERE status = 'stuck'")
	s.returns(d, "bill-1:2:10 bill-2:2:20 bill-3:2:30", billsQuery)
}

func TestSagaInGoCastsAndLabelsEvents(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	s := installBilling(t)
	d := s.start()
	d.ready()
	registry, err := contracts.Load(contracts.Config{Dir: s.dir + "/events"})
	check(t, err)
	s.runInGo(&decider.Process[goOrder]{
		Name: "billing", Start: "order.placed", Versions: map[string]int{"order.placed": 2, "order.billed": 2}, Cast: registry.Cast,
		Key: func(in decider.Input) (string, error) {
			var order struct{ Amount int }
			err := json.Unmarshal(in.Data, &order)
			return strconv.Itoa(order.Amount), err
		},
		Decide: func(_ string, _ *goOrder, in decider.Input) (decider.Move, error) {
			return decider.Move{To: decider.ToCompleted, Do: decider.Emit("order.billed", in.Data)}, nil
		},
	})
	s.placeInVersion(1, `{"id": 1, "total": 10}`)
	s.returns(d, "billing-10:2:10", billsQuery)
}
