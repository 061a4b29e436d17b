package process

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/eventstore"
)

// maxStream is the length of a stream's name in bytes, as the event store limits it.
const maxStream = 512

// Append has events for a stream other than the instance's.
type Append struct {
	Stream string             `json:"stream"`
	Events []eventstore.Event `json:"events"`
}

// Reference identifies an event that a decision has appended to another stream. It omits the data, which may be
// personal and must then be erased with that stream.
type Reference struct {
	Stream string    `json:"stream"`
	Type   string    `json:"type"`
	ID     uuid.UUID `json:"id"`
}

// CheckTarget returns an error if a stream belongs to one of the named processes.
func CheckTarget(stream string, processes ...string) error {
	if category, _, _ := strings.Cut(stream, "-"); slices.Contains(processes, category) {
		return fmt.Errorf("the streams %s-* belong to the process %s; emit to another stream, or leave \"to\" out", category, category)
	}
	return nil
}

func evaluateEvents(all []*Emission, v *Values) (events []Emitted, err error) {
	for _, e := range all {
		made := Emitted{Type: e.Type, Version: v.Process.Versions.Named[e.Type]}
		if made.Data, err = e.Data.JSON(v); err != nil {
			return nil, err
		}
		if made.To, err = e.target(v); err != nil {
			return nil, err
		}
		events = append(events, made)
	}
	return events, nil
}

// target returns the stream that the event is for, or "" for that of the instance.
func (e *Emission) target(v *Values) (stream string, err error) {
	if e.To == nil {
		return "", nil
	}
	value, err := e.To.json(v)
	if err != nil {
		return "", err
	}
	if json.Unmarshal(value, &stream) != nil || stream == "" || len(stream) > maxStream || strings.ContainsFunc(stream, unicode.IsControl) {
		return "", fmt.Errorf("%s: %q must be a text of 1 to %d bytes without control characters", e.To.What, e.To.Text, maxStream)
	}
	if err := CheckTarget(stream, v.Process.Name); err != nil {
		return "", fmt.Errorf("%s: %w", e.To.What, err)
	}
	return stream, nil
}

// emit adds events of the definition. They follow a record.
func (d *decider) emit(events []Emitted) {
	for _, e := range events {
		metadata := fmt.Appendf(nil, `{"process_depth":%d}`, d.first.Depth+1)
		if inherited := d.at.Start.Metadata; inherited != nil { // joins the two objects
			metadata = slices.Concat(metadata[:len(metadata)-1], []byte(","), inherited[1:])
		}
		if e.To != "" {
			d.emitTo(e, metadata)
			continue
		}
		d.event(e.Type, e.Data)
		made := &d.made.Events[len(d.made.Events)-1]
		made.TypeVersion, made.Metadata = d.process.Versions.label(e), metadata
		d.at.Version++
	}
}

// emitTo adds an event for another stream, and a reference to it to the last record.
func (d *decider) emitTo(emitted Emitted, metadata json.RawMessage) {
	e := d.newEvent("to/"+strconv.Itoa(d.appended), emitted.Type, emitted.Data)
	e.TypeVersion, e.Metadata = d.process.Versions.label(emitted), metadata
	d.appended++
	if n := len(d.made.Appends); n == 0 || d.made.Appends[n-1].Stream != emitted.To {
		d.made.Appends = append(d.made.Appends, Append{Stream: emitted.To})
	}
	to := &d.made.Appends[len(d.made.Appends)-1]
	to.Events = append(to.Events, e)
	d.last.Emitted = append(d.last.Emitted, Reference{Stream: emitted.To, Type: e.Type, ID: e.ID})
	d.made.Events[d.lastIndex].Data = d.last.json()
}

// Targets returns the other streams that the decision appends to, and those of the undos that it records. was is the
// instance before the decision.
func (d *Decision) Targets(was *Instance) (streams []string) {
	for _, a := range d.Appends {
		streams = append(streams, a.Stream)
	}
	for _, u := range d.After.Undo {
		if u.Request == nil || slices.ContainsFunc(was.Undo, func(old Undo) bool { return old.Request == u.Request }) {
			continue
		}
		for _, e := range u.Request.Emit {
			if e.To != "" {
				streams = append(streams, e.To)
			}
		}
	}
	return streams
}

// references returns the references in an event of an instance's stream.
func references(e eventstore.Event) []Reference {
	var r Record
	if !IsDecision(e.Type) || json.Unmarshal(e.Data, &r) != nil {
		return nil
	}
	return r.Emitted
}

// typesByStream returns the types of events, in order, by their streams.
func typesByStream(all []Reference) map[string][]string {
	types := map[string][]string{}
	for _, r := range all {
		types[r.Stream] = append(types[r.Stream], r.Type)
	}
	return types
}
