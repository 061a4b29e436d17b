package process

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/eventstore"
)

// The words of tests that are no event types.
const (
	WordAfter      = "after"      // time passes
	WordAnswered   = "answered"   // a call is answered
	WordRefused    = "refused"    // a call is refused
	WordUnanswered = "unanswered" // all attempts of a call had no answer
	WordPending    = "pending"    // calls stay open until a line gives their results
	WordRows       = "rows"       // tables have these rows from now on
	WordExpect     = "expect"
)

// AsTest returns a file of tests that repeats the inputs of a real instance and expects its state. Time passes only
// where a timer has fired, unless timers take their time from the data.
func (p *Process) AsTest(r *Recording) (string, error) {
	w := &testWriter{process: p, recording: r, pending: map[string]bool{}, absolute: slices.ContainsFunc(p.States, (*State).hasTimes)}
	for _, e := range r.Events {
		w.elsewhere = append(w.elsewhere, references(e.Event)...)
	}
	fmt.Fprintf(&w.text, "file: %s\nprocess: %s\ntests:\n  %s:\n", SortedJSON(p.File), p.Name, SortedJSON("instance "+r.Key))
	at, err := r.walk(w.input)
	if err != nil {
		return "", err
	}
	if len(at.Calls) > 0 || at.State == WaitingForLock {
		return "", fmt.Errorf("the instance waits for a call or a lock in %s, and tests grant these at once; try again when it has moved on", at.State)
	}
	emitted := []string{}
	for _, e := range r.Events {
		if !strings.HasPrefix(e.Type, ReservedPrefix) {
			emitted = append(emitted, e.Type)
		}
	}
	expect := map[string]any{"state": p.currentName(at.State), "status": at.Status, "emitted": emitted}
	if w.elsewhere != nil {
		expect["emitted_to"] = typesByStream(w.elsewhere)
	}
	w.line(WordExpect, expect)
	return w.text.String(), nil
}

// testWriter writes the lines of a test.
type testWriter struct {
	process   *Process
	recording *Recording
	elsewhere []Reference // the events that the instance has appended to other streams
	text      strings.Builder
	now       time.Time       // the real time that the virtual clock stands for
	absolute  bool            // the virtual clock shows the real time
	pending   map[string]bool // IDs of the calls that the test keeps open
}

func (w *testWriter) line(word string, value any) {
	fmt.Fprintf(&w.text, "    - %s: %s\n", word, SortedJSON(value))
}

func (w *testWriter) input(was *Instance, in *Input, d *pastDecision) error {
	if in == nil {
		return fmt.Errorf("the input of version %d (%s) is no longer stored", d.events[0].Version, d.cause)
	}
	if !IsInput(in.Type) {
		// A trial delivers the instance's own events by itself.
		if !slices.ContainsFunc(w.recording.Events, func(e eventstore.Recorded) bool { return e.ID.String() == in.ID }) &&
			!slices.ContainsFunc(w.elsewhere, func(r Reference) bool { return r.ID.String() == in.ID }) {
			read, err := w.process.Versions.Read(*in) // the events of a test are not cast
			if err != nil {
				return err
			}
			w.prepare(was, in)
			w.line(in.Type, read.Data)
		}
		return nil
	}
	var data struct {
		Result
		Timer, Action string
	}
	if err := json.Unmarshal(in.Data, &data); err != nil {
		return fmt.Errorf("input %s: %w", in.ID, err)
	}
	data.Step = w.process.currentName(data.Step)
	due, set := was.Timers[data.Timer]
	call, open := was.Calls[data.Call]
	if open && call.Withdrawn && !w.pending[data.Call] { // a trial has ended it by itself
		return nil
	}
	if set || open {
		w.prepare(was, in)
	}
	switch {
	case data.Action != "":
		return fmt.Errorf("an operator has asked to %s, which a test cannot express", data.Action)
	case set:
		w.pass(was, due)
	case open && in.Type == answered:
		w.line(WordAnswered, map[string]any{data.Step: w.answer(&data.Result)})
	case open && data.Unknown:
		w.line(WordUnanswered, map[string]any{data.Step: data.Reason})
	case open:
		w.line(WordRefused, map[string]any{data.Step: data.Reason})
	}
	return nil
}

// prepare precedes the line of an input. It keeps the other open calls open, and sets the clock if it shows the real
// time. The clock stops short of timers that had not fired yet.
func (w *testWriter) prepare(was *Instance, in *Input) {
	now := in.Time
	if due := was.Due(); due != nil && !due.After(now) {
		now = due.Add(-time.Microsecond)
	}
	passes := w.absolute && in.Type != fired && now.After(w.now)
	var steps []string
	for id, c := range was.Calls {
		if !w.pending[id] && !c.Withdrawn && (passes || id != in.done()) {
			steps, w.pending[id] = append(steps, w.process.currentName(c.Step)), true
		}
	}
	if slices.Sort(steps); steps != nil {
		w.line(WordPending, steps)
	}
	if passes {
		w.line(WordAfter, now.UTC())
		w.now = now
	}
}

// pass lets time pass until a timer is due.
func (w *testWriter) pass(was *Instance, due time.Time) {
	if w.absolute {
		if due.After(w.now) {
			w.line(WordAfter, due.UTC())
			w.now = due
		}
		return
	}
	if was.Since.After(w.now) {
		w.now = was.Since
	}
	if due.After(w.now) {
		w.line(WordAfter, due.Sub(w.now).String())
		w.now = due
	}
}

// answer rebuilds an answer from the members that can refuse the step, and the columns that were copied from it. The
// rest is not recorded.
func (w *testWriter) answer(r *Result) any {
	var answer any
	decoder := json.NewDecoder(bytes.NewReader(r.Answer))
	if decoder.UseNumber(); decoder.Decode(&answer) != nil {
		answer = map[string]any{}
	}
	if s := w.process.State(r.Step); s != nil && s.Do != nil {
		for _, a := range s.Do.Keep {
			if value, kept := r.Columns[a.Column]; kept && a.Value.Root == "answer" {
				answer = withMember(answer, a.Value.Path, value)
			}
		}
	}
	return answer
}

// withMember returns a JSON value with another one at a path.
func withMember(in any, path []string, value any) any {
	if len(path) == 0 {
		return value
	}
	if object, ok := in.(map[string]any); ok {
		object[path[0]] = withMember(object[path[0]], path[1:], value)
		return object
	}
	if in == nil {
		return withMember(map[string]any{}, path, value)
	}
	return in // a column has the whole object
}
