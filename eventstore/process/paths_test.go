package process_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

// choice is something that can happen to an instance at some point.
type choice struct {
	name string
	do   func(*process.Trial) error
}

// samples are the events that the services of the examples can send. Each comes at most once on a path.
var samples = map[string][]string{
	"payment.received": {`{"order_id": 42, "amount": 100}`, `{"order_id": 42, "amount": 7.5}`},
	"order.withdrawn":  {`{"order_id": 42}`},
	"stock.reserved":   {`{"order_id": 42}`}, "stock.refused": {`{"order_id": 42, "reason": "sold out"}`},
	"shipment.created": {`{"order_id": 42, "shipment_id": "s7"}`}, "shipment.refused": {`{"order_id": 42, "reason": "too heavy"}`},
	"shipment.delivered": {`{"order_id": 42}`},
}

// choices returns everything that can happen next. Events also come early, when only a later state awaits them.
func choices(t *process.Trial, had []string) (all []choice) {
	for _, step := range t.Calls() {
		all = append(all,
			choice{step + " answered", func(t *process.Trial) error { return t.Answer(step, json.RawMessage(`{"id": "x"}`)) }},
			choice{step + " refused", func(t *process.Trial) error { return t.Refuse(step, "no", false) }},
			choice{step + " not answered", func(t *process.Trial) error { return t.Refuse(step, "silence", true) }})
	}
	for _, typ := range t.Process.Types() {
		for _, data := range samples[typ] {
			if name := typ + " " + data; !slices.Contains(had, name) {
				all = append(all, choice{name, func(t *process.Trial) error { return t.Event(typ, json.RawMessage(data)) }})
			}
		}
	}
	if due := t.At.Due(); due != nil {
		all = append(all, choice{"timer", func(t *process.Trial) error { return t.Wait(due.Sub(t.Now)) }})
	}
	return all
}

// TestEveryPath tries everything that services and time can do to the examples, in every order. Each instance must end
// or be stuck for a reason, with no step run twice and every step undone that may have had an effect.
func TestEveryPath(t *testing.T) {
	for _, name := range []string{"place_order", "order_fulfilment"} {
		t.Run(name, func(t *testing.T) {
			p := example(t, name)
			paths, ends := 0, map[string]int{}
			seen := map[string]bool{}
			var follow func(path []choice, had []string)
			follow = func(path []choice, had []string) {
				trial := process.NewTrial(p, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
				if err := trial.Event(p.Start, json.RawMessage(`{"order_id": 42, "total": 100.00}`)); err != nil {
					t.Fatal(err)
				}
				for _, c := range path {
					if err := c.do(trial); err != nil {
						t.Fatalf("%s: %v", strings.Join(had, ", "), err)
					}
				}
				checkHistory(t, trial, had)
				if situation := situationOf(trial, had); seen[situation] {
					return // another order of the same events has led here
				} else if seen[situation] = true; trial.At.Ended() {
					paths++
					ends[trial.At.State]++
					return
				}
				next := choices(trial, had)
				if len(next) == 0 {
					paths++
					ends[string(trial.At.Status)]++
					if trial.At.Status != process.Stuck || trial.At.Reason == "" {
						t.Fatalf("%s: the instance waits for nothing, in %s", strings.Join(had, ", "), trial.At.State)
					}
				}
				for _, c := range next {
					follow(append(slices.Clip(path), c), append(slices.Clip(had), c.name))
				}
			}
			follow(nil, nil)
			t.Logf("%d situations, %d ends: %v", len(seen), paths, ends)
			if ends[p.Endings[process.Completed].Name] == 0 || ends[p.Endings[process.Undone].Name] == 0 {
				t.Errorf("not every end is reached: %v", ends)
			}
		})
	}
}

// situationOf returns what determines everything that can follow, and what checkHistory checks.
func situationOf(t *process.Trial, had []string) string {
	at := t.At.Clone()
	at.Version, at.Handled, at.Since, at.Kept, at.Calls = 0, nil, time.Time{}, nil, nil
	timers := []string{}
	for name := range at.Timers {
		timers = append(timers, name[:strings.Index(name, "/")])
	}
	slices.Sort(timers)
	at.Timers = nil
	left := slices.DeleteFunc(slices.Clone(had), func(name string) bool { return !strings.Contains(name, "{") })
	slices.Sort(left)
	text, err := json.Marshal([]any{at, timers, left, t.Calls(), t.Called(0), t.Undone(), t.Emitted(0)})
	if err != nil {
		panic(err)
	}
	return string(text)
}

// checkHistory checks what must hold at every point.
func checkHistory(t *testing.T, trial *process.Trial, had []string) {
	checkFold(t, trial)
	t.Helper()
	fail := func(format string, args ...any) {
		t.Helper()
		for _, h := range trial.History {
			t.Log(h.Type, string(h.Data))
		}
		t.Fatalf("%s: %s", strings.Join(had, ", "), fmt.Sprintf(format, args...))
	}
	again := &process.Instance{}
	for _, h := range trial.History {
		if err := again.Apply(h.Event); err != nil {
			fail("%v", err)
		}
	}
	if is, folded := asJSON(t, trial.At), asJSON(t, again); is != folded {
		fail("the instance is\n%s\nand its events make\n%s", is, folded)
	}
	var begun, outcome []string
	refusals := map[string]bool{}
	steps := map[string]string{}
	undoing := map[string]int{}
	for _, h := range trial.History {
		var r process.Record
		var result process.Result
		if strings.HasPrefix(h.Type, process.ReservedPrefix) {
			if err := json.Unmarshal(h.Data, &r); err != nil {
				fail("%v", err)
			}
		}
		if h.Type == process.TypeRefused {
			if err := json.Unmarshal(h.Data, &result); err != nil {
				fail("%v", err)
			}
		}
		if r.Call != nil && r.Call.Undo {
			undoing[r.Call.Step]++
		} else if r.Call != nil {
			begun = append(begun, r.Call.Step)
			steps[h.ID.String()] = r.Call.Step
		}
		if step := steps[result.Call]; step != "" && !result.Unknown {
			refusals[step] = true
		}
	}
	if sorted := slices.Sorted(slices.Values(begun)); len(slices.Compact(sorted)) != len(begun) {
		fail("a step ran twice: %v", begun)
	}
	for step, n := range undoing {
		if n > 1 || refusals[step] {
			fail("%s is undone %d times, refused %t", step, n, refusals[step])
		}
	}
	if trial.At.Status != process.Undone {
		return
	}
	for _, step := range slices.Backward(begun) {
		if s := trial.Process.State(step); s.Do.Undo != nil && !refusals[step] {
			outcome = append(outcome, step)
		}
	}
	calls := slices.DeleteFunc(trial.Undone(), func(step string) bool { return trial.Process.State(step).Do.Emit != nil })
	if !slices.Equal(calls, outcome) {
		fail("undone are %v, want %v", calls, outcome)
	}
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// example returns a process of testdata.
func example(t testing.TB, name string) *process.Process {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	all, err := processfile.Parse(name+".yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	return all[0]
}

// TestFiles runs the tests of the examples that are written in YAML.
func TestFiles(t *testing.T) {
	for _, name := range []string{"place_order", "order_fulfilment"} {
		file := "testdata/" + name + ".test.yaml"
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		tests, err := processfile.ParseTests(file, text)
		if err != nil {
			t.Fatal(err)
		}
		for _, test := range tests {
			if _, err := test.Run(); err != nil {
				t.Errorf("%s: %v", test.Name, err)
			}
		}
	}
}

// TestRepeatedInput checks that an input that was handled changes nothing, and that a decision is the same each time.
func TestRepeatedInput(t *testing.T) {
	p := example(t, "order_fulfilment")
	in := process.Input{ID: "1", Type: p.Start, Time: time.Unix(0, 0).UTC(), Data: json.RawMessage(`{"order_id": 42, "total": 5}`)}
	first := p.Decide("42", &process.Instance{}, in)
	if again := p.Decide("42", &process.Instance{}, in); asJSON(t, first) != asJSON(t, again) || len(first.Events) == 0 {
		t.Errorf("%s\nthen\n%s", asJSON(t, first), asJSON(t, again))
	}
	if other := p.Decide("43", &process.Instance{}, in); other.Events[0].ID == first.Events[0].ID {
		t.Error("events of two instances have the same ID")
	}
	if made := p.Decide("42", first.After, in); len(made.Events) != 0 || made.After.Version != first.After.Version {
		t.Errorf("an input that was handled causes %+v", made)
	}
	ignored := process.Input{ID: "2", Type: "order.confirmed", Data: in.Data}
	made := p.Decide("42", first.After, ignored)
	if len(made.Events) != 1 || made.Events[0].Type != process.TypeHeard || len(p.Decide("42", made.After, ignored).Events) != 0 {
		t.Errorf("an ignored event causes %+v", made.Events)
	}
}
