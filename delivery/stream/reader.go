package stream

import (
	"context"
	"io"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// Bounds bound one Read.
type Bounds struct {
	Events int // at most; 0 sets no bound
	Bytes  int // about, of events as they are stored; one event may be larger. 0 sets no bound
	// Batches is how many batches are read from the journal at most, also if the filter selects none of their events. 0
	// sets no bound.
	Batches int
}

// pinnedBytes is the memory of batches at which a Read returns for a projector with Config.Select. Events share the
// memory of their batches, so a few selected events could otherwise keep many batches alive.
const pinnedBytes = 8 << 20

// Reader reads a span of the journal in order. It is not safe for concurrent use.
type Reader struct {
	journal *journal.Journal
	span    Span
	wanted  *selection
	shared  *SharedBatches           // may be nil
	admits  func(*event.Event) error // see Config.Admit; may be nil
	search  *journal.Search          // see Narrow; may be nil

	at    event.Offset  // everything up to it has been read
	lsn   pglogrepl.LSN // everything that committed before it has been read
	first pglogrepl.LSN // where the first transaction that was read committed; 0 before that
	batch *journal.Batch
	part  int // next in the batch
	next  int // next event of the part
	buf   []event.Event
	since time.Time // when the first event of buf was appended
	read  int64     // events, wanted or not
	seen  int64     // batches
}

// NewReader returns a reader of the events of a span that a filter selects.
func NewReader(j *journal.Journal, span Span, filter Filter) *Reader {
	return &Reader{journal: j, span: span, wanted: newSelection(filter), at: span.After}
}

// Narrow makes the reader select only the events that a search matches, and pass over batches without them. LSN does
// not follow those batches. A nil search selects everything again.
func (r *Reader) Narrow(search *journal.Search) { r.search = search }

// At returns the offset up to which every event was returned by Read, or is not selected.
func (r *Reader) At() event.Offset { return r.at }

// LSN returns the position before which every transaction of the span was read; 0 if none was.
func (r *Reader) LSN() pglogrepl.LSN { return r.lsn }

// Read returns the next events, as many as there are within the bounds. It returns none if there are none yet, or if
// the filter selects none of those that it has read. At the end of the span it returns io.EOF. The slice is valid until
// the next call. After an error, the next call skips no event.
func (r *Reader) Read(ctx context.Context, bounds Bounds) ([]event.Event, error) {
	clear(r.buf)
	r.buf = r.buf[:0]
	bytes, batches, pinned := 0, 0, int64(0)
	for {
		if r.batch == nil {
			if r.ended() {
				return r.buf, r.unlessRead(io.EOF)
			}
			if r.journal.Head().Offset <= r.at || (bounds.Batches > 0 && batches >= bounds.Batches) || pinned > pinnedBytes {
				return r.buf, nil
			}
			passed, err := r.pass(ctx, &batches)
			if passed {
				continue
			}
			var batch *journal.Batch
			if err == nil {
				batch, err = r.shared.next(ctx, r.journal, r.at)
			}
			if err != nil {
				return r.buf, r.unlessRead(err) // what was read first; the error comes again
			}
			if len(r.buf) > 0 && r.wanted.narrow != nil {
				pinned += batch.Memory()
			}
			batches++
			r.seen++
			r.batch, r.part, r.next = batch, 0, 0
		}
		if full, err := r.take(bounds, &bytes); full || err != nil {
			return r.buf, err
		}
	}
}

// pass moves the reader over the next batches if they have no match of its search. It adds those that it had to read
// to batches.
func (r *Reader) pass(ctx context.Context, batches *int) (bool, error) {
	if r.search == nil {
		return false, nil
	}
	next := (r.at + 1).Sequence()
	if r.seen > 0 { // r.at is the end of a batch
		next = r.at.Sequence() + 1
	}
	excluded, read, err := r.search.Excluded(ctx, next, 0, false)
	if *batches += read; excluded == nil {
		return false, err
	}
	r.at = max(r.at, min(excluded.End(), r.span.Last))
	r.seen++
	return true, nil
}

// unlessRead returns an error only if there are no events to return first.
func (r *Reader) unlessRead(err error) error {
	if len(r.buf) > 0 {
		return nil
	}
	return err
}

// ended reports whether the rest of the journal is outside the span.
func (r *Reader) ended() bool { return r.at >= r.span.Last }

// take takes events of the batch until the bounds are reached or the batch ends. It reports whether the bounds were
// reached. An event that is not admitted is a bound, and an error if it is the first.
func (r *Reader) take(bounds Bounds, bytes *int) (full bool, err error) {
	for ; r.part < len(r.batch.Parts); r.part++ {
		p := &r.batch.Parts[r.part]
		within := r.within(p)
		for ; r.next < len(p.Events); r.next++ {
			ev := &p.Events[r.next]
			if ev.Offset <= r.span.After {
				continue
			}
			if ev.Offset > r.span.Last {
				r.at, r.batch = max(r.at, r.span.Last), nil
				return false, nil
			}
			if r.first == 0 {
				r.first = p.CommitLSN
			}
			if within && r.wanted.wants(ev) && (r.search == nil || r.search.Matches(ev)) {
				size := journal.EncodedEventSize(ev)
				if n := len(r.buf); n > 0 && (n == bounds.Events || bounds.Bytes > 0 && *bytes+size > bounds.Bytes) {
					return true, nil
				}
				if len(r.buf) == 0 {
					r.since = r.batch.Time
				}
				if err := r.admit(ev); err != nil {
					return true, r.unlessRead(err)
				}
				*bytes += size
				r.buf = append(r.buf, *ev)
			}
			r.read++
			r.at = ev.Offset
		}
		r.next = 0
		if p.Complete {
			r.lsn = p.EndLSN
		}
	}
	r.at, r.batch = max(r.at, r.batch.Last()), nil
	return false, nil
}

// within reports whether a part's transaction committed in the span's time.
func (r *Reader) within(p *journal.Part) bool {
	return (r.span.Since.IsZero() || !p.CommitTime.Before(r.span.Since)) && (r.span.Until.IsZero() || !p.CommitTime.After(r.span.Until))
}

// Wait waits until there is something to read, or the span has been read to its end.
func (r *Reader) Wait(ctx context.Context) error {
	if r.batch != nil || r.ended() || ctx.Err() == nil && r.journal.Head().Offset > r.at {
		return nil
	}
	_, err := r.journal.Next(ctx, r.at)
	return err
}
