package process

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
)

// Versions has the versions of event types that a definition is written for. With the zero value, a process reads
// events as they were written, and emits version 1.
type Versions struct {
	Named map[string]int // by event type
	Line  int            // of Named
	// Cast converts an event to a version. It is nil without contracts.
	Cast func(e *event.Envelope, to int) error
	// Inferred chooses the versions of the types that Named lacks. It may be nil.
	Inferred VersionInferrer
}

// VersionInferrer chooses versions by the members that a definition uses.
type VersionInferrer interface {
	// ToRead returns the version in which the definition reads an event that was written in another or the same one.
	ToRead(typ string, written int) int
	// OfData returns the version of emitted data, or 0 for the default.
	OfData(typ string, data json.RawMessage) int
}

// Read returns an input in the version that the definition reads. With an error, it returns the input unchanged.
// Inputs are stored as they were written, so that a corrected cast or definition also applies to those that wait.
func (v *Versions) Read(in Input) (Input, error) {
	to := v.Named[in.Type]
	if to == 0 && v.Inferred != nil {
		to = v.Inferred.ToRead(in.Type, in.Version)
	}
	switch {
	case to == 0, in.Version == 0, in.Version == to:
		return in, nil
	case v.Cast == nil:
		return in, fmt.Errorf("the event has version %d, and the process reads version %d; give the process its contracts", in.Version, to)
	}
	e := event.Envelope{ID: in.ID, Type: in.Type, Version: in.Version, Data: in.Data}
	if err := v.Cast(&e, to); err != nil {
		return in, err
	}
	in.Version, in.Data = to, e.Data
	return in, nil
}

// label returns the version of an emitted event, or 0 for the default.
func (v *Versions) label(e Emitted) int {
	if e.Version == 0 && v.Inferred != nil {
		return v.Inferred.OfData(e.Type, e.Data)
	}
	return e.Version
}

// Data returns the data of the input, in the version that the definition reads.
func (v *Values) Data() (json.RawMessage, error) {
	in, err := v.Process.Versions.Read(*v.Input)
	return in.Data, err
}

// DataPaths returns the paths that the definition reads in the data of an event type.
func (p *Process) DataPaths(typ string) (paths [][]string) {
	for _, e := range p.readersOf(typ) {
		paths = append(paths, e.MemberPaths("data")...)
	}
	if typ == p.Start {
		for i := range p.Columns {
			paths = append(paths, []string{p.Columns[i].Name})
		}
	}
	return paths
}

// AllTypes returns the event types that the definition reads or emits, in order.
func (p *Process) AllTypes() []string {
	types := p.Types()
	for _, use := range p.Uses() {
		if use.Emits != "" {
			types = append(types, use.Emits)
		}
	}
	slices.Sort(types)
	return slices.Compact(types)
}
