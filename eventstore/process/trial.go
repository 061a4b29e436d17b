package process

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/eventstore"
)

// maxTrial is how many inputs a trial handles, so that a state that returns to itself every second cannot run for ever.
const maxTrial = 10_000

// lastYear ends the virtual time. JSON has no times after the year 9999, and a timer can be set 292 years ahead.
const lastYear = 9000

// Trial runs one instance in virtual time, without a database or services.
type Trial struct {
	Now     time.Time
	At      *Instance
	History []Happened
	Process *Process

	Tables   StatedTables               // the rows that calls read
	Requests map[string]json.RawMessage // the data of the last call, by step; that of an undo by STEP.undo

	key     string // of the first event
	timers  map[string]time.Time
	calls   []Call
	inputs  int
	pending map[string]bool // IDs of calls that stay open until they are given a result
}

// Happened is an event of the instance's stream, and when it was appended.
type Happened struct {
	Time time.Time
	eventstore.Event
}

// NewTrial returns a trial whose clock begins at a time.
func NewTrial(p *Process, now time.Time) *Trial {
	return &Trial{
		Now: now, At: &Instance{}, Process: p, timers: map[string]time.Time{}, pending: map[string]bool{},
		Tables: StatedTables{}, Requests: map[string]json.RawMessage{},
	}
}

// Event delivers an event.
func (t *Trial) Event(typ string, data json.RawMessage) error {
	return t.deliver(Input{Type: typ, Data: data})
}

// deliver gives an input to the instance, and then those of its own events that it awaits.
func (t *Trial) deliver(in Input) error {
	for next := []Input{in}; len(next) > 0; next = next[1:] {
		if t.inputs++; t.inputs > maxTrial {
			return fmt.Errorf("the instance has had %d inputs; does it return to the same state again and again?", maxTrial)
		}
		in = next[0]
		in.Time = t.Now
		if in.ID == "" {
			in.ID = "input-" + strconv.Itoa(t.inputs)
		}
		if !IsInput(in.Type) {
			if err := t.checkKey(&in); err != nil {
				return err
			}
		}
		made := t.Process.Decide(t.key, t.At, in)
		t.At = made.After
		for _, e := range made.Events {
			t.History = append(t.History, Happened{t.Now, e})
			if slices.Contains(t.Process.Types(), e.Type) {
				next = append(next, Input{ID: e.ID.String(), Type: e.Type, Data: e.Data})
			}
		}
		next = append(next, t.returning(made.Appends)...)
		for _, name := range made.Drop {
			delete(t.timers, name)
			t.calls = slices.DeleteFunc(t.calls, func(c Call) bool { return c.ID.String() == name })
		}
		for _, timer := range made.Timers {
			t.timers[timer.Name] = timer.Due
		}
		t.calls = append(t.calls, made.Calls...)
		for _, c := range made.Calls {
			if err := t.makeCall(c); err != nil {
				return err
			}
		}
		for _, id := range made.Withdraw {
			if err := t.withdraw(id); err != nil {
				return err
			}
		}
		if made.Locks != nil { // they are always free
			if err := t.append(locked, map[string]int{"fence": 1}); err != nil {
				return err
			}
		}
	}
	return nil
}

// withdraw ends a call as if its first attempt had no answer. The attempt of a pending call stays open.
func (t *Trial) withdraw(id string) error {
	at := slices.IndexFunc(t.calls, func(c Call) bool { return c.ID.String() == id })
	if at < 0 || t.pending[id] {
		return nil
	}
	step := t.calls[at].Step
	t.calls = slices.Delete(t.calls, at, at+1)
	return t.append(refused, Result{Call: id, Step: step, Attempt: 1, Reason: "withdrawn", Unknown: true})
}

// returning returns the events for other streams that are inputs of this instance.
func (t *Trial) returning(appends []Append) (inputs []Input) {
	for _, a := range appends {
		for _, e := range a.Events {
			in := Input{ID: e.ID.String(), Type: e.Type, Subject: a.Stream, Time: t.Now, Data: e.Data}
			if slices.Contains(t.Process.Types(), e.Type) && t.checkKey(&in) == nil {
				inputs = append(inputs, in)
			}
		}
	}
	return inputs
}

// checkKey reports an event of another instance than the first event's.
func (t *Trial) checkKey(in *Input) error {
	key, err := t.Process.Key(in)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", in.Type, err)
	case t.key == "":
		t.key = key
	case t.key != key:
		return fmt.Errorf("%s belongs to the instance %q, and not to %q", in.Type, key, t.key)
	}
	return nil
}

// append adds an event that is not the decider's to the stream, and delivers it.
func (t *Trial) append(typ string, data any) error {
	text, err := json.Marshal(data)
	if err != nil {
		return err
	}
	t.History = append(t.History, Happened{t.Now, eventstore.Event{Type: typ, Data: text}})
	t.At.Version++
	return t.deliver(Input{Type: typ, Data: text})
}

// PassUntil is like Pass, but the calls that a timer causes at the very end stay open. Before the first event, it sets
// the clock to any time.
func (t *Trial) PassUntil(end time.Time) error {
	switch {
	case end.Year() > lastYear:
		return fmt.Errorf("the clock of a test ends in the year %d; let less time pass", lastYear)
	case end.Before(t.Now) && t.History != nil:
		return fmt.Errorf("the clock shows %s already, and cannot go back", t.Now.Format(time.RFC3339))
	}
	for due := t.At.Due(); due != nil && !due.After(end); due = t.At.Due() {
		if err := t.passUntil(*due); err != nil || t.Now.Equal(end) {
			return err
		}
		if err := t.AnswerAll(""); err != nil {
			return err
		}
	}
	t.Now = end
	return nil
}

// CatchUp answers calls and fires the timers whose time has passed, until there is neither, or a step has an open call.
func (t *Trial) CatchUp(step string) error {
	for {
		if err := t.AnswerAll(step); err != nil {
			return err
		}
		due := t.At.Due()
		if due == nil || due.After(t.Now) || slices.Contains(t.Calls(), step) {
			return nil
		}
		if err := t.passUntil(*due); err != nil {
			return err
		}
	}
}

// passUntil fires the timers that are due until a time. The clock does not go back for those whose time has passed.
func (t *Trial) passUntil(end time.Time) error {
	for {
		next, due := "", end
		for name, at := range t.timers {
			if at.Before(due) || at.Equal(due) && (next == "" || name < next) {
				next, due = name, at
			}
		}
		if due.After(t.Now) {
			t.Now = due
		}
		if next == "" {
			return nil
		}
		delete(t.timers, next)
		if err := t.append(fired, map[string]any{"timer": next, "due": due}); err != nil {
			return err
		}
	}
}

// Calls returns the steps whose calls have no result yet.
func (t *Trial) Calls() (steps []string) {
	for _, c := range t.calls {
		steps = append(steps, c.Step)
	}
	return steps
}

// AnswerAll answers open calls in order, each with an empty object. It stops when the step named by until has an open
// call. The answers never refuse a step, and pending calls stay open.
func (t *Trial) AnswerAll(until string) error {
	for !slices.Contains(t.Calls(), until) {
		at := slices.IndexFunc(t.calls, func(c Call) bool { return !t.pending[c.ID.String()] })
		if at < 0 {
			break
		}
		if err := t.answer(t.calls[at].Step, json.RawMessage("{}"), false); err != nil {
			return err
		}
	}
	return nil
}

// Delay makes the open call of a step pending: only Answer and Refuse end it.
func (t *Trial) Delay(step string) error {
	at := slices.IndexFunc(t.calls, func(c Call) bool { return c.Step == step })
	if at < 0 {
		return fmt.Errorf("%s has not been called", step)
	}
	t.pending[t.calls[at].ID.String()] = true
	return nil
}

// take removes the open call of a step.
func (t *Trial) take(step string) (Call, error) {
	at := slices.IndexFunc(t.calls, func(c Call) bool { return c.Step == step })
	if at < 0 {
		return Call{}, fmt.Errorf("%s has not been called", step)
	}
	c := t.calls[at]
	t.calls = slices.Delete(t.calls, at, at+1)
	return c, nil
}

// Answer answers the call of a step.
func (t *Trial) Answer(step string, answer json.RawMessage) error {
	return t.answer(step, answer, true)
}

func (t *Trial) answer(step string, answer json.RawMessage, mayRefuse bool) error {
	c, err := t.take(step)
	if err != nil {
		return err
	}
	result := Result{Call: c.ID.String(), Step: step, Attempt: 1}
	if !t.At.Calls[result.Call].Undo {
		t.Process.TakeAnswer(&result, answer)
		if !mayRefuse && t.Process.code == nil {
			result.Answer = nil
		}
		if result.Problem != "" && result.Answer == nil { // an answer that refuses need not have what the step keeps
			return errors.New(result.Problem)
		}
	}
	return t.append(answered, result)
}

// Refuse refuses the call of a step. If the outcome is unknown, all attempts had no answer.
func (t *Trial) Refuse(step, reason string, unknown bool) error {
	c, err := t.take(step)
	if err != nil {
		return err
	}
	attempts := 1
	if unknown {
		attempts = c.Retry.Attempts
	}
	return t.append(refused, Result{Call: c.ID.String(), Step: step, Attempt: attempts, Reason: reason, Unknown: unknown})
}

// records calls visit for each decision in the history, beginning with an index.
func (t *Trial) records(from int, visit func(*Record)) {
	for _, h := range t.History[from:] {
		var r Record
		if strings.HasPrefix(h.Type, ReservedPrefix) && json.Unmarshal(h.Data, &r) == nil {
			visit(&r)
		}
	}
}

// Emitted returns the types of the events that the definition emitted to the instance's stream.
func (t *Trial) Emitted(from int) (types []string) {
	for _, h := range t.History[from:] {
		if !strings.HasPrefix(h.Type, ReservedPrefix) {
			types = append(types, h.Type)
		}
	}
	return types
}

// EmittedTo returns the types of the events that the definition emitted to other streams, by stream.
func (t *Trial) EmittedTo(from int) map[string][]string {
	var all []Reference
	t.records(from, func(r *Record) { all = append(all, r.Emitted...) })
	return typesByStream(all)
}

// Called returns the steps whose calls were made, without those that undo a step.
func (t *Trial) Called(from int) (steps []string) {
	t.records(from, func(r *Record) {
		if r.Call != nil && !r.Call.Undo {
			steps = append(steps, r.Call.Step)
		}
	})
	return steps
}

// Undone returns the steps that were undone, in this order. A refused step that did nothing is not among them.
func (t *Trial) Undone() (steps []string) {
	t.records(0, func(r *Record) {
		if r.Undone != "" && r.Failure == nil && r.Input == "" {
			steps = append(steps, r.Undone)
		}
	})
	return steps
}
