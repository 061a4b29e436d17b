package process_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
)

const discounting = `process: p
start: begun
key: data.id
columns: {total: bigint, ready: timestamptz}
on:
  cancelled: {when: data.by == 'customer', to: undo}
  discounted: {set: {total: state.total - data.n}}
  doubled: {set: {total: state.total * 2}}
steps:
  - approve: {emit: {asked: }, until: {approved: }, undo: none}
  - charge: {emit: {charged: {total: state.total}}, undo: none}
`

// playCorrected plays scenarios in which the line "correct" gives defaults to the members that events may lack.
func playCorrected(t *testing.T, definition string, all []scenario) {
	t.Helper()
	corrected := strings.NewReplacer("data.by == 'customer'", "'!has(data.by)'", "data.n", "1").Replace(definition)
	for _, c := range all {
		trial := play(t, parsed(t, definition))
		for line := range strings.SplitSeq(`begun "total": 10, "ready": "2026-01-01T00:10:00Z"; `+c.lines, "; ") {
			if line == "correct" {
				trial.Process = parsed(t, corrected)
			} else {
				playOn(t, trial, line)
			}
		}
		if got := position(trial); got != c.position || !strings.Contains(story(trial), c.story) {
			t.Errorf("%s: got %s, want %s and %q in\n%s", c.name, got, c.position, c.story, story(trial))
		}
	}
}

func TestEventsWaitBehindFailedInput(t *testing.T) {
	const done, first = "completed completed []", "emit: {asked: }, until: {approved: }"
	playCorrected(t, discounting, []scenario{
		{"a condition", "cancelled; approved", "approve stuck []", "kept approved until the instance is resumed"},
		{"resume fails again", "discounted; approved; resume", "approve stuck []", ""},
		{"a corrected condition", "cancelled; approved; correct; resume", "undone undone []", ""},
		{"in order", "discounted; doubled; approved; resume; correct; resume", done, `charged: {"total":18}`},
		{"skip", "discounted; doubled; skip approve", done, `charged: {"total":20}`},
		{"skip with the event", "discounted; approved; skip approve", done, `charged: {"total":10}`},
		{"a reaction that undoes", `discounted; approved; cancelled "by": "customer"`, "undone undone []", ""},
		{"the time limit", "discounted; approved; pass 1h", "undone undone []", ""},
		{"too many events", "discounted; doubled" + strings.Repeat(`; discounted "n": 1`, process.MaxKept-1) + "; approved; correct; resume", done, `charged: {"total":-81}`},
	})
	playCorrected(t, strings.Replace(discounting, first, "sql: {function: a.b}", 1), []scenario{
		{"an answer", "discounted; answer approve", "approve stuck []", ""},
		{"an answer, then resume", "discounted; doubled; answer approve; correct; resume", done, `charged: {"total":18}`},
	})
	playCorrected(t, strings.Replace(discounting, first, "sql: {function: a.b}, until: {approved: }", 1), []scenario{
		{"resume before the answer", "discounted; approved; correct; resume; answer approve", done, `charged: {"total":9}`},
	})
	playCorrected(t, strings.Replace(discounting, first+", undo: none", "at: state.ready", 1), []scenario{
		{"a timer", "discounted; pass 1h", "approve stuck []", ""},
		{"a timer, then resume", "discounted; pass 1h; correct; resume", done, `charged: {"total":9}`},
	})
	head, _, _ := strings.Cut(discounting, "steps:")
	playCorrected(t, head+`states: {open: {do: {sql: {function: a.b}, undo: none}, after: {1h: {stuck: "'late'"}},
  on: {approved: {to: completed}, closed: {when: data.n > 0, to: completed, emit: {first: }}}}}`, []scenario{
		{"skip in a state", "answer open; discounted; approved; skip open", done, ""},
		{"a stuck reaction", "answer open; pass 1h; approved", done, ""},
		{"a repeated event stays first", "closed; approved; correct; resume; answer open", done, "first"},
	})
}

func TestLockWaitsBehindFailedInput(t *testing.T) {
	p := parsed(t, discounting+"lock: key\n")
	at := p.Decide("1", &process.Instance{}, process.Input{ID: "1", Type: "begun", Data: []byte(`{"total": 10}`)}).After
	at = p.Fail("1", at, process.Input{ID: "2", Type: "doubled"}, errors.New("cannot be stored")).After
	at = p.Decide("1", at, process.Input{ID: "3", Type: process.TypeLocked}).After
	if at.State != process.WaitingForLock || at.Status != process.Stuck {
		t.Fatalf("the instance is %s in %s", at.Status, at.State)
	}
	skip := process.Input{ID: "skip", Type: process.TypeAsked, Data: []byte(asJSON(t, process.Asked{Action: process.ActionSkip, Step: process.WaitingForLock, Why: "test"}))}
	if at = p.Decide("1", at, skip).After; at.State != "approve" || at.Status != process.Running {
		t.Errorf("after skip, the instance is %s in %s", at.Status, at.State)
	}
}

func TestCodeWaitsBehindFailedInput(t *testing.T) {
	p, err := process.FromCode(process.Code{
		Name: "p", Start: "begun", On: []string{"garbled", "delivered"},
		Key: func(*process.Input) (string, error) { return "1", nil },
		Decide: func(at *process.Instance, in process.Input, _ string) (process.Transition, error) {
			switch in.Type {
			case "begun":
				return process.Transition{To: "ship", Do: &process.Request{SQL: &process.SQLRequest{Function: "a.b"}}}, nil
			case "garbled":
				return process.Transition{}, errors.New("no amount")
			case process.TypeAnswered:
				return process.Transition{To: "shipped"}, nil
			}
			return process.Transition{To: process.ToCompleted}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	playAll(t, p, []scenario{
		{"an answer", "begun; garbled; answer ship; resume", "ship stuck []", ""},
		{"an answer, then skip", "begun; garbled; answer ship; skip ship", "shipped running []", "skipped garbled"},
		{"an event", "begun; answer ship; garbled; delivered", "shipped stuck []", ""},
		{"an event, then skip", "begun; answer ship; garbled; delivered; skip shipped", "completed completed []", ""},
	})
}
