package erasure

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/store/privacy/keys"
)

// clockSlack is how far the clock may have gone back between the making of a key and the first
// batch that was sealed with it.
const clockSlack = time.Hour

// count counts what a subject's keys have sealed in journal and archive.
func (s *Service) count(ctx context.Context, r *Record, progress Progress) (Found, error) {
	found := Found{Store: "journal and archive"}
	if len(r.Keys) == 0 {
		return found, nil
	}
	c := counter{refs: map[keys.Ref]bool{}}
	made := r.Keys[0].Made
	for _, k := range r.Keys {
		c.refs[k.Ref] = true
		if k.Made.Before(made) {
			made = k.Made
		}
	}
	last := s.Journal.Head().Offset.Sequence()
	first, err := s.since(ctx, made.Add(-clockSlack), last)
	if err != nil {
		return found, err
	}
	schemas, batches := journal.WithSealer(s.Schemas, &c), int64(0)
	for sequence := first; sequence <= last; sequence++ {
		entry, err := s.Journal.Entry(ctx, sequence)
		if err != nil {
			return found, err
		}
		before := c.events
		if _, err := journal.DecodeEntry(entry, schemas); err != nil {
			return found, fmt.Errorf("batch %d: %w", sequence, err)
		}
		if c.events > before {
			batches++
		}
		if progress != nil {
			progress(int64(sequence-first+1), int64(last-first+1))
		}
	}
	found.Counts = []Count{{"events", c.events}, {"batches", batches}}
	return found, nil
}

// since returns the first batch that can be read and was appended at this time or later.
func (s *Service) since(ctx context.Context, at time.Time, last uint64) (uint64, error) {
	from, to := s.Journal.First(), last+1
	for from < to {
		middle := from + (to-from)/2
		entry, err := s.Journal.EntryHeader(ctx, middle)
		if err != nil {
			return 0, err
		}
		if entry.Time().Before(at) {
			from = middle + 1
		} else {
			to = middle
		}
	}
	return from, nil
}

// counter is a journal.Sealer that opens nothing, and counts the events that some keys have sealed.
type counter struct {
	refs   map[keys.Ref]bool
	events int64
}

// Seal implements journal.Sealer. Nothing is written with a counter.
func (c *counter) Seal(parts []journal.Part) ([]journal.Part, error) { return parts, nil }

// Open implements journal.Sealer.
func (c *counter) Open(e *event.Event) error {
	refs, err := privacy.Keys(e)
	if err != nil {
		return err
	}
	for _, ref := range refs {
		if c.refs[ref] {
			c.events++
			break
		}
	}
	return nil
}
