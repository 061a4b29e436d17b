package inspect

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// maxHistory is how many of an instance's last events are returned.
const maxHistory = 1000

// InstanceDetail is an instance with its history.
type InstanceDetail struct {
	InstanceRow
	Stream  string                     `json:"stream"`
	Version int64                      `json:"version"`
	Columns map[string]json.RawMessage `json:"columns" nullable:"true"`
	Waits   InstanceWaits              `json:"waits"`
	History []InstanceEvent            `json:"history" doc:"The last 1,000 events, the oldest first."`
	Inputs  []process.Input            `json:"inputs,omitempty" doc:"Only at …/inputs: the causes that are still stored."`

	CorrelationID string          `json:"correlation_id,omitempty" doc:"Of the start event. Without one, the name of the stream."`
	TraceParent   string          `json:"traceparent,omitempty" doc:"Of the start event."`
	Metadata      json.RawMessage `json:"metadata,omitempty" doc:"What the instance passes on of the start event's metadata."`
}

// InstanceWaits is what can move an instance on.
type InstanceWaits struct {
	Events []string       `json:"events"`
	Timers []AwaitedTimer `json:"timers"`
	Calls  []AwaitedCall  `json:"calls"`
	Lock   []string       `json:"lock,omitempty"`
}

// AwaitedTimer is a timer that has not fired.
type AwaitedTimer struct {
	Name string    `json:"name"`
	Due  time.Time `json:"due"`
}

// AwaitedCall is a call without a result.
type AwaitedCall struct {
	ID       string    `json:"id" doc:"The Idempotency-Key."`
	Step     string    `json:"step"`
	Service  string    `json:"service"`
	Undo     bool      `json:"undo,omitempty"`
	Attempts int       `json:"attempts"`
	Next     time.Time `json:"next" doc:"The next attempt, unless calls are paused."`
	Error    string    `json:"error,omitempty" doc:"Of the last attempt."`
}

// InstanceEvent is an event of an instance's stream.
type InstanceEvent struct {
	Version int64           `json:"version"`
	Time    time.Time       `json:"time"`
	Type    string          `json:"type"`
	Summary string          `json:"summary"`
	ID      uuid.UUID       `json:"id"`
	Cause   string          `json:"cause,omitempty" doc:"The ID of the input."`
	Data    json.RawMessage `json:"data"`
}

// Show returns an instance.
func (i *Inspector) Show(ctx context.Context, name, key string) (*InstanceDetail, error) {
	p, err := i.process(name)
	if err != nil {
		return nil, err
	}
	if key, err = i.executor.StoredKey(ctx, name, key); err != nil {
		return nil, err
	}
	at, err := i.executor.Load(ctx, name, key)
	if err != nil {
		return nil, err
	}
	d := &InstanceDetail{
		Process: name, Key: key, State: at.State, Status: at.Status, Since: at.Since.UTC(), Due: at.Deadline(), Reason: at.Reason,
		Stream: p.Stream(key), Version: at.Version, Columns: at.Columns,
		CorrelationID: at.Start.CorrelationID, TraceParent: at.Start.Trace.Parent, Metadata: at.Start.Metadata,
	}
	d.setOverdue(time.Now())
	events, err := i.store.ReadStream(ctx, d.Stream, at.Version, eventstore.Backwards, maxHistory)
	if err != nil {
		return nil, err
	}
	for _, e := range slices.Backward(events) {
		d.History = append(d.History, InstanceEvent{e.Version, e.RecordedAt.UTC(), e.Type, process.Summary(e.Event), e.ID, e.CausationID, e.Data})
	}
	d.Waits, err = i.waits(ctx, p, key, at)
	return d, err
}

func (i *Inspector) waits(ctx context.Context, p *process.Process, key string, at *process.Instance) (InstanceWaits, error) {
	w := InstanceWaits{Events: []string{}, Timers: []AwaitedTimer{}, Calls: []AwaitedCall{}}
	if at.Ended() {
		return w, nil
	}
	if at.Failure == nil {
		w.Events = append(w.Events, p.Awaits(at)...)
	}
	pending, err := i.executor.Pending(ctx, p.Name, key)
	for _, one := range pending {
		switch one.Kind {
		case "timer":
			w.Timers = append(w.Timers, AwaitedTimer{process.TimerLabel(one.Name), one.Due.UTC()})
		case "call":
			call := at.Calls[one.Name]
			w.Calls = append(w.Calls, AwaitedCall{one.Key, one.Step, one.Target, call.Undo, one.Attempt, one.Due.UTC(), one.Error})
		case "lock":
			w.Lock = at.Locks
		}
	}
	slices.SortFunc(w.Timers, func(a, b AwaitedTimer) int { return a.Due.Compare(b.Due) })
	return w, err
}

// Recording returns the history and the inputs. It fails if the history is incomplete.
func (d *InstanceDetail) Recording() (*process.Recording, error) {
	r := &process.Recording{Key: d.Key, Inputs: d.Inputs}
	for _, e := range d.History {
		r.Events = append(r.Events, eventstore.Recorded{
			ID: e.ID, Type: e.Type, Data: e.Data, CausationID: e.Cause, Version: e.Version, RecordedAt: e.Time,
		})
	}
	if int64(len(r.Events)) < d.Version {
		return nil, fmt.Errorf("%s has %d events, and only the last %d are read", d.Stream, d.Version, maxHistory)
	}
	return r, nil
}

// ProcessGraph is a diagram, also as text.
type ProcessGraph struct {
	Mermaid string `json:"mermaid"`
	process.Diagram
}

// Graph returns the diagram of a process with the numbers of instances. With a key, it marks that instance's path.
func (i *Inspector) Graph(ctx context.Context, name, key string) (*ProcessGraph, error) {
	p, err := i.process(name)
	if err != nil {
		return nil, err
	}
	diagram := p.Diagram()
	if key != "" {
		d, err := i.Show(ctx, name, key)
		if err != nil {
			return nil, err
		}
		d.mark(diagram)
	}
	err = i.scan(ctx, name, func(r InstanceRow) {
		if n := diagram.Node(r.State, r.Status); n != nil {
			n.Instances++
			if r.needsOperator() {
				n.Stuck++
			}
		}
	})
	return &ProcessGraph{diagram.Mermaid(), *diagram}, err
}

// mark marks the nodes that the instance has visited.
func (d *InstanceDetail) mark(diagram *process.Diagram) {
	for _, e := range d.History {
		var r process.Record
		if !process.IsDecision(e.Type) || json.Unmarshal(e.Data, &r) != nil {
			continue
		}
		if n := diagram.Node(r.State, r.Status); n != nil {
			n.Visited = true
		}
	}
	diagram.Nodes[0].Visited = true
	if n := diagram.Node(d.State, d.Status); n != nil {
		n.Current = true
	}
}
