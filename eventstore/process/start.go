package process

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"
)

// WaitingForLock is the state of an instance until it has its locks.
const WaitingForLock = "waiting_for_lock"

// Limits in bytes.
const (
	maxSubject = 512 // of a lock
	maxReason  = 1000
)

// start begins the instance, or repeats a start that failed. Columns get the members of the event that have their
// names.
func (d *decider) start() {
	typ := started
	if d.at.Status != "" {
		typ = moved
	}
	columns, err := d.columnsByName()
	change := Record{Definition: d.process.Digest, Columns: columns, Order: d.in.Order}
	if err == nil {
		change.Locks, err = d.subjects(columns)
	}
	switch {
	case err != nil:
	case change.Locks != nil:
		d.arrive(typ, d.process.Waiting, change)
		d.made.Locks = change.Locks
	case d.process.code != nil:
		d.runCode(typ, change)
	default:
		err = d.enter(typ, d.process.States[0], change)
	}
	if err != nil {
		d.ensureStarted(columns)
		d.stuck(err)
	}
}

// ensureStarted records an instance whose start has failed, because an operator must see it.
func (d *decider) ensureStarted(columns map[string]json.RawMessage) {
	if d.at.Status != "" {
		return
	}
	change := Record{Definition: d.process.Digest, Columns: columns, Order: d.in.Order, Status: Running, Since: &d.first.Time}
	switch {
	case d.process.Locks != nil:
		change.State = WaitingForLock
	case d.process.code == nil:
		change.State = d.process.States[0].Name
	}
	d.record(started, change)
}

// columnsByName returns the members of the input that have the names of columns. Those of a changed row come first.
func (d *decider) columnsByName() (map[string]json.RawMessage, error) {
	data, err := d.values().Data()
	if err != nil {
		return nil, err
	}
	columns := map[string]json.RawMessage{}
	var errs []error
	changed := changedRow(data)
	for i := range d.process.Columns {
		c := &d.process.Columns[i]
		value, err := valueAt(data, []string{c.Name})
		if changed[c.Name] != nil {
			value = changed[c.Name]
		}
		if err == nil {
			value, err = d.process.ColumnJSON(&c.Type, value)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("column %s: %w", c.Name, err))
		} else if string(value) != "null" {
			columns[c.Name] = value
		}
	}
	return columns, errors.Join(errs...)
}

// changedRow returns the new row in the data of a table's event, or the old row of a delete. It returns nil for other
// data.
func changedRow(data json.RawMessage) map[string]json.RawMessage {
	var change struct {
		Before   map[string]json.RawMessage `json:"before"`
		After    map[string]json.RawMessage `json:"after"`
		Complete *bool                      `json:"before_complete"`
	}
	switch {
	case !bytes.Contains(data, []byte(`"before_complete"`)), json.Unmarshal(data, &change) != nil, change.Complete == nil:
		return nil
	case change.After == nil:
		return change.Before
	}
	return change.After
}

// subjects returns what the instance must lock.
func (d *decider) subjects(columns map[string]json.RawMessage) (all []string, err error) {
	v := d.values()
	v.Columns = columns
	for _, e := range d.process.Locks {
		subject, number, err := e.name(v)
		if err != nil {
			return nil, err
		}
		if subject == "" || len(subject) > maxSubject {
			return nil, fmt.Errorf("lock: %q has %d bytes; want 1 to %d", e.Text, len(subject), maxSubject)
		}
		all = append(all, subject)
		if number != "" && number != subject && len(number) <= maxSubject {
			all = append(all, number) // an instance that a release has started may hold it
		}
	}
	return all, nil
}

// locked enters the first state. A column named fence gets the fencing token.
func (d *decider) locked() {
	if d.at.State != WaitingForLock || d.process.code != nil {
		d.record(heard, Record{Input: locked})
		return
	}
	columns, err := d.columnsByName()
	if err == nil {
		err = d.enter(moved, d.process.States[0], Record{Columns: columns})
	}
	if err != nil {
		d.stuck(err)
	}
}

// Fail replaces Decide for an input whose decision must not or cannot be stored. The instance becomes stuck, and resume
// handles the input again.
func (p *Process) Fail(key string, was *Instance, in Input, cause error) *Decision {
	d := p.newDecider(key, was, in)
	if p.concerns(was, &in) {
		d.ensureStarted(nil)
		d.postpone(cause)
	}
	return d.made
}

// postpone makes the instance stuck. The input has no effect until resume handles it again.
func (d *decider) postpone(cause error) {
	change := Record{Status: Stuck, Reason: Printable(fmt.Sprintf("%s: %v", d.in.Type, cause))}
	if d.in.Type != asked {
		change.Failed = &d.in
	}
	d.record(stuck, change)
}

// Printable returns the beginning of a text as one line that Postgres can store and a terminal can show.
func Printable(text string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(text[:min(len(text), maxReason)], "")))
}
