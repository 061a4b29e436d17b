package projectors

import (
	"context"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors/sink"
)

// saver saves a generation's checkpoints in a goroutine of its own, so that neither the watermark nor the next round
// waits for them. It saves only the newest one. It saves at most once in Config.CheckpointInterval while documents are
// written, and once in Config.CheckpointIdle while none are. After Config.CheckpointEvents events, or when a full
// journal waits for the generation, it saves at once.
type saver struct {
	projector  *projector
	generation sink.Generation
	saved      func(sink.Checkpoint) // called after each save
	wake       chan struct{}
	saving     sync.Mutex // held during a call of the sink

	mu       sync.Mutex
	kept     event.Offset // of the checkpoint that the sink has, as far as is known
	wanted   sink.Checkpoint
	events   uint64    // the updater's count of events when wanted was offered
	unsaved  bool      // wanted is not saved
	moved    bool      // the LSN of wanted is not saved
	wrote    bool      // documents were written since the last save
	at       time.Time // of the last save, by the monotonic clock
	atEvents uint64    // the updater's count of events at the last save
}

// newSaver begins with the checkpoint that the sink has.
func newSaver(p *projector, g sink.Generation, cp sink.Checkpoint, saved func(sink.Checkpoint)) *saver {
	return &saver{projector: p, generation: g, saved: saved, wake: make(chan struct{}, 1), wanted: cp, kept: cp.Offset}
}

// held returns the offset of the checkpoint that the sink has.
func (s *saver) held() event.Offset {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.kept
}

// offer sets the checkpoint to save next. events counts all events that the updater has read; wrote reports whether
// documents were written for the checkpoint.
func (s *saver) offer(cp sink.Checkpoint, events uint64, wrote bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sooner := !s.unsaved || wrote && !s.wrote || events-s.atEvents >= uint64(s.projector.cfg.CheckpointEvents)
	s.wanted, s.events, s.unsaved, s.wrote = cp, events, true, s.wrote || wrote
	if !sooner { // run already waits for the right time
		return
	}
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// follow sets a checkpoint that differs from the previous one only in its LSN. It does not schedule a save, but last
// saves it.
func (s *saver) follow(cp sink.Checkpoint) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wanted, s.moved = cp, true
}

// run saves until the context is done or an error is not transient. reader is the generation's name in the journal.
func (s *saver) run(ctx context.Context, reader string) error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		var due <-chan time.Time
		var pressed <-chan struct{}
		if wait, ok := s.due(); ok {
			timer.Reset(wait)
			due, pressed = timer.C, s.projector.journal.Pressed(reader)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-s.wake:
			continue
		case <-due:
		case <-pressed:
		}
		if err := s.save(ctx); err != nil {
			if ctx.Err() != nil {
				return nil
			}
			return err
		}
	}
}

// due returns the time until the next save, or false if there is nothing to save.
func (s *saver) due() (time.Duration, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	cfg := &s.projector.cfg
	switch {
	case !s.unsaved:
		return 0, false
	case s.events-s.atEvents >= uint64(cfg.CheckpointEvents):
		return 0, true
	case s.wrote:
		return max(0, time.Until(s.at.Add(cfg.CheckpointInterval))), true
	default:
		return max(0, time.Until(s.at.Add(cfg.CheckpointIdle))), true
	}
}

// save saves what was offered last.
func (s *saver) save(ctx context.Context) error {
	return s.projector.ask(ctx, "save checkpoint", func() error {
		s.saving.Lock()
		defer s.saving.Unlock()
		s.mu.Lock()
		cp, events := s.wanted, s.events
		wrote := s.wrote
		s.wrote = false
		s.mu.Unlock()
		now := time.Now()
		cp.Time = now.UTC() // now itself keeps the monotonic clock, so that setting the wall clock back delays no save
		faultpoint.Hit(s.projector.cfg.Name, "checkpoint", "saving")
		s.projector.offers.begin()
		err := s.generation.SaveCheckpoint(ctx, cp)
		s.projector.offers.end(err)
		faultpoint.Hit(s.projector.cfg.Name, "checkpoint", "saved")
		s.mu.Lock()
		defer s.mu.Unlock()
		if err != nil {
			s.wrote = s.wrote || wrote
			return err
		}
		s.projector.counters.saves.observe(time.Since(now))
		s.at, s.atEvents, s.kept = now, events, cp.Offset
		s.unsaved = s.wanted.Offset != cp.Offset || s.wanted.Round != cp.Round || s.wanted.Served != cp.Served || s.wanted.Stale != cp.Stale
		s.moved = s.wanted.LSN != cp.LSN
		s.saved(cp)
		return nil
	})
}

// last saves the newest checkpoint if it differs from the saved one, even if only in its LSN.
func (s *saver) last(ctx context.Context) error {
	s.mu.Lock()
	same := !s.unsaved && !s.moved
	s.mu.Unlock()
	if same {
		return nil
	}
	return s.save(ctx)
}
