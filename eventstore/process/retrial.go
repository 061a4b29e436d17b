package process

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/eventstore"
)

// Recording is the history of a real instance.
type Recording struct {
	Key    string
	Events []eventstore.Recorded // the whole stream
	Inputs []Input               // the causes of its decisions that are still stored
}

// pastDecision is a decision in a stream.
type pastDecision struct {
	cause  string // ID of the input
	events []eventstore.Recorded
}

// HasInput reports whether an event records a decision about an input. Decisions after a change of the definition have
// no input.
func HasInput(typ, cause string) bool {
	return IsDecision(typ) && !strings.HasPrefix(cause, "upgrade/")
}

// decisions groups the events by decision. The reaction to a kept event belongs to the decision that used it.
func (r *Recording) decisions() (all []pastDecision) {
	seen := map[string]bool{}
	for _, e := range r.Events {
		if IsInput(e.Type) || !IsDecision(e.Type) && !seen[e.CausationID] {
			continue
		}
		if !seen[e.CausationID] {
			seen[e.CausationID] = true
			all = append(all, pastDecision{cause: e.CausationID})
		}
		all[len(all)-1].events = append(all[len(all)-1].events, e)
	}
	return all
}

// walk calls visit for each decision, with the instance before it and its input. The input is nil if it is no longer
// stored. walk returns the instance after all events.
func (r *Recording) walk(visit func(was *Instance, in *Input, d *pastDecision) error) (*Instance, error) {
	at := &Instance{}
	for _, d := range r.decisions() {
		at.Version = d.events[0].Version - 1
		if HasInput(d.events[0].Type, d.cause) {
			if err := visit(at, r.input(&d), &d); err != nil {
				return nil, err
			}
		}
		for _, e := range d.events {
			if err := at.Apply(e.Event); err != nil {
				return nil, err
			}
		}
		if err := at.checkFormat(); err != nil {
			return nil, err
		}
	}
	return at, nil
}

// input returns the input of a decision, or nil. The event store has no commit times, but a change of state has.
func (r *Recording) input(d *pastDecision) *Input {
	at := slices.IndexFunc(r.Inputs, func(in Input) bool { return in.ID == d.cause })
	if at < 0 {
		return nil
	}
	in := r.Inputs[at]
	var first Record
	if json.Unmarshal(d.events[0].Data, &first) == nil && first.Since != nil {
		in.Time = *first.Since
	}
	return &in
}

// Difference is a recorded decision that a definition would make differently.
type Difference struct {
	Version  int64 // of the decision's first event
	Input    string
	Was, Now []string // the effects that only one of the two decisions has
}

// Retrial is the result of making the decisions of an instance again.
type Retrial struct {
	Compared    int
	Skipped     int // because the input is no longer stored, or lacks the answer that the definition checks
	Differences []Difference
}

// Retrial makes each decision again, from the state that the instance really had, and compares the effects. Requests
// of calls and the data of events for other streams are not recorded, so they are not compared. A new name that
// "moved" declares is no difference, unless it appears in the data of an emitted event.
func (p *Process) Retrial(r *Recording) (result Retrial, err error) {
	_, err = r.walk(func(at *Instance, in *Input, d *pastDecision) error {
		if in == nil || p.lacksAnswer(at, in) {
			result.Skipped++
			return nil
		}
		result.Compared++
		var was, now []string
		for _, e := range d.events {
			was = append(was, p.effectsOf(e.Event)...)
		}
		for _, e := range p.Decide(r.Key, at, p.withCurrentStep(*in)).Events {
			now = append(now, p.effectsOf(e)...)
		}
		if !slices.Equal(was, now) {
			was, now = trimCommon(was, now)
			result.Differences = append(result.Differences, Difference{d.events[0].Version, in.Type, was, now})
		}
		return nil
	})
	return result, err
}

// lacksAnswer reports whether an input is an answer that was stored without the members that "refuse" now reads.
func (p *Process) lacksAnswer(at *Instance, in *Input) bool {
	var r Result
	if in.Type != answered || json.Unmarshal(in.Data, &r) != nil || at.Calls[r.Call].Undo {
		return false
	}
	s := p.State(p.currentName(r.Step))
	return s.checksAnswer() && (r.Answer == nil && r.Problem == "" || r.lacks(s.Do.AnswerPaths) != "")
}

// trimCommon removes the elements with which both lists begin and end.
func trimCommon(a, b []string) (_, _ []string) {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return a, b
}

// effectsOf describes an event of a decision, without IDs, versions and times. States and steps have the names that
// this definition gives them.
func (p *Process) effectsOf(e eventstore.Event) []string {
	var r Record
	if !IsDecision(e.Type) || json.Unmarshal(e.Data, &r) != nil {
		return []string{"emitted " + e.Type + " " + SortedJSON(e.Data)}
	}
	if r.Upgraded { // a changed definition would add this to every decision
		return nil
	}
	p.useCurrentNames(&r)
	effects := append([]string{r.change(e.Type)}, r.emissions()...)
	if !r.Retimed {
		effects = append(effects, r.timers()...)
	}
	if r.Undo != nil {
		if request := r.Undo.Request; request != nil {
			for i := range request.Emit {
				request.Emit[i].Version = 0
			}
		}
		effects = append(effects, "to undo: "+SortedJSON(r.Undo.Request))
	}
	return effects
}

// useCurrentNames replaces the old names of states and steps in the parts of a record that effectsOf describes.
func (p *Process) useCurrentNames(r *Record) {
	names := []*string{&r.State, &r.Undone, &r.Begun, &r.Finished}
	for i := range r.Omitted {
		names = append(names, &r.Omitted[i])
	}
	if r.Call != nil {
		names = append(names, &r.Call.Step)
	}
	if r.Undo != nil {
		names = append(names, &r.Undo.Step)
	}
	if r.Failure != nil {
		names = append(names, &r.Failure.Step)
	}
	for _, name := range names {
		*name = p.currentName(*name)
	}
	// A reason names a step in the path of an expression, or as what cannot be undone or used.
	for old, name := range p.Renamed {
		r.Reason = strings.NewReplacer("."+old+".", "."+name+".", " "+old+" cannot be ", " "+name+" cannot be ").Replace(r.Reason)
	}
}

// withCurrentStep returns an operator's request with the name that its step has in this definition. It returns other
// inputs unchanged, because Decide accepts old names in them.
func (p *Process) withCurrentStep(in Input) Input {
	var a Asked
	if in.Type == asked && json.Unmarshal(in.Data, &a) == nil && p.Renamed[a.Step] != "" {
		a.Step = p.Renamed[a.Step]
		in.Data = json.RawMessage(SortedJSON(a))
	}
	return in
}

// SortedJSON returns compact JSON with sorted keys, because Postgres does not keep their order.
func SortedJSON(v any) string {
	text, err := json.Marshal(v)
	var plain any
	if err == nil {
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		err = decoder.Decode(&plain)
	}
	if err == nil {
		text, err = json.Marshal(plain)
	}
	if err != nil {
		return fmt.Sprintf("(%v)", err)
	}
	return string(text)
}
