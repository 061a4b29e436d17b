package process

import (
	"cmp"
	"slices"
	"strconv"
	"time"
)

// enter lets the instance enter a state, or the first step from there on whose condition holds.
func (d *decider) enter(typ string, s *state, change Record, before ...Emitted) (err error) {
	v := d.values()
	v.columns = merge(d.at.Columns, change.Columns)
	for ; s != nil; s = d.process.state(s.next) {
		if runs, err := s.when.holds(v); err != nil {
			return err
		} else if runs {
			break
		}
		change.Omitted = append(change.Omitted, s.name)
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
		change.State, change.Reason, change.Failure = s.name, pastDeadline, &Failure{Step: s.name, Reason: pastDeadline}
		d.undo(change, before)
		return nil
	case s.members != nil:
		return d.enterGroup(typ, s, change, v, before)
	}
	return d.begin(typ, s, change, v, before)
}

// begin enters a state and runs what it does. A step that only emits events leads to the next.
func (d *decider) begin(typ string, s *state, change Record, v *values, before []Emitted) error {
	var request *Request
	if s.do != nil {
		var err error
		if request, err = s.do.request(v); err != nil {
			return err
		}
		change.Undo = s.do.undoing(s.name, v)
	}
	d.arrive(typ, s, change)
	d.emit(before)
	switch {
	case request == nil:
	case request.Emit != nil:
		d.emit(request.Emit)
		if s.next != "" && !s.awaits {
			return d.proceed(s, Record{})
		}
	default:
		d.call(s.name, request, s.do.retry, false)
	}
	return nil
}

// arrive records that the instance is in a state, and starts the state's timers in place of all others.
func (d *decider) arrive(typ string, s *state, change Record) {
	d.dropTimers()
	change.State, change.Status, change.Since, change.Timers = s.name, Running, &d.first.Time, map[string]time.Time{}
	d.startTimers(s, &change)
	for _, t := range s.after {
		if t.time == nil {
			continue
		}
		v := d.values()
		v.columns = merge(d.at.Columns, change.Columns)
		if due, err := t.time.moment(v); err == nil && due != nil { // retime reports an error at the end of the decision
			d.setTimer(&change, t.name, *due)
		}
	}
	d.record(typ, change)
	d.entered = true
}

// startTimers adds the timers of a state that have a duration to the next record.
func (d *decider) startTimers(s *state, change *Record) {
	for _, t := range s.after {
		if t.time != nil {
			continue
		}
		if d.setTimer(change, t.name, change.Since.Add(t.after)); s.acts() {
			d.made.Timers[len(d.made.Timers)-1].AtLeast = t.after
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
func (d *decider) proceed(s *state, change Record) error {
	if s.next == toCompleted {
		return d.end(Completed, change, nil)
	}
	return d.enter(moved, d.process.state(s.next), change)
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
	ending := d.process.endings[status]
	v := d.values()
	v.columns = merge(d.at.Columns, change.Columns)
	events, err := evaluateEvents(ending.emit, v)
	if err != nil {
		return err
	}
	d.dropTimers()
	for id := range d.at.Calls {
		d.drop(id)
	}
	change.State, change.Status, change.Since = ending.name, status, &d.first.Time
	d.record(ended, change)
	d.emit(before)
	d.emit(events)
	return nil
}
