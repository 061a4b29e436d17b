package executor

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/eventstore/process"
)

// maxDepth is how many emitted events may cause one another. It is above the number of steps that a process can have.
const maxDepth = 200

var errLoop = fmt.Errorf("%d emitted events have caused one another; do processes start each other in a loop?", maxDepth)

// plan is the sum of the decisions about some inputs of an instance.
type plan struct {
	change
	decider  *Decider
	of       *instance
	after    *process.Instance
	early    []process.Input // that wait for the start
	outcomes []string        // of the inputs, for metrics

	refused    []Refusal
	lateStarts []string // IDs of events that would start the instance again
}

func (p *plan) isEmpty() bool { return p.Events == nil && p.Set == nil && p.Instance == nil }

// plan decides about inputs. Without any, it adapts the instance to the definition. With a failure, the inputs only
// make the instance stuck. plan does no I/O and does not change the instance.
func (d *Decider) plan(i *instance, inputs []process.Input, failure error) *plan {
	p := &plan{Stream: i.stream, Expected: &i.at.Version, decider: d, of: i, after: i.at, early: slices.Clone(i.early)}
	if d.Rename != nil {
		at := *i.at
		at.Kept, at.Failed = d.renamed(at.Kept), d.renamed(at.Failed)
		p.after, p.early = &at, d.renamed(p.early)
	}
	if len(inputs) == 0 {
		p.add(d.process.Upgrade(i.key, p.after))
	}
	for _, in := range inputs {
		outcome := p.handle(in, failure)
		p.outcomes = append(p.outcomes, outcome)
		if outcome != "handled" {
			d.x.log.Debug("event caused no decision", "stream", i.stream, "event", in.ID, "type", in.Type, "why", outcome)
		}
	}
	switch at := p.after; {
	case p.Events == nil && len(inputs) > 0, at.Status == "":
	case at.Ended():
		p.Ended, p.Set, p.Drop, p.Withdraw = true, nil, nil, nil
	default:
		p.Instance = &instanceRow{State: at.State, Status: at.Status, Due: at.Deadline(), Definition: d.process.Hash()}
	}
	return p
}

// renamed returns copies of stored inputs, which may be older than a rename.
func (d *Decider) renamed(stored []process.Input) []process.Input {
	inputs := slices.Clone(stored)
	for n := range inputs {
		inputs[n].Type, inputs[n].Data = d.Rename(inputs[n].Type, inputs[n].Data)
	}
	return inputs
}

// handle adds the decision about an input, and returns its outcome.
func (p *plan) handle(in process.Input, failure error) string {
	definition, starts := p.decider.process, p.after.Status == ""
	switch {
	case p.after.Handled[in.ID]:
		return "repeated"
	case (p.after.Ended() || p.of.purged) && in.Type == definition.Start:
		p.lateStarts = append(p.lateStarts, in.ID)
		return "start_after_end"
	case p.after.Ended() || p.of.purged:
		return "after_end"
	case starts && in.Type != definition.Start:
		return p.keepEarly(in, failure)
	case definition.Early > 0 && in.Type != definition.Start && p.after.Start.Time.Sub(in.Time) <= definition.Early:
		in.Order = "" // it counts although it is older than the start: there may have been no room for it then
	}
	var made *process.Decision
	switch {
	case failure != nil:
		made = definition.Fail(p.of.key, p.after, in, failure)
	case in.Depth >= maxDepth:
		made = definition.Fail(p.of.key, p.after, in, errLoop)
	default:
		made = p.decide(in)
	}
	if made.Lost != nil {
		return p.refuse(in, made.Lost)
	}
	if len(made.Events) == 0 {
		return "repeated"
	}
	if p.add(made); starts {
		p.useEarly(in, failure)
	}
	return "handled"
}

// refuse notes that an input has no effect although it should have one, and returns its outcome.
func (p *plan) refuse(in process.Input, why error) string {
	p.refused = append(p.refused, Refusal{in.ID, fmt.Errorf("%s for %s: %w", in.Type, p.of.stream, why)})
	return "refused"
}

// decide decides about an input. If the decision would write to the stream of another process, the instance becomes
// stuck.
func (p *plan) decide(in process.Input) *process.Decision {
	made := p.decider.process.Decide(p.of.key, p.after, in)
	for _, stream := range made.Targets(p.after) {
		if err := process.CheckTarget(stream, p.decider.x.now().names...); err != nil {
			return p.decider.process.Fail(p.of.key, p.after, in, err)
		}
	}
	return made
}

// add adds a decision.
func (p *plan) add(made *process.Decision) {
	name, start := p.decider.process.Name, &made.After.Start
	p.after, p.Events, p.Emit = made.After, append(p.Events, made.Events...), append(p.Emit, made.Appends...)
	for _, dropped := range made.Drop {
		p.drop(dropped)
	}
	p.Withdraw = append(p.Withdraw, made.Withdraw...)
	for _, t := range made.Timers {
		if earliest := p.of.readAt.Add(t.AtLeast); t.AtLeast > 0 && earliest.After(t.Due) {
			t.Due = earliest
		}
		cause := timerCause{made.Events[0].ID, made.Events[0].CorrelationID, start.Metadata}
		p.Set = append(p.Set, pendingRow{Name: t.Name, Kind: kindTimer, Target: name, Due: t.Due, Content: cause})
	}
	for _, c := range made.Calls {
		target := sqlTarget // its caller also reports a service that is not configured
		if c.Request.HTTP != nil && p.decider.x.now().callers[c.Request.HTTP.Service] != nil {
			target = c.Request.HTTP.Service
		}
		content := request{Request: *c.Request, Step: c.Step, Undo: c.Undo, Key: c.Key, Retry: c.Retry, CorrelationID: made.Events[0].CorrelationID}
		content.Trace, content.Metadata = start.Trace, start.Metadata
		if c.Request.HTTP != nil && start.CorrelationID != content.CorrelationID {
			content.StartCorrelationID = start.CorrelationID
		}
		p.Set = append(p.Set, pendingRow{Name: c.ID.String(), Kind: kindCall, Target: target, Content: content})
	}
	if made.Locks != nil {
		p.Set = append(p.Set, pendingRow{Name: kindLock, Kind: kindLock, Target: name, Content: made.Locks})
	}
}

// drop deletes a pending row. If this plan has set it, it is never stored.
func (p *plan) drop(name string) {
	if at := slices.IndexFunc(p.Set, func(row pendingRow) bool { return row.Name == name }); at >= 0 {
		p.Set = slices.Delete(p.Set, at, at+1)
	} else {
		p.Drop = append(p.Drop, name)
	}
}
