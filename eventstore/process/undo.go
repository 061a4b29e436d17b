package process

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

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
	// Key is the Idempotency-Key of an undo whose outcome is unknown. Refused reports that its last attempt was refused.
	Key     string `json:"key,omitempty"`
	Refused bool   `json:"refused,omitempty"`
	// Problem is why the answer cannot be used. The instance becomes stuck.
	Problem string `json:"problem,omitempty"`
	// Answer has the members of the answer that refuse reads. A process in Go stores all of it.
	Answer json.RawMessage `json:"answer,omitempty"`
	// Paths are the members that were looked for. Answer does not show whether the answer had others.
	Paths [][]string `json:"paths,omitempty"`
	// Before has the values that Columns have replaced, which refuse sees. Only the copy in Instance.Failed has it.
	Before map[string]json.RawMessage `json:"before,omitempty"`
}

// Event returns the event that reports the result. A call has one result, so the event's ID follows from the call's.
func (r *Result) Event(succeeded bool) (eventstore.Event, error) {
	data, err := json.Marshal(r)
	e := eventstore.Event{ID: resultID(r.Call), Type: refused, Data: data, CausationID: r.Call}
	if succeeded {
		e.Type = answered
	}
	return e, err
}

func resultID(call string) uuid.UUID {
	return uuid.NewSHA1(uuid.NameSpaceOID, []byte("lanternist result\x00"+call))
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
	case call.Undo && call.Withdrawn: // an operator has replaced it
		d.record(heard, Record{Input: refused, Done: result.Call})
		d.unwind()
	case call.Undo:
		change := Record{Status: Stuck, Reason: fmt.Sprintf("%s: %s cannot be undone: %s", refused, call.Step, result.Reason), Done: result.Call}
		if result.Unknown {
			change.UndoKey, change.UndoRefused = cmp.Or(result.Key, call.Key, result.Call), result.Refused
		}
		d.record(stuck, change)
	case call.Skipped:
		d.skippedResult(call.Step, &result)
	default:
		d.stepResult(call.Step, &result)
	}
}

// skippedResult records the result of a step that an operator has skipped. The answer may have what its undo needs.
func (d *decider) skippedResult(step string, result *Result) {
	d.record(heard, Record{Input: d.in.Type, Done: result.Call, Columns: result.Columns, Undo: d.undoWith(d.process.State(step), result.Columns)})
	if d.at.Failure != nil {
		d.continueUndo()
	}
}

// continueUndo follows the result of a step's call that has arrived while the steps are being undone. An answer may
// also have what the undo of a stuck instance lacks.
func (d *decider) continueUndo() {
	if !d.isUndoing() && (d.at.Status != Stuck || d.in.Type == answered) {
		d.unwind()
	}
}

// withdrawn returns the step of a withdrawn call that has no result yet, or "". A result that could not be handled
// leaves its call in Calls, and no other result follows.
func (i *Instance) withdrawn() (step string) {
	for id, c := range i.Calls {
		if c.Withdrawn && !i.Handled[resultID(id).String()] {
			step = max(step, c.Step)
		}
	}
	return step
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

// undo begins to undo the steps. It withdraws the calls that have no result yet.
func (d *decider) undo(change Record, events []Emitted) {
	d.dropTimers()
	for _, id := range slices.Sorted(maps.Keys(d.at.Calls)) {
		if id != change.Done && !d.at.Calls[id].Withdrawn {
			change.Withdrawn = append(change.Withdrawn, id)
		}
	}
	change.Status, change.Since = Undoing, &d.first.Time
	d.record(moved, change)
	d.emit(events)
	d.unwind()
}

// unwind undoes the steps, the last one first, until one needs an answer. It begins only when every withdrawn call has
// its result, so that no undo overtakes a call.
func (d *decider) unwind() {
	if d.at.withdrawn() != "" {
		return
	}
	d.keepForUndo()
	for len(d.at.Undo) > 0 {
		last := d.at.Undo[len(d.at.Undo)-1]
		switch {
		case last.Request == nil:
			d.stuck(fmt.Errorf("%s cannot be undone: %s", last.Step, last.Problem))
			return
		case last.Request.Emit == nil:
			retry := DefaultRetry
			if s := d.process.State(last.Step); s != nil && s.Do != nil {
				retry = s.Do.Retry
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
func (s *Step) undoing(name string, v *Values) *Undo {
	if s.Undo == nil {
		return nil
	}
	request, err := s.Undo.request(v)
	if err != nil {
		return &Undo{Step: name, Problem: err.Error()}
	}
	return &Undo{Step: name, Request: request}
}

// correctedUndo evaluates the next undo by the current definition, with the columns that its step has seen. It returns
// nil if the result is the recorded one, or if the definition has no such undo.
func (d *decider) correctedUndo() *Undo {
	if len(d.at.Undo) == 0 {
		return nil
	}
	last := d.at.Undo[len(d.at.Undo)-1]
	s := d.process.State(last.Step)
	if s == nil || s.Do == nil {
		return nil
	}
	v := d.values()
	v.Columns = merge(d.at.Columns, last.Earlier)
	corrected := s.Do.undoing(last.Step, v)
	if corrected == nil || corrected.Problem == last.Problem && SortedJSON(corrected.Request) == SortedJSON(last.Request) {
		return nil
	}
	corrected.Earlier = last.Earlier
	return corrected
}

// resumeUndo continues with the undo that has made the instance stuck. If that had no answer, it may have had an effect,
// and is repeated as it was. Otherwise the current definition may correct it.
func (d *decider) resumeUndo() {
	if d.at.UndoKey == "" || d.at.UndoRefused {
		if corrected := d.correctedUndo(); corrected != nil && corrected.Request == nil {
			d.stuck(fmt.Errorf("%s cannot be undone: %s", corrected.Step, corrected.Problem))
			return
		} else if corrected != nil {
			d.record(heard, Record{Input: asked, Undo: corrected})
		}
	}
	d.unwind()
}

// replaceUndo withdraws the open call of an undo if the current definition corrects it. Its result leads to the new call.
func (d *decider) replaceUndo() {
	switch corrected := d.correctedUndo(); {
	case corrected == nil:
		d.record(heard, Record{Input: asked, Reason: "the definition has no other undo"})
	case corrected.Request == nil:
		d.record(heard, Record{Input: asked, Reason: Printable(corrected.Problem)})
	default:
		d.record(heard, Record{Input: asked, Undo: corrected, Withdrawn: []string{d.openCall(corrected.Step, true)}})
	}
}
