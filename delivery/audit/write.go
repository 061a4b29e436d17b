package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views"
)

// Versions of documents. An erased one has the higher version, so a late write does not replace it.
const (
	versionWritten event.Offset = 1
	versionErased  event.Offset = 2
)

var _ stream.Handler = (*Index)(nil)

// Handle implements stream.Handler. It writes the documents of the events.
func (x *Index) Handle(ctx context.Context, events []event.Event) error {
	done, err := x.begin(ctx)
	if err != nil {
		return err
	}
	defer done()
	if err := x.prepare(ctx); err != nil {
		return err
	}
	// An erasure may have ended while this call waited in begin. Only a dead letter can be older than the journal, and it
	// was read a moment ago.
	events = slices.Clone(events)
	if err := x.Journal.ReadAgain(ctx, events); err != nil && !errors.Is(err, journal.ErrTrimmed) {
		return err
	}
	docs, err := x.documentsOf(ctx, events)
	if err != nil {
		return err
	}
	return x.put(ctx, versionWritten, docs)
}

// documentsOf returns the documents of events, by index.
func (x *Index) documentsOf(ctx context.Context, events []event.Event) (map[string][]views.Document, error) {
	w := writes{index: x, now: time.Now(), docs: map[string][]views.Document{}}
	for i := range events {
		if err := w.add(ctx, &events[i]); err != nil {
			return nil, fmt.Errorf("event %s: %w", events[i].Offset, err)
		}
	}
	return w.docs, nil
}

// put writes documents to their indices.
func (x *Index) put(ctx context.Context, version event.Offset, byIndex map[string][]views.Document) error {
	for index, docs := range byIndex {
		failures, err := x.Client.Put(ctx, index, version, docs)
		if err != nil {
			return err
		}
		if err := decidingFailure(docs, failures); err != nil {
			return err
		}
	}
	return nil
}

// begin waits until no other write is in progress. done must be called.
func (x *Index) begin(ctx context.Context) (done func(), err error) {
	select {
	case x.writing <- struct{}{}:
		return func() { <-x.writing }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// decidingFailure returns the failure that determines what happens to the events: the first one that is not transient, or else
// the first.
func decidingFailure(docs []views.Document, failures []sink.Failure) error {
	if len(failures) == 0 {
		return nil
	}
	f := failures[0]
	if i := slices.IndexFunc(failures, func(f sink.Failure) bool { return sink.Class(f.Err) != sink.Transient }); i >= 0 {
		f = failures[i]
	}
	return fmt.Errorf("event %s: %w", docs[f.Index].ID, f.Err)
}

// writes are documents that are to be written, by index.
type writes struct {
	index *Index
	now   time.Time
	docs  map[string][]views.Document
}

// add adds the documents of an event.
func (w *writes) add(ctx context.Context, ev *event.Event) error {
	x := w.index
	index := x.of(ev.Transaction.CommitTime)
	if x.expired(index, w.now) {
		return nil
	}
	envelopes, err := x.Translator.Latest().Append(ctx, nil, ev)
	if err != nil || len(envelopes) == 0 {
		return err
	}
	p, err := x.personal(ctx, ev, len(envelopes) > 1)
	if err != nil {
		return err
	}
	table := ""
	if ev.Schema != nil {
		table = ev.Schema.QualifiedName()
	}
	id := string(ev.AppendID(nil, x.Source))
	for i := range envelopes {
		e := &envelopes[i]
		body := appendDocument(nil, e, table)
		if persons := p.of(e); len(persons) > 0 {
			body = appendPersons(body, persons, p.without(e), table)
		}
		doc := views.Document{ID: id, Body: append(body, '}')}
		if e.Place.Index > 0 {
			doc.ID += "-" + strconv.Itoa(e.Place.Index)
		}
		w.docs[index] = append(w.docs[index], doc)
	}
	return nil
}

// personal describes the personal data in an event.
type personal struct {
	own    []string         // the subjects of the data in the row
	others []string         // the subjects of the data in other rows that rules use
	erased []event.Envelope // the envelopes without the data of all of them
}

// personal returns the description of an event's personal data. derived is set if rules have made other events of it.
func (x *Index) personal(ctx context.Context, ev *event.Event, derived bool) (p personal, err error) {
	if x.Sealer == nil {
		return p, nil
	}
	if _, p.own, err = x.Sealer.Without(*ev); err != nil {
		return p, err
	}
	if derived {
		err := x.Translator.Latest().Others(ctx, ev, func(s *row.Schema, r row.Row) error {
			_, names, err := x.Sealer.Without(event.Event{Op: event.Insert, Schema: s, After: r})
			p.others = append(p.others, names...)
			return err
		})
		if err != nil {
			return p, err
		}
		slices.Sort(p.others)
		p.others = slices.Compact(p.others)
	}
	if len(p.own)+len(p.others) > 0 {
		p.erased, err = x.Erased.Latest().Append(ctx, nil, ev)
	}
	return p, err
}

// of returns the subjects whose personal data an envelope has.
func (p *personal) of(e *event.Envelope) []string {
	if e.Place.Index == 0 {
		return p.own
	}
	return slices.Concat(p.own, p.others)
}

// without returns the version of an envelope that has no personal data. It returns nil if the rule that made the
// envelope does not apply without that data.
func (p *personal) without(e *event.Envelope) *event.Envelope {
	for i := range p.erased {
		left := &p.erased[i]
		if e.Place.Index == 0 && left.Place.Index == 0 || left.Place.Index > 0 && left.ID == e.ID {
			left.Place = e.Place
			return left
		}
	}
	return nil
}
