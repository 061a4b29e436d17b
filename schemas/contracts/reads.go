package contracts

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/schemas/shape"
)

// instancesMax is the largest number of a writer's instances that are tried on a reader. They are always the same.
const instancesMax = 200

// Reading is the result of checking whether one version of a type reads what another one writes.
type Reading struct {
	Type   string `json:"type"`
	Writer int    `json:"writer"`
	Reader int    `json:"reader"`
	// Reads reports whether it does.
	Reads bool `json:"reads"`
	// Proved reports that this follows from the structure of the two schemas.
	Proved bool `json:"proved"`
	// Instances is how many instances were made and tried; 0 if Proved.
	Instances int `json:"instances,omitempty"`
	// Undecided is what the structure does not decide; empty when casts change the data.
	Undecided string `json:"undecided,omitempty"`
	// Refused is data that the writer's version allows and that the reader cannot read. Cast is this data after the
	// casts, if they change it, and Why is the reason.
	Refused json.RawMessage `json:"refused,omitempty"`
	Cast    json.RawMessage `json:"cast,omitempty"`
	Why     string          `json:"why,omitempty"`

	at string // JSON pointer in the reader's data
}

// String describes the result in one line.
func (r *Reading) String() string {
	what := fmt.Sprintf("%s v%d reads v%d", r.Type, r.Reader, r.Writer)
	switch {
	case !r.Reads && r.Cast != nil:
		return fmt.Sprintf("%s v%d does not read v%d: %s becomes %s, and %s", r.Type, r.Reader, r.Writer, r.Refused, r.Cast, r.Why)
	case !r.Reads:
		return fmt.Sprintf("%s v%d does not read v%d: %s: %s", r.Type, r.Reader, r.Writer, r.Refused, r.Why)
	case r.Proved:
		return what + ", by structure"
	case r.Undecided != "":
		return fmt.Sprintf("%s: it accepted each of %d instances, but the structure does not prove it (%s)", what, r.Instances, r.Undecided)
	}
	return fmt.Sprintf("%s, through casts: it accepted each of %d instances", what, r.Instances)
}

// Read checks whether version reader reads what version writer writes: whether the data, after the casts, is valid
// under the reader's schema. If no cast lies between them, the structure of the schemas may prove it. Otherwise Read
// makes and tries instances, always the same ones, and returns one that is refused. Both versions must be declared.
func (t *Type) Read(writer, reader int) *Reading {
	r := &Reading{Type: t.Name, Writer: writer, Reader: reader}
	from, to := t.Versions[writer-1], t.Versions[reader-1]
	chain := t.chains[edge{writer, reader}]
	if !casts(chain) {
		if r.Undecided = shape.Covers(from.schema, to.schema); r.Undecided == "" {
			r.Reads, r.Proved = true, true
			return r
		}
	}
	for instance := range shape.Instances(from.schema, to.schema, instancesMax, 1) {
		r.Instances++
		data, err := json.Marshal(instance)
		if err != nil {
			r.Refused, r.Why = json.RawMessage("null"), err.Error()
			return r
		}
		cast, err := t.Cast(data, writer, reader)
		if err == nil {
			err = to.Validate(cast)
		}
		if err != nil {
			r.Refused, r.Why = data, err.Error()
			if cast != nil && string(cast) != string(data) {
				r.Cast = cast
			}
			if b, ok := errors.AsType[*breach](err); ok {
				r.at, r.Why = b.at, b.brief
			}
			return r
		}
	}
	r.Reads = r.Instances > 0
	if !r.Reads {
		r.Refused, r.Why = json.RawMessage("null"), fmt.Sprintf("no data was found that matches the schema of %s; add some to its examples", from)
	}
	return r
}

// casts reports whether a chain changes data.
func casts(chain []*step) bool {
	return slices.ContainsFunc(chain, func(s *step) bool { return s.cast != nil })
}
