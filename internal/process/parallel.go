package process

import "slices"

// steps returns the members of a parallel group, or else the state itself.
func (s *state) steps() []*state {
	if s.members != nil {
		return s.members
	}
	return []*state{s}
}

// allStates returns the states, each followed by its members.
func (p *Process) allStates() (all []*state) {
	for _, s := range p.states {
		all = append(append(all, s), s.members...)
	}
	return all
}

// enterGroup begins all members of a parallel group. If one cannot be evaluated, none begins.
func (d *decider) enterGroup(typ string, s *state, change Record, v *values, before []Emitted) error {
	requests := make([]*Request, len(s.members)) // nil for a member that is omitted
	for n, m := range s.members {
		runs, err := m.when.holds(v)
		if err == nil && runs {
			requests[n], err = m.do.request(v)
		}
		switch {
		case err != nil:
			return err
		case !runs:
			change.Omitted = append(change.Omitted, m.name)
		case m.awaits:
			change.Awaited = append(change.Awaited, m.name)
		}
	}
	d.arrive(typ, s, change)
	d.emit(before)
	for n, m := range s.members {
		if requests[n] == nil {
			continue
		}
		d.record(moved, Record{Begun: m.name, Undo: m.do.undoing(m.name, v)})
		if d.emit(requests[n].Emit); requests[n].Emit == nil {
			d.call(m.name, requests[n], m.do.retry, false)
		}
	}
	if d.hasEnded(s) {
		return d.proceed(s, Record{})
	}
	return nil
}

// finishMember records the event that a member of a group has waited for, and leaves the group after the last one.
func (d *decider) finishMember(m *state, change Record) error {
	change.Input, change.Finished, change.Undo = d.in.Type, m.name, d.undoWith(m, change.Columns)
	d.record(heard, change)
	if d.entered = true; d.hasEnded(m.group) {
		return d.proceed(m.group, Record{})
	}
	return nil
}

// awaitsEvent reports whether a step, or a member of the group, still waits for an event or a time.
func (i *Instance) awaitsEvent(s *state) bool {
	return s.awaits || slices.ContainsFunc(s.members, func(m *state) bool { return m.awaits && slices.Contains(i.Awaited, m.name) })
}

// reactionsTo returns the reactions of an instance in a state to an event or a timer. A member of a group reacts only
// while it waits for its event.
func (p *Process) reactionsTo(at *Instance, s *state, in Input) []*reaction {
	if in.Type == fired {
		if t := s.timer(timerName(in.done())); t != nil {
			return []*reaction{&t.reaction}
		}
		return nil
	}
	all := s.on[in.Type]
	if all == nil || all[0].member == nil {
		return all
	}
	if slices.ContainsFunc(at.Awaited, func(name string) bool { return p.currentName(name) == all[0].member.name }) {
		return all
	}
	return p.common[in.Type]
}
