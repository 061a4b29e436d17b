package process

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// Limits of a definition.
const (
	maxStates  = 100 // states or steps
	maxColumns = 100
	maxDepth   = 16     // of the data of an event or call
	maxNodes   = 10_000 // in the data of a whole file
)

// Process is a compiled definition. It is immutable and safe for concurrent use.
type Process struct {
	// Name begins the names of the instances' streams: order_fulfilment-42.
	Name string
	// Start is the type of the event that starts an instance.
	Start string
	// Early is how long an event is kept that arrives before its instance.
	Early time.Duration
	// FromBeginning reports that a new process also reads the events that the journal already has.
	FromBeginning bool

	file     string
	line     int
	hash     string
	keys     map[string]*expression // by event type; "" has the one for all types
	columns  []row.Column
	states   []*state // the first is the initial one
	endings  map[Status]*ending
	types    []string // of the columns, as they are written
	locks    []*expression
	rows     []*rowSource
	common   map[string][]*reaction // the reactions of all states, by event type
	waiting  *state                 // for the locks
	renamed  map[string]string      // new names of states, by their old ones
	warnings views.Problems         // about expressions, for check
	code     *Code                  // decides in place of states; nil for a definition in YAML
}

// state is a point at which an instance waits. A step is a state, too.
type state struct {
	name string
	line int
	do   *step  // runs when the state is entered; may be nil
	next string // the state after a step, or "completed"; "" if only events and timers lead on
	// awaits reports that the step ends with an event or at a time, and not with the answer to its call alone.
	awaits bool
	on     map[string][]*reaction // by event type
	after  []*timer               // by duration
	later  map[string]bool        // types that states which can follow react to

	when    *expression // the step is omitted unless it holds; nil: always
	members []*state    // the steps of a parallel group; nil for other states
	group   *state      // of a member. An instance is in the group, and never in a member
}

// timer is a reaction some time after the state was entered, or at a time from the data.
type timer struct {
	name  string // as it is written: 2d, or reminder
	after time.Duration
	time  *expression // in place of after; may be nil
	reaction
}

// reaction is what an event or a timer causes.
type reaction struct {
	line   int
	when   *expression // nil: always
	set    []*assignment
	emit   []*emission
	to     string      // a state, "completed" or "undo"; "" if the instance stays
	reason *expression // may be nil
	stuck  *expression // an operator must decide, for this reason; nil otherwise
	// refused reports that the event proves that the step did nothing, unless its call was still open. Its undo is then
	// not run.
	refused   bool
	completes bool   // it is an "until" of a step
	common    bool   // it is in the "on" of the process, which applies to all states
	member    *state // the parallel step that the event completes or refuses; nil otherwise
}

// Targets of a reaction that are no states.
const (
	toCompleted = "completed"
	toUndo      = "undo"
)

// assignment gives a column a new value.
type assignment struct {
	column string
	value  *expression
}

// action is exactly one of an emission, an HTTP call and a call of an SQL function.
type action struct {
	line int
	emit []*emission
	http *httpCall
	sql  *sqlCall
}

// emission is an event that is appended to a stream.
type emission struct {
	to   *expression // the stream; nil for that of the instance
	typ  string
	data *template
}

type httpCall struct {
	service, method string
	path            *expression
	body            *template // may be nil
}

type sqlCall struct {
	function string
	with     *template // may be nil
}

// step is an action with what belongs to it.
type step struct {
	action
	undo  *action // nil: there is nothing to undo
	keep  []*assignment
	retry Retry

	refusals    []*refusal
	answerPaths [][]string // what the refusals read of the answer
}

// Retry is how a call is repeated that gets no answer.
type Retry struct {
	Attempts int           `json:"attempts"` // default 10
	First    time.Duration `json:"first"`    // pause after the first attempt; each further one is twice as long. Default 1s
	Max      time.Duration `json:"max"`      // the longest pause. Default 5m
}

// defaultRetry applies if a step states nothing else.
var defaultRetry = Retry{Attempts: 10, First: time.Second, Max: 5 * time.Minute}

// Pause returns the time between an attempt, counted from 1, and the next one.
func (r Retry) Pause(attempt int) time.Duration {
	pause := r.First
	for ; attempt > 1 && pause < r.Max; attempt-- {
		pause *= 2
	}
	return min(pause, r.Max)
}

func newEndings() map[Status]*ending {
	return map[Status]*ending{Completed: {name: "completed"}, Undone: {name: "undone"}, Cancelled: {name: "cancelled"}}
}

// ending is what happens when an instance ends.
type ending struct {
	name string // the state that is shown
	emit []*emission
}

// Types returns the types of the events that the process reads, in order.
func (p *Process) Types() []string {
	types := []string{p.Start}
	if p.code != nil {
		types = append(types, p.code.On...)
	}
	for _, s := range p.states {
		for typ := range s.on {
			types = append(types, typ)
		}
	}
	slices.Sort(types)
	return slices.Compact(types)
}

// Hash changes whenever the definition changes.
func (p *Process) Hash() string { return p.hash }

// state returns the state, step or member of that name, or nil.
func (p *Process) state(name string) *state {
	if name == waitingForLock {
		return p.waiting
	}
	for _, s := range p.states {
		if s.name == name {
			return s
		}
		for _, m := range s.members {
			if m.name == name {
				return m
			}
		}
	}
	return nil
}

// timer returns the timer of that name, or nil.
func (s *state) timer(name string) *timer {
	for _, t := range s.after {
		if t.name == name {
			return t
		}
	}
	return nil
}

// column returns the declared column of that name, or nil.
func (p *Process) column(name string) *row.Column {
	for i := range p.columns {
		if p.columns[i].Name == name {
			return &p.columns[i]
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
