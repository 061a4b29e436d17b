package process

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
)

// UsesAnswer reports whether the process reads the answer to the call of a step.
func (p *Process) UsesAnswer(step string) bool {
	s := p.State(p.currentName(step))
	return p.code != nil || s != nil && s.Do != nil && len(s.Do.Keep)+len(s.Do.Refusals) > 0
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
	default:
		err = p.readAnswer(r, answer)
	}
	if err != nil {
		r.Problem = Printable(err.Error())
	}
}

// readAnswer adds to a result the members of the answer that can refuse the step, and the columns that the step keeps.
func (p *Process) readAnswer(r *Result, answer json.RawMessage) (err error) {
	s := p.State(p.currentName(r.Step))
	if len(answer) == 0 && len(s.Do.Keep) == 0 {
		answer = json.RawMessage("null")
	}
	if !json.Valid(answer) {
		return ErrNoJSON
	}
	if s.checksAnswer() {
		if r.Answer, err = excerpt(answer, s.Do.AnswerPaths); err != nil {
			return err
		}
		r.Answer, r.Paths = storable(r.Answer), s.Do.AnswerPaths
	}
	r.Columns, err = p.Keep(s.Name, answer)
	return err
}

// Keep returns the columns that a step takes from the answer to its call. With an error, it returns those that
// could be evaluated, because the undo may need them.
func (p *Process) Keep(step string, answer json.RawMessage) (map[string]json.RawMessage, error) {
	s := p.State(step)
	if s == nil || s.Do == nil {
		return nil, fmt.Errorf("the process has no step %q", step)
	}
	columns, v := map[string]json.RawMessage{}, &Values{Process: p, Answer: answer}
	var errs []error
	for _, a := range s.Do.Keep {
		if value, err := a.Value.json(v); err == nil && !bytes.Equal(value, storable(value)) {
			errs = append(errs, fmt.Errorf(`%s: the value has invalid UTF-8, \u0000 or a lone surrogate, which Postgres cannot store`, a.Value.What))
		} else if kept, err := assign(p, []*Assignment{a}, v); err != nil {
			errs = append(errs, err)
		} else {
			maps.Copy(columns, kept)
		}
	}
	return columns, errors.Join(errs...)
}

// stepResult reacts to the result of a call that does not undo a step.
func (d *decider) stepResult(step string, result *Result) {
	s, late := d.process.State(step), d.at.Failure != nil
	switch verdict, reason, err := d.judge(s, result); {
	case d.in.Type == refused:
		d.refused(step, result.Reason, !result.Unknown, Record{})
	case verdict != nil:
		d.declined(s, result, verdict, reason)
	case err != nil && !late:
		d.unusable(step, result, err.Error())
	case result.Problem != "" && !late:
		d.unusable(step, result, result.Problem)
	case d.process.code != nil && d.at.State == step && !late:
		d.runCode(moved, Record{})
	case s != nil && s.Do != nil:
		d.settle(d.answered(s, result))
	case d.at.State == step && !late:
		d.stuck(fmt.Errorf("the definition has no step %q any more", step))
	default:
		d.settle(Record{Input: answered, Done: result.Call})
	}
	if late {
		d.continueUndo()
	}
}

// unusable makes the instance stuck because of an answer. It stays in its state until an operator decides. The
// columns that the step keeps are set, because its undo and the later steps need them.
func (d *decider) unusable(step string, result *Result, problem string) {
	if len(result.Columns) > 0 && result.Before == nil {
		result.Before = map[string]json.RawMessage{}
		for name := range result.Columns {
			result.Before[name] = d.at.Columns[name]
		}
		d.in.Data = json.RawMessage(SortedJSON(result))
		d.record(heard, d.answered(d.process.State(step), result))
	}
	reason := Printable(fmt.Sprintf("%s: the answer to %s cannot be used: %s", answered, step, problem))
	change := Record{Status: Stuck, Reason: reason, Done: d.in.done()}
	if d.process.code == nil {
		change.Failed = &d.in
	}
	d.record(stuck, change)
}

// answerAgain handles an answer that was unusable. An operator has accepted that keep lacks columns, but
// it must still be shown not to refuse the step.
func (d *decider) answerAgain() {
	var result Result
	if err := json.Unmarshal(d.in.Data, &result); err != nil {
		d.stuck(err)
		return
	}
	step := d.process.currentName(result.Step)
	if result.Answer != nil || !d.process.State(step).checksAnswer() {
		result.Problem = ""
	}
	d.stepResult(step, &result)
}

// answered returns the record of what an answer has brought. s may be nil.
func (d *decider) answered(s *State, result *Result) Record {
	return Record{Input: answered, Done: result.Call, Columns: result.Columns, Undo: d.undoWith(s, result.Columns)}
}

// declined reacts to an answer that refuses its step. The columns that the step keeps are set nevertheless.
func (d *decider) declined(s *State, result *Result, verdict *Refusal, reason string) {
	if change := d.answered(s, result); verdict.Undo && change.Undo != nil {
		if d.record(heard, change); d.at.Failure == nil {
			d.refused(s.Name, reason, false, Record{})
		}
		return
	}
	d.refused(s.Name, reason, !verdict.Undo, Record{Columns: result.Columns})
}

// settle records a change within a step, and leads to the next step if this one has ended.
func (d *decider) settle(change Record) {
	s := d.process.State(d.at.State)
	proceeds := d.hasEnded(s) && (!d.repeating || d.nextKept(s) < 0) // the kept events come before the next step
	if change.Undo != nil || !proceeds {
		d.record(heard, change)
		change = Record{}
	}
	if change.Input = ""; proceeds {
		if err := d.proceed(s, change); err != nil {
			if change.Input = answered; !d.entered && len(change.Columns) > 0 {
				d.record(heard, change)
			}
			d.stuck(err)
		}
	}
}

// hasEnded reports whether the instance is in a step that needs no further answer and no event. s may be nil.
func (d *decider) hasEnded(s *State) bool {
	return s != nil && s.Next != "" && !d.at.awaitsEvent(s) && d.at.Failure == nil && !d.awaitsOutcome()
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
