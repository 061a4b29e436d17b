package envelopes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/store/journal"
)

// Config has the declarations about the journal's events. The zero value has none. Then there are only the events of
// changes and messages, and of the tables that lanternist migrations makes.
type Config struct {
	// Outboxes are tables whose inserted rows are events, beside lanternist.outbox.
	Outboxes []Outbox
	// Rules make further events of changes. See ParseRules.
	Rules []*Rule
	// History has the predecessors of the rules and outboxes. Default none.
	History History
	// Contracts are the declared types. If there are any, a rule's type must be among them. An event that breaks its
	// contract has the problem in its metadata: see ProblemsMember. Default none.
	Contracts *contracts.Registry
	// Strict makes Keeps refuse events whose type is not declared. Default false.
	Strict bool
	// Tables returns the captured tables as they are now. The first definition of each counts. Rows that are older than
	// a column get its default from there. A swap of names is noticed as soon as the last definition of a table has it.
	// Default none: such rows do not have the column.
	Tables func() []*row.Schema
	// Versions returns all definitions of a table, the oldest first. With it, outboxes follow renames of their tables
	// and columns, and rules notice them. Default none: only names count.
	Versions func(oid uint32) []*row.Schema
	// See returns the form of an event that the translator uses, also for events that it only reads because of another
	// one. Default: the event as it is.
	See func(event.Event) (event.Event, error)
}

// Translator makes envelopes of the journal's events. Its declarations never change. It is safe for concurrent use.
type Translator struct {
	source    event.Source
	journal   *journal.Journal
	outboxes  map[string]*Outbox // by table
	history   History            // for the earlier outboxes, and their bindings
	rules     []*Rule
	contracts *contracts.Registry // nil: nothing is promised
	strict    bool                // see Config.Strict
	current   func() []*row.Schema
	versions  func(oid uint32) []*row.Schema
	see       func(event.Event) (event.Event, error) // nil: as they are
	tables    sync.Map                               // *row.Schema → *meaning
	withData  sync.Map                               // withVersion → *boundData
	writes    writes

	// Successors share these.
	problems *problems
	latest   *atomic.Pointer[Translator]
}

// New returns a translator of the events of one source. It reads the rest of a transaction from the journal. Its error
// has every mistake of the configuration.
func New(cfg Config, source event.Source, j *journal.Journal) (*Translator, error) {
	t := &Translator{
		source: source, journal: j, outboxes: map[string]*Outbox{ownOutbox: {Table: ownOutbox}}, history: cfg.History,
		current: cfg.Tables, versions: cfg.Versions, see: cfg.See, contracts: cfg.Contracts, strict: cfg.Strict,
		writes: writes{tables: map[string]bool{}}, problems: &problems{}, latest: &atomic.Pointer[Translator]{},
	}
	if t.current == nil {
		t.current = func() []*row.Schema { return nil }
	}
	if t.versions == nil {
		t.versions = func(uint32) []*row.Schema { return nil }
	}
	var errs []error
	for i := range cfg.Outboxes {
		errs = append(errs, cfg.Outboxes[i].Validate())
		t.outboxes[cfg.Outboxes[i].Table] = &cfg.Outboxes[i]
	}
	rules, err := declared(cfg.Rules, cfg.Contracts)
	for _, r := range rules {
		errs = append(errs, cfg.History.addReplaced(r))
		for _, one := range append(slices.Clip(r.replaced), r) {
			for _, w := range one.with {
				t.writes.tables[w.table] = true
			}
		}
	}
	if err := errors.Join(append(errs, err)...); err != nil {
		return nil, err
	}
	t.rules = rules
	t.latest.Store(t)
	return t, nil
}

// Replace makes a translator that is not in use yet the successor of t. It continues the counts of problems.
func (t *Translator) Replace(next *Translator) {
	next.problems, next.latest = t.problems, t.latest
	t.latest.Store(next)
}

// Latest returns the last successor of the translator, or the translator itself.
func (t *Translator) Latest() *Translator { return t.latest.Load() }

// stamp changes when something that could not be bound to a table may be bound.
type stamp struct {
	now    *row.Schema // the present definition of the table; nil if it is not known
	latest *row.Schema // its last definition in Config.Tables
	newest uint32      // the highest ID of a present definition of any table
}

func (t *Translator) stampOf(then *row.Schema) (at stamp) {
	for _, s := range t.current() {
		if at.newest = max(at.newest, s.ID); s.OID == then.OID {
			at.now, at.latest = cmp.Or(at.now, s), s
		}
	}
	return at
}

// versionsAt returns the definitions of the table of s.
func (t *Translator) versionsAt(s *row.Schema, at stamp) tableVersions {
	return tableVersions{then: s, now: at.now, latest: at.latest, all: t.versions(s.OID)}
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
	dst, _, err := t.appendWithFailures(ctx, dst, ev)
	return dst, err
}

// appendWithFailures appends the envelopes of an event, also of a recovered change. missed has an envelope with a Failure
// for each event that could not be made. Its type is "" if that is not known.
func (t *Translator) appendWithFailures(ctx context.Context, dst []event.Envelope, ev *event.Event) (all, missed []event.Envelope, err error) {
	if ev.GivesContext() || ev.Derived { // the change of a fold's row only repeats the event
		return dst, nil, nil
	}
	if ev.Schema != nil && tablename.IsLedger(ev.Schema.Name) || tablename.IsLedger(ev.GapTable()) { // only for consumers with a view
		return dst, nil, nil
	}
	if ev, err = t.seen(ev); err != nil {
		return dst, nil, err
	}
	e, missed, said := t.ownEnvelope(ev)
	if !said {
		return dst, nil, nil
	}
	dst = append(dst, e)
	if ev.Schema == nil || ev.Transaction.Recovered {
		return dst, missed, nil
	}
	dst, failed, err := t.derive(ctx, dst, ev, t.meaning(ev.Schema).rules)
	return dst, append(missed, failed...), err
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
// truncation in an outbox, which is not an event. missed is that of translate.
func (t *Translator) ownEnvelope(ev *event.Event) (e event.Envelope, missed []event.Envelope, said bool) {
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
			return e, nil, false
		}
		if m.written == nil || ev.Op != event.Insert && ev.Op != event.Existing {
			return ev.Envelope(t.source), nil, true
		}
		e, err = m.written.envelope(ev)
		what, err = "row of "+ev.Schema.QualifiedName(), cmp.Or(m.broken, err)
	default:
		return ev.Envelope(t.source), nil, true
	}
	if err != nil {
		own := ev.Envelope(t.source)
		t.problems.add(&own, what+" is no event", err)
		return own, []event.Envelope{missedEvent(&own, cmp.Or(e.ID, own.ID+"-event"), e.Type, fmt.Errorf("%s is no event: %w", what, err))}, true
	}
	e.Attribute(ev, t.source)
	markErased(&e, ev)
	t.noteContractProblem(&e, ev)
	return e, nil, true
}

// meaning is what is declared about one version of a table.
type meaning struct {
	written  *written // nil: its rows are just rows
	broken   error    // why its rows cannot be read as the events that they should be
	outbox   bool
	rules    []boundRule
	joined   bool // the with of a rule may read its rows
	partial  bool // a rule or the outbox cannot be bound
	volatile bool // the table has rules and an enum, or a column is read under another name
	stamp    stamp
}

// meaning returns what is declared about a table. What could not be bound is tried again when the tables have changed.
// So are the rules of a table with an enum, which may have a new label, and columns that are read under other names.
func (t *Translator) meaning(s *row.Schema) *meaning {
	if known, ok := t.tables.Load(s); ok {
		m := known.(*meaning) // nothing else is stored there
		if !m.partial && !m.volatile || m.stamp == t.stampOf(s) {
			return m
		}
	}
	m := &meaning{stamp: t.stampOf(s)}
	v := t.versionsAt(s, m.stamp)
	if t.bindOutbox(m, v); !m.outbox && s.QualifiedName() == EventStoreTable {
		m.written, m.broken = storeIn(s)
	}
	t.bind(m, v)
	m.joined = t.writes.tables[s.QualifiedName()] || slices.ContainsFunc(v.all, func(s *row.Schema) bool { return t.writes.tables[s.QualifiedName()] })
	m.partial = m.broken != nil || slices.ContainsFunc(m.rules, func(r boundRule) bool { return r.broken != nil })
	m.volatile = m.volatile || len(m.rules) > 0 && hasEnum(s)
	t.tables.Store(s, m)
	return m
}
