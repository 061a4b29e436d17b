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
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/trust"
)

// walk undoes transactions, the newest first, to compose one document as it was. It only undoes the changes of rows
// that a composition has looked up. It is used by one goroutine.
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

	search  *journal.Search // for the changes that are undone
	sought  int             // how many of the lookups of past the search has
	at      event.Offset    // the matching events after it are undone
	batch   *journal.Batch  // that was read last; may be nil
	parts   []journal.Part  // those of batch that the walk has not passed
	began   time.Time
	undone  int               // events
	reached event.Transaction // that was undone last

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
		at: past.Progress().Offset, began: time.Now(),
		release: func() error {
			s.release()
			return snapshot.Close()
		},
	}
	w.search = w.searchFor(nil)
	w.composer.Note(w.reads)
	w.composer.SetContext(ctx)
	w.checkDrops, err = s.moments.DropCheck(ctx, v, w.tenant())
	if err = cmp.Or(err, w.checkPresent(ctx)); err != nil {
		return nil, errors.Join(err, snapshot.Close())
	}
	return w, nil
}

func (w *walk) close() error { return w.release() }

// tenant returns the part of the view that has the document.
func (w *walk) tenant() *views.View { return w.view.Tenant(w.view.TenantOf(w.view.ID(w.key))) }

// searchFor returns a search for the changes that some lookups depend on.
func (w *walk) searchFor(lookups []mirror.Lookup) *journal.Search {
	return w.journal.Search(func(s *row.Schema) (rows []journal.Values, wanted bool) {
		for _, l := range lookups {
			if s != nil && l.OID == s.OID {
				rows = append(rows, l.Values(s))
			}
		}
		return rows, len(rows) > 0
	})
}

// previous moves the walk before the previous part with events, and returns it. For batches that have no match, it
// returns one part without events, with their oldest transaction. It returns nil at the offset floor, and io.EOF at the
// beginning of the journal.
func (w *walk) previous(ctx context.Context, floor event.Offset) (*journal.Part, error) {
	for w.at > floor || floor == 0 {
		if w.undone > w.cfg.Events || w.past.Bytes() > w.cfg.Bytes || time.Since(w.began) > w.cfg.Time {
			return nil, fmt.Errorf("%w: %d events, back to %s", ErrTooFar, w.undone, w.reached.CommitTime.UTC().Format(time.RFC3339Nano))
		}
		if p, err := w.step(ctx, floor); p != nil || err != nil {
			return p, err
		}
	}
	return nil, nil
}

// step does the work of previous for one batch or summary. It returns nil if no part is left there.
func (w *walk) step(ctx context.Context, floor event.Offset) (*journal.Part, error) {
	sequence := w.at.Sequence()
	if sequence < w.journal.First() {
		return nil, io.EOF
	}
	if w.batch == nil || w.batch.Sequence != sequence {
		excluded, _, err := w.search.Excluded(ctx, sequence, floor.Sequence()+1, true)
		if err != nil {
			return nil, err
		}
		if excluded != nil {
			if w.at = event.NewOffset(excluded.First, 0) - 1; excluded.Oldest.CommitLSN == 0 {
				return nil, nil
			}
			return &journal.Part{Transaction: excluded.Oldest}, nil
		}
		if w.batch, err = w.journal.Read(ctx, sequence); err != nil {
			return nil, err
		}
		w.parts = w.batch.Parts
	}
	for len(w.parts) > 0 {
		p := &w.parts[len(w.parts)-1]
		if len(p.Events) > 0 && p.Events[0].Offset <= floor {
			w.at = floor
			return nil, nil
		}
		if w.parts = w.parts[:len(w.parts)-1]; len(p.Events) > 0 && p.Events[0].Offset <= w.at {
			w.at = p.Events[0].Offset - 1
			return p, nil
		}
	}
	w.at = event.NewOffset(sequence, 0) - 1
	return nil, nil
}

// undo undoes the matching events of a part, and notes in tx those that changed what the document was made of.
func (w *walk) undo(tx *transaction, p *journal.Part) error {
	w.reached = p.Transaction
	w.past.Before(p.CommitLSN)
	for i := range slices.Backward(p.Events) {
		ev := &p.Events[i]
		if !w.search.Matches(ev) {
			continue
		}
		w.undone++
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
	if ev.Op == event.Insert && event.IsEventStore(ev.Schema) {
		return string(ev.After.Column(ev.Schema.Column("type")).Text)
	}
	return ev.Type()
}

// to goes back until no event after an offset is left, and notes the changes in tx. The offset must be the end of a
// transaction.
func (w *walk) to(ctx context.Context, tx *transaction, offset event.Offset) error {
	for {
		p, err := w.previous(ctx, offset)
		if errors.Is(err, io.EOF) { // the journal may have lost what was after the offset meanwhile
			return w.journal.Retains(offset + 1)
		}
		if p == nil {
			return err
		}
		if err := w.undo(tx, p); err != nil {
			return err
		}
	}
}

// compose returns the document at the walk's offset. If the document needs rows whose changes the walk has skipped,
// compose undoes these changes and tries again.
func (w *walk) compose(ctx context.Context) (Document, error) {
	for {
		d, err := w.composeKnown()
		lookups, undone, at, reached := w.past.Lookups(), w.undone, w.at, w.reached
		if len(lookups) == w.sought {
			return d, err
		}
		w.search, w.at, w.batch = w.searchFor(lookups[w.sought:]), w.past.Progress().Offset, nil
		if err := w.to(ctx, &transaction{}, at); err != nil {
			return Document{}, err
		}
		w.search, w.sought, w.at, w.reached = w.searchFor(lookups), len(lookups), at, reached
		if w.undone == undone {
			return d, err
		}
	}
}

// composeKnown composes the document from the mirror's rows and the changes that the walk has undone so far.
func (w *walk) composeKnown() (Document, error) {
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
