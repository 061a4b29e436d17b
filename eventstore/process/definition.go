package process

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// MaxStates is how many states or steps a definition may have.
const MaxStates = 100

// Process is a compiled definition. FromCode or package processfile makes it. After that, neither it nor its parts may
// be changed, and it is safe for concurrent use.
type Process struct {
	// Name begins the names of the instances' streams: order_fulfilment-42.
	Name string
	// Start is the type of the event that starts an instance.
	Start string
	// Early is how long an event is kept that arrives before its instance.
	Early time.Duration
	// Metadata names the members of the start event's metadata that an instance passes on. With nil, the executor decides.
	Metadata []string
	// FromBeginning reports that a new process also reads the events that the journal already has.
	FromBeginning bool
	// Versions is completed by processfile.UseContracts, before the process is used.
	Versions Versions

	File               string
	Line               int
	Digest             string
	Keys               map[string]*Expression // by event type; "" has the one for all types
	Columns            []row.Column
	States             []*State // the first is the initial one
	Endings            map[Status]*Ending
	ColumnTypes        []string // of the columns, as they are written
	Locks              []*Expression
	Rows               []*RowSource
	Common             map[string][]*Reaction // the reactions of all states, by event type
	Waiting            *State                 // for the locks
	Renamed            map[string]string      // new names of states, by their old ones
	ExpressionWarnings diag.List              // about expressions, for check
	// ColumnText returns the text that Postgres has for a JSON value in a column. It is nil if there are no columns.
	ColumnText func(t *row.Type, value json.RawMessage) (row.Value, error)

	code *Code // decides in place of states; nil for a definition in YAML
}

// State is a point at which an instance waits. A step is a state, too.
type State struct {
	Name string
	Line int
	Do   *Step  // runs when the state is entered; may be nil
	Next string // the state after a step, or "completed"; "" if only events and timers lead on
	// Awaits reports that the step ends with an event or at a time, and not with the answer to its call alone.
	Awaits bool
	On     map[string][]*Reaction // by event type
	After  []*StateTimer          // by duration
	Later  map[string]bool        // types that states which can follow react to

	When    *Expression // the step is omitted unless it holds; nil: always
	Members []*State    // the steps of a parallel group; nil for other states
	Group   *State      // of a member. An instance is in the group, and never in a member
}

// StateTimer is a reaction some time after the state was entered, or at a time from the data.
type StateTimer struct {
	Name  string // as it is written: 2d, or reminder
	After time.Duration
	Time  *Expression // in place of After; may be nil
	Reaction
}

// Reaction is what an event or a timer causes.
type Reaction struct {
	Line   int
	When   *Expression // nil: always
	Set    []*Assignment
	Emit   []*Emission
	To     string      // a state, "completed" or "undo"; "" if the instance stays
	Reason *Expression // may be nil
	Stuck  *Expression // an operator must decide, for this reason; nil otherwise
	// Refused reports that the event proves that the step did nothing, unless its call was still open. Its undo is then
	// not run.
	Refused   bool
	Completes bool   // it is an "until" of a step
	Common    bool   // it is in the "on" of the process, which applies to all states
	Member    *State // the parallel step that the event completes or refuses; nil otherwise
}

// Targets of a reaction that are no states.
const (
	ToCompleted = "completed"
	ToUndo      = "undo"
)

// Assignment gives a column a new value.
type Assignment struct {
	Column string
	Value  *Expression
}

// Action is exactly one of an emission, an HTTP call and a call of an SQL function.
type Action struct {
	Line int
	Emit []*Emission
	HTTP *HTTPCall
	SQL  *SQLCall
}

// Emission is an event that is appended to a stream.
type Emission struct {
	To   *Expression // the stream; nil for that of the instance
	Type string
	Data *Template
}

// HTTPCall is a request to a configured service, before its values are known.
type HTTPCall struct {
	Service, Method string
	Path            *Expression
	Body            *Template // may be nil
}

// SQLCall is a call of a function, before its values are known.
type SQLCall struct {
	Function string
	With     *Template // may be nil
}

// Step is an action with what belongs to it.
type Step struct {
	Action
	Undo  *Action // nil: there is nothing to undo
	Keep  []*Assignment
	Retry Retry

	Refusals    []*Refusal
	AnswerPaths [][]string // what the refusals read of the answer
}

// Retry is how a call is repeated that gets no answer.
type Retry struct {
	Attempts int           `json:"attempts"` // default 10
	First    time.Duration `json:"first"`    // pause after the first attempt; each further one is twice as long. Default 1s
	Max      time.Duration `json:"max"`      // the longest pause. Default 5m
}

// DefaultRetry applies if a step states nothing else.
var DefaultRetry = Retry{Attempts: 10, First: time.Second, Max: 5 * time.Minute}

// Pause returns the time between an attempt, counted from 1, and the next one.
func (r Retry) Pause(attempt int) time.Duration {
	pause := r.First
	for ; attempt > 1 && pause < r.Max; attempt-- {
		pause *= 2
	}
	return min(pause, r.Max)
}

// NewEndings returns the endings of a definition that states none.
func NewEndings() map[Status]*Ending {
	return map[Status]*Ending{Completed: {Name: "completed"}, Undone: {Name: "undone"}, Cancelled: {Name: "cancelled"}}
}

// Ending is what happens when an instance ends.
type Ending struct {
	Name string // the state that is shown
	Emit []*Emission
}

// Types returns the types of the events that the process reads, in order.
func (p *Process) Types() []string {
	types := []string{p.Start}
	if p.code != nil {
		types = append(types, p.code.On...)
	}
	for _, s := range p.States {
		for typ := range s.On {
			types = append(types, typ)
		}
	}
	slices.Sort(types)
	return slices.Compact(types)
}

// Hash changes whenever the definition changes.
func (p *Process) Hash() string { return p.Digest }

// State returns the state, step or member of that name, or nil.
func (p *Process) State(name string) *State {
	if name == WaitingForLock {
		return p.Waiting
	}
	for _, s := range p.States {
		if s.Name == name {
			return s
		}
		for _, m := range s.Members {
			if m.Name == name {
				return m
			}
		}
	}
	return nil
}

// Reactions returns all reactions of a state, those to events in the order of the types.
func (s *State) Reactions() (all []*Reaction) {
	for _, typ := range s.Types() {
		all = append(all, s.On[typ]...)
	}
	for _, t := range s.After {
		all = append(all, &t.Reaction)
	}
	return all
}

// Types returns the event types that a state reacts to, in order.
func (s *State) Types() []string {
	return slices.Sorted(maps.Keys(s.On))
}

// timer returns the timer of that name, or else the one with the duration that the name spells, or nil.
func (s *State) timer(name string) *StateTimer {
	for _, t := range s.After {
		if t.Name == name {
			return t
		}
	}
	if after, err := yamlfile.ParseDuration(name); err == nil {
		for _, t := range s.After {
			if t.Time == nil && t.After == after {
				return t
			}
		}
	}
	return nil
}

// Column returns the declared column of that name, or nil.
func (p *Process) Column(name string) *row.Column {
	for i := range p.Columns {
		if p.Columns[i].Name == name {
			return &p.Columns[i]
		}
	}
	return nil
}

// Request is an action with its values. Exactly one of Emit, HTTP and SQL is set.
type Request struct {
	Emit []Emitted    `json:"emit,omitempty"`
	HTTP *HTTPRequest `json:"http,omitempty"`
	SQL  *SQLRequest  `json:"sql,omitempty"`
	Rows []RowValue   `json:"rows,omitempty"` // values that are null until the call is made
}

// Emitted is an event to append.
type Emitted struct {
	Type string          `json:"type"`
	Data json.RawMessage `json:"data"`
	To   string          `json:"to,omitempty"` // the stream; "" for that of the instance
	// Version is the one that the definition named when it evaluated Data, or 0.
	Version int `json:"type_version,omitempty"`
}

// HTTPRequest is a request to a configured service.
type HTTPRequest struct {
	Service string          `json:"service"`
	Method  string          `json:"method"`
	Path    string          `json:"path"`
	Body    json.RawMessage `json:"body,omitempty"`
}

// SQLRequest is a call of a function.
type SQLRequest struct {
	Function string          `json:"function"`
	With     json.RawMessage `json:"with,omitempty"`
}
