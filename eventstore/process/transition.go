package process

import (
	"cmp"
	"slices"
	"strconv"
	"time"
)

// enter lets the instance enter a state, or the first step from there on whose condition holds.
func (d *decider) enter(typ string, s *State, change Record, before ...Emitted) (err error) {
	v := d.values()
	v.Columns = merge(d.at.Columns, change.Columns)
	for ; s != nil; s = d.process.State(s.Next) {
		if runs, err := s.When.holds(v); err != nil {
			return err
		} else if runs {
			break
		}
		change.Omitted = append(change.Omitted, s.Name)
	}
	if s == nil {
		d.ensureStarted(change.Columns)
		return d.end(Completed, change, before)
	}
	if change.Rounds, err = d.countRound(); err != nil {
		return err
	}
	switch late, err := d.missesDeadline(s, v); {
	case err != nil:
		return err
	case late:
		d.ensureStarted(change.Columns)
		change.State, change.Reason, change.Failure = s.Name, PastDeadline, &Failure{Step: s.Name, Reason: PastDeadline}
		d.undo(change, before)
		return nil
	case s.Members != nil:
		return d.enterGroup(typ, s, change, v, before)
	}
	return d.begin(typ, s, change, v, before)
}

// begin enters a state and runs what it does. A step that only emits events leads to the next.
func (d *decider) begin(typ string, s *State, change Record, v *Values, before []Emitted) error {
	var request *Request
	if s.Do != nil {
		var err error
		if request, err = s.Do.request(v); err != nil {
			return err
		}
		change.Undo = s.Do.undoing(s.Name, v)
	}
	d.arrive(typ, s, change)
	d.emit(before)
	switch {
	case request == nil:
	case request.Emit != nil:
		d.emit(request.Emit)
		if s.Next != "" && !s.Awaits {
			return d.proceed(s, Record{})
		}
	default:
		d.call(s.Name, request, s.Do.Retry, false)
	}
	return nil
}

// arrive records that the instance is in a state, and starts the state's timers in place of all others.
func (d *decider) arrive(typ string, s *State, change Record) {
	d.dropTimers()
	change.State, change.Status, change.Since, change.Timers = s.Name, Running, &d.first.Time, map[string]time.Time{}
	d.startTimers(s, &change)
	for _, t := range s.After {
		if t.Time == nil {
			continue
		}
		v := d.values()
		v.Columns = merge(d.at.Columns, change.Columns)
		if due, err := t.Time.Moment(v); err == nil && due != nil { // retime reports an error at the end of the decision
			d.setTimer(&change, t.Name, *due)
		}
	}
	d.record(typ, change)
	d.entered = true
}

// startTimers adds the timers of a state that have a duration to the next record.
func (d *decider) startTimers(s *State, change *Record) {
	for _, t := range s.After {
		if t.Time != nil {
			continue
		}
		if d.setTimer(change, t.Name, change.Since.Add(t.After)); s.acts() {
			d.made.Timers[len(d.made.Timers)-1].AtLeast = t.After
		}
	}
}

// setTimer adds a timer to the next record.
func (d *decider) setTimer(change *Record, name string, due time.Time) {
	name += "/" + strconv.FormatInt(d.at.Version+1, 10)
	change.Timers[name] = due
	d.made.Timers = append(d.made.Timers, Timer{Name: name, Due: due})
}

// proceed leads from a step to the next one, or to the end.
func (d *decider) proceed(s *State, change Record) error {
	if s.Next == ToCompleted {
		return d.end(Completed, change, nil)
	}
	return d.enter(moved, d.process.State(s.Next), change)
}

// dropTimers cancels the timers of the state that the instance leaves.
func (d *decider) dropTimers() {
	for name := range d.at.Timers {
		d.drop(name)
	}
}

// drop cancels a timer or call. If this decision has made it, it is never set.
func (d *decider) drop(name string) {
	timers, calls := len(d.made.Timers), len(d.made.Calls)
	d.made.Timers = slices.DeleteFunc(d.made.Timers, func(t Timer) bool { return t.Name == name })
	d.made.Calls = slices.DeleteFunc(d.made.Calls, func(c Call) bool { return c.ID.String() == name })
	if len(d.made.Timers) == timers && len(d.made.Calls) == calls {
		d.made.Drop = append(d.made.Drop, name)
	}
}

func (d *decider) call(step string, request *Request, retry Retry, undo bool) {
	call := &Called{Step: step, Undo: undo, Key: d.at.UndoKey}
	e := d.record(called, Record{Call: call})
	d.made.Calls = append(d.made.Calls, Call{ID: e.ID, Key: cmp.Or(call.Key, e.ID.String()), Undo: undo, Step: step, Request: request, Retry: retry})
}

// end ends the instance.
func (d *decider) end(status Status, change Record, before []Emitted) error {
	ending := d.process.Endings[status]
	v := d.values()
	v.Columns = merge(d.at.Columns, change.Columns)
	events, err := evaluateEvents(ending.Emit, v)
	if err != nil {
		return err
	}
	d.dropTimers()
	for id := range d.at.Calls {
		d.drop(id)
	}
	change.State, change.Status, change.Since = ending.Name, status, &d.first.Time
	d.record(ended, change)
	d.emit(before)
	d.emit(events)
	return nil
}
