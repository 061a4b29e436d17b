package process

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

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

// UsesAnswer reports whether the process reads the answer to the call of a step.
func (p *Process) UsesAnswer(step string) bool {
	s := p.state(p.currentName(step))
	return p.code != nil || s != nil && s.do != nil && len(s.do.keep) > 0
}

// TakeAnswer adds to a result what the process reads of the answer.
func (p *Process) TakeAnswer(r *Result, answer json.RawMessage) {
	var err error
	switch {
	case !p.UsesAnswer(r.Step):
	case p.code != nil && (len(answer) == 0 || json.Valid(answer)):
		r.Answer = answer
	case p.code != nil:
		r.Answer, err = json.Marshal(string(answer))
	case !json.Valid(answer):
		err = errNoJSON
	default:
		r.Columns, err = p.Keep(p.currentName(r.Step), answer)
	}
	if err != nil {
		r.Columns, r.Problem = nil, Printable(err.Error())
	}
}

// Keep returns the columns that a step takes from the answer to its call.
func (p *Process) Keep(step string, answer json.RawMessage) (map[string]json.RawMessage, error) {
	s := p.state(step)
	if s == nil || s.do == nil {
		return nil, fmt.Errorf("the process has no step %q", step)
	}
	return assign(p, s.do.keep, &values{process: p, answer: answer})
}

// result reacts to the result of a call.
func (d *decider) result() {
	var result Result
	if err := json.Unmarshal(d.in.Data, &result); err != nil {
		d.stuck(err)
		return
	}
	call, open := d.at.Calls[result.Call]
	s := d.process.state(call.Step)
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
	case d.in.Type == refused:
		d.refused(call.Step, &result)
	case result.Problem != "" && d.at.Failure == nil:
		d.stuck(fmt.Errorf("the answer to %s cannot be used: %s", call.Step, result.Problem))
	case (s == nil || s.do == nil) && (d.at.State != call.Step || d.at.Failure != nil):
		d.record(heard, Record{Input: answered, Done: result.Call})
	case d.process.code != nil:
		d.runCode(moved, Record{})
	case s == nil || s.do == nil:
		d.stuck(fmt.Errorf("the definition has no step %q any more", call.Step))
	default:
		d.answered(s, &result)
	}
}

// answered records what the answer brought, and leads to the next step unless an event must come first.
func (d *decider) answered(s *state, result *Result) {
	change := Record{Done: result.Call}
	if len(result.Columns) > 0 {
		v := d.values()
		v.columns = merge(d.at.Columns, result.Columns)
		change.Columns = result.Columns
		if d.at.undoOf(s.name) >= 0 {
			change.Undo = s.do.undoing(s.name, v)
		}
	}
	proceeds := d.at.State == s.name && d.at.Failure == nil && s.next != "" && !s.awaits
	if change.Undo != nil || !proceeds {
		change.Input = d.in.Type
		d.record(heard, change)
		change = Record{}
	}
	if proceeds {
		if err := d.proceed(s, change); err != nil {
			d.stuck(err)
		}
	}
	if d.at.Failure != nil && d.at.Status == Stuck && change.Undo == nil && !d.isUndoing() {
		d.unwind() // the answer came late, and may have what the undo needs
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

// refused begins to undo the steps, if the instance still is in the state of the call.
func (d *decider) refused(step string, result *Result) {
	change := Record{Done: result.Call}
	if !result.Unknown {
		change.Undone = step
	}
	if d.at.State != step || d.at.Failure != nil {
		change.Input = d.in.Type
		d.record(heard, change)
		return
	}
	change.Reason, change.Failure = result.Reason, &Failure{Step: step, Reason: result.Reason}
	d.undo(change, nil)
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

// request evaluates an action.
func (a *action) request(v *values) (*Request, error) {
	rows, err := a.rowValues(v)
	if err != nil {
		return nil, err
	}
	switch {
	case a.http != nil:
		path, err := a.http.path.string(v)
		if err != nil {
			return nil, err
		}
		made := &HTTPRequest{Service: a.http.service, Method: a.http.method, Path: path}
		if a.http.body != nil {
			made.Body, err = a.http.body.json(v)
		}
		return &Request{HTTP: made, Rows: rows}, err
	case a.sql != nil:
		with, err := a.sql.with.json(v)
		return &Request{SQL: &SQLRequest{Function: a.sql.function, With: with}, Rows: rows}, err
	}
	events, err := evaluateEvents(a.emit, v)
	return &Request{Emit: events}, err
}

// assign evaluates the new values of columns. All expressions see the values from before.
func assign(p *Process, all []*assignment, v *values) (map[string]json.RawMessage, error) {
	if len(all) == 0 {
		return nil, nil
	}
	columns := map[string]json.RawMessage{}
	var errs []error
	for _, a := range all {
		value, err := a.value.json(v)
		if err == nil {
			if value, err = columnJSON(&p.column(a.column).Type, value); err != nil {
				err = fmt.Errorf("%s: %w", a.value.what, err)
			}
		}
		errs = append(errs, err)
		columns[a.column] = value
	}
	return columns, errors.Join(errs...)
}

// merge returns columns with changes.
func merge(columns, changes map[string]json.RawMessage) map[string]json.RawMessage {
	merged := map[string]json.RawMessage{}
	maps.Copy(merged, columns)
	maps.Copy(merged, changes)
	return merged
}
