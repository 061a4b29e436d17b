package process_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// recordingOf plays lines that begin with the start event, which is the only one that may come from another stream.
func recordingOf(t *testing.T, p *process.Process, lines string) *process.Recording {
	t.Helper()
	all := strings.Split(lines, "; ")
	trial := play(t, p, all...)
	data := json.RawMessage(`{"id": 1, ` + strings.TrimPrefix(all[0], "begun ") + "}")
	r := &process.Recording{Key: "1", Inputs: []process.Input{{ID: trial.History[0].CausationID, Type: "begun", Data: data}}}
	for n, h := range trial.History {
		r.Events = append(r.Events, eventstore.Recorded{Event: h.Event, Version: int64(n + 1)})
		if process.IsInput(h.Type) {
			r.Inputs = append(r.Inputs, process.Input{ID: fmt.Sprint("input-", len(r.Inputs)+1), Type: h.Type, Data: h.Data, Time: h.Time})
		}
	}
	return r
}

const checkoutSteps = `process: p
start: begun
key: data.id
columns: {n: bigint}
steps:
  - reserve: {sql: {function: a.reserve}, undo: {sql: {function: a.release}}}
  - charge: {when: 10 / state.n > 1, sql: {function: a.charge}, undo: {sql: {function: a.refund}}}
  - confirm: {sql: {function: a.confirm}, undo: none}
`

// withNewNames returns a definition in which steps have the prefix "new_", as moved declares.
func withNewNames(text string, steps ...string) string {
	moved := "moved:\n"
	for _, step := range steps {
		text = strings.Replace(text, "- "+step+":", "- new_"+step+":", 1)
		moved += fmt.Sprintf("  %s: new_%[1]s\n", step)
	}
	return strings.TrimRight(text, "\n") + "\n" + moved
}

func TestRetrialFollowsMoved(t *testing.T) {
	const reserved = `begun "n": 1; answer reserve; `
	for _, c := range []struct {
		text         string
		steps, plays []string
	}{
		{checkoutSteps, []string{"reserve", "charge", "confirm"}, []string{
			reserved + "answer charge; answer confirm",
			reserved + "refuse charge; answer reserve",
			reserved + "lose charge; answer charge; answer reserve",
			reserved + "pass 2h",
			reserved + "skip charge",
			reserved + "undo",
			reserved + "answer charge; refuse confirm; refuse charge; skip charge",
			`begun "n": 100; answer reserve`,
			`begun "n": 0; answer reserve`,
		}},
		{booking, []string{"hold", "book", "flight", "hotel", "car"}, []string{
			bookingBegun + "answer flight; answer hotel; skip car",
			bookingBegun + "answer flight; refuse hotel",
			bookingBegun + "answer flight; answer hotel; pass 10m",
			bookingBegun + `answer flight {"full": "?"}`,
			`begun "nights": 0; answer flight`,
		}},
	} {
		for _, lines := range c.plays {
			got, err := parsed(t, withNewNames(c.text, c.steps...)).Retrial(recordingOf(t, parsed(t, c.text), lines))
			if err != nil || got.Compared < 2 || got.Skipped > 0 || got.Differences != nil {
				t.Errorf("%s: %+v, %v", lines, got, err)
			}
		}
	}

	r := recordingOf(t, parsed(t, checkoutSteps), reserved+"answer charge; answer confirm")
	changed := parsed(t, withNewNames(strings.Replace(checkoutSteps, "> 1", "> 10", 1), "charge"))
	if got, err := changed.Retrial(r); err != nil || len(got.Differences) != 1 || got.Differences[0].Was[0] != "entered new_charge" {
		t.Errorf("with a changed condition: %+v, %v", got, err)
	}
	if text, err := changed.AsTest(r); err != nil || !strings.Contains(text, `answered: {"new_charge"`) {
		t.Errorf("as a test: %v\n%s", err, text)
	}
}
