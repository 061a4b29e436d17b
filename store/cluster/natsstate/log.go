package natsstate

import (
	"context"
	"errors"
	"sync"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/jetstream"
)

// journalLog implements journal.Log. It adds the duty and the waiting to a jetstream.Shared.
type journalLog struct {
	store
	entries *jetstream.Shared

	appending sync.Mutex
	term      uint64 // whose fence is set
}

// Log implements cluster.Backend. If the fence returns Source, no append of an older term is stored after Log returns.
func (s *State) Log(ctx context.Context, fence cluster.Fence) (journal.Log, error) {
	l := &journalLog{store: s.newStore(fence)}
	err := l.repeat(ctx, func(ctx context.Context) (err error) {
		l.entries, err = s.openShared(ctx)
		return err
	})
	if d := fence(); err == nil && d.Name == cluster.Source {
		err = l.enter(ctx, d)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

func (s *State) openShared(ctx context.Context) (*jetstream.Shared, error) {
	cfg := jetstream.Config{Stream: s.cfg.Stream, Replicas: s.cfg.Replicas, MaxBytes: s.cfg.MaxBytes}
	return jetstream.OpenShared(ctx, s.js, cfg, s.log)
}

// enter sets the fence of a term, unless this log has done that.
func (l *journalLog) enter(ctx context.Context, d cluster.Duty) error {
	if l.term == d.Term {
		return nil
	}
	err := l.repeat(ctx, func(ctx context.Context) error { return l.entries.Fence(ctx, d.Term, l.state.current(d)) })
	if err == nil {
		l.term = d.Term
	}
	return err
}

// Append implements journal.Log.
func (l *journalLog) Append(ctx context.Context, sequence uint64, entry []byte) error {
	l.appending.Lock()
	defer l.appending.Unlock()
	d, err := l.JournalWriter()
	if err != nil {
		return err
	}
	if err := l.enter(ctx, d); err != nil {
		return err
	}
	return l.state.attempt(ctx, l.Life, func(ctx context.Context) error { return l.entries.Append(ctx, sequence, entry) })
}

// Read implements journal.Log.
func (l *journalLog) Read(ctx context.Context, sequence uint64) (entry []byte, err error) {
	err = l.repeat(ctx, func(ctx context.Context) (err error) {
		entry, err = l.entries.Read(ctx, sequence)
		return err
	})
	return entry, err
}

// Bounds implements journal.Log.
func (l *journalLog) Bounds(ctx context.Context) (first, last uint64, err error) {
	err = l.repeat(ctx, func(ctx context.Context) (err error) {
		first, last, err = l.entries.Bounds(ctx)
		return err
	})
	return first, last, err
}

// Trim implements journal.Log. A purge takes no condition, so the term is checked just before it.
func (l *journalLog) Trim(ctx context.Context, before uint64) error {
	d, err := l.JournalWriter()
	if err != nil {
		return err
	}
	return l.repeat(ctx, func(ctx context.Context) error {
		if err := l.state.current(d)(ctx); err != nil {
			return err
		}
		return l.entries.Trim(ctx, before)
	})
}

// Size implements journal.Log. It does not wait for unreachable servers, because status and metrics call it.
func (l *journalLog) Size(ctx context.Context) (size int64, err error) {
	err = l.state.attempt(ctx, l.Life, func(ctx context.Context) (err error) {
		size, err = l.entries.Size(ctx)
		return err
	})
	return size, err
}

// MaxEntry implements journal.Log.
func (l *journalLog) MaxEntry() int { return l.entries.MaxEntry() }

// MaxInline implements journal.Log.
func (l *journalLog) MaxInline() int { return l.entries.MaxInline() }
