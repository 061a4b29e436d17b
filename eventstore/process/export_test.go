package process

import (
	"errors"
	"maps"
	"time"

	"github.com/google/uuid"
)

// The tests are in package process_test, because they import processfile. This file has what they need of the inside.

const (
	TypeAnswered = answered
	TypeAsked    = asked
	TypeFired    = fired
	TypeHeard    = heard
	TypeLocked   = locked
	TypeRefused  = refused
	MaxKept      = maxKept
	StartNode    = startNode
)

func (i *Instance) Clone() *Instance { return i.clone() }

func (p *Process) LacksAnswer(at *Instance, in *Input) bool { return p.lacksAnswer(at, in) }

func (t *Trial) Append(typ string, data any) error { return t.append(typ, data) }

func (t *Trial) OpenCalls() []Call { return t.calls }

func (t *Trial) Inputs() int { return t.inputs }

// Wait lets time pass, and answers no call.
func (t *Trial) Wait(d time.Duration) error { return t.passUntil(t.Now.Add(d)) }

// Continue makes the trial resume a stored instance. inputs is the number of inputs that the instance has received.
func (t *Trial) Continue(key string, at *Instance, inputs int) {
	t.At, t.key, t.inputs = at, key, inputs
	maps.Copy(t.timers, at.Timers)
	for id, call := range at.Calls {
		t.calls = append(t.calls, Call{ID: uuid.MustParse(id), Step: call.Step, Undo: call.Undo})
	}
}

// Ask delivers an operator's request.
func (t *Trial) Ask(a Asked) error {
	if err := errors.Join(a.Validate(), t.Process.Allows(t.At, a)); err != nil {
		return err
	}
	return t.append(asked, a)
}
