package processes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views/trust"
)

// redoer hands inputs to a process again if the source may have lost their decisions. A feed has one only if the
// daemon outlasts gaps. A repeated input has no second effect.
type redoer struct {
	feed    *processFeed
	losses  capture.Losses
	earlier earlierStarts

	mu        sync.Mutex // held while inputs are decided
	bookmarks bookmarkStore
	server    time.Time    // the start of the server that has the decisions up to handled; zero before the first check
	marked    event.Offset // of the bookmark
	handled   event.Offset
	unordered bool // an outbox has recovered a start since the bookmark; later inputs may have come before it
}

// newRedoer returns the redoer of a feed that has its position.
func newRedoer(ctx context.Context, f *processFeed) (*redoer, error) {
	h := f.host
	all, err := capture.ReadRecoveries(ctx, h.Control)
	if err != nil {
		return nil, err
	}
	checkpoint, _, err := stream.LoadCheckpoint(ctx, h.Control, f.name())
	return &redoer{
		feed: f, losses: all.Losses(h.Journal.Identity()), earlier: earlierStarts{feed: f}, bookmarks: bookmarkStore{feed: f}, handled: checkpoint.Offset,
	}, err
}

// Handle implements stream.Handler. It skips the events of lost commits.
func (r *redoer) Handle(ctx context.Context, events []event.Event) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.feed.handle(ctx, events, r.losses.Has, r.decideNew)
	if ignoreDeadLetters(err) == nil && !stream.Replaying(ctx) && slices.ContainsFunc(events, movesBookmark) {
		r.handled = max(r.handled, events[len(events)-1].Offset)
	}
	return err
}

// ignoreDeadLetters returns err, or nil if err only names events that become dead letters.
func ignoreDeadLetters(err error) error {
	if _, refused := errors.AsType[*stream.PartialError](err); refused {
		return nil
	}
	return err
}

// movesBookmark excludes the changes of bookmarks, which would cause one another if their table is captured.
func movesBookmark(ev event.Event) bool {
	return ev.Schema == nil || ev.Schema.Namespace != "lanternist" || ev.Schema.Name != "snapshots"
}

// decideNew decides about events after those whose decisions are lost. Without inputs, it needs no database.
func (r *redoer) decideNew(ctx context.Context, events []event.Envelope) ([]executor.Refusal, error) {
	if slices.ContainsFunc(events, func(e event.Envelope) bool { return r.feed.decider.Reads(e.Type, e.Subject) }) {
		if err := r.checkServer(ctx); err != nil {
			return nil, err
		}
	}
	return r.decide(ctx, events)
}

func (r *redoer) decide(ctx context.Context, events []event.Envelope) ([]executor.Refusal, error) {
	f := r.feed
	events, err := f.decider.Recheck(ctx, events, r.losses.Last(), f.record.Since)
	if err == nil {
		events, err = r.earlier.omit(ctx, events)
	}
	if err != nil {
		return nil, err
	}
	r.unordered = r.unordered || slices.ContainsFunc(events, func(e event.Envelope) bool {
		return e.Recovered && e.Type == f.process.Start && !executor.IsStored(&e)
	})
	return f.decide(ctx, events)
}

var errUnconfirmed = errors.New("the daemon does not read this server of the source yet; see: lanternist status")

// checkServer redoes the inputs after the bookmark if the server is another one, or was restarted. It fails while it is
// unknown which of the journal's transactions that server has. The caller holds mu.
func (r *redoer) checkServer(ctx context.Context) error {
	h := r.feed.host
	limited, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	var server time.Time
	var continues bool
	err := r.feed.pool.QueryRow(limited, `SELECT pg_postmaster_start_time(),
		left(pg_walfile_name(pg_current_wal_lsn()), 8) = $1 AND pg_current_wal_insert_lsn() >= $2::text::pg_lsn`,
		fmt.Sprintf("%08X", h.Guard.Timeline()), h.Journal.Head().CommitLSN.String()).Scan(&server, &continues)
	switch {
	case err != nil || server.Equal(r.server):
		return err
	case !continues || h.Guard.IsAway():
		return errUnconfirmed
	}
	marked, found, err := r.bookmarks.read(ctx)
	if err != nil {
		return err
	}
	if r.marked = marked; found && marked <= h.Journal.Head().Offset {
		err = r.redo(ctx)
	} else {
		err = r.mark(ctx)
	}
	if err == nil {
		r.server = server
	}
	return err
}

// redo handles the events since the bookmark again, as far as the source certainly has their transactions.
func (r *redoer) redo(ctx context.Context) error {
	j, span := r.feed.host.Journal, stream.Span{After: r.marked, Last: r.handled}
	if span.After < span.Last && errors.Is(j.Retains(span.After+1), journal.ErrTrimmed) {
		stored, err := stream.Resolve(ctx, j, stream.Range{From: stream.Beginning(), To: stream.End()})
		if err != nil {
			return err
		}
		span.After = stored.After
	}
	skips := func(ev *event.Event) bool { return ev.Op == event.Gap || r.losses.MayHave(ev) }
	decide := func(ctx context.Context, events []event.Envelope) ([]executor.Refusal, error) {
		return r.decide(ctx, r.feed.withoutEarlierStarts(events))
	}
	for reader := stream.NewReader(j, span, stream.Filter{}); ; {
		events, err := reader.Read(ctx, stream.Bounds{Events: batchEvents, Bytes: 8 << 20})
		if errors.Is(err, io.EOF) {
			return nil
		} else if err == nil {
			err = ignoreDeadLetters(r.feed.handle(ctx, events, skips, decide)) // they were refused the first time, too
		}
		if err != nil {
			return fmt.Errorf("handle the inputs after %s again: %w", span.After, err)
		}
	}
}

// advance checks the server, and moves the bookmark. While missed inputs are being recovered, the bookmark waits.
func (r *redoer) advance(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.checkServer(ctx); err != nil || r.marked >= r.handled || r.awaitsInputs() {
		return err
	}
	if r.unordered {
		if err := r.redo(ctx); err != nil {
			return err
		}
		r.unordered = false
	}
	return r.mark(ctx)
}

func (r *redoer) mark(ctx context.Context) error {
	r.marked = r.handled
	return r.bookmarks.write(ctx, r.handled)
}

// awaitsInputs reports whether recovered rows of an outbox may still follow.
func (r *redoer) awaitsInputs() bool {
	h, at := r.feed.host, r.feed.projector.Status().Offset
	return slices.ContainsFunc(outboxesOf(h), func(o outbox) bool { return trust.OfTable(h.Mirror, o.table.OID).Misses(at) })
}
