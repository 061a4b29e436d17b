package process

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// repeat handles inputs that have failed before.
func (d *decider) repeat(failed []Input) {
	for n, in := range failed {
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
	d.in, d.resumed = d.first, false
}

// resumeState leaves a step that has ended. If no input was repeated and all timers have fired, it starts those again
// that have a duration.
func (d *decider) resumeState(repeated bool) error {
	switch s := d.process.state(d.at.State); {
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
func (p *Process) allowsSkip(at *Instance, step string) error {
	s, m := p.state(p.currentName(at.State)), p.state(step)
	switch {
	case m != nil && m.group != nil && m.group == s:
		if !p.isOpen(at, step) {
			return fmt.Errorf("%s has ended or has not begun; skip another step of %s, or %s as a whole", step, s.name, s.name)
		}
	case p.currentName(at.State) != step:
		return fmt.Errorf("the instance is at %s, not at %q", at.State, step)
	case s == nil || s.next == "":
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
	s := d.process.state(step)
	if s.group != nil {
		return d.skipMember(s)
	}
	for _, m := range s.members {
		if d.process.isOpen(d.at, m.name) {
			d.abandon(m.name)
		}
	}
	d.abandon(step)
	return d.proceed(s, Record{})
}

// skipMember ends a member of the current group. What has made the instance stuck in other members is tried again.
func (d *decider) skipMember(m *state) error {
	failed := slices.DeleteFunc(slices.Clone(d.at.Failed), func(in Input) bool { return d.process.isAnswerTo(m.name, in) })
	d.abandon(m.name)
	d.record(moved, Record{Finished: m.name, Status: Running})
	if d.repeat(failed); d.at.State == m.group.name && d.at.Status == Running && d.hasEnded(m.group) {
		return d.proceed(m.group, Record{})
	}
	return nil
}
