package jetstream

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/store/journal"
)

const (
	metadataFormat = "lanternist_format"
	formatShared   = 2
)

func (l *Log) termSubject() string { return l.name + ".terms" }

func (l *Log) sharedSubjects() []string { return []string{l.subject, l.termSubject()} }

// checkFormat reports whether a stream has the format of Shared. It returns an error if this log cannot read it.
func (l *Log) checkFormat(c *jetstream.StreamConfig) (converted bool, err error) {
	text, found := c.Metadata[metadataFormat]
	switch {
	case !found:
		return false, nil
	case text != strconv.Itoa(formatShared):
		return false, fmt.Errorf("%w: the stream has format %s, this program reads up to format %d", journal.ErrNewer, text, formatShared)
	case !l.shared:
		return false, errors.New("the stream belongs to a cluster: add a cluster section to the configuration, also for a single daemon")
	}
	return true, nil
}

// convert gives the stream the format of Shared.
func (l *Log) convert(ctx context.Context) error {
	info, err := l.stream.Info(ctx)
	if err != nil {
		return err
	}
	cfg := info.Config
	if converted, err := l.checkFormat(&cfg); converted || err != nil {
		return err
	}
	cfg.Subjects, cfg.Metadata = l.sharedSubjects(), map[string]string{metadataFormat: strconv.Itoa(formatShared)}
	maps.Copy(cfg.Metadata, info.Config.Metadata)
	_, err = l.js.UpdateStream(ctx, cfg)
	return err
}

// Fence makes this log the writer of a term. After it returns nil, the server refuses the appends of all other terms.
// Fence stores nothing if the stream is in this term already.
//
// current returns an error unless the term is the newest. Fence calls it after each reading of the stream's end, and
// stores a fence only if no other one was stored since then. So an outdated writer cannot fence its successor.
func (s *Shared) Fence(ctx context.Context, term uint64, current func(context.Context) error) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	retry := backoff.New(backoff.Config{Min: retryDelayMin, Max: retryDelayMax})
	for {
		fence, fenceTerm, err := s.lastOn(ctx, s.raw.termSubject())
		if err != nil {
			return err
		}
		entry, endTerm, err := s.lastOn(ctx, s.raw.subject)
		if err != nil {
			return err
		}
		if err := current(ctx); err != nil {
			return err
		}
		if fence.message > entry.message {
			endTerm = fenceTerm
		}
		if endTerm == term {
			s.term, s.last = term, entry.entry
			s.raw.last, s.raw.empty = max(fence.message, entry.message), false
			return nil
		}
		if err = s.storeFence(ctx, term, fence.message); natsconn.Conflicts(err) {
			err = retry.Wait(ctx)
		}
		if err != nil {
			return fmt.Errorf("store the fence of term %d: %w", term, translate(err))
		}
	}
}

// storeFence has no condition on the entries, so a busy writer cannot delay it.
func (s *Shared) storeFence(ctx context.Context, term, previous uint64) error {
	if previous == 0 {
		if err := s.raw.convert(ctx); err != nil {
			return err
		}
	}
	msg := nats.NewMsg(s.raw.termSubject())
	msg.Header.Set(headerTerm, strconv.FormatUint(term, 10))
	_, err := s.raw.js.PublishMsg(ctx, msg, jetstream.WithExpectStream(s.raw.name), jetstream.WithExpectLastSequencePerSubject(previous))
	return natsconn.ExplainSize(err)
}
