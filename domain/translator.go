package domain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/base/tablename"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// Config has the declarations about the journal's events. The zero value has none. Then there are only the events of
// changes and messages, and of the tables that lanternist migrations makes.
type Config struct {
	// Outboxes are tables whose inserted rows are events, beside lanternist.outbox.
	Outboxes []Outbox
	// Rules make further events of changes. See ParseRules.
	Rules []*Rule
	// Contracts are the declared types. If there are any, a rule's type must be among them. An event that breaks its
	// contract has the problem in its metadata: see ProblemsMember. Default none.
	Contracts *contracts.Registry
	// Strict makes Keeps refuse events whose type is not declared. Default false.
	Strict bool
	// Tables returns the captured tables as they are now. The first definition of each counts. Rows that are older than
	// a column get its default from there. Default none: such rows do not have the column.
	Tables func() []*row.Schema
	// Versions returns all definitions of a table, the oldest first. With it, outboxes follow renames of their tables
	// and columns. Default none: only names count.
	Versions func(oid uint32) []*row.Schema
	// See returns the form of an event that the translator uses, also for events that it only reads because of another
	// one. Default: the event as it is.
	See func(event.Event) (event.Event, error)
}

// Translator makes envelopes of the journal's events. It is safe for concurrent use.
type Translator struct {
	source    event.Source
	journal   *journal.Journal
	outboxes  map[string]*Outbox  // by table
	rules     map[string][]*Rule  // by table
	contracts *contracts.Registry // nil: nothing is promised
	strict    bool                // see Config.Strict
	current   func() []*row.Schema
	versions  func(oid uint32) []*row.Schema         // may be nil
	see       func(event.Event) (event.Event, error) // nil: as they are
	tables    sync.Map                               // *row.Schema → *meaning
	withData  sync.Map                               // withVersion → *boundData
	writes    writes
	problems  problems
}

// New returns a translator of the events of one source. It reads the rest of a transaction from the journal. Its error
// has every mistake of the configuration.
func New(cfg Config, source event.Source, j *journal.Journal) (*Translator, error) {
	t := &Translator{
		source: source, journal: j, outboxes: map[string]*Outbox{ownOutbox: {Table: ownOutbox}}, rules: map[string][]*Rule{}, current: cfg.Tables, see: cfg.See,
		contracts: cfg.Contracts, strict: cfg.Strict, versions: cfg.Versions, writes: writes{tables: map[string]bool{}},
	}
	var errs []error
	for i := range cfg.Outboxes {
		errs = append(errs, cfg.Outboxes[i].Validate())
		t.outboxes[cfg.Outboxes[i].Table] = &cfg.Outboxes[i]
	}
	rules, err := declared(cfg.Rules, cfg.Contracts)
	if err := errors.Join(append(errs, err)...); err != nil {
		return nil, err
	}
	for _, r := range rules {
		t.rules[r.Table] = append(t.rules[r.Table], r)
		for _, w := range r.with {
			t.writes.tables[w.table] = true
		}
	}
	return t, nil
}

// now returns the present definition of a table, or nil if it is not known.
func (t *Translator) now(then *row.Schema) *row.Schema {
	if t.current == nil {
		return nil
	}
	for _, s := range t.current() {
		if s.OID == then.OID {
			return s
		}
	}
	return nil
}

// Append appends the envelopes of an event of the journal, in order of place. There are none for the context of a
// transaction, for a recovered change, and for the deletion of an outbox's rows. If a row or message should be an event
// and is not a valid one, its envelope is that of the change or message, with the reason in its metadata: see
// ProblemsMember.
//
// A rule may need other rows of the transaction. Then an error can wrap ErrIncomplete, or come from the journal.
func (t *Translator) Append(ctx context.Context, dst []event.Envelope, ev *event.Event) ([]event.Envelope, error) {
	if t.isRecoveredChange(ev) {
		return dst, nil
	}
	return t.AppendWithRecovered(ctx, dst, ev)
}

// AppendWithRecovered is like Append, and also appends the envelope of a recovered change. Rules make no events of it,
// because the application may have reached that state in several steps, or not by a write at all.
func (t *Translator) AppendWithRecovered(ctx context.Context, dst []event.Envelope, ev *event.Event) ([]event.Envelope, error) {
	if ev.GivesContext() || ev.Derived { // the change of a fold's row only repeats the event
		return dst, nil
	}
	if ev.Schema != nil && tablename.IsLedger(ev.Schema.Name) || tablename.IsLedger(ev.GapTable()) { // only for consumers with a view
		return dst, nil
	}
	ev, err := t.seen(ev)
	if err != nil {
		return dst, err
	}
	e, said := t.ownEnvelope(ev)
	if !said {
		return dst, nil
	}
	dst = append(dst, e)
	if ev.Schema == nil || ev.Transaction.Recovered {
		return dst, nil
	}
	if m := t.meaning(ev.Schema); len(m.rules) > 0 {
		return t.derive(ctx, dst, ev, m.rules)
	}
	return dst, nil
}

// seen returns an event in the form that Config.See gives it.
func (t *Translator) seen(ev *event.Event) (*event.Event, error) {
	if t.see == nil {
		return ev, nil
	}
	seen, err := t.see(*ev)
	if err != nil {
		return nil, fmt.Errorf("event %s: %w", ev.Offset, err)
	}
	return &seen, nil
}

// ownEnvelope returns the envelope that an event has without any rule. It returns false for a deletion or
// truncation in an outbox, which is not an event.
func (t *Translator) ownEnvelope(ev *event.Event) (event.Envelope, bool) {
	var e event.Envelope
	var what string
	var err error
	switch {
	case ev.Op == event.Message && ev.Prefix == event.ContextPrefix:
		what, err = "message "+event.ContextPrefix, fmt.Errorf("it has %d bytes; a context has at most %d", len(ev.Content), event.MaxContext)
	case ev.Op == event.Message && ev.Prefix == MessagePrefix:
		what = "message " + MessagePrefix
		e, err = messageEnvelope(ev, t.source)
	case ev.Schema != nil:
		m := t.meaning(ev.Schema)
		if m.outbox && (ev.Op == event.Delete || ev.Op == event.Truncate) {
			return e, false
		}
		if m.written == nil || ev.Op != event.Insert && ev.Op != event.Existing {
			return ev.Envelope(t.source), true
		}
		what, err = "row of "+ev.Schema.QualifiedName(), m.broken
		if err == nil {
			e, err = m.written.envelope(ev)
		}
	default:
		return ev.Envelope(t.source), true
	}
	if err != nil {
		e = ev.Envelope(t.source)
		t.problems.add(&e, what+" is no event", err)
		return e, true
	}
	e.Attribute(ev, t.source)
	markErased(&e, ev)
	t.noteContractProblem(&e, ev)
	return e, true
}

// meaning is what is declared about one version of a table.
type meaning struct {
	written *written // nil: its rows are just rows
	broken  error    // why its rows cannot be read as the events that they should be
	outbox  bool
	rules   []boundRule
	partial bool        // a rule cannot be bound
	hasEnum bool        // the table has rules and an enum
	now     *row.Schema // the table as it was when the rules were bound
}

// meaning returns what is declared about a table. Rules that could not be compiled are tried again
// when the table has changed. So are those of a table with an enum, which may have a new label.
func (t *Translator) meaning(s *row.Schema) *meaning {
	if known, ok := t.tables.Load(s); ok {
		m := known.(*meaning) // nothing else is stored there
		if !m.partial && !m.hasEnum || m.now == t.now(s) {
			return m
		}
	}
	m := &meaning{now: t.now(s)}
	m.rules = t.bind(s, m.now)
	m.partial = slices.ContainsFunc(m.rules, func(r boundRule) bool { return r.broken != nil })
	m.hasEnum = len(m.rules) > 0 && hasEnum(s)
	name := s.QualifiedName()
	if o := t.outboxOf(s); o != nil {
		m.outbox = true
		m.written, m.broken = o.in(s)
	} else if name == EventStoreTable {
		m.written, m.broken = storeIn(s)
	}
	t.tables.Store(s, m)
	return m
}
