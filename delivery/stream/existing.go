package stream

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
)

// ExistingRows supplies the rows of tables, one chunk at a time. Only Run calls its methods, and never concurrently.
type ExistingRows interface {
	// Next returns the next chunk, as of the given offset or a later one. It returns nil if there is none now.
	Next(ctx context.Context, atLeast event.Offset) (*Chunk, error)
	// Wait blocks until Next may have a chunk, or the context ends.
	Wait(ctx context.Context)
}

// Chunk has rows as they are at one offset. They are handed on after all events up to this offset and before all later
// ones. So a handler never gets a row that is older than a change that it has handled. Only events that it has left
// pending share a call with rows.
type Chunk struct {
	At   event.Offset  // the end of a batch
	Rows []event.Event // of the kind event.Existing, with the offset At
	// Leads makes later events wait until Done has succeeded, and Next has returned. At may then be any offset. Such rows
	// are numbered by their Ordinal, from 1, and their dead letters keep this order.
	Leads bool
	// Stale reports whether the rows must no longer be handed on. It is called before each attempt.
	Stale func() bool
	// Done is called when all rows are handled or parked. Until it has succeeded, Next must return these rows again.
	Done func(context.Context) error
}

var (
	errStaleChunk = errors.New("the chunk is stale")
	errChunkDue   = errors.New("a chunk may be due")
)

func isExisting(ev event.Event) bool { return ev.Op == event.Existing }

// rowFeed puts the rows of one chunk at a time between the events of a reader. The reader ends at the chunk's offset until
// all rows are taken. They may then stay pending while later events are handed on.
type rowFeed struct {
	p *Projector
	r *Reader

	chunk *Chunk        // nil if there is none
	rest  []event.Event // of the chunk, not taken yet
	taken bool          // all rows are

	waiting   context.Context // ends when a chunk may be due; nil if that is not being waited for
	interrupt context.CancelCauseFunc
	watching  sync.WaitGroup
}

// feedKey is the key of the rowFeed in the context of a delivery.
type feedKey struct{}

// checkChunk returns an error that ends all attempts if the chunk that is being handed on is stale.
func checkChunk(ctx context.Context) error {
	if f, ok := ctx.Value(feedKey{}).(*rowFeed); ok && f.chunk.Stale() {
		return sink.Fatalf("", "%w", errStaleChunk)
	}
	return nil
}

// prepare ends a chunk once it has no pending rows, and asks for the next one if that may be due. It returns the context
// with which to wait for events. That ends with errChunkDue.
func (f *rowFeed) prepare(ctx context.Context, pending []event.Event) (waiting context.Context, err error) {
	source := f.p.cfg.Existing
	switch {
	case source == nil, f.chunk != nil && (!f.taken || slices.ContainsFunc(pending, isExisting)):
		return ctx, nil
	case f.chunk != nil:
		if err := f.p.repeat(ctx, func() error { return f.chunk.Done(ctx) }); err != nil {
			return nil, err
		}
		if f.chunk.Leads {
			f.resume()
		}
	case f.waiting != nil && f.waiting.Err() == nil:
		return f.waiting, nil
	}
	f.disarm()
	if err := f.p.repeat(ctx, func() (err error) {
		f.chunk, err = source.Next(ctx, f.r.At())
		return err
	}); err != nil {
		return nil, err
	}
	if f.chunk == nil {
		return f.arm(ctx), nil
	}
	f.rest, f.taken = slices.DeleteFunc(f.chunk.Rows, func(ev event.Event) bool { return !f.r.wanted.wants(&ev) }), false
	f.r.span.Last = f.chunk.At
	return ctx, nil
}

// arm returns a context that ends when a chunk may be due.
func (f *rowFeed) arm(ctx context.Context) context.Context {
	waiting, interrupt := context.WithCancelCause(ctx)
	f.waiting, f.interrupt = waiting, interrupt
	f.watching.Go(func() {
		f.p.cfg.Existing.Wait(waiting)
		interrupt(errChunkDue)
	})
	return waiting
}

func (f *rowFeed) disarm() {
	if f.waiting != nil {
		f.interrupt(nil)
		f.watching.Wait()
		f.waiting = nil
	}
}

// take returns the next rows within the bounds, and at least one unless none is left. After the last one, the reader
// continues.
func (f *rowFeed) take(ctx context.Context, bounds Bounds) (rows []event.Event, err error) {
	if err := f.p.save(ctx); err != nil { // so that a crash does not repeat older changes after the rows
		return nil, err
	}
	if err := checkChunk(ctx); err != nil {
		return nil, err
	}
	if len(f.rest) > 0 { // the rows of a chunk have one definition
		if err := f.r.admit(&f.rest[0]); err != nil {
			return nil, err
		}
	}
	n := 0
	for bytes := 0; n < len(f.rest) && n < bounds.Events && bytes < bounds.Bytes; n++ {
		bytes += journal.EncodedEventSize(&f.rest[n])
	}
	rows, f.rest, f.r.since = f.rest[:n], f.rest[n:], time.Now()
	if f.taken = len(f.rest) == 0; f.taken && !f.chunk.Leads {
		f.resume()
	}
	return rows, nil
}

// resume lets the reader pass the offset of the chunk.
func (f *rowFeed) resume() { f.r.span.After, f.r.span.Last = f.r.At(), Forever }

// holdsReader reports whether nothing is handed on until the pending rows are finished.
func (f *rowFeed) holdsReader() bool { return f.chunk != nil && f.chunk.Leads && f.taken }

// isNumbered reports whether an event is a row of a chunk that leads.
func isNumbered(ev *event.Event) bool { return ev.Op == event.Existing && ev.Ordinal > 0 }

// compareLetters orders letters as their events were handed on.
func compareLetters(a, b deadletter.Letter) int {
	_, first, _ := strings.Cut(a.DocumentID, "#") // see eventID
	_, second, _ := strings.Cut(b.DocumentID, "#")
	return cmp.Or(cmp.Compare(a.Offset, b.Offset), cmp.Compare(first, second))
}

// eachLetter visits the projector's letters in the order of compareLetters, until visit returns an error.
func (p *Projector) eachLetter(ctx context.Context, visit func(deadletter.Letter) error) error {
	var all []deadletter.Letter
	err := p.parts.Letters.List(ctx, deadletter.Filter{Projector: p.cfg.Name}, func(l deadletter.Letter) error {
		all = append(all, l)
		return nil
	})
	slices.SortStableFunc(all, compareLetters)
	for i := 0; i < len(all) && err == nil; i++ {
		err = visit(all[i])
	}
	return err
}

// letterOffset returns the offset by which the dead letter of an event is ordered. That of an existing row is the unused
// one behind its batch, because the last event of the batch may be a change of the same row. A full batch has none.
// There the two may be swapped, which is harmless: both have the same values.
func letterOffset(ev *event.Event) event.Offset {
	if ev.Op == event.Existing && !isNumbered(ev) && ev.Offset.Index() < event.MaxBatchEvents-1 {
		return ev.Offset + 1
	}
	return ev.Offset
}
