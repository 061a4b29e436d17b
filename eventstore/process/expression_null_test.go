package process_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

// react starts an instance whose total is 30.30 and whose fee is null, and sends it payments with these amounts.
func react(t *testing.T, reaction string, amounts ...string) *process.Trial {
	t.Helper()
	all, err := processfile.Parse("p.yaml", []byte(`
process: p
start: a.b
key: data.id
columns: {total: "numeric(12,2)", paid: "numeric(12,2)", fee: "numeric(12,2)"}
states:
  one:
    on:
      c.d: `+reaction+`
      e.f: {to: completed}
`))
	if err != nil {
		t.Fatal(err)
	}
	trial := process.NewTrial(all[0], time.Unix(0, 0))
	err = trial.Event("a.b", json.RawMessage(`{"id": 1, "total": 30.30, "paid": 10.10}`))
	for _, amount := range amounts {
		err = errors.Join(err, trial.Event("c.d", json.RawMessage(`{"id": 1, "amount": `+amount+`}`)))
	}
	if err != nil {
		t.Fatal(err)
	}
	return trial
}

func TestPaymentsAddUpToTheTotal(t *testing.T) {
	const reaction = `{when: state.paid + data.amount >= state.total, to: completed}`
	if at := react(t, reaction, "null", "20.19").At; at.Status != process.Running {
		t.Errorf("after too little, the instance is %s: %s", at.Status, at.Reason)
	}
	if at := react(t, reaction, "null", "20.20").At; at.Status != process.Completed {
		t.Errorf("after the rest, the instance is %s: %s", at.Status, at.Reason)
	}
}

func TestMissingAmountDoesNotEraseAColumn(t *testing.T) {
	at := react(t, `{set: {paid: state.paid + data.amount}}`, "null").At
	if at.Status != process.Stuck || !strings.Contains(at.Reason, "data.amount is null; give it a default with coalesce(data.amount, …)") || string(at.Columns["paid"]) != "10.10" {
		t.Errorf("%s: %s; paid is %s", at.Status, at.Reason, at.Columns["paid"])
	}
}

func TestNullOperandInData(t *testing.T) {
	history := react(t, `{emit: {g.h: {due: state.total + state.fee}}}`, "1").History
	if last := history[len(history)-1]; string(last.Data) != `{"due":null}` {
		t.Errorf("%s %s", last.Type, last.Data)
	}
}

func TestNullOperandInAKey(t *testing.T) {
	p := parsed(t, `{process: p, start: begun, key: "'order-' + data.id", states: {open: {after: {1d: {to: completed}}}}}`)
	key, err := p.Key(&process.Input{Type: "begun", Data: json.RawMessage(`{"id": null}`)})
	if !strings.Contains(fmt.Sprint(err), "key: data.id is null; give it a default with coalesce") {
		t.Errorf("%q, %v", key, err)
	}
}
