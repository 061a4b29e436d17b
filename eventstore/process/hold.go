package process

import (
	"cmp"
	"fmt"
	"slices"
)

// isHalted reports whether inputs have failed. Entering a state would drop them, so later inputs wait for an operator.
func (i *Instance) isHalted() bool { return len(i.Failed) > 0 }

// awaitsOutcome reports whether the instance leaves its state only to undo the steps: a call is open, or an input has
// failed.
func (d *decider) awaitsOutcome() bool {
	done := ""
	if d.in.Type == answered {
		done = d.in.done()
	}
	for id, c := range d.at.Calls {
		if !c.Undo && !c.Withdrawn && id != done {
			return true
		}
	}
	return d.at.isHalted() || slices.ContainsFunc(d.queued, func(in Input) bool { return in.Type == answered })
}

// acts reports whether entering the state runs an action.
func (s *State) acts() bool { return s.Do != nil || s.Members != nil }

// startFailed reports whether resume must repeat the start.
func (i *Instance) startFailed() bool {
	return slices.ContainsFunc(i.Failed, func(in Input) bool { return in.ID == i.Start.ID })
}

// mustWait reports whether the input is handled only after the outcome of an action, or after the failed inputs. r is
// its reaction, or nil. An event also waits behind an earlier input that waits, unless it undoes the steps in every state.
func (d *decider) mustWait(s *State, r *Reaction) bool {
	switch {
	case !d.awaitsOutcome():
		return false
	case r != nil && leadsOn(r.To):
		return true
	case d.in.Type == fired, r != nil && r.Common && r.To == ToUndo:
		return false
	case d.at.isHalted() && (r == nil || r.To != ToUndo):
		return true
	case r != nil && r.Refused && slices.ContainsFunc(d.at.Failed, func(in Input) bool { return d.completes(in, cmp.Or(r.Member, s)) }):
		return true
	}
	first := d.nextKept(s)
	return first >= 0 && first < len(d.at.Kept)-d.ahead && d.at.Kept[first].ID != d.in.ID
}

// completes reports whether an input is an "until" event of a step.
func (d *decider) completes(in Input, step *State) bool {
	s, _ := d.untilOf(in)
	return s == step
}

// leadsOn reports whether the target of a reaction is a state or the completion.
func leadsOn(to string) bool { return to != "" && to != ToUndo }

// hold keeps the input until the outcome of an action is known, and no failed input is left.
func (d *decider) hold() {
	switch {
	case d.isKept():
	case len(d.at.Kept) >= maxKept:
		d.in.Overflow = true
		d.stuck(fmt.Errorf("%d events wait already for a call or a failed input", maxKept))
	default:
		d.record(heard, Record{Input: d.in.Type, Done: d.in.done(), Kept: new(d.in), Held: true, Halted: d.at.isHalted(), Ahead: d.ahead})
	}
}

// queue adds an input that cannot be kept to the failed ones, so that it is handled after them.
func (d *decider) queue() { d.record(heard, Record{Input: d.in.Type, Failed: new(d.in), Halted: true}) }

// isKept reports whether the input is among the kept ones.
func (d *decider) isKept() bool {
	return slices.ContainsFunc(d.at.Kept, func(in Input) bool { return in.ID == d.in.ID })
}

// nextKept returns the index of the first kept input that a state reacts to, or -1.
func (d *decider) nextKept(s *State) int {
	return slices.IndexFunc(d.at.Kept, func(in Input) bool { return d.process.reactionsTo(d.at, s, in) != nil })
}

// usesKept reports whether kept inputs are handled now. A stuck instance handles those that have waited for an answer.
func (d *decider) usesKept() bool {
	return !d.at.Ended() && d.at.Failure == nil && (d.at.Status != Stuck || d.first.Type == answered && !d.halted)
}

// useKept handles, in order, the kept inputs that the current state reacts to. It stops at one that must wait.
func (d *decider) useKept() {
	defer func() { d.in = d.first }()
	if d.process.code != nil {
		d.offerKept()
		return
	}
	for d.usesKept() {
		s := d.process.State(d.at.State)
		if s == nil {
			return
		}
		next := d.nextKept(s)
		if next < 0 {
			return
		}
		d.in, d.entered = d.at.Kept[next], false
		if d.isOvertaken(s) {
			d.record(heard, Record{Input: fired})
		} else if d.react(s); d.isKept() {
			return
		}
	}
}
