package sink

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/views/query"
)

// A sink may return to any earlier state at any time. All sinks notice that by one rule: each write leaves a mark beside
// its documents, and the sink must still have the term and the marks of every write that it has acknowledged. Writes,
// checkpoints and reads compare them. If one is missing, the session is lost, and the runner takes a new term. So marks
// that a still older state has from an earlier session never count for the present one.

// Session is the use of one generation under one term. W has the marks that the sink has acknowledged, in the sink's own
// form. It is safe for concurrent use.
type Session[W any] struct {
	Term   uint64
	Writes W

	identity string
	lost     atomic.Bool
	changed  atomic.Bool   // the generation was created or written
	highest  atomic.Uint64 // the highest offset that readers may have relied on
	reached  atomic.Uint64 // the offset of the last checkpoint that covers all documents
	awaited  atomic.Uint64 // reads wait until reached is at least this
}

// Lose ends the session because the sink lacks a mark. It returns ErrLost.
func (s *Session[W]) Lose() error {
	s.lost.Store(true)
	return ErrLost
}

// Err returns ErrLost if the session has ended.
func (s *Session[W]) Err() error {
	if s.lost.Load() {
		return ErrLost
	}
	return nil
}

// Sending records the offset of documents or of a checkpoint, before they are sent. A new generation begins with 0.
func (s *Session[W]) Sending(offset event.Offset) {
	s.changed.Store(true)
	broadcast.Raise(&s.highest, uint64(offset))
}

// Reach records a checkpoint that the sink has.
func (s *Session[W]) Reach(cp Checkpoint) {
	broadcast.Raise(&s.highest, uint64(cp.Offset))
	if !cp.Stale.Has("") {
		s.reached.Store(uint64(cp.Offset))
	}
}

// succeed refuses reads of s until its checkpoint reaches the highest offset of the session before it. It does nothing
// if s has been written already: such a generation has caught up, and its offsets may belong to another journal.
func (s *Session[W]) succeed(before *Session[W]) {
	if s != nil && before != nil && s != before && !s.changed.Load() {
		s.awaited.Store(max(before.highest.Load(), before.awaited.Load()))
	}
}

// Sessions has the sessions of one view in one process. It is safe for concurrent use; the zero value has none.
type Sessions[W any] struct {
	mu   sync.Mutex
	open map[int]*Session[W] // by generation
	live *Session[W]         // that the watermark belongs to; nil if this process does not write the view
	next *Session[W]         // of the last promotion that has not succeeded; may be nil
}

// Open returns the session of a generation, whose marks the caller has just read into writes. The last session continues
// if it has the same identity and term, and if intact reports that the sink still has its marks.
func (s *Sessions[W]) Open(info Info, identity string, term uint64, writes W, intact func(W) bool) *Session[W] {
	s.mu.Lock()
	defer s.mu.Unlock()
	session := s.open[info.Number]
	if session == nil || session.identity != identity || session.Term != term || session.lost.Load() || !intact(session.Writes) {
		if session != nil {
			session.lost.Store(true)
		} else if s.open == nil {
			s.open = map[int]*Session[W]{}
		}
		session = &Session[W]{Term: term, Writes: writes, identity: identity}
		s.open[info.Number] = session
	}
	if info.Live {
		session.succeed(s.live)
		s.live, s.next = session, nil
	}
	return session
}

// Promote calls promote, which makes a generation live in the sink. Reads accept the generation from then on.
func (s *Sessions[W]) Promote(number int, promote func() error) error {
	s.mu.Lock()
	next := s.open[number]
	next.succeed(s.live)
	s.next = next
	s.mu.Unlock()
	if err := promote(); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.live, s.next = next, nil
	return nil
}

// Leave implements Store.
func (s *Sessions[W]) Leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open, s.live, s.next = nil, nil, nil
}

// Of returns the session of a generation, or nil.
func (s *Sessions[W]) Of(number int, identity string) *Session[W] {
	session, _ := s.Reading(query.Leniently(context.Background()), number, identity)
	return session
}

// Reading is called before a read of the live generation. It returns the session whose marks the read must find, or nil.
// Unless the read is lenient, it also returns query.ErrUnavailable if the generation may lack what readers were promised.
// That error counts only if the generation is still live in the read.
func (s *Sessions[W]) Reading(ctx context.Context, number int, identity string) (*Session[W], error) {
	s.mu.Lock()
	session, live, next := s.open[number], s.live, s.next
	s.mu.Unlock()
	if session != nil && session.identity != identity {
		session = nil
	}
	switch {
	case live == nil || query.IsLenient(ctx):
	case session == nil || session != live && session != next:
		return session, fmt.Errorf("%w: generation %d is not the one that this process has made live", query.ErrUnavailable, number)
	case session.reached.Load() < session.awaited.Load():
		return session, fmt.Errorf("%w: lost documents are being written again", query.ErrUnavailable)
	}
	return session, nil
}
