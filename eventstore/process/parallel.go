package process

import "slices"

// Steps returns the members of a parallel group, or else the state itself.
func (s *State) Steps() []*State {
	if s.Members != nil {
		return s.Members
	}
	return []*State{s}
}

// AllStates returns the states, each followed by its members.
func (p *Process) AllStates() (all []*State) {
	for _, s := range p.States {
		all = append(append(all, s), s.Members...)
	}
	return all
}

// enterGroup begins all members of a parallel group. If one cannot be evaluated, none begins.
func (d *decider) enterGroup(typ string, s *State, change Record, v *Values, before []Emitted) error {
	requests := make([]*Request, len(s.Members)) // nil for a member that is omitted
	for n, m := range s.Members {
		runs, err := m.When.holds(v)
		if err == nil && runs {
			requests[n], err = m.Do.request(v)
		}
		switch {
		case err != nil:
			return err
		case !runs:
			change.Omitted = append(change.Omitted, m.Name)
		case m.Awaits:
			change.Awaited = append(change.Awaited, m.Name)
		}
	}
	d.arrive(typ, s, change)
	d.emit(before)
	for n, m := range s.Members {
		if requests[n] == nil {
			continue
		}
		d.record(moved, Record{Begun: m.Name, Undo: m.Do.undoing(m.Name, v)})
		if d.emit(requests[n].Emit); requests[n].Emit == nil {
			d.call(m.Name, requests[n], m.Do.Retry, false)
		}
	}
	if d.hasEnded(s) {
		return d.proceed(s, Record{})
	}
	return nil
}

// finishMember records the event that a member of a group has waited for, and leaves the group after the last one.
func (d *decider) finishMember(m *State, change Record) error {
	change.Input, change.Finished, change.Undo = d.in.Type, m.Name, d.undoWith(m, change.Columns)
	d.record(heard, change)
	if d.entered = true; d.hasEnded(m.Group) {
		return d.proceed(m.Group, Record{})
	}
	return nil
}

// awaitsEvent reports whether a step, or a member of the group, still waits for an event or a time.
func (i *Instance) awaitsEvent(s *State) bool {
	return s.Awaits || slices.ContainsFunc(s.Members, func(m *State) bool { return m.Awaits && slices.Contains(i.Awaited, m.Name) })
}

// reactionsTo returns the reactions of an instance in a state to an event or a timer. A member of a group reacts only
// while it waits for its event.
func (p *Process) reactionsTo(at *Instance, s *State, in Input) []*Reaction {
	if in.Type == fired {
		if t := s.timer(TimerLabel(in.done())); t != nil {
			return []*Reaction{&t.Reaction}
		}
		return nil
	}
	all := s.On[in.Type]
	if all == nil || all[0].Member == nil {
		return all
	}
	if slices.ContainsFunc(at.Awaited, func(name string) bool { return p.currentName(name) == all[0].Member.Name }) {
		return all
	}
	return p.Common[in.Type]
}
