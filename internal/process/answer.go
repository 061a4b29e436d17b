package process

import (
	"encoding/json"
	"fmt"
)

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

// stepResult reacts to the result of a call that does not undo a step.
func (d *decider) stepResult(step string, result *Result) {
	s, late := d.process.state(step), d.at.Failure != nil
	switch {
	case d.in.Type == refused:
		d.refused(step, result.Reason, !result.Unknown, Record{})
	case result.Problem != "" && !late:
		d.unusable(step, result.Problem)
	case d.process.code != nil && d.at.State == step && !late:
		d.runCode(moved, Record{})
	case s != nil && s.do != nil:
		d.answered(s, result)
	case d.at.State == step && !late:
		d.stuck(fmt.Errorf("the definition has no step %q any more", step))
	default:
		d.settle(Record{Input: answered, Done: result.Call})
	}
	if late {
		d.continueUndo()
	}
}

// unusable makes the instance stuck because of an answer. It stays in its state until an operator decides.
func (d *decider) unusable(step, problem string) {
	reason := Printable(fmt.Sprintf("%s: the answer to %s cannot be used: %s", answered, step, problem))
	change := Record{Status: Stuck, Reason: reason, Done: d.in.done()}
	if d.process.code == nil {
		change.Failed = &d.in
	}
	d.record(stuck, change)
}

// answerAgain handles an answer that was unusable. An operator has accepted that keep takes nothing from it.
func (d *decider) answerAgain() {
	var result Result
	if err := json.Unmarshal(d.in.Data, &result); err != nil {
		d.stuck(err)
		return
	}
	result.Problem = ""
	d.stepResult(d.process.currentName(result.Step), &result)
}

// answered records what the answer brought.
func (d *decider) answered(s *state, result *Result) {
	change := Record{Input: answered, Done: result.Call}
	if len(result.Columns) > 0 {
		v := d.values()
		v.columns = merge(d.at.Columns, result.Columns)
		change.Columns = result.Columns
		if d.at.undoOf(s.name) >= 0 {
			change.Undo = s.do.undoing(s.name, v)
		}
	}
	d.settle(change)
}

// settle records a change within a step, and leads to the next step if this one has ended.
func (d *decider) settle(change Record) {
	s := d.process.state(d.at.State)
	proceeds := d.hasEnded(s)
	if change.Undo != nil || !proceeds {
		d.record(heard, change)
		change = Record{}
	}
	if change.Input = ""; proceeds {
		if err := d.proceed(s, change); err != nil {
			d.stuck(err)
		}
	}
}

// hasEnded reports whether the instance is in a step that needs no further answer and no event. s may be nil.
func (d *decider) hasEnded(s *state) bool {
	return s != nil && s.next != "" && !s.awaits && d.at.Failure == nil && !d.awaitsOutcome()
}

// refused begins to undo the steps, unless that has begun. A step that is known to have done nothing is not undone.
func (d *decider) refused(step, reason string, didNothing bool, change Record) {
	if change.Done = d.in.done(); didNothing {
		change.Undone = step
	}
	if d.at.Failure != nil {
		change.Input = d.in.Type
		d.record(heard, change)
		return
	}
	change.Reason, change.Failure = reason, &Failure{Step: step, Reason: reason}
	d.undo(change, nil)
}
