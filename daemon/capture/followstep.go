package capture

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

const (
	// pollEvery is how often a follower reads the leader's position from the shared state while it has no feed.
	pollEvery = 100 * time.Millisecond
	// checkEvery is how often it reads that position with a feed, and how often it reads tables and definitions.
	checkEvery = time.Second
)

// position is how far the leader is known to be. Everything that committed before lsn is in the batches up to sequence.
type position struct {
	sequence uint64
	lsn      pglogrepl.LSN
}

// mirrorError is an error of the mirror. Other errors are those of the shared state, and may be temporary.
type mirrorError struct{ error }

func (e mirrorError) Unwrap() error { return e.error }

// follow runs a step whenever the leader's position may have changed.
func (f *Follower) follow(ctx context.Context) error {
	defer f.copier.stop()
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	waits := backoff.New(backoff.Config{Min: pollEvery, Max: 2 * time.Second})
	for {
		switch err := f.step(ctx); {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case isAny(err, journal.ErrTrimmed, journal.ErrReplaced, journal.ErrBehind):
			return fmt.Errorf("%w: %w", ErrReopen, err)
		case errors.As(err, new(mirrorError)),
			isAny(err, ErrReopen, cluster.ErrUnreadableLoads, journal.ErrNewer, journal.ErrSealed, journal.ErrMalformed, journal.ErrClosed):
			return err
		case err != nil:
			f.log.Warn("journal not followed, trying again", "error", err)
			f.checked = time.Time{}
			if err := waits.Wait(ctx); err != nil {
				return err
			}
			continue
		}
		waits.Reset()
		select {
		case <-f.feed.Changed():
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}

// step moves the mirror to the leader's position. The order matters: see cluster.LoadKeeper.
func (f *Follower) step(ctx context.Context) error {
	var to position
	p, _, live := f.feed.Last()
	if live = live && p.Journal == f.identity.Journal.ID && p.Epoch == f.identity.Source.Epoch(); live {
		to = position{p.Sequence, p.LSN}
	}
	due := time.Since(f.checked) >= checkEvery
	if !live || due {
		stored, err := f.storedPosition(ctx)
		if err != nil {
			return err
		}
		to = position{max(to.sequence, stored.sequence), max(to.lsn, stored.lsn)}
	}
	if !live || due || p.Loads > f.leader.Load().loads.Revision {
		if err := f.readLeader(ctx, due); err != nil {
			return err
		}
	}
	if due {
		f.checked = time.Now()
	}
	if err := f.dropOutdated(); err != nil {
		return mirrorError{err}
	}
	if err := f.apply(ctx, to); err != nil {
		return err
	}
	if err := f.settle(ctx, due); err != nil {
		return mirrorError{err}
	}
	f.behind.Store(nil)
	return nil
}

// storedPosition reads the leader's position from the shared state. Its LSN may be some seconds old.
func (f *Follower) storedPosition(ctx context.Context) (p position, err error) {
	if p.lsn, err = ingest.Acknowledged(ctx, f.stores.Control); err != nil {
		return p, err
	}
	p.sequence, err = f.stores.Journal.Look(ctx)
	return p, err
}

// apply applies the batches up to a position.
func (f *Follower) apply(ctx context.Context, to position) error {
	m := f.stores.Mirror
	next := m.Position().Sequence() + 1
	if next <= to.sequence {
		f.behind.CompareAndSwap(nil, new(time.Now()))
	}
	for ; next <= to.sequence; next++ {
		b, err := f.read(ctx, next)
		if err != nil {
			return err
		}
		if ingest.HasGap(b) {
			if next > f.opened {
				return fmt.Errorf("%w: batch %d has a gap", ErrReopen, next)
			}
			f.copier.stop()
		}
		if err := f.restartLoads(ctx, b); err != nil {
			return err
		}
		if err := ingest.Apply(m, b); err != nil {
			return mirrorError{fmt.Errorf("apply batch %d to the mirror: %w", next, err)}
		}
	}
	m.Advance(to.lsn)
	return nil
}

// restartLoads drops the unfinished load of a table if a batch begins to add a column that was unused. The load would
// replace those rows by newer ones without the column.
func (f *Follower) restartLoads(ctx context.Context, b *journal.Batch) error {
	if len(b.Parts) == 0 {
		return nil
	}
	note, err := mirror.DoubtNoteOf(&b.Parts[0].Transaction)
	if err != nil || !slices.Contains(slices.Collect(maps.Values(note.Moved)), 0) {
		return err
	}
	f.checked = time.Time{}
	if _, err := f.stores.Registry.Follow(ctx); err != nil || f.stores.Mirror.Loaded(note.Tables[0]) {
		return err
	}
	f.copier.stop()
	f.unsettled = true
	return f.stores.Mirror.DropTable(note.Tables[0])
}

// read returns a batch. It first reads the definitions that the batch needs.
func (f *Follower) read(ctx context.Context, sequence uint64) (*journal.Batch, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	b, err := f.stores.Journal.Follow(ctx, sequence)
	if !errors.Is(err, journal.ErrUnknownSchema) {
		return b, err
	}
	if _, err := f.stores.Registry.Follow(ctx); err != nil {
		return nil, err
	}
	f.checked = time.Time{} // so that the next step reports the tables
	return f.stores.Journal.Follow(ctx, sequence)
}

// dropOutdated drops the tables that the leader has dropped since the accepted load number.
func (f *Follower) dropOutdated() error {
	l := f.leader.Load()
	if !l.numbered || l.loads.Number == f.accepted.Load() {
		return nil
	}
	f.copier.stop()
	return dropOutdated(l.loads, f.stores.Mirror)
}

func dropOutdated(r *cluster.Loads, m *mirror.Mirror) error {
	oids, err := r.Outdated(m)
	for _, oid := range oids {
		if err := m.DropTable(oid); err != nil {
			return err
		}
	}
	return err
}

// settle accepts the leader's load number and starts the loads that are due, as soon as the mirror has reached the
// leader's position of that time. With all, it also drops the tables that only this mirror has stopped following.
func (f *Follower) settle(ctx context.Context, all bool) error {
	l, m := f.leader.Load(), f.stores.Mirror
	if !l.numbered {
		f.copier.stop()
		return nil
	}
	if !f.unsettled || m.Position() < l.loads.Offset {
		return nil
	}
	if l.loads.Number != f.accepted.Load() {
		if err := f.dropOutdated(); err != nil { // again, for the rows that events have brought since
			return err
		}
		if err := m.SetLoadNumber(l.loads.Number); err != nil {
			return err
		}
		f.accepted.Store(l.loads.Number)
	}
	if all {
		if err := f.dropFailed(l); err != nil {
			return err
		}
	}
	f.unsettled = false
	f.copier.start(ctx, l.complete())
	return nil
}

// dropFailed drops the tables that the mirror has stopped following, if they can be loaded again or have loaded rows.
func (f *Follower) dropFailed(l *leaderState) error {
	m := f.stores.Mirror
	oids := slices.Collect(maps.Keys(m.Forsaken()))
	for oid := range l.complete() { // a load that began just before a change of the key can never end
		if s, ok := f.stores.Registry.Latest(oid); ok && !m.Loaded(oid) && m.HasOtherKey(s) {
			oids = append(oids, oid)
		}
	}
	for _, oid := range oids {
		_, begun, err := m.LoadState(oid)
		if err != nil {
			return err
		}
		if begun || l.loads.Tables[oid].Complete() {
			f.copier.stop()
			if err := m.DropTable(oid); err != nil {
				return err
			}
		}
	}
	return nil
}
