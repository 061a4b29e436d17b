package process_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/views"
)

// TestEveryMistakeIsReported reads a definition with many mistakes. Each is reported once, with its line and the fix.
func TestEveryMistakeIsReported(t *testing.T) {
	const text = `process: Order-Fulfilment
start: process.started
columns: {total: nummeric, status: text, paid: numeric}
timeout: 5d
states:
  waiting:
    on:
      payment.received:
        - {set: {paidd: data.amount}, to: wating}
        - {emit: {payment.questioned: {missing: state.totl - data.amount}}}
      order.withdrawn: {http: {service: x}}
    after: {soon: {to: undo, reason: not paid}}
  lost:
    do: {emit: {a.b: {id: data.id}}, retry: {attempts: 0}}
    on: {}
`
	want := []string{
		`orders.yaml:1: process: "Order-Fulfilment" is no name: lower-case letters, digits and _, a letter first, at most 63 bytes`,
		`orders.yaml:1: the process has no "key": an expression that tells the instances apart, for example data.order_id`,
		`orders.yaml:2: start: types that begin with process. are those of processes themselves`,
		`orders.yaml:3: columns.total: there is no type "nummeric" here (did you mean "numeric"?); there are `,
		`orders.yaml:3: columns: every process has a column "status" already`,
		`orders.yaml:4: a process has no "timeout"; it has process, start, key, columns, on, states, steps, completed, undone`,
		`orders.yaml:9: states.waiting.on.payment.received.set: columns has no "paidd" (did you mean "paid"?)`,
		`orders.yaml:9: to: there is no state "wating" (did you mean "waiting"?); there are waiting, lost, completed, undo`,
		`orders.yaml:10: states.waiting.on.payment.received.emit.payment.questioned.missing: state has no "totl" (did you mean "total"?)`,
		`orders.yaml:10: states.waiting.on.payment.received: this is never reached, because the entry before it has no "when"`,
		`orders.yaml:11: states.waiting.on.order.withdrawn: a call belongs to a state: go to a state with "do", which also has its undo`,
		`orders.yaml:12: states.waiting.after: "soon" is not a duration; write 500ms, 30s, 12h or 7d`,
		`orders.yaml:12: states.waiting.after.soon.reason: "not paid" is no expression; put quotes around text: "'not paid'"`,
		`orders.yaml:13: no transition leads to "lost"; remove it, or name it in a "to"`,
		`orders.yaml:14: states.lost.do has no "undo"; write undo: none if there is nothing to undo`,
		`orders.yaml:14: states.lost.do has "retry", which only calls can have: an event has no answer`,
		`orders.yaml:14: states.lost.do.emit.a.b.id: CEL, column 1: undeclared reference to 'data'; only key, state can be used here`,
		`orders.yaml:14: states.lost.do.retry.attempts must be a number from 1 to 1000`,
	}
	_, err := processfile.Parse("orders.yaml", []byte(text))
	problems, ok := errors.AsType[views.Problems](err)
	if !ok {
		t.Fatalf("got %v", err)
	}
	for _, p := range problems {
		found := false
		for i, w := range want {
			if found = strings.HasPrefix(p.Error(), w); found {
				want = append(want[:i:i], want[i+1:]...)
				break
			}
		}
		if !found {
			t.Errorf("not expected: %v", p)
		}
	}
	for _, w := range want {
		t.Errorf("missing: %s", w)
	}
}

// TestMistakesOfSteps reads single mistakes, each in a definition that is valid otherwise.
func TestMistakesOfSteps(t *testing.T) {
	const valid = "process: p\nstart: a.b\nkey: data.id\ncolumns: {n: bigint}\nsteps:\n- one: {emit: {c.d: }, undo: none}\n"
	if _, err := processfile.Parse("p.yaml", []byte(valid)); err != nil {
		t.Fatal(err)
	}
	for step, want := range map[string]string{
		`{emit: {c.d: }}`: `p.yaml:6: steps.one has no "undo"`,
		`{undo: none}`:    `steps.one needs exactly one of emit, http and sql, and has 0 of them`,
		`{emit: {c.d: }, undo: none, unless: {e.f: data.why}}`:                                            `steps.one has "unless" but no "until"`,
		`{emit: {c.d: }, undo: none, within: 2h}`:                                                         `steps.one has "within" but no "until"`,
		`{sql: {function: "drop table x"}, undo: none}`:                                                   `"drop table x" is no function with its schema, such as shop.reserve`,
		`{http: {service: a, post: "'/x'", get: "'/y'"}, undo: none}`:                                     `steps.one.http has a second method, get`,
		`{http: {service: a}, undo: none}`:                                                                `steps.one.http needs a service and a method with the path`,
		`{emit: {c.d: {x: [1]}}, undo: none}`:                                                             `a list is written as one expression`,
		`{sql: {function: a.b}, undo: none, retry: {first: 1h, max: 1s}}`:                                 `the first pause is longer than the longest one`,
		`{emit: {c.d: }, undo: none, until: {e.f: {keep: {n: answer.id}}}}`:                               `undeclared reference to 'answer'; only data, event, key, state can be used here`,
		`{emit: {c.d: }, undo: none, until: {e.f: }, unless: {e.f: "'x'"}}`:                               `e.f cannot both complete and refuse it`,
		`{emit: {c.d: ` + strings.Repeat("{a: ", 20) + "key" + strings.Repeat("}", 20) + `}, undo: none}`: `is nested more than 16 deep`,
	} {
		_, err := processfile.Parse("p.yaml", []byte(strings.Replace(valid, "{emit: {c.d: }, undo: none}", step, 1)))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", step, err, want)
		}
	}
}

// TestNumbers checks that it does not matter whether an amount is whole, and that no digit is lost.
func TestNumbers(t *testing.T) {
	const text = `
process: p
start: a.b
key: data.id
columns: {order_id: bigint, total: "numeric(20,2)"}
states:
  one:
    on:
      c.d: {emit: {e.f: {exact: state.total, given: data.n, id: state.order_id, less: state.total - data.n, more: data.n * 2 + 1, same: data.n == 10, none: data.x.y}}, to: completed}
`
	all, err := processfile.Parse("p.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ total, n, want string }{
		{"19.99", "10", `{"exact":19.99,"given":10,"id":9007199254740993,"less":9.99,"more":21,"same":true,"none":null}`},
		{"20", "10.00", `{"exact":20.00,"given":10.00,"id":9007199254740993,"less":10,"more":21,"same":true,"none":null}`},
		{"123456789012345678.90", "0.5", `{"exact":123456789012345678.90,"given":0.5,"id":9007199254740993,"less":123456789012345678.4,"more":2,"same":false,"none":null}`},
	} {
		trial := process.NewTrial(all[0], time.Unix(0, 0))
		err := errors.Join(trial.Event("a.b", json.RawMessage(`{"id": 1, "order_id": 9007199254740993, "total": `+c.total+`}`)),
			trial.Event("c.d", json.RawMessage(`{"id": 1, "n": `+c.n+`}`)))
		last := trial.History[len(trial.History)-1]
		if err != nil || string(last.Data) != c.want {
			t.Errorf("%v: %v, %s %s\nwant %s", c, err, last.Type, last.Data, c.want)
		}
	}
}

// TestStuck checks that an instance is stuck, and otherwise as before, if a decision cannot be evaluated.
func TestStuck(t *testing.T) {
	p := example(t, "order_fulfilment")
	trial := process.NewTrial(p, time.Unix(0, 0))
	if err := trial.Event(p.Start, json.RawMessage(`{"order_id": 42, "total": 5}`)); err != nil {
		t.Fatal(err)
	}
	before := trial.At
	if err := trial.Event("payment.received", json.RawMessage(`{"order_id": 42, "amount": "five"}`)); err != nil {
		t.Fatal(err)
	}
	if at := trial.At; at.Status != process.Stuck || at.State != before.State || len(at.Timers) != 3 || !strings.Contains(at.Reason, "payment.received.when: no such overload") {
		t.Errorf("got %+v", at)
	}
	if err := trial.Event("payment.received", json.RawMessage(`{"order_id": 42, "amount": 5}`)); err != nil || trial.At.Status != process.Stuck {
		t.Errorf("a valid event drops the failed one: %v, %+v", err, trial.At)
	}
	if err := trial.Ask(process.Asked{Action: process.ActionSkip, Step: before.State, Why: "test"}); err != nil || trial.At.State != "waiting_for_inventory" || trial.At.Reason != "" {
		t.Errorf("the valid event does not count after skip: %v, %+v", err, trial.At)
	}
	trial = process.NewTrial(p, time.Unix(0, 0))
	if err := trial.Event(p.Start, json.RawMessage(`{"order_id": 42, "total": "much"}`)); err != nil || trial.At.Status != process.Stuck || !strings.Contains(trial.At.Reason, "column total") {
		t.Errorf("an instance with a wrong total: %v, %+v", err, trial.At)
	}
}

func TestGraph(t *testing.T) {
	const text = `
process: p
start: a.b
key: data.id
states:
  note:
    on:
      c.d: [{when: "data.a > 1 && data.b != ';'", to: two}, {stuck: "'why'"}]
  two: {after: {1h: {to: completed}}}
`
	all, err := processfile.Parse("p.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	want := `stateDiagram-v2
    state "note" as note_
    [*] --> note_: a.b
    note_ --> two: c.d [data.a #62; 1 #38;#38; data.b != '#59;']
    note_ --> note_: c.d / stuck
    two --> [*]: after 1h
`
	if err := all[0].Graph(&out); err != nil || out.String() != want {
		t.Errorf("%v\n%s\nwant\n%s", err, out.String(), want)
	}
}

func TestAliases(t *testing.T) {
	const valid = "process: p\nstart: a.b\nkey: data.id\nsteps:\n- one: &step {emit: {c.d: }, undo: none}\n- two: "
	if p := parsed(t, valid+"*step"); len(p.States) != 2 || p.States[1].Do.Emit[0].Type != "c.d" {
		t.Errorf("the alias is not followed: %+v", p.States)
	}
	for _, step := range []string{"&self {undo: *self}", manyAliases()} {
		if _, err := processfile.Parse("p.yaml", []byte(valid+step)); err == nil || !strings.HasPrefix(err.Error(), "p.yaml:6: YAML: the alias *") {
			t.Errorf("%s: %v", step, err)
		}
	}
}

func TestMistakesOfTests(t *testing.T) {
	const keeping = "{process: p, start: a.b, key: data.id, columns: {n: bigint}, steps: [{one: {sql: {function: a.b}, keep: {n: answer.n + 1}, undo: none}}]}"
	for line, want := range map[string]string{
		"answered: {}": "t.yaml:4: t: answered names no step",
		"a.b: {id: 1}": "t.yaml:3: after the last line: steps.one.keep.n: no such key",
		strings.Repeat("after: 30000d\n  - ", 100) + "a.b: {id: 1}": "the clock of a test ends in the year 9000",
	} {
		if _, err := runTest(t, keeping, testOf(line)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
