package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/envelopes"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/trust"
)

// walk undoes transactions one by one, the newest first, to compose one document as it was. It is used by one
// goroutine.
type walk struct {
	cfg        *Config
	journal    *journal.Journal
	mirror     *mirror.Mirror
	view       *views.View
	key        []byte
	past       *mirror.Past
	composer   *views.Composer
	reads      *views.Reads             // of the document that was composed last
	admit      func(body []byte) []byte // nil unless the service is restricted
	next       event.Offset             // the newest offset that changes has not undone
	checkDrops func(asof.Moment) error  // see asof.Service.DropCheck

	sequence uint64         // of the oldest batch that was read
	parts    []journal.Part // that are undone next, the last one first
	began    time.Time
	seen     int       // events that were processed
	reached  time.Time // commit time of the transaction that was undone last

	release func() error
}

// transaction is a transaction that was undone.
type transaction struct {
	event.Transaction
	offset event.Offset // of its first event
	types  []string     // of the events that changed what the document was made of, each once, in their order
}

// begin begins a walk at the mirror's present. close must be called.
func (s *Service) begin(ctx context.Context, v *views.View, id string) (w *walk, err error) {
	key, err := v.Key(id)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrID, err)
	}
	if err := s.acquire(ctx); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			s.release()
		}
	}()
	snapshot, err := s.mirror.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	past, err := snapshot.Past(v.Tables())
	if err != nil {
		return nil, errors.Join(err, snapshot.Close())
	}
	w = &walk{
		cfg: &s.cfg, journal: s.journal, mirror: s.mirror, view: v, key: key, past: past, composer: v.Composer(), reads: v.Reads(), admit: s.admit,
		sequence: past.Progress().Offset.Sequence() + 1, began: time.Now(),
		release: func() error {
			s.release()
			return snapshot.Close()
		},
	}
	w.composer.Note(w.reads)
	w.composer.SetContext(ctx)
	w.checkDrops = func(asof.Moment) error { return nil }
	if moments, ok := s.moments.(*asof.Service); ok { // Moments is released, and cannot get a method
		w.checkDrops, err = moments.DropCheck(ctx, v, w.tenant())
	}
	if err = cmp.Or(err, w.checkPresent()); err != nil {
		return nil, errors.Join(err, snapshot.Close())
	}
	return w, nil
}

func (w *walk) close() error { return w.release() }

// tenant returns the part of the view that has the document.
func (w *walk) tenant() *views.View { return w.view.Tenant(w.view.TenantOf(w.view.ID(w.key))) }

// back undoes the newest transaction that is not undone yet. At the beginning of the journal it returns io.EOF.
func (w *walk) back(ctx context.Context) (*transaction, error) {
	tx := &transaction{}
	for begun := false; ; begun = true {
		for len(w.parts) == 0 {
			if err := w.load(ctx); begun && errors.Is(err, io.EOF) {
				return nil, fmt.Errorf("transaction %s begins before the journal does: %w", tx.CommitLSN, io.EOF)
			} else if err != nil {
				return nil, err
			}
		}
		p := &w.parts[len(w.parts)-1]
		w.parts = w.parts[:len(w.parts)-1]
		if !begun {
			tx.Transaction, w.reached = p.Transaction, p.CommitTime
			w.past.Before(p.CommitLSN)
		}
		if err := w.undo(tx, p); err != nil {
			return nil, err
		}
		if p.First == 0 {
			slices.Reverse(tx.types)
			return tx, nil
		}
	}
}

// load reads the batch before the oldest one that was read.
func (w *walk) load(ctx context.Context) error {
	if w.seen > w.cfg.Events || w.past.Bytes() > w.cfg.Bytes || time.Since(w.began) > w.cfg.Time {
		return fmt.Errorf("%w: %d events, back to %s", ErrTooFar, w.seen, w.reached.UTC().Format(time.RFC3339Nano))
	}
	if w.sequence <= w.journal.First() {
		return io.EOF
	}
	batch, err := w.journal.Read(ctx, w.sequence-1)
	if errors.Is(err, journal.ErrTrimmed) {
		return io.EOF
	}
	if err != nil {
		return err
	}
	w.sequence--
	w.parts = append(slices.Clone(batch.Parts), w.parts...)
	for end := w.past.Progress().Offset; len(w.parts) > 0; w.parts = w.parts[:len(w.parts)-1] {
		if events := w.parts[len(w.parts)-1].Events; len(events) == 0 || events[0].Offset <= end {
			break // the mirror has it
		}
	}
	return nil
}

// undo undoes a part of a transaction.
func (w *walk) undo(tx *transaction, p *journal.Part) error {
	w.seen += len(p.Events)
	for i := range slices.Backward(p.Events) {
		ev := &p.Events[i]
		tx.offset = ev.Offset
		if ev.Schema == nil || !slices.Contains(w.view.Tables(), ev.Schema.OID) {
			continue
		}
		if p.Recovered {
			if err := w.endAtLoad(ev); err != nil {
				return err
			}
		}
		if w.reads.Touched(ev) {
			if name := typeOf(p.Events, i); len(tx.types) == 0 || tx.types[len(tx.types)-1] != name {
				tx.types = append(slices.DeleteFunc(tx.types, func(other string) bool { return other == name }), name)
			}
		}
		if err := w.past.Undo(ev); err != nil {
			return err
		}
	}
	return nil
}

// endAtLoad ends the past of a table at a difference whose doubt has loaded the table. Such an event only repeats a
// loaded row for consumers, and does not have what the table was before.
func (w *walk) endAtLoad(ev *event.Event) error {
	d := trust.OfTable(w.mirror, ev.Schema.OID).GapOf(ev.Offset)
	state, _, err := w.mirror.LoadState(ev.Schema.OID)
	if state.LoadedAt > d.Right {
		w.past.Before(state.LoadedAt - 1)
	}
	return err
}

// typeOf returns the type by which an event is named. A derived event has the type of the stream's event that it is
// derived from.
func typeOf(events []event.Event, i int) string {
	for i > 0 && events[i].Derived {
		i--
	}
	ev := &events[i]
	if ev.Op == event.Insert && envelopes.IsEventStore(ev.Schema) {
		if e, err := envelopes.ReadStored(ev.Schema, ev.After); err == nil {
			return e.Type
		}
	}
	return ev.Type()
}

// at returns the offset of the last event that is not undone; 0 if the journal has none.
func (w *walk) at(ctx context.Context) (event.Offset, error) {
	for {
		for _, p := range slices.Backward(w.parts) {
			if n := len(p.Events); n > 0 {
				return p.Events[n-1].Offset, nil
			}
		}
		if err := w.load(ctx); errors.Is(err, io.EOF) {
			return 0, nil
		} else if err != nil {
			return 0, err
		}
	}
}

// to goes back until no event after an offset is left. The offset must be the end of a transaction.
func (w *walk) to(ctx context.Context, offset event.Offset) error {
	for {
		at, err := w.at(ctx)
		if err != nil {
			return err
		}
		if at == 0 { // the journal may have lost what was after it meanwhile
			return w.journal.Retains(offset + 1)
		}
		if at <= offset {
			return nil
		}
		if _, err := w.back(ctx); err != nil {
			return err
		}
	}
}

// compose returns the document as it is where the walk is.
func (w *walk) compose() (Document, error) {
	w.reads.Reset()
	w.composer.Reset()
	doc, err := w.composer.Compose(w.past.Snapshot, w.key)
	d := Document{ID: doc.ID, Body: slices.Clone(doc.Body)}
	if errors.Is(err, views.ErrEvaluate) || errors.Is(err, views.ErrTooLarge) {
		d.Failure, err = err.Error(), nil
	}
	if w.admit != nil {
		d = d.admitted(w.admit)
	}
	return d, err
}
