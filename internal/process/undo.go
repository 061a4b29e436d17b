package process

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/eventstore"
)

// Result is the data of process.answered and process.refused.
type Result struct {
	Call    string                     `json:"call"` // the ID of its event
	Step    string                     `json:"step"`
	Attempt int                        `json:"attempt"`
	Columns map[string]json.RawMessage `json:"columns,omitempty"` // what keep takes from the answer
	Reason  string                     `json:"reason,omitempty"`
	// Unknown reports that the call may have had an effect, although there was no answer.
	Unknown bool `json:"unknown,omitempty"`
	// Problem is why keep cannot use the answer. The instance becomes stuck.
	Problem string `json:"problem,omitempty"`
	// Answer is the whole answer. Only processes in Go store it.
	Answer json.RawMessage `json:"answer,omitempty"`
}

// Event returns the event that reports the result. A call has one result, so the event's ID follows from the call's.
func (r *Result) Event(succeeded bool) (eventstore.Event, error) {
	data, err := json.Marshal(r)
	e := eventstore.Event{ID: uuid.NewSHA1(uuid.NameSpaceOID, []byte("lanternist result\x00"+r.Call)), Type: refused, Data: data, CausationID: r.Call}
	if succeeded {
		e.Type = answered
	}
	return e, err
}

// result reacts to the result of a call.
func (d *decider) result() {
	var result Result
	if err := json.Unmarshal(d.in.Data, &result); err != nil {
		d.stuck(err)
		return
	}
	call, open := d.at.Calls[result.Call]
	switch {
	case !open, call.Undo && d.at.Failure == nil:
		d.record(heard, Record{Input: d.in.Type})
	case call.Undo && d.in.Type == answered:
		d.record(moved, Record{Undone: call.Step, Done: result.Call, Status: Undoing, Reason: d.at.Failure.Reason})
		d.unwind()
	case call.Undo:
		change := Record{Status: Stuck, Reason: fmt.Sprintf("%s: %s cannot be undone: %s", refused, call.Step, result.Reason), Done: result.Call}
		if result.Unknown {
			change.UndoKey = cmp.Or(call.Key, result.Call)
		}
		d.record(stuck, change)
	default:
		d.stepResult(call.Step, &result)
	}
}

// continueUndo follows the result of a step's call that has arrived while the steps are being undone. The answer may
// have what an undo needs.
func (d *decider) continueUndo() {
	if d.in.Type == answered && d.at.Status == Stuck && !d.isUndoing() {
		d.unwind()
	}
}

// isUndoing reports whether a call that undoes a step has no result yet.
func (d *decider) isUndoing() bool {
	for _, c := range d.at.Calls {
		if c.Undo {
			return true
		}
	}
	return false
}

// undo begins to undo the steps. Calls that have no result yet are not repeated; what they did is undone.
func (d *decider) undo(change Record, events []Emitted) {
	d.dropTimers()
	for id := range d.at.Calls {
		if id != change.Done {
			d.drop(id)
		}
	}
	change.Status, change.Since = Undoing, &d.first.Time
	d.record(moved, change)
	d.emit(events)
	d.unwind()
}

// unwind undoes the steps, the last one first, until one needs an answer.
func (d *decider) unwind() {
	for len(d.at.Undo) > 0 {
		last := d.at.Undo[len(d.at.Undo)-1]
		switch {
		case last.Request == nil:
			d.stuck(fmt.Errorf("%s cannot be undone: %s", last.Step, last.Problem))
			return
		case last.Request.Emit == nil:
			retry := defaultRetry
			if s := d.process.state(last.Step); s != nil && s.do != nil {
				retry = s.do.retry
			}
			d.call(last.Step, last.Request, retry, true)
			return
		}
		d.record(moved, Record{Undone: last.Step})
		d.emit(last.Request.Emit)
	}
	if err := d.end(Undone, Record{Reason: d.at.Failure.Reason}, nil); err != nil {
		d.stuck(err)
	}
}

// undoing returns what undoes a step that begins or was answered, or nil if nothing needs to be undone.
func (s *step) undoing(name string, v *values) *Undo {
	if s.undo == nil {
		return nil
	}
	request, err := s.undo.request(v)
	if err != nil {
		return &Undo{Step: name, Problem: err.Error()}
	}
	return &Undo{Step: name, Request: request}
}
