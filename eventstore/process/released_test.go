package process_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// TestReleasedInstancesContinue reads events of format 1 and snapshots, made by release 5451cac for released.yaml.
// Both must result in the released state, and continue to the same end.
func TestReleasedInstancesContinue(t *testing.T) {
	const charged = "begun; answer reserve; reserved; answer charge; "
	continuations := map[string]struct{ lines, want string }{
		"begun; shipped":              {"answer reserve; reserved; answer charge", "completed []"},
		"begun; reserved":             {"answer charge; shipped; refuse reserve; answer charge", "undone [charge]"},
		charged + "changed":           {"pass 2h; answer charge; answer reserve", "undone [ship charge reserve]"},
		charged + "pass":              {"answer charge; answer reserve", "undone [charge reserve]"},
		charged + "pass; lose charge": {"resume; answer charge; answer reserve", "undone [charge reserve]"},
		charged + "shipped":           {"changed", "completed []"},
	}
	for line := range strings.Lines(readFile(t, "testdata/released.jsonl")) {
		var stored struct {
			Inputs   string
			Events   []process.Happened
			Snapshot json.RawMessage
		}
		if err := json.Unmarshal([]byte(line), &stored); err != nil {
			t.Fatal(err)
		}
		folded := &process.Instance{}
		for _, h := range stored.Events {
			if err := folded.Apply(h.Event); err != nil {
				t.Fatal(err)
			}
		}
		read, err := process.ParseSnapshot(stored.Snapshot)
		if err != nil {
			t.Fatal(err)
		}
		c := continuations[stored.Inputs]
		delete(continuations, stored.Inputs)
		for _, at := range []*process.Instance{folded, read} {
			if got, want := releasedJSON(at), process.SortedJSON(stored.Snapshot); got != want {
				t.Errorf("%s: the instance is\n%s\nand was\n%s", stored.Inputs, got, want)
			}
			trial := process.NewTrial(example(t, "released"), at.Since)
			trial.Continue("1", at, len(stored.Events))
			for line := range strings.SplitSeq(c.lines, "; ") {
				playLine(t, trial, line)
			}
			if got := fmt.Sprint(trial.At.Status, " ", trial.Undone()); got != c.want {
				t.Errorf("%s, then %s: %s, want %s\n%s", stored.Inputs, c.lines, got, c.want, story(trial))
			}
		}
	}
	if len(continuations) > 0 {
		t.Errorf("the file lacks %v", continuations)
	}
}

// releasedJSON returns the JSON of an instance without the members that later releases derive from the same events.
func releasedJSON(at *process.Instance) string {
	at = at.Clone()
	at.Start.CorrelationID = ""
	for n := range at.Undo {
		at.Undo[n].Earlier = nil
	}
	return process.SortedJSON(at)
}

func TestNewerFormatIsRefused(t *testing.T) {
	p := parsed(t, approving)
	trial := play(t, p, "begun")
	if data := string(trial.History[0].Data); !strings.Contains(data, `"format":2`) {
		t.Errorf("the record is %s", data)
	}
	for _, data := range []string{`{"format": 4, "unknown": 1}`, `{"format": 4, "timers": []}`} {
		at := trial.At.Clone()
		if err := at.Apply(eventstore.Event{Type: process.TypeHeard, Data: json.RawMessage(data), CausationID: "newer"}); (err != nil) != strings.Contains(data, "timers") {
			t.Errorf("%s: %v", data, err)
		}
		at, err := process.ParseSnapshot(json.RawMessage(asJSON(t, at)))
		if err != nil {
			t.Fatal(err)
		}
		made := p.Decide("1", at, process.Input{ID: "next", Type: "withdrawn"})
		if after := made.After; len(made.Events) != 1 || after.Status != process.Stuck || len(after.Failed) != 1 ||
			!strings.Contains(after.Reason, "it has format 4, and this version reads up to 3") {
			t.Errorf("%s: the next input results in %+v", data, after)
		}
		renamed := parsed(t, strings.Replace(approving, "- reserve:", "- hold:", 1)+"moved: {reserve: hold}")
		if events := renamed.Upgrade("1", at).Events; events != nil {
			t.Errorf("%s: an upgrade causes %v", data, events)
		}
	}
}
