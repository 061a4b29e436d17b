package consumers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
)

// A DocumentFeed turns the row events of a view's ledger into events with whole documents, for relays and queues.
//
// A ledger is a captured table with a checksum of each document. Its events are notices: they name a document, and are
// what the journal, queues and dead letters store. Feed.Complete adds the documents just before a delivery.
//
// Invariants:
//   - An event is skipped only if the journal has a later one for its document, or the document is withdrawn.
//   - A document is sent only if the journal has its checksum, unless the journal is full.
//
// Package postgres writes the ledger, and the daemon captures it. DESIGN.md has the reasons.

const (
	// sendEvery is the number of changes after which a document is sent although it has changed again. A consumer that
	// lags would otherwise never get a document that keeps changing.
	sendEvery = 16
	// patience is how long Await waits, and the least time between two corrections of the ledger.
	patience = 2 * time.Second
)

// ErrLaterNotice means that a document differs from its last notice, so that a later one is on its way.
var ErrLaterNotice = errors.New("the journal does not have the present state of a document yet")

// ErrUnfitView is wrapped by the error of ViewState.Documents if the consumer's filter would misread them, or if they have
// a secret.
var ErrUnfitView = errors.New("the consumer waits for a definition of its view that fits it")

// ViewState is what a DocumentFeed reads of a deployment, for one view. It must be safe for concurrent use.
type ViewState interface {
	// Recorded returns the ledger's rows as of an offset of the journal, or a later one. A missing row is nil. It returns
	// ErrLaterNotice if they are not known now.
	Recorded(ctx context.Context, atLeast event.Offset, ids []string) ([]row.Row, error)
	// Documents returns those of the documents that the sink has, by id. A withdrawn one is nil.
	Documents(ctx context.Context, ids []string) (map[string][]byte, error)
	// Correct makes the ledger's rows equal to the sink.
	Correct(ctx context.Context, ids []string) error
	// Projected returns the offset up to which the sink has all changes.
	Projected() event.Offset
	// IsJournalFull reports whether the journal takes no event until one of its readers advances.
	IsJournalFull(context.Context) bool
}

// DocumentFeed makes the events of one consumer. All exported fields but Earlier are required. It is safe for concurrent use.
type DocumentFeed struct {
	View   string
	Table  *row.Schema // the ledger; only its name counts
	Source event.Source
	State  ViewState
	// Selects reports whether the consumer wants a stored document.
	Selects func(*event.Envelope) (bool, error)
	// Refiltered and Earlier decide about the existing rows that follow a changed filter; see Sender.
	Refiltered func(started time.Time) (changed, known bool)
	Earlier    func(*event.Envelope) (bool, error)
	// Resend durably requests all documents. It is called before each delivery of a gap of the source.
	Resend func(context.Context) error

	mu        sync.Mutex
	corrected time.Time
}

// FeedResult is what becomes of an event.
type FeedResult struct {
	Envelope *event.Envelope // nil if nothing is sent
	// Err is ErrLaterNotice, or the error of Selects. The envelope is then the notice.
	Err error

	redundant *event.Envelope // is not sent, because the earlier events of the document have the same effect
}

// Replacing returns the envelope for a receiver that may have rejected the earlier events of the document.
func (r FeedResult) Replacing() *event.Envelope { return cmp.Or(r.Envelope, r.redundant) }

// Await calls Complete until all events are ready. It returns ErrLaterNotice if that takes long.
func (f *DocumentFeed) Await(ctx context.Context, events []event.Event) ([]FeedResult, error) {
	results, err := f.Complete(ctx, events)
	end, waits := time.Now().Add(patience), backoff.New(backoff.Config{Min: 2 * time.Millisecond, Max: 200 * time.Millisecond})
	for err == nil {
		// All events of a document are decided together, so that no earlier one gets a newer state.
		awaited := map[string]bool{}
		for i := range results {
			if errors.Is(results[i].Err, ErrLaterNotice) {
				awaited[entryAfter(&events[i]).id] = true
			}
		}
		if len(awaited) == 0 {
			return results, nil
		}
		if time.Now().After(end) {
			return nil, fmt.Errorf("%w; see the status of the source and of view %s", ErrLaterNotice, f.View)
		}
		if err = waits.Wait(ctx); err == nil {
			err = f.decide(ctx, events, results, func(id string) bool { return awaited[id] })
		}
	}
	return nil, err
}

// Complete returns a result for each event. Those of one document must be in the order of the journal.
func (f *DocumentFeed) Complete(ctx context.Context, events []event.Event) ([]FeedResult, error) {
	results := make([]FeedResult, len(events))
	for i := range events {
		if f.namesDocument(&events[i]) {
			continue
		}
		gaps, err := f.AppendWithRecovered(ctx, nil, &events[i])
		if err == nil && len(gaps) > 0 {
			if results[i].Envelope = &gaps[0]; events[i].Op == event.Gap { // an emptied ledger is filled again by itself
				err = f.Resend(ctx)
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return results, f.decide(ctx, events, results, func(string) bool { return true })
}

// notice is an event of a document that is being decided.
type notice struct {
	*event.Event
	entry
	result *FeedResult
	latest entry // in the journal
	need   need
}

// need is how much a receiver needs the present document in the place of a notice.
type need int

const (
	notNeeded need = iota // a later notice follows
	useful                // the same, but the document has changed often
	required
)

func (n *notice) compare(latest entry) {
	switch n.latest = latest; {
	case n.entry == latest, n.Op == event.Delete:
		n.need = required
	case n.created == latest.created && n.revision%sendEvery == 0 && !latest.isWithdrawn():
		n.need = useful
	default:
		n.need = notNeeded
	}
}

// decide sets the results of the notices of chosen documents.
func (f *DocumentFeed) decide(ctx context.Context, events []event.Event, results []FeedResult, chosen func(id string) bool) error {
	var notices []notice
	for i := range events {
		if !f.namesDocument(&events[i]) {
			continue
		}
		switch n := (notice{Event: &events[i], entry: entryAfter(&events[i]), result: &results[i], need: required}); {
		case !chosen(n.id):
		case n.isWithdrawn(): // the next notice sends the document, or removes it
			results[i] = FeedResult{}
		case n.Op == event.Delete && !n.Transaction.Recovered:
			results[i] = f.result(n.Event, nil)
		default:
			results[i], notices = FeedResult{}, append(notices, n)
		}
	}
	projected := f.State.Projected() // before the documents are read
	notices, known, err := f.needed(ctx, notices)
	if err != nil || len(notices) == 0 {
		return err
	}
	found, err := f.State.Documents(ctx, idsOf(notices))
	if err != nil {
		return err
	}
	isFull := sync.OnceValue(func() bool { return f.State.IsJournalFull(ctx) }) // then no later notice can come
	var differing []string
	sent := map[string]bool{}
	for _, n := range slices.Backward(notices) {
		// After a failover, the sink may lack writes that the projector is about to repeat.
		ready := known && checksum(found[n.id]) == n.latest.checksum && (!n.Transaction.Recovered || n.Offset <= projected)
		document, exists := found[n.id]
		switch {
		case n.need == useful && (!ready || sent[n.id]):
		case exists && document == nil && n.Op != event.Delete && isFull(): // the notice of its withdrawal follows
		case ready || isFull():
			*n.result, sent[n.id] = f.result(n.Event, document), true
		default:
			*n.result, differing = FeedResult{Envelope: new(f.envelope(n.Event, DocumentStored, nil)), Err: ErrLaterNotice}, append(differing, n.id)
		}
	}
	if known && len(differing) > 0 && f.isCorrectionDue() {
		return f.State.Correct(ctx, differing)
	}
	return nil
}

// needed removes the notices that later ones replace. known is false if that cannot be decided now.
func (f *DocumentFeed) needed(ctx context.Context, notices []notice) (_ []notice, known bool, err error) {
	if len(notices) == 0 {
		return nil, true, nil
	}
	last := slices.MaxFunc(notices, func(a, b notice) int { return cmp.Compare(a.Offset, b.Offset) })
	rows, err := f.State.Recorded(ctx, last.Offset, idsOf(notices))
	if errors.Is(err, ErrLaterNotice) {
		return notices, false, nil
	}
	for i, r := range rows {
		latest := entry{id: notices[i].id}
		if r != nil {
			latest = entryOf(r)
		}
		notices[i].compare(latest)
	}
	return slices.DeleteFunc(notices, func(n notice) bool { return n.need == notNeeded }), true, err
}

func idsOf(notices []notice) []string {
	ids := make([]string, len(notices))
	for i := range notices {
		ids[i] = notices[i].id
	}
	return ids
}

// isCorrectionDue limits corrections, because most differences end within milliseconds.
func (f *DocumentFeed) isCorrectionDue() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.corrected) < patience {
		return false
	}
	f.corrected = time.Now()
	return true
}

// result returns the event that gives a receiver a document, or removes it if it is nil or not selected.
func (f *DocumentFeed) result(ev *event.Event, document []byte) FeedResult {
	redundant := false
	if document != nil {
		e := f.envelope(ev, DocumentStored, document)
		changed, known := false, false
		if ev.Op == event.Existing {
			changed, known = f.Refiltered(ev.Transaction.CommitTime)
		}
		selected, err := f.Selects(&e)
		switch redundant = known && err == nil && f.agreesWithEarlier(&e, selected); {
		case err != nil:
			return FeedResult{Envelope: new(f.envelope(ev, DocumentStored, nil)), Err: err}
		case selected && redundant:
			return FeedResult{redundant: &e}
		case selected:
			return FeedResult{Envelope: &e}
		// The receiver does not have it. But an insert has a row before it if a gap has taken the notice of a delete.
		case ev.Op == event.Insert && ev.Before == nil || ev.Op == event.Existing && !changed:
			redundant = true
		}
	}
	if redundant {
		return FeedResult{redundant: new(f.envelope(ev, DocumentRemoved, nil))}
	}
	return FeedResult{Envelope: new(f.envelope(ev, DocumentRemoved, nil))}
}

// agreesWithEarlier reports whether the earlier filter had the same result for a document.
func (f *DocumentFeed) agreesWithEarlier(e *event.Envelope, selected bool) bool {
	if f.Earlier == nil {
		return false
	}
	was, err := f.Earlier(e)
	return err == nil && was == selected
}
