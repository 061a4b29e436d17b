package process_test

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
)

// play runs a definition without answering any call by itself. Each line is "TYPE [DATA]", "answer STEP [DATA]",
// "refuse STEP", "lose STEP", "delay STEP", "pass DURATION", "resume", "undo" or "skip STEP".
func play(t *testing.T, p *process.Process, lines ...string) *process.Trial {
	t.Helper()
	trial := process.NewTrial(p, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	playOn(t, trial, lines...)
	return trial
}

func playOn(t *testing.T, trial *process.Trial, lines ...string) {
	t.Helper()
	for _, line := range lines {
		playLine(t, trial, line)
		checkStored(t, trial)
	}
}

func playLine(t *testing.T, trial *process.Trial, line string) {
	t.Helper()
	var err error
	switch word, rest, _ := strings.Cut(line, " "); word {
	case "answer":
		step, data, found := strings.Cut(rest, " ")
		if !found {
			data = "{}"
		}
		err = trial.Answer(step, json.RawMessage(data))
	case "refuse", "lose":
		err = trial.Refuse(rest, "no", word == "lose")
	case "delay":
		err = trial.Delay(rest)
	case "pass":
		d, invalid := time.ParseDuration(rest)
		err = errors.Join(invalid, trial.Wait(d))
	case process.ActionResume, process.ActionUndo, process.ActionSkip:
		err = trial.Ask(process.Asked{Action: word, Step: rest, Why: "test"})
	default:
		err = trial.Event(word, json.RawMessage(strings.TrimSuffix(`{"id": 1, `+rest, ", ")+"}"))
	}
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, story(trial))
	}
}

// checkStored checks that the events, and a snapshot, result in the decider's instance.
func checkStored(t *testing.T, trial *process.Trial) {
	t.Helper()
	folded := &process.Instance{}
	for _, h := range trial.History {
		if err := folded.Apply(h.Event); err != nil {
			t.Fatal(err)
		}
	}
	want := asJSON(t, trial.At)
	read, err := process.ParseSnapshot(json.RawMessage(want))
	if err != nil || asJSON(t, folded) != want || asJSON(t, read) != want {
		t.Fatalf("%v: the instance is\n%s\nand its events make\n%s", err, want, asJSON(t, folded))
	}
	checkFold(t, trial)
}

// story returns the history as show prints it.
func story(trial *process.Trial) string {
	var lines []string
	for _, h := range trial.History {
		lines = append(lines, h.Type+": "+process.Summary(h.Event))
	}
	return strings.Join(lines, "\n")
}

// position returns the state, the status and the open calls, as in "ship running [ship]".
func position(trial *process.Trial) string {
	return trial.At.State + " " + string(trial.At.Status) + " [" + strings.Join(trial.Calls(), " ") + "]"
}

// scenario has lines for play, separated by semicolons, and the position and a part of the story after them.
type scenario struct{ name, lines, position, story string }

func playAll(t *testing.T, p *process.Process, all []scenario) {
	t.Helper()
	for _, c := range all {
		t.Run(c.name, func(t *testing.T) {
			trial := play(t, p, strings.Split(c.lines, "; ")...)
			if got := position(trial); c.position != "" && got != c.position || !strings.Contains(story(trial), c.story) {
				t.Errorf("got %s, want %s and %q in\n%s", got, c.position, c.story, story(trial))
			}
		})
	}
}

const approving = `process: p
start: begun
key: data.id
columns: {n: bigint, invoice: text, note: text}
on: {withdrawn: {to: undo, reason: "'withdrawn'"}}
steps:
  - reserve: {sql: {function: a.reserve}, until: {reserved: }, undo: {emit: {released: }}}
  - invoice:
      sql: {function: a.invoice}
      keep: {invoice: answer.id}
      until: {approved: {keep: {note: state.invoice}}}
      undo: {emit: {voided: }}
`

func TestStepNeedsAnswerAndEvent(t *testing.T) {
	const second = "begun; answer reserve; reserved; "
	playAll(t, parsed(t, approving), []scenario{
		{"the answer alone", second + "answer invoice", "invoice running []", ""},
		{"the event alone", second + "approved", "invoice running [invoice]", "kept approved until the call has ended"},
		{"answer, then event", second + `answer invoice {"id": "i7"}; approved`, "completed completed []", `"note":"i7"`},
		{"event, then answer", second + `approved; answer invoice {"id": "i7"}`, "completed completed []", `"note":"i7"`},
		{"an early event", "begun; approved; answer reserve; reserved", "invoice running [invoice]", ""},
		{"an early event, then the answer", "begun; approved; reserved; answer reserve; answer invoice", "completed completed []", ""},
		{"a late refusal", "begun; reserved; refuse reserve", "undone undone []", "undoing from reserve"},
		{"a late refusal of the last step", second + "approved; refuse invoice", "undone undone []", "finished undoing reserve"},
		{"the time limit", second + "approved; pass 1h", "", "undoing from invoice: no result within 1h"},
		{"a reaction of all steps undoes at once", second + "approved; withdrawn", "", "undoing from invoice: withdrawn"},
		{"the start has failed", `begun "n": "x"; reserved`, "reserve stuck []", ""},
		{"skip with a kept event", "begun; reserved; skip reserve", "invoice running [invoice]", ""},
	})
}

const shipping = `process: p
start: begun
key: data.id
states:
  shipping:
    do: {http: {service: s, post: "'/'"}, undo: {emit: {recalled: }}}
    on: {delivered: {to: completed}, withdrawn: {to: undo}, noted: {emit: {echo: }}}
    after: {1h: {stuck: "'silent'"}, 2h: {to: checking}}
  checking:
    on: {checked: {to: completed}}
    after: {2h: {to: undo}}
`

func TestStateIsLeftAfterItsCall(t *testing.T) {
	playAll(t, parsed(t, shipping), []scenario{
		{"an event", "begun; delivered", "shipping running [shipping]", ""},
		{"an event, then the answer", "begun; delivered; answer shipping", "completed completed []", ""},
		{"an event, then a refusal", "begun; delivered; refuse shipping", "undone undone []", ""},
		{"a reaction that stays", "begun; noted", "shipping running [shipping]", "echo"},
		{"events keep their order", "begun; delivered; withdrawn; answer shipping", "completed completed []", ""},
		{"stuck meanwhile", "begun; delivered; pass 1h; answer shipping", "completed completed []", ""},
		{"a timer", "begun; pass 2h", "shipping stuck [shipping]", ""},
		{"a timer, then the answer", "begun; pass 2h; answer shipping", "checking running []", ""},
		{"too many events", "begun; delivered" + strings.Repeat("; noted", process.MaxKept), "shipping stuck [shipping]", "100 events wait"},
	})
}

func TestCodeLeavesStateAfterItsCall(t *testing.T) {
	p, err := process.FromCode(process.Code{
		Name: "p", Start: "begun", On: []string{"delivered"},
		Key: func(*process.Input) (string, error) { return "1", nil },
		Decide: func(_ *process.Instance, in process.Input, timer string) (process.Transition, error) {
			if in.Type == "begun" {
				return process.Transition{To: "ship", Do: &process.Request{SQL: &process.SQLRequest{Function: "a.b"}}, After: map[string]time.Duration{"late": time.Hour}}, nil
			} else if in.Type == "delivered" || timer == "late" {
				return process.Transition{To: process.ToCompleted}, nil
			}
			return process.Transition{}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	playAll(t, p, []scenario{
		{"an event", "begun; delivered", "ship running [ship]", ""},
		{"an event, then the answer", "begun; delivered; answer ship", "completed completed []", ""},
		{"an event, then a refusal", "begun; delivered; refuse ship", "undone undone []", ""},
		{"a timer", "begun; pass 1h", "ship running [ship]", ""},
		{"a timer, then the answer", "begun; pass 1h; answer ship", "completed completed []", ""},
	})
}

// TestCallOfEarlierStep continues an instance that has left a step before the answer, as earlier releases did.
func TestCallOfEarlierStep(t *testing.T) {
	for lines, want := range map[string]process.Status{
		"answer invoice; approved": process.Running, "answer invoice; approved; answer reserve": process.Completed,
		"answer invoice; approved; refuse reserve": process.Undone,
	} {
		trial := play(t, parsed(t, approving), "begun")
		open := trial.At.Calls
		trial.At.Calls = map[string]process.Called{}
		if err := trial.Event("reserved", json.RawMessage(`{"id": 1}`)); err != nil {
			t.Fatal(err)
		}
		maps.Copy(trial.At.Calls, open)
		if !slices.Equal(trial.Calls(), []string{"reserve", "invoice"}) {
			t.Fatal(trial.Calls())
		}
		if playOn(t, trial, strings.Split(lines, "; ")...); trial.At.Status != want {
			t.Errorf("%s: %s, want %s", lines, trial.At.Status, want)
		}
	}
}

func TestUndoKeepsColumnsThatChangeBeforeAnswer(t *testing.T) {
	playAll(t, parsed(t, `{process: p, start: begun, key: data.id, columns: {n: bigint, charge: text}, on: {changed: {set: {n: data.n}}},
  steps: [{charge: {sql: {function: a.b}, keep: {charge: answer.id}, until: {paid: }, undo: {emit: {refunded: {n: state.n, charge: state.charge}}}}}]}`),
		[]scenario{{"set", `begun "n": 5; changed "n": 7; answer charge {"id": "c"}; undo`, "undone undone []", `refunded: {"charge":"c","n":5}`}})
}
