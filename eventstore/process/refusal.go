package process

import (
	"cmp"
	"fmt"
)

// Refusal is a condition under which an answer refuses its step.
type Refusal struct {
	When   *Expression
	Paths  [][]string  // what When reads of the answer
	Reason *Expression // may be nil
	Undo   bool        // the step's own undo also runs
}

// checksAnswer reports whether an answer can refuse the step. s may be nil.
func (s *State) checksAnswer() bool { return s != nil && s.Do != nil && len(s.Do.Refusals) > 0 }

// judge returns the first refusal of a step that an answer meets, with its reason, or nil. A result without an answer
// was stored before the definition had a condition, and is accepted.
func (d *decider) judge(s *State, result *Result) (_ *Refusal, reason string, _ error) {
	if !s.checksAnswer() || result.Answer == nil {
		return nil, "", nil
	}
	for _, r := range s.Do.Refusals {
		if path := result.lacks(r.Paths); path != "" {
			return nil, "", fmt.Errorf("the conditions read %s, which was not stored; skip accepts the answer, and undo refuses it", path)
		}
	}
	v := d.values()
	v.Answer, v.Columns = result.Answer, merge(v.Columns, result.Before)
	for _, r := range s.Do.Refusals {
		if holds, err := r.When.holds(v); err != nil {
			return nil, "", err
		} else if holds {
			return r, Printable(r.explain(v)), nil
		}
	}
	return nil, "", nil
}

// explain returns the reason of a refusal. A mistake in it does not keep the steps from being undone.
func (r *Refusal) explain(v *Values) string {
	standard := "refused by its answer: " + r.When.Text
	if r.Reason == nil {
		return standard
	}
	reason, err := r.Reason.string(v)
	if err != nil {
		return fmt.Sprintf("%s (%v)", standard, err)
	}
	return cmp.Or(reason, standard)
}
