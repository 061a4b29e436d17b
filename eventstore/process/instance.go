package process

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/eventstore"
)

// Status is how an instance is doing.
type Status string

// The statuses of an instance.
const (
	Running   Status = "running"
	Undoing   Status = "undoing"   // its steps are being undone
	Stuck     Status = "stuck"     // an operator should look at it; unless inputs have failed, it still reacts to events
	Completed Status = "completed" // ended
	Undone    Status = "undone"    // ended, and its steps are undone
	Cancelled Status = "cancelled" // ended by an operator; nothing was undone
)

// ReservedPrefix begins the types of the events that processes write about themselves.
const ReservedPrefix = "process."

// The types of these events. The last five report what happened outside; all others are decisions.
const (
	started  = "process.started"  // the instance exists, in its first state
	moved    = "process.moved"    // it is in another state, or a step is undone
	heard    = "process.heard"    // an input did not change the state
	called   = "process.called"   // a call was made; the id of this event is its Idempotency-Key
	stuck    = "process.stuck"    // an operator should look at it
	ended    = "process.ended"    //
	fired    = "process.fired"    // a timer was due
	answered = "process.answered" // a call was answered
	refused  = "process.refused"  // a call was refused, or no attempt had an answer
	asked    = "process.asked"    // an operator made a request
	locked   = "process.locked"   // the instance has its locks
)

// OwnTypes returns the types of the events that processes write about themselves.
func OwnTypes() []string {
	return []string{started, moved, heard, called, stuck, ended, fired, answered, refused, asked, locked}
}

// IsInput reports whether events of a type are appended to the stream of an instance for the decider to handle.
func IsInput(typ string) bool {
	return typ == fired || typ == answered || typ == refused || typ == asked || typ == locked
}

// IsDecision reports whether the data of events of a type is a Record.
func IsDecision(typ string) bool {
	return typ == started || typ == moved || typ == heard || typ == called || typ == stuck || typ == ended
}

// Instance is one execution of a process, as its events have left it. The zero value has no events yet. Snapshots
// store its JSON: see SnapshotForm.
type Instance struct {
	Version int64                      `json:"version"` // of its stream
	State   string                     `json:"state"`   // a state or step; after the end, the name of the ending
	Status  Status                     `json:"status"`  // "" before the start
	Since   time.Time                  `json:"since"`   // when it entered the state
	Reason  string                     `json:"reason,omitempty"`
	Columns map[string]json.RawMessage `json:"columns,omitempty"`
	Timers  map[string]time.Time       `json:"timers,omitempty"` // when they are due, by name and the version that set them: 2d/7
	Calls   map[string]Called          `json:"calls,omitempty"`  // that have no result yet, by the id of their event
	Undo    []Undo                     `json:"undo,omitempty"`   // what must be undone, the last one first
	Failure *Failure                   `json:"failure,omitempty"`
	Kept    []Input                    `json:"kept,omitempty"` // inputs that wait for a later state, an answer or an operator
	Handled map[string]bool            `json:"handled,omitempty"`
	Start   Origin                     `json:"start"`
	Fired   map[string]time.Time       `json:"fired,omitempty"`    // timers of the state that have fired
	Failed  []Input                    `json:"failed,omitempty"`   // inputs that resume handles again
	Locks   []string                   `json:"locks,omitempty"`    // that it has, or waits for
	UndoKey string                     `json:"undo_key,omitempty"` // the Idempotency-Key of an undo whose outcome is unknown
	// UndoRefused reports that the last attempt of that undo was refused. Only an earlier one may have had an effect.
	UndoRefused bool `json:"undo_refused,omitempty"`
	// Awaited has the members of the current parallel group that wait for their event.
	Awaited []string `json:"awaited,omitempty"`
	// Rounds is the number of timers in a row that have led to a state, and were due when their own state was entered.
	Rounds int `json:"rounds,omitempty"`
	// Newer is the highest format of its records that was unknown when they were read, or 0.
	Newer int `json:"newer,omitempty"`
}

// Origin identifies the input that started an instance.
type Origin struct {
	ID    string    `json:"id"`
	Order string    `json:"order,omitempty"`
	Time  time.Time `json:"time"`
	// CorrelationID and Trace are sent with every HTTP call of the instance.
	CorrelationID string `json:"correlation_id,omitempty"`
	Trace         Trace  `json:"trace,omitzero"`
	// Metadata is that of process.started, which all later events repeat: an object with members, or nil.
	Metadata json.RawMessage `json:"metadata,omitempty"`
}

// Failure is why the steps of an instance are undone.
type Failure struct {
	Step   string `json:"step"`
	Reason string `json:"reason"`
}

// Called is a call whose result is open.
type Called struct {
	Step string `json:"step"`
	Undo bool   `json:"undo,omitempty"`
	Key  string `json:"key,omitempty"` // the Idempotency-Key, unless that is the ID of the event
	// Withdrawn reports that the call is not repeated. Its result follows when its open attempt has ended, and leads to no
	// other step. No undo begins before that.
	Withdrawn bool `json:"withdrawn,omitempty"`
	// Skipped reports that an operator has withdrawn the call and may have done the step by hand, so its undo stays.
	Skipped bool `json:"skipped,omitempty"`
}

// Undo is what undoes a step. Its values are those that the step had, whatever happens later.
type Undo struct {
	Step    string   `json:"step"`
	Request *Request `json:"request,omitempty"`
	Problem string   `json:"problem,omitempty"` // why there is no request
	// Earlier has the values that the step saw of the columns that have changed since. The map is never modified.
	Earlier map[string]json.RawMessage `json:"earlier,omitempty"`
}

// Record is the data of an event by which a process records a decision. Members that do not apply are absent.
type Record struct {
	Format     int                        `json:"format,omitempty"`     // see recordFormat
	Definition string                     `json:"definition,omitempty"` // hash, in process.started
	State      string                     `json:"state,omitempty"`      // that the instance enters
	Status     Status                     `json:"status,omitempty"`
	Reason     string                     `json:"reason,omitempty"`
	Since      *time.Time                 `json:"since,omitempty"`   // when the state was entered
	Due        *time.Time                 `json:"due,omitempty"`     // Instance.Deadline after this event
	Columns    map[string]json.RawMessage `json:"columns,omitempty"` // that changed
	Timers     map[string]time.Time       `json:"timers,omitempty"`  // of the new state, in place of all others
	Done       string                     `json:"done,omitempty"`    // the timer or call that this is the reaction to
	Undo       *Undo                      `json:"undo,omitempty"`    // what undoes the step that begins, or that was answered
	Undone     string                     `json:"undone,omitempty"`  // a step that needs no undoing any more
	Failure    *Failure                   `json:"failure,omitempty"`
	Input      string                     `json:"input,omitempty"` // the type of an event that changed nothing
	Kept       *Input                     `json:"kept,omitempty"`  // an event that a later state awaits
	Held       bool                       `json:"held,omitempty"`  // Kept waits for the answer to a call instead
	Call       *Called                    `json:"called,omitempty"`
	Order      string                     `json:"order,omitempty"`    // of the input, in process.started
	Locks      []string                   `json:"locks,omitempty"`    // that the instance begins to wait for
	Failed     *Input                     `json:"failed,omitempty"`   // an input that resume handles again
	UndoKey    string                     `json:"undo_key,omitempty"` // see Instance.UndoKey
	Upgraded   bool                       `json:"upgraded,omitempty"` // the definition has changed; the instance stays where it is
	Renamed    map[string]string          `json:"renamed,omitempty"`  // new names of steps, by their old ones
	Emitted    []Reference                `json:"emitted,omitempty"`  // to other streams

	Trace       Trace    `json:"trace,omitzero"`         // of the input, in process.started
	Withdrawn   []string `json:"withdrawn,omitempty"`    // IDs of calls; see Called.Withdrawn
	Skipped     bool     `json:"skipped,omitempty"`      // see Called.Skipped
	UndoRefused bool     `json:"undo_refused,omitempty"` // see Instance.UndoRefused

	Halted  bool   `json:"halted,omitempty"`  // the input waits behind failed ones
	Ahead   int    `json:"ahead,omitempty"`   // the number of kept inputs that Kept precedes
	Dropped string `json:"dropped,omitempty"` // the type of a failed input that an operator has skipped

	Omitted  []string `json:"omitted,omitempty"`  // steps that do not run, because their condition is false
	Begun    string   `json:"begun,omitempty"`    // a member of a parallel group
	Awaited  []string `json:"awaited,omitempty"`  // see Instance.Awaited; with State
	Finished string   `json:"finished,omitempty"` // a member that no longer waits for its event
	Rounds   int      `json:"rounds,omitempty"`   // see Instance.Rounds; with State
	Retimed  bool     `json:"retimed,omitempty"`  // the timers change; the instance stays where it is
}

// Ended reports whether the instance has reached its end.
func (i *Instance) Ended() bool {
	return i.Status == Completed || i.Status == Undone || i.Status == Cancelled
}

// Due returns the time of the earliest timer, or nil if none is set.
func (i *Instance) Due() *time.Time {
	var due *time.Time
	for _, at := range i.Timers {
		if due == nil || at.Before(*due) {
			due = &at
		}
	}
	return due
}

// Deadline returns the time of the next timer, or of the last one if all timers of the state have fired. It is nil in a
// state without timers.
func (i *Instance) Deadline() *time.Time {
	due := i.Due()
	if due != nil {
		return due
	}
	for _, at := range i.Fired {
		if due == nil || at.After(*due) {
			due = &at
		}
	}
	return due
}

// clone returns a copy that can be changed.
func (i *Instance) clone() *Instance {
	c := *i
	c.Columns, c.Timers, c.Calls, c.Handled = maps.Clone(i.Columns), maps.Clone(i.Timers), maps.Clone(i.Calls), maps.Clone(i.Handled)
	c.Undo, c.Kept, c.Failed, c.Fired = slices.Clone(i.Undo), slices.Clone(i.Kept), slices.Clone(i.Failed), maps.Clone(i.Fired)
	c.Awaited = slices.Clone(i.Awaited)
	return &c
}

// Apply changes the instance by the next event of its stream.
func (i *Instance) Apply(e eventstore.Event) error {
	i.Version++
	if !IsDecision(e.Type) {
		return nil // emitted events, and inputs
	}
	var r Record
	err := json.Unmarshal(e.Data, &r)
	if err != nil || r.Format > recordFormat {
		i.noteFormat(e.Data)
	}
	if err != nil {
		return fmt.Errorf("version %d (%s): %w", i.Version, e.Type, err)
	}
	i.apply(e, &r)
	return nil
}

func (i *Instance) apply(e eventstore.Event, r *Record) {
	if i.Handled == nil {
		i.Columns, i.Timers, i.Calls, i.Handled = map[string]json.RawMessage{}, map[string]time.Time{}, map[string]Called{}, map[string]bool{}
	}
	i.Handled[e.CausationID] = true
	if r.State != "" {
		i.State = r.State
	}
	if r.State != "" && !r.Upgraded {
		i.Awaited, i.Rounds = slices.Clone(r.Awaited), r.Rounds
	}
	if r.Status != "" {
		i.Status, i.Reason = r.Status, r.Reason
	}
	if e.Type == started && r.Since != nil {
		i.Start = Origin{ID: e.CausationID, Order: r.Order, Time: *r.Since, CorrelationID: e.CorrelationID, Trace: r.Trace}
		if bytes.HasPrefix(e.Metadata, []byte(`{"`)) {
			i.Start.Metadata = e.Metadata
		}
	}
	if r.Locks != nil || e.Type == ended {
		i.Locks = r.Locks
	}
	i.rememberColumns(r.Columns)
	maps.Copy(i.Columns, r.Columns)
	i.applyTimers(r)
	i.applySteps(e, r)
	i.Kept = slices.DeleteFunc(i.Kept, func(in Input) bool { return in.ID == e.CausationID })
	if r.Kept != nil {
		i.Kept = slices.Insert(i.Kept, len(i.Kept)-min(max(r.Ahead, 0), len(i.Kept)), r.Kept.stored())
	}
	if i.Status != Stuck {
		i.Failed = nil
	} else if r.Failed != nil && len(i.Failed) < maxKept {
		i.Failed = append(i.Failed, r.Failed.stored())
	}
}

// stored returns the input as it is read from a record.
func (in Input) stored() Input {
	in.Order, in.Depth, in.Trace, in.Metadata = "", 0, Trace{}, nil
	return in
}

// rememberColumns adds the values that changes are about to replace to the undos that do not have them yet.
func (i *Instance) rememberColumns(changes map[string]json.RawMessage) {
	for name := range changes {
		value, had := i.Columns[name]
		for n := range i.Undo {
			if u := &i.Undo[n]; had && u.Earlier[name] == nil {
				u.Earlier = merge(u.Earlier, map[string]json.RawMessage{name: value})
			}
		}
	}
}

func (i *Instance) applyTimers(r *Record) {
	if r.Since != nil {
		i.Since, i.Timers = *r.Since, map[string]time.Time{}
		maps.Copy(i.Timers, r.Timers)
		stays := r.Upgraded || r.Retimed
		if !stays || i.Fired == nil {
			i.Fired = map[string]time.Time{}
		}
		if !stays { // a kept timer belongs to the state that is left
			i.Kept = slices.DeleteFunc(i.Kept, func(in Input) bool { return in.Type == fired })
		}
	}
	if due, set := i.Timers[r.Done]; set {
		i.Fired[r.Done] = due
		delete(i.Timers, r.Done)
	}
}

// applySteps changes the open calls and what must be undone.
func (i *Instance) applySteps(e eventstore.Event, r *Record) {
	i.rename(r.Renamed)
	delete(i.Calls, r.Done)
	i.Awaited = slices.DeleteFunc(i.Awaited, func(member string) bool { return member == r.Finished })
	for _, id := range r.Withdrawn {
		if c, open := i.Calls[id]; open {
			c.Withdrawn, c.Skipped = true, r.Skipped
			i.Calls[id] = c
		}
	}
	if r.Failure != nil {
		i.Failure = r.Failure
	}
	if at := i.undoOf(r.Undone); at >= 0 {
		if at == len(i.Undo)-1 {
			i.UndoKey = ""
		}
		i.Undo = slices.Delete(i.Undo, at, at+1)
	}
	if r.Undo != nil {
		if at := i.undoOf(r.Undo.Step); at >= 0 && e.Type == heard {
			i.Undo[at] = *r.Undo // the answer completes what was known when the step began
			if at == len(i.Undo)-1 {
				i.UndoKey = "" // another request needs another key
			}
		} else {
			i.Undo = append(i.Undo, *r.Undo)
		}
	}
	if r.Call != nil {
		i.Calls[e.ID.String()], i.UndoKey = *r.Call, ""
	}
	if r.UndoKey != "" {
		i.UndoKey, i.UndoRefused = r.UndoKey, r.UndoRefused
	}
	i.UndoRefused = i.UndoRefused && i.UndoKey != ""
}

// undoOf returns the index of the newest entry of a step, or -1.
func (i *Instance) undoOf(step string) int {
	at := len(i.Undo) - 1
	for at >= 0 && i.Undo[at].Step != step {
		at--
	}
	return at
}
