package process

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/diag"
)

// Code is a process whose transitions a Go function decides. Timers, calls, compensation and operators' requests are
// those of a definition in YAML.
type Code struct {
	Name, Start string
	On          []string // further types that it reads
	Early       time.Duration
	Metadata    []string
	Versions    Versions
	Key         func(*Input) (string, error)
	// Decide must not change the instance. timer is the name of the timer that has fired, or "". For process.answered,
	// the input's data is the answer.
	Decide func(at *Instance, in Input, timer string) (Transition, error)
}

// Transition is what Code decides. The zero value ignores the input.
type Transition struct {
	Columns  map[string]json.RawMessage
	Emit     []Emitted
	To       string // a state, "completed" or "undo"
	Reason   string
	After    map[string]time.Duration // timers of the new state
	Do, Undo *Request                 // of the new state; Do is a call
	Attempts int                      // of Do
	Keep     bool                     // offer the event again in the next state
}

// FromCode returns the process that a Go function decides.
func FromCode(c Code) (*Process, error) {
	if !diag.IsValidName(c.Name) || c.Start == "" || c.Key == nil || c.Decide == nil {
		return nil, fmt.Errorf("process %q needs a name of lower-case letters, digits and _, Start, Key and Decide", c.Name)
	}
	for typ, version := range c.Versions.Named {
		if version < 1 {
			return nil, fmt.Errorf("process %q: the version of %s must be a number from 1", c.Name, typ)
		}
	}
	for _, name := range c.Metadata {
		if err := CheckMember(name); err != nil {
			return nil, fmt.Errorf("process %s: Metadata: %w", c.Name, err)
		}
	}
	return &Process{
		Name: c.Name, Start: c.Start, Early: c.Early, Metadata: c.Metadata, Versions: c.Versions,
		File: "Go", Digest: "go", Endings: NewEndings(), code: &c,
	}, nil
}

// catch turns a panic into an error, so that one instance cannot stop all others.
func catch(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("panic: %v", cause)
	}
}

func (c *Code) key(in *Input) (key string, err error) {
	defer catch(&err)
	return c.Key(in)
}

// transition calls the function for the current input.
func (d *decider) transition() (t Transition, err error) {
	defer catch(&err)
	in, timer := d.in, ""
	switch in.Type {
	case fired:
		if _, set := d.at.Timers[in.done()]; !set && !d.isKept() {
			return t, nil
		}
		timer = TimerLabel(in.done())
	case answered:
		if in.Data, err = valueAt(in.Data, []string{"answer"}); err != nil {
			return t, err
		}
	default:
		if in, err = d.process.Versions.Read(in); err != nil {
			return t, err
		}
	}
	if t, err = d.process.code.Decide(d.at, in, timer); err != nil {
		return t, err
	}
	enters := t.To != "" && t.To != ToUndo && t.To != ToCompleted
	switch {
	case enters && (!diag.IsValidName(t.To) || t.To == WaitingForLock):
		err = fmt.Errorf("%q is no name of a state", t.To)
	case !enters && (t.After != nil || t.Do != nil || t.Undo != nil):
		err = errors.New("timers, calls and their undo belong to a state; set To")
	case t.To == "" && d.at.State == "" && !t.Keep, t.Keep && d.at.Status == "":
		err = errors.New("the first event must lead to a state; set To")
	case t.Keep && (IsInput(in.Type) || t.To != "" || t.Emit != nil):
		err = errors.New("only an event that causes nothing else can be kept")
	}
	return t, err
}

// runCode carries out what the function decides.
func (d *decider) runCode(typ string, change Record) {
	t, err := d.transition()
	if err != nil || t.To == ToUndo || t.To == ToCompleted {
		d.ensureStarted(nil)
	}
	change.Columns, change.Reason, change.Done = t.Columns, t.Reason, d.in.done()
	switch {
	case err != nil:
	case leadsOn(t.To) && d.in.Type != answered && d.awaitsOutcome():
		d.hold()
	case leadsOn(t.To) && d.at.isHalted():
		d.queue()
	case t.Keep:
		d.keep(Record{})
	case t.To == "":
		change.Input = d.in.Type
		d.record(heard, change)
		d.emit(t.Emit)
	case t.To == ToUndo:
		change.Failure = &Failure{Step: d.at.State, Reason: t.Reason}
		d.undo(change, t.Emit)
	case t.To == ToCompleted:
		err = d.end(Completed, change, t.Emit)
	default:
		d.enterCode(typ, change, &t)
	}
	if err != nil {
		d.postpone(err)
	}
}

func (d *decider) enterCode(typ string, change Record, t *Transition) {
	s := &State{Name: t.To}
	for _, name := range slices.Sorted(maps.Keys(t.After)) {
		s.After = append(s.After, &StateTimer{Name: name, After: t.After[name]})
	}
	if t.Do != nil || t.Emit != nil {
		s.Do = &Step{}
	}
	if t.Undo != nil {
		change.Undo = &Undo{Step: s.Name, Request: t.Undo}
	}
	d.arrive(typ, s, change)
	d.emit(t.Emit)
	if t.Do != nil {
		retry := DefaultRetry
		retry.Attempts = cmp.Or(t.Attempts, retry.Attempts)
		d.call(s.Name, t.Do, retry, false)
	}
}

// offerKept handles the first kept event that the function does not keep again, and repeats while one exists.
func (d *decider) offerKept() {
	for next := 0; next < len(d.at.Kept) && d.usesKept(); next++ {
		d.in = d.at.Kept[next]
		if t, err := d.transition(); err != nil || !t.Keep {
			if d.runCode(moved, Record{}); d.isKept() {
				return // it waits for an answer
			}
			next = -1
		}
	}
}
