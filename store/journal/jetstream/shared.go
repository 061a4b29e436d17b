package jetstream

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/store/journal"
)

// Shared is the log of a cluster, which has one writer in each term. It implements journal.Log.
//
// A new writer first stores a fence in the stream. Each append names the message that it follows, so the server refuses
// all later appends of the former writer. A fence takes a sequence of the stream but none of the journal, so each entry
// states its own. This is format 2:
//
//	stream metadata   lanternist_format: 2
//	STREAM.terms      a fence; header Lanternist-Term
//	STREAM.batches    an entry; headers Lanternist-Term and Lanternist-Entry, its sequence in the journal
//
// Entries of format 1 have neither header and stay as they are. The pieces of a large entry are named by its sequence in
// the stream. The first fence converts a stream, and Open then refuses it.
type Shared struct {
	raw *Log // numbers the messages as the stream does

	writing sync.Mutex // held by Fence and Append
	term    uint64     // of the last Fence; 0 before it
	last    uint64     // the last entry; 0 if the log is empty

	mu    sync.Mutex
	known []place // the lowest entry that was read with each distance to its message, in order
}

const (
	headerTerm  = "Lanternist-Term"
	headerEntry = "Lanternist-Entry"
	// knownMax limits the places that a log remembers. It needs one for each fence that is not trimmed.
	knownMax = 1024
)

// place is where an entry is in the stream.
type place struct{ entry, message uint64 }

// OpenShared opens a stream on a connection of the caller, and creates it if it does not exist. Requests have the
// default timeout of js. Only Append repeats a request.
func OpenShared(ctx context.Context, js jetstream.JetStream, cfg Config, log *slog.Logger) (*Shared, error) {
	l := newLog(js, cfg, js.Options().DefaultTimeout, log)
	l.shared = true
	if err := l.bind(ctx, cfg); err != nil {
		return nil, fmt.Errorf("open journal stream %s: %w", cfg.Stream, err)
	}
	return &Shared{raw: l}, nil
}

// Append implements journal.Log. It needs a successful Fence.
func (s *Shared) Append(ctx context.Context, sequence uint64, entry []byte) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	switch {
	case s.term == 0:
		return fmt.Errorf("%w: this process has set no fence", journal.ErrFenced)
	case sequence == 0 || s.last != 0 && sequence != s.last+1:
		return fmt.Errorf("%w: the last entry is %d, cannot append %d", journal.ErrFenced, s.last, sequence)
	}
	header := nats.Header{headerTerm: {strconv.FormatUint(s.term, 10)}, headerEntry: {strconv.FormatUint(sequence, 10)}}
	if err := s.raw.append(ctx, s.raw.last+1, entry, header); err != nil {
		return err
	}
	s.last = sequence
	s.remember(place{entry: sequence, message: s.raw.last})
	return nil
}

// Read implements journal.Log.
func (s *Shared) Read(ctx context.Context, sequence uint64) ([]byte, error) {
	msg, at, err := s.find(ctx, sequence)
	if err != nil {
		return nil, err
	}
	if at.entry != sequence {
		return nil, journal.ErrNotFound
	}
	return s.raw.entryOf(ctx, msg)
}

// find returns the first entry at or after a sequence. Each attempt assumes that no fence lies between a known entry and
// the wanted one, so it never goes too far.
func (s *Shared) find(ctx context.Context, sequence uint64) (*jetstream.RawStreamMsg, place, error) {
	for from := s.lowerBound(sequence); ; {
		msg, err := s.raw.stream.GetMsg(ctx, from, jetstream.WithGetMsgSubject(s.raw.subject))
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			return nil, place{}, journal.ErrNotFound
		}
		if err != nil {
			return nil, place{}, translate(err)
		}
		at, err := placeOf(msg)
		if err != nil {
			return nil, place{}, err
		}
		s.remember(at)
		if at.entry >= sequence {
			return msg, at, nil
		}
		from = at.message + (sequence - at.entry)
	}
}

func placeOf(msg *jetstream.RawStreamMsg) (place, error) {
	entry, err := number(msg, headerEntry, msg.Sequence)
	return place{entry: entry, message: msg.Sequence}, err
}

// number returns the value of a header, or a default if the message lacks it.
func number(msg *jetstream.RawStreamMsg, header string, absent uint64) (uint64, error) {
	text := msg.Header.Get(header)
	if text == "" {
		return absent, nil
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%w: message %d has %s: %q", journal.ErrCorrupt, msg.Sequence, header, text)
	}
	return n, nil
}

// lowerBound returns the first sequence of the stream at which an entry can be.
func (s *Shared) lowerBound(sequence uint64) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range slices.Backward(s.known) {
		if p.entry <= sequence {
			return p.message + (sequence - p.entry)
		}
	}
	return 1
}

func (s *Shared) remember(at place) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := len(s.known)
	for i > 0 && s.known[i-1].entry > at.entry {
		i--
	}
	sameDistance := func(p place) bool { return p.message-p.entry == at.message-at.entry }
	switch {
	case i > 0 && sameDistance(s.known[i-1]):
	case i < len(s.known) && sameDistance(s.known[i]):
		s.known[i] = at
	default:
		s.known = slices.Insert(s.known, i, at)
		s.known = s.known[max(0, len(s.known)-knownMax):]
	}
}

// Bounds implements journal.Log.
func (s *Shared) Bounds(ctx context.Context) (first, last uint64, err error) {
	_, begin, err := s.find(ctx, 0)
	if errors.Is(err, journal.ErrNotFound) {
		return 0, 0, nil
	}
	if err != nil {
		return 0, 0, err
	}
	end, _, err := s.lastOn(ctx, s.raw.subject)
	if err != nil || end.message == 0 {
		return 0, 0, err
	}
	return begin.entry, end.entry, nil
}

// lastOn returns the last message of a subject and its term. Both are zero if the subject has no message.
func (s *Shared) lastOn(ctx context.Context, subject string) (at place, term uint64, err error) {
	msg, err := s.raw.stream.GetLastMsgForSubject(ctx, subject)
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return place{}, 0, nil
	}
	if err != nil {
		return place{}, 0, translate(err)
	}
	if at, err = placeOf(msg); err == nil {
		term, err = number(msg, headerTerm, 0)
	}
	return at, term, err
}

// Trim implements journal.Log. It also removes the fences before the first entry. The server checks no term for it.
func (s *Shared) Trim(ctx context.Context, before uint64) error {
	_, first, err := s.find(ctx, before)
	if errors.Is(err, journal.ErrNotFound) {
		first, _, err = s.lastOn(ctx, s.raw.subject)
	}
	if err != nil {
		return err
	}
	return s.raw.Trim(ctx, first.message)
}

// Size implements journal.Log.
func (s *Shared) Size(ctx context.Context) (int64, error) { return s.raw.Size(ctx) }

// MaxEntry implements journal.Log.
func (s *Shared) MaxEntry() int { return s.raw.MaxEntry() }

// MaxInline implements journal.Log.
func (s *Shared) MaxInline() int { return s.raw.MaxInline() }

// Close implements journal.Log. It ends appends only, and leaves the connection open.
func (s *Shared) Close() error { return s.raw.Close() }
