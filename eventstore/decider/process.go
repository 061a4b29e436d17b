package decider

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
)

// Process is a process manager or saga in Go. S is the data of an instance, which is stored as JSON. Instances, timers,
// calls and compensation work as for a definition in YAML; see docs/processes/go.md.
type Process[S any] struct {
	// Name begins the names of the instances' streams. Required.
	Name string
	// Start is the type of the event that starts an instance. Required.
	Start string
	// On are the other event types that the process reads. Default none.
	On []string
	// Early is how long an event is kept that arrives before its instance. Default: it is ignored.
	Early time.Duration
	// Metadata names the members of the start event's metadata that an instance passes to its events and calls. An
	// erasure does not reach these copies. Default none: only the correlation id and the trace context are passed on.
	Metadata []string
	// Versions has the versions of event types that the process is written for. It reads and emits these. Default: it
	// reads events as they were written, and emits version 1.
	Versions map[string]int
	// Cast converts an event to its version in Versions. Use the method Cast of a contracts.Registry. Default: an event
	// of another version makes its instance stuck.
	Cast func(e *event.Envelope, to int) error
	// Key returns the key of the instance that an event belongs to. Required.
	Key func(Input) (string, error)
	// Decide returns what an input causes, and may change data. state is "" for the first event. Decide must have no
	// other effects, and may be called again or concurrently. An error or a panic makes the instance stuck. Required.
	Decide func(state string, data *S, in Input) (Move, error)
}

// The types of inputs that are no events of the application.
const (
	Fired    = "process.fired"    // a timer of the state is due
	Answered = "process.answered" // the call of the state has succeeded; the data is its answer
)

// Input is what an instance receives.
type Input struct {
	Type    string
	Subject string
	Time    time.Time // of the commit
	Timer   string    // its name, for Fired
	Data    json.RawMessage
	Version int // of the type that Data has; 0 if it has none, or that is unknown
}

// The targets of a Move that end an instance.
const (
	ToCompleted = "completed"
	ToUndo      = "undo" // runs the Undo of all earlier moves, the last one first
)

// Move is what an input causes. The zero value ignores the input.
type Move struct {
	// To is the next state, ToCompleted or ToUndo. Default: the instance stays.
	To     string
	Reason string
	// After are the timers of the next state, by name. Leaving the state stops them.
	After map[string]time.Duration
	// Do is carried out once. A call needs a next state; if it is refused, the instance goes ToUndo.
	Do Action
	// Undo reverses Do. It also runs if the outcome of Do is unknown.
	Undo Action
	// Attempts limits the attempts of a call. Default 10, with pauses from 1s to 5m.
	Attempts int
	// Keep offers the event again in later states. It excludes the other fields.
	Keep bool
}

// Action is an event to emit or a call to make. The zero value does nothing.
type Action struct {
	request *process.Request
	err     error
}

// Emit appends an event to the stream of the instance.
func Emit(eventType string, data any) Action {
	text, err := json.Marshal(data)
	if eventType == "" || strings.HasPrefix(eventType, "process.") {
		err = fmt.Errorf("%q is no type that a process can emit", eventType)
	}
	return Action{&process.Request{Emit: []process.Emitted{{Type: eventType, Data: text}}}, err}
}

// HTTP sends a request to one of RunnerConfig.Services. body is sent as JSON unless it is nil.
func HTTP(service, method, path string, body any) (a Action) {
	a.request = &process.Request{HTTP: &process.HTTPRequest{Service: service, Method: method, Path: path}}
	if body != nil {
		a.request.HTTP.Body, a.err = json.Marshal(body)
	}
	return a
}

// SQL calls a function, such as shop.reserve, with arguments by name. It takes effect exactly once.
func SQL(function string, with map[string]any) Action {
	text, err := json.Marshal(with)
	return Action{&process.Request{SQL: &process.SQLRequest{Function: function, With: text}}, err}
}

// dataColumn is the member of an instance's columns that has S.
const dataColumn = "data"

func (p *Process[S]) compile() (*process.Process, error) {
	code := process.Code{Name: p.Name, Start: p.Start, On: p.On, Early: p.Early, Metadata: p.Metadata}
	code.Versions = process.Versions{Named: p.Versions, Cast: p.Cast}
	if p.Key != nil && p.Decide != nil {
		code.Key = func(in *process.Input) (string, error) { return p.Key(inputOf(in, "")) }
		code.Decide = p.transition
	}
	return process.FromCode(code)
}

func inputOf(in *process.Input, timer string) Input {
	return Input{Type: in.Type, Subject: in.Subject, Time: in.Time, Timer: timer, Data: in.Data, Version: in.Version}
}

func dataOf[S any](at *process.Instance) (data S, err error) {
	if stored := at.Columns[dataColumn]; stored != nil {
		err = json.Unmarshal(stored, &data)
	}
	return data, err
}

func (p *Process[S]) transition(at *process.Instance, in process.Input, timer string) (t process.Transition, err error) {
	data, err := dataOf[S](at)
	if err != nil {
		return t, fmt.Errorf("read the data of the instance: %w", err)
	}
	m, err := p.Decide(at.State, &data, inputOf(&in, timer))
	if err != nil {
		return t, err
	}
	t = process.Transition{To: m.To, Reason: m.Reason, After: m.After, Do: p.requestOf(m.Do), Undo: p.requestOf(m.Undo), Keep: m.Keep, Attempts: m.Attempts}
	if t.Do != nil && t.Do.Emit != nil {
		t.Emit, t.Do = t.Do.Emit, nil
	}
	text, err := json.Marshal(data)
	t.Columns = map[string]json.RawMessage{dataColumn: text}
	return t, errors.Join(err, m.Do.err, m.Undo.err)
}

// requestOf returns the request of an action. It labels a copy of an event, because instances may share the action.
func (p *Process[S]) requestOf(a Action) *process.Request {
	if a.request == nil || a.request.Emit == nil {
		return a.request
	}
	e := a.request.Emit[0]
	e.Version = p.Versions[e.Type]
	return &process.Request{Emit: []process.Emitted{e}}
}
