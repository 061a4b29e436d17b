package projectors

import (
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// projector has what all parts of a Runner share: its configuration, what it reads, and what Status shows.
type projector struct {
	cfg       Config
	mirror    *mirror.Mirror
	journal   *journal.Journal
	journalID string
	letters   *deadletter.Store
	log       *slog.Logger

	mailbox     *mailbox
	claims      claims
	offers      offers
	pauses      pauses
	repetitions repetitions
	status      state
	watermark   Watermark
	stale       atomic.Pointer[sink.Stale] // of the live generation; may be nil
	vectors     vectorState
	observers   observers
	counters    counters
	delays      delays
	oldest      atomic.Int64 // append time of the batch being processed, in microseconds since 1970; 0 when nothing is behind

	documentSizes, batchSizes sizes // of documents, and of batches read from disk
	batchEvents               sizes // events per batch that the live updater reads, times batchPart
}

// newProjector returns a projector that does nothing yet. The configuration is valid. m may be nil for Fill.
func newProjector(cfg Config, m *mirror.Mirror, j *journal.Journal, letters *deadletter.Store, log *slog.Logger) *projector {
	log = log.With("projector", cfg.Name)
	return &projector{
		cfg: cfg.withDefaults(), mirror: m, journal: j, journalID: j.Identity(), letters: letters, log: log, mailbox: newMailbox(),
		claims:      claims{journal: j, byName: map[string]event.Offset{}},
		vectors:     vectorState{marked: make(chan struct{}, 1), failures: map[*vectorPass]error{}},
		repetitions: repetitions{log: log}, status: state{changed: cfg.Changed, change: changeProgress{projector: cfg.Name}},
	}
}

// generationName returns the name of a generation for the journal and for dead letters: "order_summary.search-g7".
func (p *projector) generationName(number int) string {
	return fmt.Sprintf("%s-g%d", p.cfg.Name, number)
}

// closeSnapshot closes a snapshot of the mirror, and logs a failure.
func (p *projector) closeSnapshot(s *mirror.Snapshot) {
	if err := s.Close(); err != nil {
		p.log.Error("snapshot not closed", "error", err)
	}
}
