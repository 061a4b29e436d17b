package search

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

const (
	// repeatWindow is how long after a take-over deletions are recorded. They are repeated when it has passed twice.
	repeatWindow = time.Minute
	// repeatsMax is how many deletions of a view are recorded.
	repeatsMax = 100_000
)

// repeats has the first deletions after a take-over. Elasticsearch may have accepted a bulk request of the former holder
// before the fence, and apply it only after it has forgotten such a deletion. It is safe for concurrent use.
type repeats struct {
	mu        sync.Mutex
	until     time.Time // end of the recording; zero before the first take-over
	deletions []deletions
	count     int // of documents
}

// deletions are those of one Write.
type deletions struct {
	generation *Generation
	version    event.Offset
	docs       []views.Document
}

// begin starts to record.
func (r *repeats) begin(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.until, r.deletions, r.count = now.Add(repeatWindow), nil, 0
}

// record keeps the deletions among docs.
func (r *repeats) record(now time.Time, g *Generation, version event.Offset, docs []views.Document) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.After(r.until) {
		return
	}
	var deleted []views.Document
	for i := range docs {
		if docs[i].Body == nil && r.count < repeatsMax {
			deleted = append(deleted, views.Document{ID: strings.Clone(docs[i].ID)})
			r.count++
		}
	}
	if len(deleted) > 0 {
		r.deletions = append(r.deletions, deletions{g, version, deleted})
	}
}

// take removes and returns the next deletions that are due.
func (r *repeats) take(now time.Time) (deletions, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.deletions) == 0 || now.Before(r.until.Add(repeatWindow)) {
		return deletions{}, false
	}
	next := r.deletions[0]
	r.deletions[0], r.deletions = deletions{}, r.deletions[1:]
	return next, true
}

// putBack keeps deletions for another attempt.
func (r *repeats) putBack(d deletions) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deletions = append(r.deletions, d)
}

// Maintain repeats the deletions of the first minute after a take-over, a minute later. They have their original
// versions, so a document that was written again stays.
func (s *Store) Maintain(ctx context.Context, _ func(live sink.Info) error) error {
	return s.repeatDeletions(ctx, time.Now())
}

func (s *Store) repeatDeletions(ctx context.Context, now time.Time) error {
	for {
		d, due := s.repeats.take(now)
		if !due {
			return nil
		}
		w := d.generation.newWrite(d.version, d.docs)
		err := w.run(ctx)
		if err == nil && len(w.failures) > 0 {
			err = w.failures[0].Err
		}
		switch {
		case err == nil, errors.Is(err, sink.ErrLost): // the generation was retired
			continue
		case sink.Class(err) == sink.Transient:
			s.repeats.putBack(d)
		}
		return fmt.Errorf("repeat %d deletions in %s: %w", len(d.docs), d.generation.names.index, err)
	}
}
