package process_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
)

// varied has columns of several types, a lock, and ways to become stuck. It can stay in its states for long.
const varied = `process: p
start: begun
key: data.id
columns: {n: bigint, total: "numeric(12,2)", note: text, done: boolean, doc: jsonb, fence: bigint}
lock: "'order-' + key"
on:
  changed: {set: {n: data.n, total: data.total, note: data.note, done: data.done, doc: data.doc}}
states:
  open:
    do: {emit: {opened: , to: "'order-' + key"}, undo: {emit: {closed: }}}
    on: {next: [{when: data.n > 1, to: calling}, {stuck: "'too small'"}]}
    after: {1h: {set: {n: state.n + 1}}, 2h: {to: open}}
  calling:
    do: {http: {service: s, post: "'/'"}, keep: {note: answer.note}, undo: {http: {service: s, delete: "'/' + state.note"}}}
    on: {next: {to: open}, paid: [{when: data.done, to: completed}, {to: undo, reason: data.note}]}
    after: {1d: {stuck: "'silent'"}}
`

// TestFoldEqualsInstance lets random things happen to instances. After every event, the row of the fold must show the
// instance. After every decision, the events must result in the decider's instance.
func TestFoldEqualsInstance(t *testing.T) {
	reached := map[process.Status]bool{}
	for _, p := range []*process.Process{example(t, "place_order"), example(t, "order_fulfilment"), parsed(t, varied), parsed(t, booking), parsed(t, conditional)} {
		for seed := range uint64(100) {
			random := rand.New(rand.NewPCG(seed, 0))
			trial, at := process.NewTrial(p, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)), &process.Instance{}
			var row map[string]string
			for step := 0; step < 40 && !at.Ended(); step++ {
				err := happen(trial, random)
				for _, h := range trial.History[at.Version:] {
					if err == nil {
						row, err = p.NextRow(row, h.Type, h.Data)
					}
					if err == nil {
						err = at.Apply(h.Event)
					}
					if want := rowOf(t, p, at); err == nil && !maps.Equal(row, want) {
						err = fmt.Errorf("after version %d, the row is\n%v\nand the instance\n%v", at.Version, row, want)
					}
					reached[at.Status] = true
				}
				if got, want := asJSON(t, at), asJSON(t, trial.At); err == nil && got != want {
					err = fmt.Errorf("the events result in\n%s\nand the decider has\n%s", got, want)
				}
				if err != nil {
					t.Fatalf("%s, seed %d, step %d: %v", p.Name, seed, step, err)
				}
			}
		}
	}
	if len(reached) != 6 {
		t.Errorf("not every status is reached: %v", reached)
	}
}

func pick[T any](random *rand.Rand, of ...T) T { return of[random.IntN(len(of))] }

// happen causes one random input: an event, the result of a call, a timer or an operator's request.
func happen(t *process.Trial, random *rand.Rand) error {
	data := json.RawMessage(fmt.Sprintf(`{"id": 42, "order_id": 42, "n": %s, "total": %s, "amount": %s, "note": %s, "done": %s, "doc": %s}`,
		pick(random, "1", "2", "3", "null"), pick(random, "5", "7.125", "5", "null", `"much"`), pick(random, "1", "100", `"five"`),
		pick(random, `"a"`, `""`, `"<\"é\">"`, "null"), pick(random, "true", "false", "null"), pick(random, `{"a":[1]}`, `"x"`, "null")))
	calls, due := t.Calls(), t.At.Due()
	switch kind := random.IntN(10); {
	case t.At.Status == "":
		return t.Event(t.Process.Start, data)
	case kind < 3 && calls != nil:
		return t.Answer(pick(random, calls...), data)
	case kind == 3 && calls != nil:
		return t.Refuse(pick(random, calls...), "no", pick(random, true, false))
	case kind == 4 && due != nil:
		return t.Wait(due.Sub(t.Now))
	case kind == 5:
		a := process.Asked{Action: pick(random, process.ActionResume, process.ActionResume, process.ActionResume, process.ActionSkip, process.ActionUndo, process.ActionCancel), Why: "test"}
		if a.Action == process.ActionSkip {
			a.Step = pick(random, t.Process.AllStates()...).Name
		}
		return t.Append(process.TypeAsked, a) // also if it does not fit the instance
	}
	return t.Event(pick(random, t.Process.Types()...), data)
}

// rowOf returns the row that shows an instance.
func rowOf(t *testing.T, p *process.Process, at *process.Instance) map[string]string {
	t.Helper()
	row := map[string]string{"state": at.State, "status": string(at.Status), "since": at.Since.Format(time.RFC3339Nano)}
	if at.Reason != "" {
		row["reason"] = at.Reason
	}
	if due := at.Deadline(); due != nil {
		row["due"] = due.Format(time.RFC3339Nano)
	}
	for name, value := range at.Columns {
		text := string(value)
		switch {
		case text == "null":
			continue
		case name == "done":
			text = text[:1]
		case name != "doc" && strings.HasPrefix(text, `"`):
			if err := json.Unmarshal(value, &text); err != nil {
				t.Fatalf("%s of %s: %v", name, p.Name, err)
			}
		}
		row[name] = text
	}
	return row
}
