package process

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/eventstore"
)

// Past collects the steps and column values of an open instance. The zero value has no events yet.
type Past struct {
	at      Instance
	begun   []string // states, steps and members
	omitted []string
	values  []map[string]json.RawMessage // all that its columns have had
}

// Add adds the next decision of the instance. Decisions that change no state, column or failure may be left out. An
// event that is no record is ignored, as it is when the instance is read.
func (h *Past) Add(e eventstore.Event) {
	var r Record
	if !IsDecision(e.Type) || json.Unmarshal(e.Data, &r) != nil {
		return
	}
	h.at.apply(e, &r)
	if r.Definition != "" && !r.Upgraded { // a start that is repeated had begun nothing
		h.begun, h.omitted = nil, nil
	}
	for _, names := range [][]string{h.begun, h.omitted} {
		for n, old := range names {
			if name := r.Renamed[old]; name != "" {
				names[n] = name
			}
		}
	}
	for _, name := range []string{r.State, r.Begun} {
		if name != "" && !slices.Contains(h.begun, name) {
			h.begun = append(h.begun, name)
		}
	}
	if h.omitted = append(h.omitted, r.Omitted...); r.Columns != nil {
		h.values = append(h.values, r.Columns)
	}
}

// Misplaced compares the order of the steps with what an instance has done. It returns the steps that would run a
// second time, and those that the instance would never run.
func (p *Process) Misplaced(h *Past) (repeated, missed []*State) {
	present := p.State(p.currentName(h.at.State))
	place := slices.Index(p.States, present)
	if place < 0 || present.Next == "" || h.at.Failure != nil || h.at.startFailed() {
		return nil, nil
	}
	among := func(names []string, s *State) bool {
		return slices.ContainsFunc(names, func(name string) bool { return p.currentName(name) == s.Name })
	}
	for n, group := range p.States {
		for _, s := range group.Steps() {
			switch {
			case s.Do == nil:
			case n > place && among(h.begun, s):
				repeated = append(repeated, s)
			case n < place && !among(h.begun, s) && !among(h.omitted, s) && !among(h.omitted, group):
				missed = append(missed, s)
			}
		}
	}
	return repeated, missed
}

// Unfit returns the indexes of the columns whose types do not fit a value of an instance. Earlier values count too,
// because the table of the process is built from all events.
func (p *Process) Unfit(h *Past) (columns []int) {
	for n := range p.Columns {
		c := &p.Columns[n]
		if slices.ContainsFunc(h.values, func(values map[string]json.RawMessage) bool {
			if values[c.Name] == nil {
				return false
			}
			_, err := p.ColumnText(&c.Type, values[c.Name])
			return err != nil
		}) {
			columns = append(columns, n)
		}
	}
	return columns
}

// ChangedTypes describes the columns that have another type than in an earlier definition.
func (p *Process) ChangedTypes(was *Process) (changes []string) {
	for n, c := range p.Columns {
		for m, old := range was.Columns {
			if old.Name == c.Name && !strings.EqualFold(was.ColumnTypes[m], p.ColumnTypes[n]) {
				changes = append(changes, fmt.Sprintf("%s from %s to %s", c.Name, was.ColumnTypes[m], p.ColumnTypes[n]))
			}
		}
	}
	return changes
}

// ChangedKeys returns the event types that both definitions read, and for which their keys differ.
func (p *Process) ChangedKeys(was *Process) []string {
	before := was.Types()
	return slices.DeleteFunc(p.Types(), func(typ string) bool {
		return !slices.Contains(before, typ) || p.keyText(typ) == was.keyText(typ)
	})
}

// keyText returns the source text of the key expression for an event type. It returns "" if the type has no key.
func (p *Process) keyText(typ string) string {
	if e := cmp.Or(p.Keys[typ], p.Keys[""]); e != nil {
		return e.Text
	}
	return ""
}
