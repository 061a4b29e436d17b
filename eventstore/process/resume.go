package process

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"
)

// repeat handles inputs that have failed before, and then the events that have waited behind them.
func (d *decider) repeat(failed []Input) {
	later := len(d.at.Kept)
	for n, in := range failed {
		if in.Overflow {
			d.endRepetition()
			later, in.Overflow = 0, false
		}
		d.repeating, d.ahead = true, later
		_, expired := d.at.Fired[in.done()]
		_, open := d.at.Calls[in.done()]
		d.in, d.entered, d.resumed, d.queued = in, false, expired, failed[n+1:]
		switch {
		case d.at.Ended():
		case in.ID == d.at.Start.ID:
			d.start()
		case in.Type == answered && !open && d.process.code == nil:
			d.answerAgain()
		default:
			d.handle()
		}
	}
	if len(failed) > 0 {
		d.endRepetition()
	}
}

// endRepetition handles the kept events after the failed inputs that preceded them.
func (d *decider) endRepetition() {
	d.resumed, d.repeating, d.ahead = false, false, 0
	d.useKept()
}

// resumeState leaves a step that has ended. If no input was repeated and all timers have fired, it starts those again
// that have a duration.
func (d *decider) resumeState(repeated bool) error {
	switch s := d.process.State(d.at.State); {
	case d.hasEnded(s):
		return d.proceed(s, Record{})
	case s == nil || repeated || len(d.at.Timers) > 0:
	case s.hasTimes():
		change := Record{Retimed: true, Since: &d.first.Time, Timers: map[string]time.Time{}}
		if d.startTimers(s, &change); len(change.Timers) > 0 {
			d.record(moved, change)
		}
	default:
		d.arrive(moved, s, Record{Awaited: d.at.Awaited})
	}
	return nil
}

// allowsSkip returns an error unless the instance is in a step of that name, or in the group of one that has not ended.
// In a state, only a failed input can be skipped.
func (p *Process) allowsSkip(at *Instance, step string) error {
	s, m := p.State(p.currentName(at.State)), p.State(step)
	switch {
	case m != nil && m.Group != nil && m.Group == s:
		if !p.isOpen(at, step) {
			return fmt.Errorf("%s has ended or has not begun; skip another step of %s, or %s as a whole", step, s.Name, s.Name)
		}
	case p.currentName(at.State) != step:
		return fmt.Errorf("the instance is at %s, not at %q", at.State, step)
	case (p.code != nil || s != nil && s.Next == "") && at.isHalted():
		if at.startFailed() || at.Failed[0].Type == locked {
			return errors.New("the instance could not begin; correct the definition and resume it, or use undo or cancel")
		}
	case s == nil || s.Next == "":
		return fmt.Errorf("%s is a state, and no step follows it; append an event that it waits for, or use undo or cancel", at.State)
	}
	return nil
}

// isOpen reports whether a member of the current group waits for an answer, an event or an operator.
func (p *Process) isOpen(at *Instance, member string) bool {
	for _, c := range at.Calls {
		if p.currentName(c.Step) == member && !c.Undo && !c.Withdrawn {
			return true
		}
	}
	return slices.ContainsFunc(at.Awaited, func(name string) bool { return p.currentName(name) == member }) ||
		slices.ContainsFunc(at.Failed, func(in Input) bool { return p.isAnswerTo(member, in) })
}

// isAnswerTo reports whether an input is the answer to the call of a step.
func (p *Process) isAnswerTo(step string, in Input) bool {
	var result Result
	return in.Type == answered && json.Unmarshal(in.Data, &result) == nil && p.currentName(result.Step) == step
}

// skipStep leaves the current step or group, whatever it waits for, or ends one member of the group.
func (d *decider) skipStep(step string) error {
	s := d.process.State(step)
	switch {
	case s != nil && s.Group != nil:
		return d.skipMember(s)
	case s == nil || s.Next == "":
		d.skipInput(step)
		return nil
	}
	for _, m := range s.Members {
		if d.process.isOpen(d.at, m.Name) {
			d.abandon(m.Name)
		}
	}
	if d.abandon(step); d.at.isHalted() && d.nextKept(s) >= 0 { // the kept events come before the next step
		d.record(moved, Record{Status: Running})
		if d.useKept(); d.at.State != step || d.at.Status != Running {
			return nil
		}
	}
	return d.proceed(s, Record{})
}

// skipInput drops the first failed input of a state, and repeats the others.
func (d *decider) skipInput(state string) {
	failed := d.at.Failed
	if _, open := d.at.Calls[failed[0].done()]; open { // no other result follows
		d.abandon(state)
	}
	d.record(moved, Record{Status: Running, Dropped: failed[0].Type})
	d.repeat(failed[1:])
}

// skipMember ends a member of the current group. What has made the instance stuck in other members is tried again.
func (d *decider) skipMember(m *State) error {
	failed := slices.DeleteFunc(slices.Clone(d.at.Failed), func(in Input) bool { return d.process.isAnswerTo(m.Name, in) })
	d.abandon(m.Name)
	d.record(moved, Record{Finished: m.Name, Status: Running})
	d.repeat(failed)
	if d.useKept(); d.at.State == m.Group.Name && d.at.Status == Running && d.hasEnded(m.Group) {
		return d.proceed(m.Group, Record{})
	}
	return nil
}
