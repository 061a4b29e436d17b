package stream

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
)

// ExistingRows supplies the rows of tables, one chunk at a time. Only Run calls its methods, and never concurrently.
type ExistingRows interface {
	// Next returns the next chunk, as of the given offset or a later one. It returns nil if there is none now.
	Next(ctx context.Context, atLeast event.Offset) (*Chunk, error)
	// Wait blocks until Next may have a chunk, or the context ends.
	Wait(ctx context.Context)
}

// Chunk has rows as they are at one offset. They are handed on after all events up to this offset and before all later
// ones, in calls of their own. So a handler never gets a row that is older than a change that it has handled.
type Chunk struct {
	At   event.Offset  // the end of a batch
	Rows []event.Event // of the kind event.Existing, with the offset At
	// Stale reports whether the rows must no longer be handed on. It is called before each attempt.
	Stale func() bool
	// Done is called when all rows are handled or parked. Until it has succeeded, Next must return these rows again.
	Done func(context.Context) error
}

var (
	errStaleChunk = errors.New("the chunk is stale")
	errChunkDue   = errors.New("a chunk may be due")
)

// chunkKey is the key of the chunk that is being handed on in a context.
type chunkKey struct{}

// check returns an error that ends all attempts if the chunk is stale.
func (c *Chunk) check() error {
	if c.Stale() {
		return projectors.Fatalf("", "%w", errStaleChunk)
	}
	return nil
}

// followForever hands on new events, and existing rows between them.
func (p *Projector) followForever(ctx context.Context) error {
	if p.cfg.Existing == nil {
		return p.follow(ctx, ctx, Forever)
	}
	for ctx.Err() == nil {
		var chunk *Chunk
		err := p.repeat(ctx, func() (err error) {
			chunk, err = p.cfg.Existing.Next(ctx, p.checkpoint().Offset)
			return err
		})
		switch {
		case err != nil:
		case chunk == nil:
			err = p.followUntilChunk(ctx)
		default:
			err = p.deliverChunk(ctx, chunk)
		}
		if err != nil && !errors.Is(err, errChunkDue) && !errors.Is(err, errStaleChunk) {
			return err
		}
	}
	return context.Cause(ctx)
}

// followUntilChunk hands on new events until there may be a chunk. It then returns errChunkDue.
func (p *Projector) followUntilChunk(ctx context.Context) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	waiting, interrupt := context.WithCancelCause(ctx)
	defer interrupt(nil)
	watching.Go(func() {
		p.cfg.Existing.Wait(waiting)
		interrupt(errChunkDue)
	})
	return p.follow(ctx, waiting, Forever)
}

// deliverChunk hands on the events up to a chunk's offset, and then its rows.
func (p *Projector) deliverChunk(ctx context.Context, chunk *Chunk) error {
	if err := p.follow(ctx, ctx, chunk.At); err != nil {
		return err
	}
	if err := p.save(ctx); err != nil { // so that no older change follows the rows after a crash
		return err
	}
	wanted := p.reader(Span{}).wanted
	rows := slices.DeleteFunc(chunk.Rows, func(ev event.Event) bool { return !wanted.wants(&ev) })
	p.handlingSince(time.Now())
	for some := range slices.Chunk(rows, p.cfg.BatchEvents) {
		if err := chunk.check(); err != nil {
			return err
		}
		if _, err := p.deliver(context.WithValue(ctx, chunkKey{}, chunk), some); err != nil {
			return err
		}
		p.handled(len(some))
	}
	return p.repeat(ctx, func() error { return chunk.Done(ctx) })
}

// letterOffset returns the offset by which the dead letter of an event is ordered. That of an existing row is the unused
// one behind its batch, because the last event of the batch may be a change of the same row. A full batch has none.
// There the two may be swapped, which is harmless: both have the same values.
func letterOffset(ev *event.Event) event.Offset {
	if ev.Op == event.Existing && ev.Offset.Index() < event.MaxBatchEvents-1 {
		return ev.Offset + 1
	}
	return ev.Offset
}
