package process

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/eventstore"
)

// maxKept is how many events an instance keeps for later states, and how many failed ones.
const maxKept = 100

var errFull = fmt.Errorf("the instance keeps %d events already; redrive this one when it has handled them", maxKept)

// Input is an event that an instance receives.
type Input struct {
	ID            string          `json:"id"` // the same whenever the event is delivered
	Type          string          `json:"type"`
	Subject       string          `json:"subject,omitempty"`
	Time          time.Time       `json:"time"` // of its commit
	Data          json.RawMessage `json:"data,omitempty"`
	CorrelationID string          `json:"correlation_id,omitempty"`
	// Version is that of the type in which Data was written. With 0 it is unknown, and Data is never cast.
	Version int `json:"type_version,omitempty"`
	// AfterCall reports that an "unless" event has arrived after the result of its step's call.
	AfterCall bool `json:"after_call,omitempty"`
	// Overflow reports that the input has failed because too many earlier ones were kept.
	Overflow bool `json:"overflow,omitempty"`
	// Order sorts as the events were committed; "" if that is not known.
	Order string `json:"-"`
	// Depth is the number of emitted events in the chain that led to this one.
	Depth int `json:"-"`
	// Trace is the event's trace context, if it has a valid one.
	Trace Trace `json:"-"`
	// Metadata becomes Origin.Metadata if the input starts an instance.
	Metadata json.RawMessage `json:"-"`
}

// Timer is to append process.fired to the instance's stream when it is due.
type Timer struct {
	Name string
	Due  time.Time
	// AtLeast is the least time between storing the timer and firing it. The action of a state has its whole time, also if
	// the decision is made long after its input.
	AtLeast time.Duration
}

// Call is a request to send. All attempts have the same ID.
type Call struct {
	ID      uuid.UUID
	Key     string // the Idempotency-Key: the ID, or that of the unanswered call that this one repeats
	Undo    bool
	Step    string
	Request *Request
	Retry   Retry
}

// Decision is what an input causes. All of it takes effect together, or nothing.
type Decision struct {
	Events  []eventstore.Event // to append to the instance's stream
	Appends []Append           // to other streams
	Timers  []Timer            // to set
	Calls   []Call             // to make
	Drop    []string           // timers and calls that are not needed any more, by name and ID
	Locks   []string           // to take, all or none; process.locked then follows
	After   *Instance          // the instance after the events
	// Withdraw has the IDs of calls that must not be repeated. Each still gets a result, once no attempt of it is open.
	Withdraw []string
	// Lost is why the decision neither handles nor keeps its input, or nil. Such a decision must not be stored.
	Lost error
}

// Stream returns the name of the stream of the instance with a key.
func (p *Process) Stream(key string) string { return p.Name + "-" + key }

// Decide returns what an input causes. It depends on nothing but the arguments, so a repeated decision is identical.
// Without events, the input was handled before, or does not concern the instance: it has not started, or has ended.
func (p *Process) Decide(key string, was *Instance, in Input) *Decision {
	d := p.newDecider(key, was, in)
	switch {
	case !p.concerns(was, &in):
		return d.made
	case was.checkFormat() != nil:
		return p.Fail(key, was, in, was.checkFormat())
	case was.Status == "":
		d.start()
	default:
		d.upgrade()
		d.handle()
	}
	d.useKept()
	d.retime(Record{Retimed: true})
	return d.made
}

// concerns reports whether an input needs a decision. An event from before the start does not, also if a crash or a
// replay delivers it again after the start.
func (p *Process) concerns(at *Instance, in *Input) bool {
	if at.Status == "" {
		return in.Type == p.Start
	}
	before := in.Order != "" && in.Order < at.Start.Order && !in.Time.After(at.Start.Time) && !IsInput(in.Type)
	return !at.Handled[in.ID] && !at.Ended() && !before
}

func (p *Process) newDecider(key string, was *Instance, in Input) *decider {
	at := was.clone()
	return &decider{process: p, key: key, at: at, first: in, in: in, made: &Decision{After: at}}
}

// decider makes one decision. Every event is applied at once, so that the next one is decided by the result.
type decider struct {
	process *Process
	key     string
	at      *Instance
	first   Input // causes the decision
	in      Input // is being handled: the first one, or a kept one
	made    *Decision
	entered bool    // the input has led into a state
	resumed bool    // the input failed before, and an operator asked to repeat it
	halted  bool    // the decision has made the instance stuck
	queued  []Input // that resume repeats after this one

	repeating bool // failed inputs are being handled again
	ahead     int  // the number of kept inputs, from the last one, that came after the repeated input

	last      Record // the newest record
	lastIndex int    // of its event
	appended  int    // the number of events for other streams
}

// values returns what expressions see.
func (d *decider) values() *Values {
	return &Values{Process: d.process, Key: d.key, Columns: d.at.Columns, Input: &d.in, Failure: d.at.Failure}
}

// event adds an event to the instance's stream.
func (d *decider) event(typ string, data json.RawMessage) eventstore.Event {
	e := d.newEvent(strconv.Itoa(len(d.made.Events)), typ, data)
	d.made.Events = append(d.made.Events, e)
	return e
}

// newEvent returns an event. Its ID follows from the input, the instance and its place, so that it is stored once.
func (d *decider) newEvent(place, typ string, data json.RawMessage) eventstore.Event {
	stream := d.process.Stream(d.key)
	e := eventstore.Event{
		ID:   uuid.NewSHA1(uuid.NameSpaceOID, []byte("lanternist process\x00"+d.first.ID+"\x00"+stream+"\x00"+place)),
		Type: typ, Data: data, CausationID: d.in.ID, Metadata: d.at.Start.Metadata,
		CorrelationID: cmp.Or(d.first.CorrelationID, d.at.Start.CorrelationID, stream),
	}
	if typ == started {
		e.Metadata = d.in.Metadata
	}
	return e
}

// record adds an event about the process itself.
func (d *decider) record(typ string, r Record) eventstore.Event {
	if typ == started {
		r.Trace = d.in.Trace
	}
	d.made.Withdraw = append(d.made.Withdraw, r.Withdrawn...)
	if r.Failed != nil && len(d.at.Failed) >= maxKept {
		d.overflow()
	}
	r.Format = r.format()
	d.halted = d.halted || typ == stuck
	e := d.event(typ, nil)
	d.at.Version++
	d.at.apply(e, &r)
	r.Due = d.at.Deadline()
	d.last, d.lastIndex = r, len(d.made.Events)-1
	d.made.Events[d.lastIndex].Data = r.json()
	return e
}

// overflow notes that the instance has no room for an event that has just arrived.
func (d *decider) overflow() {
	if d.in.ID == d.first.ID && !IsInput(d.in.Type) {
		d.made.Lost = errFull
	}
}

func (r *Record) json() json.RawMessage {
	data, err := json.Marshal(r)
	if err != nil {
		panic(fmt.Sprintf("process: a record without a JSON form: %v", err)) // raw JSON in it was checked when it was made
	}
	return data
}

// stuck records that the input cannot be handled. If the input changed nothing, resume handles it again.
func (d *decider) stuck(err error) {
	change := Record{Status: Stuck, Reason: Printable(fmt.Sprintf("%s: %v", d.in.Type, err)), Done: d.in.done()}
	if !d.entered && d.at.Failure == nil && d.in.Type != answered && d.in.Type != refused && d.in.Type != asked {
		change.Failed = &d.in
	}
	d.record(stuck, change)
}

// done returns the name of the timer that has fired, or the ID of the call that has a result, if that is the input.
func (in Input) done() string {
	var of struct {
		Timer string `json:"timer"`
		Call  string `json:"call"`
	}
	if in.Type != fired && in.Type != answered && in.Type != refused || json.Unmarshal(in.Data, &of) != nil {
		return ""
	}
	return of.Timer + of.Call
}

// handle decides about an input of a running instance.
func (d *decider) handle() {
	s := d.process.State(d.at.State)
	switch {
	case d.in.Type == asked:
		d.asked()
	case d.in.Type == answered, d.in.Type == refused:
		d.result()
	case d.at.Failure != nil && d.feedsUndo(d.in):
		d.keep(Record{Held: true})
	case d.at.Failure != nil: // its steps are being undone
		d.record(heard, Record{Input: d.in.Type, Done: d.in.done()})
	case d.in.Type == locked && d.at.isHalted():
		d.queue()
	case d.in.Type == locked:
		d.locked()
	case s == nil && d.process.code != nil:
		d.runCode(moved, Record{})
	case s == nil:
		d.stuck(fmt.Errorf("the definition has no state %q any more", d.at.State))
	case d.in.Type == fired:
		d.fired(s)
	case d.process.reactionsTo(d.at, s, d.in) != nil:
		d.react(s)
	case s.Later[d.in.Type]:
		d.keep(Record{})
	default:
		d.record(heard, Record{Input: d.in.Type})
	}
}

// keep records the input for later, if there is room.
func (d *decider) keep(r Record) {
	if r.Input = d.in.Type; len(d.at.Kept) < maxKept {
		r.Kept = new(d.in)
	} else {
		d.overflow()
	}
	d.record(heard, r)
}

// fired reacts to a timer, unless the instance has left the state that it was set in.
func (d *decider) fired(s *State) {
	name := d.in.done()
	if _, set := d.at.Timers[name]; (set || d.resumed) && s.timer(TimerLabel(name)) != nil {
		d.react(s)
		return
	}
	d.record(heard, Record{Input: fired, Done: name})
}

// TimerLabel returns the name that a timer has in the definition: "2d" for "2d/7".
func TimerLabel(name string) string { return name[:max(strings.LastIndexByte(name, '/'), 0)] }

// react carries out the first reaction to the input whose condition holds.
func (d *decider) react(s *State) {
	v := d.values()
	r, err := choose(d.process.reactionsTo(d.at, s, d.in), v)
	if r != nil && r.Refused && d.in.ID == d.first.ID {
		d.in.AfterCall = d.openCall(cmp.Or(r.Member, s).Name, false) == ""
	}
	switch {
	case d.mustWait(s, r):
		d.hold()
		return
	case err != nil:
	case r == nil:
		d.record(heard, Record{Input: d.in.Type, Done: d.in.done()})
	default:
		err = d.carryOut(s, r, v)
	}
	if err != nil {
		d.stuck(err)
	}
}

// choose returns the first reaction whose condition holds, or nil.
func choose(reactions []*Reaction, v *Values) (*Reaction, error) {
	for _, r := range reactions {
		if holds, err := r.When.holds(v); err != nil {
			return nil, err
		} else if holds {
			return r, nil
		}
	}
	return nil, nil
}

// carryOut evaluates everything before it records anything. If it fails, only an undo may have changed.
func (d *decider) carryOut(s *State, r *Reaction, v *Values) error {
	columns, err := assign(d.process, r.Set, v)
	if err != nil {
		return err
	}
	events, err := evaluateEvents(r.Emit, v)
	if err != nil {
		return err
	}
	reason := ""
	for _, e := range []*Expression{r.Reason, r.Stuck} {
		if e != nil {
			if reason, err = e.string(v); err != nil {
				return err
			}
		}
	}
	change := Record{Columns: columns, Reason: reason, Done: d.in.done()}
	if r.Completes && r.Member == nil {
		d.completeUndo(s, columns)
	}
	switch next := d.process.State(r.To); {
	case r.Stuck != nil:
		change.Status = Stuck
		d.record(stuck, change)
		d.emit(events)
	case r.To == "":
		change.Input = d.in.Type
		d.record(heard, change)
		d.emit(events)
	case r.To == ToUndo:
		change.Failure = &Failure{Step: cmp.Or(r.Member, s).Name, Reason: reason}
		if r.Refused && (d.in.AfterCall || cmp.Or(r.Member, s).Do.Emit != nil) { // otherwise the result of the call decides
			change.Undone = change.Failure.Step
		}
		d.undo(change, events)
	case r.Member != nil:
		return d.finishMember(r.Member, change)
	case r.To == ToCompleted:
		return d.end(Completed, change, events)
	default:
		return d.enter(moved, next, change, events...)
	}
	return nil
}
