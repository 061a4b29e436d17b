package process

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/internal/diag"
)

// Summary describes an event of an instance's stream in one line.
func Summary(e eventstore.Event) string {
	var r Record
	var in struct {
		Step, Reason, Timer, Action, Why, By string
		Attempt                              int
		Unknown                              bool
	}
	switch {
	case !strings.HasPrefix(e.Type, ReservedPrefix):
	case IsDecision(e.Type) && json.Unmarshal(e.Data, &r) == nil:
		return r.summary(e.Type)
	case json.Unmarshal(e.Data, &in) != nil:
	case e.Type == fired:
		return "timer " + TimerLabel(in.Timer)
	case e.Type == answered:
		return fmt.Sprintf("%s, attempt %d", in.Step, in.Attempt)
	case e.Type == refused && in.Unknown:
		return fmt.Sprintf("%s, attempt %d, outcome unknown: %s", in.Step, in.Attempt, in.Reason)
	case e.Type == refused:
		return fmt.Sprintf("%s, attempt %d: %s", in.Step, in.Attempt, in.Reason)
	case in.Action != "":
		return fmt.Sprintf("%s by %s: %s", strings.TrimSpace(in.Action+" "+in.Step), cmp.Or(in.By, "an operator"), in.Why)
	}
	return SortedJSON(e.Data)
}

func (r *Record) summary(typ string) string {
	return strings.Join(append([]string{r.change(typ)}, r.emissions()...), ", ")
}

// emissions describes the events that were appended to other streams.
func (r *Record) emissions() (all []string) {
	for _, e := range r.Emitted {
		all = append(all, "emitted "+e.Type+" to "+e.Stream)
	}
	return all
}

// change describes what the record changes in the instance.
func (r *Record) change(typ string) (text string) {
	switch {
	case r.Call != nil && r.Call.Undo:
		text = "called the undo of " + r.Call.Step
	case r.Call != nil:
		text = "called " + r.Call.Step
	case r.Upgraded:
		text = "adapted to a changed definition"
	case typ == stuck:
		text = "needs an operator"
	case typ == ended:
		text = "ended as " + cmp.Or(r.State, string(r.Status))
	case r.Failure != nil:
		text = "undoing from " + r.Failure.Step
	case r.State != "":
		text = "entered " + r.State
	case r.Retimed:
		text = "changed its timers: " + cmp.Or(strings.Join(r.timers(), ", "), "none is set")
	case r.Begun != "":
		text = "began " + r.Begun
	case r.Finished != "" && r.Input == "":
		text = "skipped " + r.Finished
	case r.Dropped != "":
		text = "skipped " + r.Dropped
	case r.Halted:
		text = "kept " + r.Input + " until the instance is resumed"
	case r.Held:
		text = "kept " + r.Input + " until the call has ended"
	case r.Kept != nil:
		text = "kept " + r.Input + " for a later state"
	case r.Undo != nil && r.Input == asked:
		text = "evaluated the undo of " + r.Undo.Step + " again"
	case r.Input != "":
		text = "received " + r.Input
	case r.Undone != "":
		return "finished undoing " + r.Undone
	default:
		text = cmp.Or(string(r.Status), "no change of state")
	}
	if r.Reason != "" {
		text += ": " + r.Reason
	}
	if r.Omitted != nil {
		text += ", omitted " + strings.Join(r.Omitted, " and ")
	}
	if len(r.Columns) > 0 {
		text += ", set " + SortedJSON(r.Columns)
	}
	return text
}

// timers describes the timers of a record. Those that are not named by a duration have their time.
func (r *Record) timers() (all []string) {
	for _, name := range slices.Sorted(maps.Keys(r.Timers)) {
		text := "timer " + TimerLabel(name)
		if diag.IsValidName(TimerLabel(name)) {
			text += " (" + r.Timers[name].UTC().Format(time.RFC3339) + ")"
		}
		all = append(all, text)
	}
	return all
}

// Awaits returns the event types that an instance reacts to, without those that it has kept already.
func (p *Process) Awaits(at *Instance) []string {
	s := p.State(p.currentName(at.State))
	if s == nil {
		return nil
	}
	return slices.DeleteFunc(s.Types(), func(typ string) bool {
		return p.reactionsTo(at, s, Input{Type: typ}) == nil || slices.ContainsFunc(at.Kept, func(in Input) bool { return in.Type == typ })
	})
}
