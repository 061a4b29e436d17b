package livetest

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// ErrProtocol is wrapped by the error for an event that the protocol does not allow.
var ErrProtocol = errors.New("protocol violated")

// Document is the data of a put.
type Document struct {
	ID      string          `json:"id"`
	Version uint64          `json:"version"`
	Body    json.RawMessage `json:"document"`
}

// Problem is a problem event, or the answer to a refused request.
type Problem struct {
	Status int    `json:"status"`
	Detail string `json:"detail"`
	// InStream reports whether the problem was an event.
	InStream bool `json:"-"`
}

func (p *Problem) Error() string { return fmt.Sprintf("status %d: %s", p.Status, p.Detail) }

// Result is the state of a live query at the last current event. The zero value is ready to use.
type Result struct {
	// Documents is replaced at the end of a batch, and never changed.
	Documents map[string]Document
	// Order has the ids of the last start or order event. Only a window keeps it equal to the ids of Documents.
	Order       []string
	Position    string
	LastEventID string
	// Starts, Batches, Puts and Removes count events over all streams. Unchanged counts the puts that repeat a body
	// which the same stream has already sent.
	Starts, Batches, Puts, Removes, Unchanged int

	hasRetry bool
	listed   []string            // becomes Order at the end of the batch
	staged   map[string]Document // nil before start; a document without a body is listed but not yet sent
	sent     map[string]uint64   // the highest version of each id in this stream
}

// Reconnect drops an incomplete batch. Call it before the events of another stream.
func (r *Result) Reconnect() { r.hasRetry, r.staged, r.sent = false, nil, nil }

// Apply applies an event. It returns a *Problem for a problem event. Any other error wraps ErrProtocol.
func (r *Result) Apply(e *Event) error {
	err := r.apply(e)
	if _, isProblem := errors.AsType[*Problem](err); err == nil || isProblem {
		return err
	}
	return fmt.Errorf("%w: %w, in event %q: %.300s", ErrProtocol, err, e.Name, e.Data)
}

func (r *Result) apply(e *Event) error {
	name := string(e.Name)
	r.hasRetry = r.hasRetry || len(e.Retry) > 0
	switch {
	case !r.hasRetry:
		return errors.New("the stream does not begin with retry")
	case len(e.ID) > 0 && name != "current":
		return errors.New("only current may have an id")
	case name == "problem":
		problem := &Problem{InStream: true}
		if err := json.Unmarshal(e.Data, problem); err != nil {
			return err
		}
		return problem
	case name == "start":
		return r.start(e.Data)
	case name != "put" && name != "remove" && name != "order" && name != "current":
		return nil
	case r.staged == nil:
		return errors.New("start is missing")
	case name == "put":
		return r.put(e.Data)
	case name == "remove":
		return r.remove(e.Data)
	case name == "order":
		return r.order(e.Data)
	}
	return r.current(e)
}

func (r *Result) start(data []byte) error {
	var start struct{ IDs []string }
	switch err := json.Unmarshal(data, &start); {
	case err != nil:
		return err
	case start.IDs == nil:
		return errors.New("ids is not a list")
	}
	r.staged, r.sent = map[string]Document{}, map[string]uint64{}
	for _, id := range start.IDs {
		if _, listed := r.staged[id]; listed {
			return fmt.Errorf("%q is listed twice", id)
		}
		r.staged[id] = r.Documents[id]
	}
	r.listed = start.IDs
	r.Starts++
	return nil
}

func (r *Result) put(data []byte) error {
	var d Document
	if err := json.Unmarshal(data, &d); err != nil {
		return err
	}
	highest, wasSent := r.sent[d.ID]
	switch {
	case len(d.Body) == 0 || d.Body[0] != '{':
		return errors.New("the document is not an object")
	case d.Version < highest:
		return fmt.Errorf("the stream has already sent version %d", highest)
	case wasSent && string(r.staged[d.ID].Body) == string(d.Body):
		r.Unchanged++
	}
	r.staged[d.ID], r.sent[d.ID] = d, d.Version
	r.Puts++
	return nil
}

func (r *Result) remove(data []byte) error {
	var d Document
	if err := json.Unmarshal(data, &d); err != nil {
		return err
	}
	if _, known := r.staged[d.ID]; !known {
		return errors.New("the id is not in the result")
	}
	delete(r.staged, d.ID)
	r.Removes++
	return nil
}

func (r *Result) order(data []byte) error {
	var order struct{ IDs []string }
	switch err := json.Unmarshal(data, &order); {
	case err != nil:
		return err
	case order.IDs == nil || !slices.Equal(slices.Sorted(slices.Values(order.IDs)), slices.Sorted(maps.Keys(r.staged))):
		return errors.New("ids does not list the result")
	}
	r.listed = order.IDs
	return nil
}

func (r *Result) current(e *Event) error {
	var current struct{ Position string }
	switch err := json.Unmarshal(e.Data, &current); {
	case err != nil:
		return err
	case len(e.ID) == 0 || current.Position == "":
		return errors.New("the event id or the position is missing")
	}
	for id, d := range r.staged {
		if d.Body == nil {
			return fmt.Errorf("start lists %q, but the client has no such document", id)
		}
	}
	r.Documents, r.Position, r.LastEventID = maps.Clone(r.staged), current.Position, string(e.ID)
	r.Order = r.listed
	r.Batches++
	return nil
}
