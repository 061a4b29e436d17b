package projectors

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
)

// State is what a runner is doing.
type State string

// The states of a runner.
const (
	StateStopped  State = "stopped"  // no longer running; Status.Error says why when it stopped by itself
	StateStarting State = "starting" // about to run, or asking the sink what it holds
	StateWaiting  State = "waiting"  // for a load, the comparison with the sink, or a corrected consumer
	StateBuilding State = "building" // a generation, because none can be continued
	StateRunning  State = "running"  // following the journal
	StatePaused   State = "paused"   // serving, but not following, until Resume or another live generation; see Status.Paused
	StatePending  State = "pending"  // serving, but not following, until Rebuild; see Status.Pending and Status.Refused
	StateRetrying State = "retrying" // retrying a failed operation, in any of the states above
	StateFrozen   State = "frozen"   // without a runner: the documents show one moment, see Fill
)

// Status is a runner's state at one moment.
type Status struct {
	Projector  string `json:"projector"`
	View       string `json:"view"`
	Sink       string `json:"sink"`
	Generation int    `json:"generation"` // that readers see; 0 before the first one is live
	State      State  `json:"state"`

	// Offset and LSN are the watermark.
	Offset event.Offset  `json:"offset"`
	LSN    pglogrepl.LSN `json:"lsn"`
	// LagEvents is how many events the journal has after the last one applied. Across batches it is an estimate from
	// the mean number of events in the batches that this runner has read.
	LagEvents int64 `json:"lag_events"`
	// LagBytes is how much WAL is between the watermark and the journal's end.
	LagBytes int64 `json:"lag_bytes"`
	// LagSeconds is the age of the oldest batch in the journal that is not applied; 0 when all are. The API and the
	// metrics show at least the time for which the source has not been read.
	LagSeconds float64 `json:"lag_seconds"`

	// Since this process started:
	Events    uint64  `json:"events,omitempty"` // handled by a stream
	Documents uint64  `json:"documents"`        // written
	Deletes   uint64  `json:"deletes"`          // documents removed
	Batches   uint64  `json:"batches"`          // calls of Write that the sink answered
	Rounds    uint64  `json:"rounds"`           // whole rounds
	Retries   uint64  `json:"retries"`          // attempts that failed and were, or will be, repeated
	Rate      float64 `json:"rate"`             // documents written and removed per second, over the last ten seconds

	Parked int `json:"parked"` // the present number of dead letters
	// Discarded counts the documents that are still withdrawn, although their dead letters were discarded.
	Discarded int            `json:"discarded,omitempty"`
	Build     *BuildProgress `json:"build,omitempty"` // of the rebuild or rollback that is running, if any

	Vectors *VectorStatus `json:"vectors,omitempty"` // absent unless the live generation has vectors

	// Generations are those that the sink holds, in ascending order of number. Empty until the sink was asked.
	Generations []GenerationStatus `json:"generations,omitempty"`

	RetryingSince time.Time `json:"retrying_since,omitzero"`
	// Pending says what to do if the live generation has another definition than the view; else "".
	Pending string `json:"pending,omitempty"`
	// Refused is the error that prevented the promotion after the last change. It is nil if nothing was refused.
	Refused *MissingError `json:"refused,omitempty"`
	// Warnings report where an SQL view or an index differs from the documents, why tokens or vectors wait, and which
	// index a search lacked.
	Warnings []string `json:"warnings,omitempty"`
	// Paused says why the projector is paused, each reason with file and line of the view; empty when it is not.
	Paused []string `json:"paused,omitempty"`
	Error  string   `json:"error,omitempty"` // what is being retried, or what stopped the runner
	Hint   string   `json:"hint,omitempty"`  // what a person can do about it
}

// BuildProgress is the progress of a rebuild or a rollback.
type BuildProgress struct {
	Kind  Kind  `json:"kind"`  // rebuild, or rollback
	Step  Step  `json:"step"`  // what it is doing
	Done  int64 `json:"done"`  // root rows composed, or batches of the journal read
	Total int64 `json:"total"` // about how many there are
	// HeldBack is the reason why writing is slowed down in favour of live generations, or "".
	HeldBack string `json:"held_back,omitempty"`
	// Waiting is set in StepWaiting, except while a table of the generation is loaded or compared.
	Waiting *Waiting `json:"-"`
}

// Status returns the runner's state now. It does no I/O.
func (r *Runner) Status() Status {
	p := r.projector
	trusted, served := r.trusted(), r.generations.served.Load()
	s := Status{
		Projector: p.cfg.Name, View: r.generations.wanted.Load().View.Name(), Sink: p.cfg.Sink, Generation: int(p.status.live.Load()),
		Offset: trusted.Position.Offset, LSN: trusted.Position.LSN, Parked: p.letters.Count(p.cfg.Name), Build: r.generations.buildProgress(),
		Discarded: p.letters.Discarded(p.cfg.Name), Generations: r.generations.generationStatuses(),
	}
	s.Pending, s.Refused = r.generations.pending(), r.generations.refused.Load()
	s.Warnings, s.Vectors = served.warnings(), p.vectorStatus(served.View)
	if s.Vectors != nil && s.Vectors.Error != "" {
		s.Warnings = append(slices.Clip(s.Warnings), "vectors wait: "+s.Vectors.Error)
	}
	if w := r.generations.waiting.Load(); w != nil && w.Refusal != nil {
		s.Warnings = append(slices.Clip(s.Warnings), "the next generation cannot switch until its rows are corrected: "+w.Refusal.Error())
	}
	p.lag(&s)
	p.counters.fill(&s)
	state, err := p.status.get()
	s.State = state
	p.showWaits(&s, trusted, r.Stale())
	if since, reason := p.repetitions.state(); reason != nil && state != StateStopped {
		s.State, s.RetryingSince, err = StateRetrying, since, reason
	}
	if err != nil {
		s.Error, s.Hint = err.Error(), sink.Hint(err)
	}
	if s.Paused = trusted.Pauses; len(s.Paused) > 0 && s.State != StateStopped {
		s.Error, s.Hint = strings.Join(s.Paused, "; "), p.pauses.advice()
		if s.State == StateRunning || s.State == StateWaiting {
			s.State = StatePaused
		}
	}
	return s
}

// state has the parts of Status that are not counters.
type state struct {
	running  atomic.Bool
	live     atomic.Int64          // generation that readers see
	position atomic.Uint64         // of the live updater
	stall    atomic.Pointer[stall] // the last one; may be nil
	change   changeProgress        // of the change under way
	changed  func()                // Config.Changed

	mu      sync.Mutex
	current State
	cause   error // why the runner stopped
}

func (s *state) enter(state State) { s.set(state, nil) }

func (s *state) stop(cause error) { s.set(StateStopped, cause) }

func (s *state) set(state State, cause error) {
	s.mu.Lock()
	s.current, s.cause = state, cause
	s.mu.Unlock()
	if s.changed != nil {
		s.changed()
	}
}

func (s *state) get() (State, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == "" {
		return StateStarting, nil
	}
	return s.current, s.cause
}
