package process_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

// changedFulfilment returns the example with one text replaced.
func changedFulfilment(t *testing.T, old, with string) *process.Process {
	t.Helper()
	const file = "../../examples/shop/processes/order_fulfilment.yaml"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	all, err := processfile.Parse(file, bytes.Replace(text, []byte(old), []byte(with), 1))
	if err != nil {
		t.Fatal(err)
	}
	return all[0]
}

// latePayment records an instance that keeps an event, is reminded twice, and is then paid.
func latePayment(p *process.Process) *process.Recording {
	r, at := &process.Recording{Key: "42"}, &process.Instance{}
	for i, in := range []struct {
		day       int
		typ, data string
	}{
		{0, "order.confirmed", `{"order_id": 42, "total": 10}`},
		{1, "stock.refused", `{"order_id": 42, "reason": "sold: \"out\"\n"}`},
		{2, process.TypeFired, `{"timer": "2d/1"}`},
		{5, process.TypeFired, `{"timer": "5d/1"}`},
		{6, "payment.received", `{"order_id": 42, "amount": 10}`},
	} {
		r.Inputs = append(r.Inputs, process.Input{ID: fmt.Sprint(i), Type: in.typ, Data: json.RawMessage(in.data), Time: time.Date(2026, 3, 1+in.day, 0, 0, 0, 0, time.UTC)})
		made := p.Decide(r.Key, at, r.Inputs[i])
		for _, e := range made.Events {
			r.Events = append(r.Events, eventstore.Recorded{Event: e, Version: int64(len(r.Events) + 1)})
		}
		at = made.After
	}
	return r
}

func TestRetrial(t *testing.T) {
	r := latePayment(changedFulfilment(t, "", ""))
	for _, c := range []struct{ old, with, want string }{
		{"", "", "[]"},
		{"14d", "15d", "[]"}, // the instance never got there
		{"7d:", "9d:", "[{1 order.confirmed [timer 7d] [timer 9d]}]"},
		{`"true"`, `"false"`, `[{5 process.fired [emitted payment.reminded {"order_id":42,"urgent":true}] [emitted payment.reminded {"order_id":42,"urgent":false}]}]`},
	} {
		got, err := changedFulfilment(t, c.old, c.with).Retrial(r)
		if err != nil || got.Compared != 5 || fmt.Sprint(got.Differences) != c.want {
			t.Errorf("%s as %s: %v, %v; want %s", c.old, c.with, got, err, c.want)
		}
	}
	r.Inputs = r.Inputs[1:]
	if got, err := changedFulfilment(t, "", "").Retrial(r); err != nil || got.Compared != 4 || got.Skipped != 1 || got.Differences != nil {
		t.Errorf("without the first input: %v, %v", got, err)
	}
}

func TestAsTest(t *testing.T) {
	p := changedFulfilment(t, "", "")
	r := latePayment(p)
	text, err := p.AsTest(r)
	if err != nil || !strings.Contains(text, `after: "72h0m0s"`) || !strings.Contains(text, `"status":"undone"`) {
		t.Fatalf("%v\n%s", err, text)
	}
	tests, err := processfile.ParseTests("recorded.yaml", []byte(text))
	if err == nil {
		_, err = tests[0].Run()
	}
	if err != nil {
		t.Errorf("%v\n%s", err, text)
	}
	r.Inputs = r.Inputs[1:]
	if _, err := p.AsTest(r); err == nil || !strings.Contains(err.Error(), "no longer stored") {
		t.Errorf("without the first input: %v", err)
	}
}
