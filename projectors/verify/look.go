package verify

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
)

// task is a document to look at: in one sink, or in all when sink is negative.
type task struct {
	id   string
	key  []byte // nil: the view has no documents with such an id
	sink int
}

// task returns the task for a document id.
func (r *run) task(id string, sink int) task {
	key, _ := projectors.RootKey(r.view, id)
	return task{id: id, key: key, sink: sink}
}

// observation is what was seen of one document in one sink.
type observation struct {
	want         []byte // nil: no document; valid during the visit
	held         Held
	uncomposable bool
	reason       error   // why it is uncomposable
	certain      bool    // if it is wrong, it need not have been so in the same way before
	fields       []Field // that are certainly wrong; nil for all that differ
}

// observer is called with each observation, from several goroutines.
type observer func(t task, sink int, s *observation) error

// wrong reports whether the sink does not hold the expected document.
func (s *observation) wrong() bool {
	if s.uncomposable || s.held.Expired {
		return false
	}
	return s.held.Foreign != "" || projectors.CompareBodies(s.held.Body, s.want, projectors.AsJSON) != projectors.Equal
}

// fingerprint returns what is remembered of the sight.
func (s *observation) fingerprint() fingerprint {
	t := fingerprint{version: s.held.Version}
	if s.want != nil {
		t.exists, t.hash = true, sha256.Sum256(s.want)
	}
	return t
}

// fingerprint identifies the expected document at a point, and the write that the sink had of it then, in little memory.
type fingerprint struct {
	exists  bool
	hash    [sha256.Size]byte
	version event.Offset
}

// unseen is the trace of no document.
var unseen = fingerprint{hash: [sha256.Size]byte{1}}

// look compares the documents that feed hands over, several at once. It calls saw for each document and sink, from
// several goroutines.
func (r *run) look(ctx context.Context, p *Point, feed func(hand func(task) error) error, saw observer) error {
	tasks, throttle := make(chan task, workers), r.throttle()
	defer throttle.End()
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		defer close(tasks)
		return feed(func(t task) error {
			if err := throttle.Wait(ctx); err != nil {
				return err
			}
			select {
			case tasks <- t:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		})
	})
	for range workers {
		g.Go(func() error {
			c := r.view.Composer()
			c.SetContext(ctx)
			c.IgnoreSummaries() // so they are verified, too
			for t := range tasks {
				if err := r.lookAt(ctx, p, c, t, saw); err != nil {
					return err
				}
				c.Reset()
			}
			return nil
		})
	}
	return g.Wait()
}

func (r *run) lookAt(ctx context.Context, p *Point, c *views.Composer, t task, saw observer) error {
	var s observation
	if t.key != nil {
		doc, err := c.Compose(p.Snapshot, t.key)
		s.uncomposable = errors.Is(err, views.ErrEvaluate) || errors.Is(err, views.ErrTooLarge)
		if err != nil {
			if s.reason = fmt.Errorf("compose %s: %w", t.id, err); !s.uncomposable {
				return s.reason
			}
		}
		s.want = doc.Body
	}
	for i := range r.sinks {
		if t.sink >= 0 && t.sink != i {
			continue
		}
		held, err := r.sinks[i].Documents.Get(ctx, t.id)
		if err != nil {
			return fmt.Errorf("read %s from the %s sink: %w", t.id, r.sinks[i].Name, err)
		}
		s.held = held
		if err := saw(t, i, &s); err != nil {
			return err
		}
	}
	return nil
}
