package process

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/eventstore"
)

// Asked is an operator's request, and the data of process.asked.
type Asked struct {
	Action string `json:"action"`
	Step   string `json:"step,omitempty"` // to skip
	Why    string `json:"why"`
	By     string `json:"by,omitempty"`
}

// The actions of operators.
const (
	ActionResume = "resume" // repeat what made the instance stuck, or start its timers again
	ActionSkip   = "skip"   // treat the current step, or the current undo, as done
	ActionUndo   = "undo"   // undo the steps, the last one first
	ActionCancel = "cancel" // end the instance without undoing anything
)

// Validate returns the mistakes of a request that do not depend on the instance.
func (a Asked) Validate() error {
	var errs []error
	if !slices.Contains([]string{ActionResume, ActionSkip, ActionUndo, ActionCancel}, a.Action) {
		errs = append(errs, fmt.Errorf("there is no action %q; there are resume, skip, undo and cancel", a.Action))
	}
	if (a.Action == ActionSkip) != (a.Step != "") {
		errs = append(errs, errors.New("skip needs a step, and other actions take none"))
	}
	if strings.TrimSpace(a.Why) == "" {
		errs = append(errs, errors.New("why is missing: the history records the reason of every request"))
	}
	if max(len(a.Why), len(a.By)) > maxReason || strings.ContainsRune(a.Why+a.By, 0) {
		errs = append(errs, fmt.Errorf("why and by are texts of at most %d bytes, without NUL", maxReason))
	}
	return errors.Join(errs...)
}

// Event returns the event that records the request.
func (a Asked) Event(id uuid.UUID) (eventstore.Event, error) {
	data, err := json.Marshal(a)
	return eventstore.Event{ID: id, Type: asked, Data: data}, err
}

// Allows returns an error if a request does not fit the state of an instance.
func (p *Process) Allows(at *Instance, a Asked) error {
	switch {
	case at.Ended():
		return fmt.Errorf("the instance has ended: it is %s", at.Status)
	case a.Action == ActionResume && at.Status == Undoing && at.withdrawn() == "": // its undo may be blocked
	case a.Action == ActionResume && at.Status != Stuck:
		return fmt.Errorf("the instance is %s; only a stuck one can be resumed", at.Status)
	case a.Action == ActionUndo && at.Failure != nil:
		return errors.New("its steps are being undone already; if it is stuck, use resume or skip")
	case a.Action != ActionSkip:
	case at.Failure != nil && len(at.Undo) == 0:
		return errors.New("all steps are undone; use resume or cancel")
	case at.Failure != nil && at.withdrawn() != "":
		return fmt.Errorf("the instance waits until the open attempt of %s has ended; try again then", at.withdrawn())
	case at.Failure != nil:
		if step := p.currentName(at.Undo[len(at.Undo)-1].Step); step != a.Step {
			return fmt.Errorf("the instance is undoing %s, not %q", step, a.Step)
		}
	default:
		return p.allowsSkip(at, a.Step)
	}
	return nil
}

// asked carries out an operator's request, unless the instance has changed so that it no longer fits.
func (d *decider) asked() {
	var a Asked
	err := json.Unmarshal(d.in.Data, &a)
	if err = errors.Join(err, a.Validate(), d.process.Allows(d.at, a)); err != nil {
		d.record(heard, Record{Input: asked, Reason: Printable(err.Error())})
		return
	}
	switch a.Action {
	case ActionResume:
		err = d.resume()
	case ActionSkip:
		err = d.skip(a.Step)
	case ActionUndo:
		d.undo(Record{Reason: a.Why, Failure: &Failure{Step: d.at.State, Reason: a.Why}}, nil)
	case ActionCancel:
		err = d.end(Cancelled, Record{Reason: a.Why}, nil)
	}
	if err != nil {
		d.stuck(err)
	}
}

// resume handles failed inputs again, and then continues with whatever the instance was about to do.
func (d *decider) resume() error {
	if d.at.Status == Undoing {
		d.replaceUndo()
		return nil
	}
	failed, change := d.at.Failed, Record{Status: Running}
	if d.at.Failure != nil {
		change = Record{Status: Undoing, Reason: d.at.Failure.Reason}
	}
	d.record(moved, change)
	d.repeat(failed)
	switch {
	case d.at.Ended(), d.at.Status == Stuck, d.isUndoing():
	case d.at.Failure != nil:
		d.resumeUndo()
	default:
		return d.resumeState(len(failed) > 0)
	}
	return nil
}

// skip treats a step, or its undo, as done. A skipped step may have had an effect, so its undo stays.
func (d *decider) skip(step string) error {
	if d.at.Failure == nil {
		return d.skipStep(step)
	}
	call := d.openCall(step, true)
	if call != "" {
		d.drop(call)
	}
	d.record(moved, Record{Input: asked, Undone: step, Done: call, Status: Undoing, Reason: d.at.Failure.Reason})
	d.unwind()
	return nil
}

// abandon records that an operator has skipped a step, and withdraws its open call.
func (d *decider) abandon(step string) {
	change := Record{Input: asked}
	if call := d.openCall(step, false); call != "" {
		change.Withdrawn, change.Skipped = []string{call}, true
	}
	d.record(heard, change)
}

// openCall returns the ID of a call that has no result yet and is not withdrawn, or "".
func (d *decider) openCall(step string, undo bool) string {
	for _, id := range slices.Sorted(maps.Keys(d.at.Calls)) {
		if c := d.at.Calls[id]; c.Step == step && c.Undo == undo && !c.Withdrawn {
			return id
		}
	}
	return ""
}
