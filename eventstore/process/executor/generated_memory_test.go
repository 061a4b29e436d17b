package executor

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

// memorySystem has the real decisions, and a simple model of what the executor does in Postgres. It reads no rows.
type memorySystem struct {
	t         *testing.T
	partner   *partner
	decider   *Decider
	clock     time.Time
	journal   []event.Envelope
	handled   int
	instances map[string]*instance // by stream
	streams   map[string][]eventstore.Event
	pending   []*memoryRow
}

// memoryRow is a timer or a call.
type memoryRow struct {
	pendingRow
	stream          string
	attempt         int
	leased, blocked bool
	openUntil       time.Time
	result          *eventstore.Event // of a call that is not repeated
}

func (s *memorySystem) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *memorySystem) reset(p *partner) {
	*s = memorySystem{
		t: s.t, partner: p, clock: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC),
		instances: map[string]*instance{}, streams: map[string][]eventstore.Event{},
	}
}

func (s *memorySystem) checkEmpty() {
	if len(s.pending) > 0 {
		s.t.Fatalf("%s is pending for %s", s.pending[0].Name, s.pending[0].stream)
	}
}

// restart also checks that the events of each instance result in the state that its decisions have left.
func (s *memorySystem) restart(definition string) {
	all, err := processfile.Parse("p.yaml", []byte(definition))
	if err != nil {
		s.t.Fatalf("%v in\n%s", err, definition)
	}
	x := New(Config{Processes: all, Services: map[string]Service{"partner": {}}}, nil, slog.New(slog.DiscardHandler))
	s.decider = x.Decider(all[0])
	for _, stream := range slices.Sorted(maps.Keys(s.instances)) {
		i, read := s.instances[stream], &process.Instance{}
		for _, e := range s.streams[stream] {
			s.must(read.Apply(e))
		}
		was, err := json.Marshal(i.at)
		s.must(err)
		is, err := json.Marshal(read)
		if s.must(err); string(was) != string(is) {
			s.partner.fail(s.partner.accounts[i.key], "the instance is\n%s\nand its events make\n%s", was, is)
		}
		i.at = read
		s.advance(i)
	}
}

func (s *memorySystem) definition() *process.Process { return s.decider.process }
func (s *memorySystem) now() time.Time               { return s.clock }
func (s *memorySystem) pass(d time.Duration)         { s.clock = s.clock.Add(d) }
func (s *memorySystem) changeRows()                  {}

func (s *memorySystem) send(typ string, data []byte) {
	s.append("outside", eventstore.Event{Type: typ, Data: data})
}

// append adds an input to the journal, and to the stream of its instance.
func (s *memorySystem) append(stream string, e eventstore.Event) {
	if e.ID == uuid.Nil {
		e.ID = uuid.NewSHA1(uuid.Nil, []byte(strconv.Itoa(len(s.journal))))
	}
	if i := s.instances[stream]; i != nil {
		s.streams[stream] = append(s.streams[stream], e)
		s.must(i.at.Apply(e))
	}
	s.journal = append(s.journal, event.Envelope{
		ID: e.ID.String(), Type: e.Type, Subject: stream, Key: []byte(`{"stream":""}`), Time: s.clock, Data: e.Data,
		Place: event.Place{Offset: event.Offset(len(s.journal) + 1)},
	})
}

func (s *memorySystem) ask(key string, a process.Asked) bool {
	stream := s.definition().Stream(key)
	at, _ := s.load(key)
	if at == nil || s.definition().Allows(at, a) != nil || a.Action == process.ActionResume && at.Status == process.Undoing &&
		!slices.ContainsFunc(s.pending, func(r *memoryRow) bool { return r.stream == stream && r.blocked }) {
		return false
	}
	e, err := a.Event(uuid.Nil)
	s.must(err)
	s.append(stream, e)
	return true
}

func (s *memorySystem) decide() bool {
	waiting := s.journal[s.handled:]
	s.handled = len(s.journal)
	for n := range waiting {
		if r, err := s.decider.route(&waiting[n]); err == nil && r.key != "" {
			key, in := r.key, r.input
			stream := s.definition().Stream(key)
			if s.instances[stream] == nil {
				s.instances[stream] = &instance{key: key, stream: stream, at: &process.Instance{}}
			}
			s.advance(s.instances[stream], in)
		}
	}
	return len(waiting) > 0
}

// advance stores a decision.
func (s *memorySystem) advance(i *instance, inputs ...process.Input) {
	i.readAt = s.clock
	p := s.decider.plan(i, inputs, nil)
	i.at, i.early, s.streams[i.stream] = p.after, p.early, append(s.streams[i.stream], p.Events...)
	s.pending = slices.DeleteFunc(s.pending, func(r *memoryRow) bool {
		return r.stream == i.stream && (p.Ended || slices.Contains(p.Drop, r.Name))
	})
	for _, row := range p.Set {
		if row.Kind != kindEarly {
			s.pending = append(s.pending, &memoryRow{pendingRow: row, stream: i.stream})
		}
	}
	for _, id := range p.Withdraw {
		if r := s.row(id); r != nil && r.result == nil {
			c := r.Content.(request)
			e, err := (&process.Result{Call: id, Step: c.Step, Attempt: r.attempt, Unknown: c.HTTP != nil && (r.attempt > 0 || c.Key != id)}).Event(false)
			s.must(err)
			if r.result, r.blocked = &e, false; !r.leased {
				r.Due = r.openUntil
			}
		}
	}
	for _, e := range p.Events {
		if e.Type == "ordered" {
			s.partner.commit(e.Data, accepts)
		}
	}
}

// row returns the row of a call, or nil.
func (s *memorySystem) row(id string) *memoryRow {
	if n := slices.IndexFunc(s.pending, func(r *memoryRow) bool { return r.Name == id }); n >= 0 {
		return s.pending[n]
	}
	return nil
}

// end replaces a row by its event.
func (s *memorySystem) end(r *memoryRow, e eventstore.Event) {
	s.pending = slices.DeleteFunc(s.pending, func(other *memoryRow) bool { return other == r })
	s.append(r.stream, e)
}

func (s *memorySystem) fire() (fired bool) {
	for _, r := range slices.Clone(s.pending) {
		switch {
		case r.Due.After(s.clock):
		case r.result != nil:
			s.end(r, *r.result)
			fired = true
		case r.Kind == kindTimer:
			s.end(r, eventstore.Event{Type: "process.fired", Data: fmt.Appendf(nil, `{"timer": %q}`, r.Name)})
			fired = true
		}
	}
	return fired
}

func (s *memorySystem) lease() (calls []*call) {
	for _, r := range s.pending {
		if r.Kind == kindCall && r.result == nil && !r.Due.After(s.clock) {
			r.attempt, r.leased, r.Due = r.attempt+1, true, s.clock.Add(partnerTimeout)
			calls = append(calls, &call{request: r.Content.(request), stream: r.stream, id: r.Name, attempt: r.attempt, process: s.definition()})
		}
	}
	return calls
}

func (s *memorySystem) request(c *call, b behaviour) (outcome, response) {
	// Postgres gives a body one form, whether it comes from a decision or from an event.
	var body map[string]json.RawMessage
	s.must(json.Unmarshal(c.HTTP.Body, &body))
	text, err := json.Marshal(body)
	s.must(err)
	r := s.partner.serve(c.Key, c.HTTP.Path, text, b)
	if r.status == 0 {
		return outcome{class: failed, open: true}, r
	}
	o := outcome{class: classify(r.status), answer: []byte(r.body)}
	if o.class != answered {
		o.reason = strconv.Itoa(r.status)
	}
	return o, r
}

func (s *memorySystem) invoke(c *call, b behaviour) outcome {
	r := s.row(c.id)
	switch state := sqlStates[b]; {
	case r == nil:
		return outcome{class: obsolete}
	case strings.HasPrefix(state, "40"):
		return outcome{class: failed}
	case strings.HasPrefix(state, "42"):
		return outcome{class: blocked}
	case state != "":
		return outcome{class: refused}
	}
	e, err := c.result(outcome{class: answered, answer: []byte(s.partner.commit(c.SQL.With, b))})
	s.must(err)
	s.end(r, e)
	return outcome{class: obsolete}
}

func (s *memorySystem) finish(c *call, o outcome, shutdown bool) {
	r := s.row(c.id)
	if r == nil {
		return
	}
	if r.leased = false; o.open {
		r.openUntil = r.Due
	}
	if r.blocked = o.class == blocked && r.result == nil; o.class == blocked {
		r.attempt--
	}
	if shutdown || o.class == blocked || o.class == failed && c.attempt < c.Retry.Attempts {
		if r.Due = s.clock.Add(time.Minute); r.result != nil {
			r.Due = r.openUntil
		}
		return
	}
	e, err := c.result(o)
	if s.must(err); o.class == answered || c.Undo {
		s.end(r, e)
	} else {
		r.result, r.Due = &e, r.openUntil
	}
}

func (s *memorySystem) load(key string) (at *process.Instance, pending int) {
	i := s.instances[s.definition().Stream(key)]
	if i == nil || i.at.Status == "" {
		return nil, 0
	}
	for _, r := range s.pending {
		if r.stream == i.stream {
			pending++
		}
	}
	return i.at, pending
}

func (s *memorySystem) history(key string) (lines []string) {
	for _, e := range s.streams[s.definition().Stream(key)] {
		lines = append(lines, e.Type+": "+process.Summary(e))
	}
	return lines
}
