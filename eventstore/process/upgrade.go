package process

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"
)

// currentName returns the name that a state has in this definition.
func (p *Process) currentName(state string) string { return cmp.Or(p.Renamed[state], state) }

// Continues reports whether an instance in a state, possibly of an older definition, can continue with this one.
func (p *Process) Continues(state string) bool {
	s := p.State(p.currentName(state))
	return p.code != nil || s != nil && s.Group == nil
}

// Upgrade adapts a waiting instance to this definition: states get their new names, and changed timers count from the
// time at which the state was entered. Without events, the instance agrees with the definition.
func (p *Process) Upgrade(key string, was *Instance) *Decision {
	d := p.newDecider(key, was, Input{ID: p.upgradeID(was)})
	if was.Status != "" && !was.Ended() && was.checkFormat() == nil {
		d.upgrade()
	}
	return d.made
}

func (p *Process) upgradeID(at *Instance) string {
	return "upgrade/" + p.Digest + "/" + strconv.FormatInt(at.Version, 10)
}

// upgrade records what Upgrade describes. It also precedes every decision.
func (d *decider) upgrade() {
	p, since := d.process, d.at.Since
	change := Record{Definition: p.Digest, Upgraded: true, State: p.currentName(d.at.State)}
	for old := range p.Renamed {
		if d.at.State == old || slices.Contains(d.at.Awaited, old) || d.at.undoOf(old) >= 0 || d.openCall(old, false) != "" {
			change.Renamed = p.Renamed
		}
	}
	change.Since, change.Timers = &since, maps.Clone(d.at.Timers)
	if s := p.State(change.State); s != nil && d.at.Failure == nil && !d.at.startFailed() {
		d.adaptTimers(s, &change)
	}
	if change.Renamed != nil || !maps.EqualFunc(change.Timers, d.at.Timers, time.Time.Equal) {
		d.in = Input{ID: p.upgradeID(d.at)}
		d.record(moved, change)
	}
	if s := p.State(change.State); s != nil && s.hasTimes() {
		d.in = Input{ID: p.upgradeID(d.at)}
		d.retime(Record{Definition: p.Digest, Upgraded: true})
	}
	d.in = d.first
}

// adaptTimers drops the timers that a state no longer has, and sets its new ones that have a duration. A duration that
// has fired is not set again, however it is written now.
func (d *decider) adaptTimers(s *State, change *Record) {
	known := map[string]bool{}
	for name := range d.at.Fired {
		if t := s.timer(TimerLabel(name)); t != nil {
			known[t.Name] = true
		}
	}
	for name := range d.at.Timers {
		known[TimerLabel(name)] = true
		if t := s.timer(TimerLabel(name)); t == nil || t.Name != TimerLabel(name) {
			delete(change.Timers, name)
			d.drop(name)
		}
	}
	for _, t := range s.After {
		if !known[t.Name] && t.Time == nil {
			d.setTimer(change, t.Name, change.Since.Add(t.After))
		}
	}
}

// rename gives the steps of open calls, undos and awaited events their new names.
func (i *Instance) rename(names map[string]string) {
	if len(names) == 0 {
		return
	}
	for id, c := range i.Calls {
		c.Step = cmp.Or(names[c.Step], c.Step)
		i.Calls[id] = c
	}
	for n, member := range i.Awaited {
		i.Awaited[n] = cmp.Or(names[member], member)
	}
	for n, u := range i.Undo {
		i.Undo[n].Step = cmp.Or(names[u.Step], u.Step)
	}
}
