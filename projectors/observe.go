package projectors

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Reasons why an observation ends, besides the errors that end an updater.
var (
	errPromoted  = errors.New("another generation was promoted")
	errRelabeled = errors.New("the generation continues with another definition")
	errUncertain = errors.New("it is unknown whether the sink has applied a write")
)

// Observer receives the writes to a live generation. Its methods may be called concurrently. They must not block, and
// must not call the Runner.
type Observer interface {
	// Wrote is called after the sink has accepted a document; the Body of a deletion is nil. The document has replaced
	// any version up to replaces, which is at least version. If the sink had a newer one, it has kept that. Wrote must
	// not use the body after it has returned.
	Wrote(id string, body []byte, version, replaces event.Offset)
	// Reached is called with the watermark: by Observe, after each round, and after repairs between rounds. Later writes
	// have at least its offset as version, except for deletions of parked documents. A round ends at or after every
	// version that was written before.
	Reached(watermark mirror.Progress)
	// Ended is called at most once, when documents may change without a call of Wrote. Calls of the other methods that
	// arrive later have no meaning.
	Ended(reason error)
}

// Observation is the registration of an Observer.
type Observation struct {
	// Generation identifies the observed documents. Versions are comparable between two observations with the same
	// Generation: a document that changed after a watermark of the first has at least that offset as its version in the
	// second.
	Generation string
	// Horizon returns a position that no document in the sink is newer than. The watermark will reach it.
	Horizon func() mirror.Progress
	// Stop removes the observer. It may be called repeatedly, and after Observer.Ended.
	Stop func()
}

// Observe passes every later write of the live generation to o. Any write that o does not get has finished before
// Observe returns. Observe returns an error unless the runner follows a generation and is not paused.
//
// The observation ends when another generation is promoted, and when the runner is paused, stops, or opens its sink
// again. It also ends if the runner gives up a write that the sink may have applied.
func (r *Runner) Observe(o Observer) (Observation, error) {
	p := r.projector
	s := &p.observers
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.generation == "":
		return Observation{}, fmt.Errorf("observe %s: %w", p.cfg.Name, ErrNotRunning)
	case len(p.paused()) > 0:
		return Observation{}, fmt.Errorf("observe %s: %w", p.cfg.Name, errPaused)
	}
	entry := &o
	s.store(append(slices.Clone(s.load()), entry))
	watermark, _ := p.watermark.Progress()
	o.Reached(watermark)
	return Observation{Generation: s.generation + s.losses, Horizon: r.generations.horizon, Stop: func() { s.remove(entry) }}, nil
}

// horizon is Observation.Horizon. After a crash, the sink can have documents from a later state than the mirror's.
func (gs *generationSet) horizon() mirror.Progress {
	progress, _ := gs.mirror.Progress()
	watermark, _ := gs.watermark.Progress()
	progress.Offset, progress.LSN = max(progress.Offset, watermark.Offset), max(progress.LSN, watermark.LSN)
	if head := gs.firstHead.Load(); head != nil {
		progress.Offset = max(progress.Offset, *head)
	}
	return progress
}

// observers has the observers of a projector. It is safe for concurrent use; its zero value accepts no observer.
type observers struct {
	list atomic.Pointer[[]*Observer] // nil if it is empty; replaced under mu, and never changed

	mu         sync.Mutex
	generation string // the followed one; "" if none is followed
	losses     string // changes when the sink has lost data, because documents are then written with earlier versions
}

func (s *observers) load() []*Observer {
	if list := s.list.Load(); list != nil {
		return *list
	}
	return nil
}

func (s *observers) store(list []*Observer) {
	if len(list) == 0 {
		s.list.Store(nil)
	} else {
		s.list.Store(&list)
	}
}

func (s *observers) remove(entry *Observer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.store(slices.DeleteFunc(slices.Clone(s.load()), func(other *Observer) bool { return other == entry }))
}

// open accepts observers of an updater's generation. It ends those of another generation.
func (s *observers) open(u *updater) {
	generation := fmt.Sprintf("%s %s %s %d", u.set.journalID, u.name, u.info.Hash, u.info.Created.Unix())
	s.mu.Lock()
	defer s.mu.Unlock()
	if generation != s.generation {
		s.endLocked(errPromoted)
		s.generation = generation
	}
}

// close ends all observations, and accepts no observer until open is called.
func (s *observers) close(reason error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.generation = ""
	if errors.Is(reason, sink.ErrLost) {
		s.losses = " " + rand.Text()
	}
	s.endLocked(reason)
}

// end ends all present observations.
func (s *observers) end(reason error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endLocked(reason)
}

func (s *observers) endLocked(reason error) {
	list := s.load()
	s.store(nil)
	for _, o := range list {
		(*o).Ended(reason)
	}
}

// reached passes the watermark to all observers.
func (s *observers) reached(w *Watermark) {
	for _, o := range s.load() {
		watermark, _ := w.Progress()
		(*o).Reached(watermark)
	}
}

// wrote passes the documents that the sink has applied to all observers.
func (s *observers) wrote(version, replaces event.Offset, documents []views.Document, failures []sink.Failure) {
	list := s.load()
	if len(list) == 0 {
		return
	}
	refused := make(map[int]bool, len(failures))
	for _, f := range failures {
		refused[f.Index] = true
	}
	for _, o := range list {
		for i := range documents {
			if !refused[i] {
				(*o).Wrote(documents[i].ID, documents[i].Body, version, replaces)
			}
		}
	}
}

// endIfUncertain ends the observations if a failed write may have been applied, and the caller will not repeat it.
func (u *updater) endIfUncertain() {
	if u.uncertain.Load() {
		u.set.observers.end(errUncertain)
	}
}
