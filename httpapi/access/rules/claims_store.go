package rules

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// A ClaimsStore composes the documents that claims_from names, and knows when they change.
//
// It composes them from the node's mirror, which is never behind the views that the node runs. It reads the journal to
// find the documents that a change affects. A ClaimsDocument stays known while a caller refers to it, so the callers
// bound the memory.
//
// It leaves the waits for tokens, the bound on staleness and the rules to package reads.

const (
	// waitLimit bounds each wait: for a pending ClaimsSource, for a comparison, for a snapshot, and for a document.
	waitLimit = 5 * time.Second
	// pendingPoll is how often a request looks whether a ClaimsSource is still pending.
	pendingPoll = 20 * time.Millisecond
	// sweepInterval is how often Run looks for the changes that the journal does not show, such as a pause.
	sweepInterval = time.Second
)

// ClaimsStore finds the documents of callers. It is safe for concurrent use.
type ClaimsStore struct {
	mirror  *mirror.Mirror
	journal *journal.Journal
	find    ClaimsFinder
	log     *slog.Logger
	floor   event.Offset  // after a crash, a sink can be this far ahead of the mirror
	slots   chan struct{} // has an element for each document that is being composed
	added   chan struct{} // wakes Run for a new tracker

	replacing sync.Mutex // held while trackers is changed
	trackers  sync.Map   // *tracker by the name of its view
}

// NewClaimsStore returns a ClaimsStore. It does no I/O.
func NewClaimsStore(m *mirror.Mirror, j *journal.Journal, find ClaimsFinder, log *slog.Logger) *ClaimsStore {
	return &ClaimsStore{
		mirror: m, journal: j, find: find, log: log, floor: j.Head().Offset,
		slots: make(chan struct{}, 2*runtime.GOMAXPROCS(0)), added: make(chan struct{}, 1),
	}
}

// Source returns the state of a view. It waits a few seconds while that is pending.
func (s *ClaimsStore) Source(ctx context.Context, view string) (ClaimsSource, error) {
	for began := time.Now(); ; {
		source, err := s.find(view)
		if at, _ := s.mirror.Progress(); err == nil && at.Offset < s.floor {
			err = fmt.Errorf("%w: the mirror has not reached the journal", ErrClaimsPending)
		}
		if !pauseIfPending(ctx, err, began) {
			return source, err
		}
	}
}

// pauseIfPending reports whether an attempt is to be repeated, and pauses before it returns true.
func pauseIfPending(ctx context.Context, err error, began time.Time) bool {
	return errors.Is(err, ErrClaimsPending) && time.Since(began) <= waitLimit && backoff.Sleep(ctx, pendingPoll) == nil
}

// Get returns the document of a principal with ClaimsFrom. It reflects the mirror's progress at the time of the call.
// It waits during the first seconds of a comparison.
func (s *ClaimsStore) Get(ctx context.Context, p *access.Principal) (*ClaimsDocument, error) {
	for began := time.Now(); ; {
		source, err := s.Source(ctx, p.ClaimsFrom.View)
		if err != nil {
			return nil, err
		}
		d, err := s.trackerOf(source).get(ctx, p)
		if pauseIfPending(ctx, err, began) {
			continue
		}
		if err != nil || d.hasSameOrigin() {
			return d, err
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
	}
}

// trackerOf returns the tracker of a source. It ends the tracker of another source of the same view.
func (s *ClaimsStore) trackerOf(source ClaimsSource) *tracker {
	s.replacing.Lock()
	defer s.replacing.Unlock()
	name := source.View.Name()
	if known, ok := s.trackers.Load(name); ok {
		t := known.(*tracker)
		if t.source.equal(source) {
			return t
		}
		t.end()
	}
	t := newTracker(s, source)
	s.trackers.Store(name, t)
	select {
	case s.added <- struct{}{}:
	default:
	}
	return t
}

// Run closes the channels of documents as soon as they change, until ctx ends. Get and ClaimsDocument.IsCurrent do not depend
// on it.
func (s *ClaimsStore) Run(ctx context.Context) {
	sweeps := time.NewTicker(sweepInterval)
	defer sweeps.Stop()
	for {
		_, next := s.mirror.Progress()
		var moved <-chan struct{} // stays nil without a tracker, so that other deployments pay nothing for a change
		for _, t := range s.trackers.Range {
			moved = next
			if err := t.(*tracker).catchUp(ctx); err != nil {
				s.log.Debug("changes of claims not read, trying again", "error", err)
			}
		}
		select {
		case <-moved:
		case <-s.added:
		case <-sweeps.C:
			s.sweep()
		case <-ctx.Done():
			return
		}
	}
}

// sweep ends the trackers whose view has changed or paused, or whose tables are loaded or compared.
func (s *ClaimsStore) sweep() {
	s.replacing.Lock()
	defer s.replacing.Unlock()
	for name, known := range s.trackers.Range {
		if t := known.(*tracker); !t.hasSameSource() || t.loads != loadsOf(s.mirror, t.source.View) || t.isUnused() {
			t.end()
			s.trackers.Delete(name)
		}
	}
}
