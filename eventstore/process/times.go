package process

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// maxRounds is how often in a row a timer whose time had passed when its state was entered may lead to a state.
const maxRounds = MaxStates

// The names of the timers of steps that have a time.
const (
	WaitTimer     = "at"
	DeadlineTimer = "deadline"
)

// PastDeadline is the reason why a step is undone at its deadline.
const PastDeadline = "no result before the deadline"

// Moment evaluates the time of a timer. It returns nil for null.
func (e *Expression) Moment(v *Values) (*time.Time, error) {
	given, err := e.Program.Time(v)
	if given == nil {
		return nil, err
	}
	at := given.UTC().Truncate(time.Microsecond)
	if at.Year() < 1 || at.Year() > 9999 {
		return nil, fmt.Errorf("%s is in the year %d; want 1 to 9999", e.What, at.Year())
	}
	return &at, nil
}

// hasTimes reports whether a timer of the state takes its time from the data.
func (s *State) hasTimes() bool {
	return slices.ContainsFunc(s.After, func(t *StateTimer) bool { return t.Time != nil })
}

// timeOf evaluates the time of a timer. nil means that it is not set. That is an error in a step if nothing can supply
// the time any more, because the step might then never end. calling reports whether an answer is still to come.
func (s *State) timeOf(t *StateTimer, v *Values, calling bool) (*time.Time, error) {
	due, err := t.Time.Moment(v)
	if due != nil || err != nil || s.Next == "" {
		return due, err
	}
	var sets []*Assignment
	for _, r := range s.Reactions() {
		if r.To == "" || r.Member != nil {
			sets = append(sets, r.Set...)
		}
	}
	for _, m := range s.Steps() {
		if calling && m.Do != nil {
			sets = append(sets, m.Do.Keep...)
		}
	}
	if slices.ContainsFunc(sets, func(a *Assignment) bool { return slices.Contains(t.Time.Columns, a.Column) }) {
		return nil, nil
	}
	return nil, fmt.Errorf(`%s: %q is null, and nothing sets it in this step; use coalesce, or omit the step with "when"`, t.Time.What, t.Time.Text)
}

// missesDeadline reports whether the deadline of a step has passed before it begins.
func (d *decider) missesDeadline(s *State, v *Values) (bool, error) {
	for _, t := range s.After {
		if s.Next != "" && t.Name == DeadlineTimer {
			due, err := s.timeOf(t, v, true)
			return due != nil && !due.After(d.first.Time), err
		}
	}
	return false, nil
}

// countRound returns Instance.Rounds for the state that the input leads to. States that lead to each other at past
// times would otherwise do so for ever, without a pause.
func (d *decider) countRound() (int, error) {
	if d.in.Type != fired || d.resumed {
		return 0, nil
	}
	due, set := d.at.Timers[d.in.done()]
	if !set {
		due, set = d.at.Fired[d.in.done()]
	}
	switch {
	case !set || due.After(d.at.Since):
		return 0, nil
	case d.at.Rounds >= maxRounds:
		return 0, fmt.Errorf("%d timers in a row had a time in the past; set a later time before returning to a state", maxRounds)
	}
	return d.at.Rounds + 1, nil
}

// retime recalculates the timers that depend on columns. change records the cause.
func (d *decider) retime(change Record) {
	s := d.process.State(d.at.State)
	if s == nil || !s.hasTimes() || d.at.Ended() || d.at.Failure != nil || d.at.startFailed() {
		return
	}
	change.Since, change.Timers = new(d.at.Since), maps.Clone(d.at.Timers)
	err := d.adaptTimes(s, &change)
	if !maps.EqualFunc(change.Timers, d.at.Timers, time.Time.Equal) {
		d.record(moved, change)
	}
	if err != nil && d.at.Status != Stuck {
		d.record(stuck, Record{Status: Stuck, Reason: Printable(err.Error())})
	}
}

// adaptTimes sets, moves and drops the timers of a record. A timer that has fired is set again only for a later time.
// One whose time cannot be evaluated stays as it is.
func (d *decider) adaptTimes(s *State, change *Record) error {
	var errs []error
	for _, t := range s.After {
		if t.Time == nil {
			continue
		}
		due, err := s.timeOf(t, d.values(), d.awaitsOutcome())
		if errs = append(errs, err); err != nil {
			continue
		}
		for name, at := range d.at.Fired {
			if due != nil && TimerLabel(name) == t.Name && !due.After(at) {
				due = nil
			}
		}
		for name, at := range d.at.Timers {
			switch {
			case TimerLabel(name) != t.Name:
			case due != nil && due.Equal(at):
				due = nil
			default:
				delete(change.Timers, name)
				d.drop(name)
			}
		}
		if due != nil {
			d.setTimer(change, t.Name, *due)
		}
	}
	return errors.Join(errs...)
}

// isOvertaken reports whether the input is a kept timer whose time an answer has since removed or made later.
func (d *decider) isOvertaken(s *State) bool {
	if d.in.Type != fired {
		return false
	}
	t := s.timer(TimerLabel(d.in.done()))
	if t == nil || t.Time == nil {
		return false
	}
	due, err := t.Time.Moment(d.values())
	return err == nil && (due == nil || due.After(d.at.Fired[d.in.done()]))
}
