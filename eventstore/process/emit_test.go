package process_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

const noting = `process: p
start: begun
key: data.id
columns: {n: bigint, target: text}
steps:
  - note:
      emit: {noted: {id: state.n}, counted: {id: state.n + 1}, to: "'order-' + key"}
      until: {noted: }
      unless: {counted: "'of another instance'"}
      undo: {emit: {withdrawn: , to: "'order-' + key"}}
  - wait: {emit: {waiting: }, until: {paid: }, undo: none}
completed: {emit: {closed: , to: state.target}}
`

func parsed(t testing.TB, text string) *process.Process {
	t.Helper()
	all, err := processfile.Parse("p.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return all[0]
}

// runTest runs the first test of a file, whose definition is p.yaml.
func runTest(t *testing.T, definition, file string) (*process.Trial, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "p.yaml"), []byte(definition), 0o600); err != nil {
		t.Fatal(err)
	}
	tests, err := processfile.ParseTests(filepath.Join(dir, "t.yaml"), []byte(file))
	if err != nil {
		return nil, err
	}
	return tests[0].Run()
}

// testOf returns a file with one test of p.yaml. The first line of the test is line 4.
func testOf(lines ...string) string {
	return "file: p.yaml\ntests:\n  t:\n  - " + strings.Join(lines, "\n  - ")
}

func TestEmitToInTests(t *testing.T) {
	const begun = "begun: {id: 7, n: 7, target: ledger}"
	for _, c := range []struct{ file, want string }{
		{testOf(begun, "expect: {state: wait, emitted: [waiting], emitted_to: {order-7: [noted, counted]}}",
			"paid: {id: 7}", "expect: {status: completed, emitted: [], emitted_to: {ledger: [closed]}}"), "<nil>"},
		{testOf(begun, "expect: {}", "after: 1h", "expect: {status: undone, emitted_to: {order-7: [withdrawn]}}"), "<nil>"},
		{testOf(begun, "expect: {emitted_to: {}}"), "t.yaml:5: emitted to order-7: [noted, counted], want []"},
		{testOf(begun, "expect: {emitted_to: {order-8: [noted]}}"), "emitted to order-8: [], want [noted]"},
	} {
		if _, err := runTest(t, noting, c.file); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s\ngot %v, want %s", c.file, err, c.want)
		}
	}
}

func TestBadTargets(t *testing.T) {
	for target, want := range map[string]string{
		"null": "must be a text of 1 to 512 bytes", `"a\nb"`: "must be a text", strings.Repeat("a", 513): "must be a text",
		"p-8": "completed.emit.to: the streams p-* belong to the process p",
	} {
		trial, err := runTest(t, noting, testOf("begun: {id: 7, n: 7, target: "+target+"}", "expect: {}", "paid: {id: 7}", "expect: {status: stuck, emitted_to: {}}"))
		if err != nil {
			t.Fatalf("%s: %v", target, err)
		}
		if !strings.Contains(trial.At.Reason, want) {
			t.Errorf("%s: %s", target, trial.At.Reason)
		}
	}
	for ending, want := range map[string]string{
		`closed: , to: "'p-' + key + '-x'"`: "p.yaml:12: completed.emit.to: the streams p-* belong to the process p",
		`closed: , to: ledger`:              `put quotes around text: "'ledger'"`,
		`closed: , to: {a: key}`:            "p.yaml:12: completed.emit.to is empty, or not a text",
		`to: key`:                           "p.yaml:12: completed.emit has no event",
	} {
		if _, err := processfile.Parse("p.yaml", []byte(strings.Replace(noting, "closed: , to: state.target", ending, 1))); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", ending, err, want)
		}
	}
}

func TestEmitToInRecordings(t *testing.T) {
	p, r, at := parsed(t, noting), &process.Recording{Key: "7"}, &process.Instance{}
	decide := func(in process.Input) *process.Decision {
		made := p.Decide(r.Key, at, in)
		for _, e := range made.Events {
			r.Events = append(r.Events, eventstore.Recorded{Event: e, Version: int64(len(r.Events) + 1)})
		}
		r.Inputs, at = append(r.Inputs, in), made.After
		return made
	}
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	noted := decide(process.Input{ID: "1", Type: "begun", Time: now, Data: json.RawMessage(`{"id": 7, "n": 7}`)}).Appends[0].Events[0]
	decide(process.Input{ID: noted.ID.String(), Type: noted.Type, Time: now, Data: noted.Data})
	if got, want := process.Summary(r.Events[0].Event), `entered note, set {"n":7}, emitted noted to order-7, emitted counted to order-7`; got != want {
		t.Errorf("summary: %s", got)
	}
	for _, c := range []struct{ with, want string }{
		{"'order-'", "[]"},
		{"'cart-'", "[{1 begun [emitted noted to order-7 emitted counted to order-7] [emitted noted to cart-7 emitted counted to cart-7]}]"},
	} {
		got, err := parsed(t, strings.Replace(noting, "'order-'", c.with, 1)).Retrial(r)
		if err != nil || got.Compared != 2 || fmt.Sprint(got.Differences) != c.want {
			t.Errorf("%s: %v, %v", c.with, got, err)
		}
	}
	file, err := p.AsTest(r)
	if err != nil || strings.Contains(file, "- noted") || !strings.Contains(file, `"emitted_to":{"order-7":["noted","counted"]}`) {
		t.Fatalf("%v\n%s", err, file)
	}
	if _, err := runTest(t, noting, file); err != nil {
		t.Errorf("%v\n%s", err, file)
	}
}

func TestEmitToInGraph(t *testing.T) {
	const want = `stateDiagram-v2
    [*] --> open: begun / opened to 'order-' + key
    open --> [*]: done / closed to 'ledger'
    open --> open: after 1d / reminded to key
`
	p := parsed(t, `{process: p, start: begun, key: data.id, completed: {emit: {closed: , to: "'ledger'"}}, states: {open: {
  do: {emit: {opened: , to: "'order-' + key"}, undo: none}, on: {done: {to: completed}}, after: {1d: {emit: {reminded: , to: key}}}}}}`)
	if got := p.Diagram().Mermaid(); got != want {
		t.Errorf("got\n%s", got)
	}
}
