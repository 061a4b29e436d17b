package consumers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// A Sender sends the rows that tables have now to a relay or a queue. It reads them from the mirror, and a
// stream.Projector hands them on between the changes of the journal.
//
// A Sender belongs to one consumer and has at most one run. It reads one chunk of one table from a snapshot, and closes
// the snapshot at once. When the chunk is delivered, it stores the chunk's last key. Each chunk has its own snapshot: a
// row that appears behind this key meanwhile has a change of its own in the journal.
//
// The history of the event store is sent in the same way, but before all events of the journal: see StartHistory.
//
// Invariants:
//   - A chunk is never older than an event that the consumer has handled, and comes only from a completely loaded table.
//   - The stored key never passes a row that is neither delivered nor a dead letter.
//   - A table that is loaded again is sent from its beginning, because no event describes what the load has changed.
//   - One chunk is in memory. No snapshot is open while the consumer works or waits.
//
// The control store has the latest run of each consumer under existing/PROJECTOR, as JSON with the number of its
// format.

var (
	// ErrRunning is returned by Start while the previous run has not ended.
	ErrRunning = errors.New("existing rows are being sent")
	// ErrNotRunning is returned by Cancel if there is nothing to cancel.
	ErrNotRunning = errors.New("no existing rows are being sent")
	// ErrSenderClosed is returned by Start and Cancel after Close.
	ErrSenderClosed = errors.New("the consumer was removed")
)

// SenderConfig configures a Sender. Fields without a default are required.
type SenderConfig struct {
	Consumer  string
	Projector string // of the consumer
	Selection Selection
	// ChunkRows is how many rows a chunk has at most. Default 1,000.
	ChunkRows int
	// ChunkBytes is the size of rows at which a chunk is full. Its last row may exceed it. Default 4 MiB.
	ChunkBytes int
}

// SenderParts are the components that a Sender uses.
type SenderParts struct {
	Mirror  *mirror.Mirror
	Journal *journal.Journal // reports erasures
	Control control.Store
	Tables  func() []Table // returns the captured tables without I/O
}

// Sender supplies the existing rows of one consumer. It implements stream.ExistingRows, and is safe for concurrent use.
type Sender struct {
	cfg   SenderConfig
	parts SenderParts
	log   *slog.Logger

	started chan struct{} // has a token after Start
	storing sync.Mutex    // held while run is stored and replaced; guards closed and the selection
	closed  bool
	run     atomic.Pointer[run]
	counts  sync.Map // by OID, how many rows a table had in the last snapshot that counted it
}

// OpenSender loads the consumer's latest run. If that has not ended, Next continues it.
func OpenSender(ctx context.Context, cfg SenderConfig, parts SenderParts, log *slog.Logger) (*Sender, error) {
	cfg.ChunkRows, cfg.ChunkBytes = cmp.Or(cfg.ChunkRows, 1000), cmp.Or(cfg.ChunkBytes, 4<<20)
	r, err := loadRun(ctx, parts.Control, cfg.Projector)
	if err != nil {
		return nil, fmt.Errorf("read the progress of existing rows: %w", err)
	}
	s := &Sender{cfg: cfg, parts: parts, log: log.With("projector", cfg.Projector), started: make(chan struct{}, 1)}
	s.run.Store(r)
	return s, nil
}

// Consumer returns the name of the consumer.
func (s *Sender) Consumer() string { return s.cfg.Consumer }

// Select replaces the selection for later runs.
func (s *Sender) Select(selection Selection) {
	s.storing.Lock()
	defer s.storing.Unlock()
	s.cfg.Selection = selection
}

// Close makes the sender refuse all changes, so that its stored run can be removed.
func (s *Sender) Close() {
	s.storing.Lock()
	defer s.storing.Unlock()
	s.closed = true
}

// Start begins a run with the named tables, or with all that the consumer reads. The run is durable when it returns.
func (s *Sender) Start(ctx context.Context, tables []string) error {
	s.storing.Lock()
	defer s.storing.Unlock()
	chosen, err := s.cfg.Selection.Choose(s.parts.Tables(), tables)
	if err != nil {
		return err
	}
	if s.run.Load().running() {
		return ErrRunning
	}
	return s.begin(ctx, chosen, "")
}

// Restart begins a run with all tables that the consumer reads, and ends the present one.
func (s *Sender) Restart(ctx context.Context) error {
	s.storing.Lock()
	defer s.storing.Unlock()
	chosen, err := s.cfg.Selection.Choose(s.parts.Tables(), nil)
	if err != nil {
		return err
	}
	return s.begin(ctx, chosen, "")
}

// Covers reports whether the latest run was for a table, and not for an earlier one of the same name.
func (s *Sender) Covers(table *row.Schema) bool {
	r := s.run.Load()
	return r != nil && slices.ContainsFunc(r.Tables, func(c cursor) bool {
		return c.Name == table.QualifiedName() && c.State != RunRemoved && (c.OID == table.OID || c.unfinished())
	})
}

// begin stores a new run, and sets its field Earlier to earlier. The caller must hold s.storing.
func (s *Sender) begin(ctx context.Context, chosen []*row.Schema, earlier string) error {
	last := s.run.Load()
	r := &run{Format: runFormat, State: RunRunning, Started: time.Now().UTC().Truncate(time.Microsecond), Filter: s.cfg.Selection.Filter, Earlier: earlier}
	if last != nil && !r.Started.After(last.Started) { // the clock was set back
		r.Started = last.Started.Add(time.Microsecond)
	}
	if last != nil {
		if r.Refiltered = last.Refiltered; last.leavesRemovals(r.Filter) {
			r.Refiltered = r.Started
		}
	}
	for _, t := range chosen {
		r.Tables = append(r.Tables, cursor{Name: t.QualifiedName(), OID: t.OID, State: RunPending})
	}
	s.counts.Clear()
	if err := s.publish(ctx, r); err != nil {
		return err
	}
	s.log.Info("existing rows requested", "tables", len(chosen))
	select {
	case s.started <- struct{}{}:
	default:
	}
	return nil
}

// Cancel ends the run. Rows of the chunk that is being delivered may still arrive.
func (s *Sender) Cancel(ctx context.Context) error {
	s.storing.Lock()
	defer s.storing.Unlock()
	r := s.run.Load()
	if !r.running() {
		return ErrNotRunning
	}
	canceled := *r
	canceled.State, canceled.Finished = RunCanceled, time.Now().UTC()
	if err := s.publish(ctx, &canceled); err != nil {
		return err
	}
	s.log.Info("existing rows canceled")
	return nil
}

// advance stores the cursor of table i, unless the run was canceled meanwhile.
func (s *Sender) advance(ctx context.Context, r *run, i int, c cursor) error {
	s.storing.Lock()
	defer s.storing.Unlock()
	if s.run.Load() != r {
		return nil
	}
	if err := s.publish(ctx, r.with(i, c)); err != nil {
		return err
	}
	switch c.State {
	case RunDone:
		s.log.Info("existing rows sent", "table", c.Name, "rows", c.Rows)
	case RunRemoved:
		s.log.Warn("existing rows not sent, because the table is no longer captured", "table", c.Name)
	}
	return nil
}

// storeTimeout bounds the write of a run.
const storeTimeout = time.Minute

// publish stores a run and makes it the present one. ctx does not end the write, whose result would then be unknown.
func (s *Sender) publish(ctx context.Context, r *run) error {
	if s.closed {
		return ErrSenderClosed
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTimeout)
	defer cancel()
	if err := r.save(ctx, s.parts.Control, s.cfg.Projector); err != nil {
		return fmt.Errorf("store the progress of existing rows: %w", err)
	}
	s.run.Store(r)
	return nil
}
