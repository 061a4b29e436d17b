package capture

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/journal"
)

const (
	// trackEvery is how often a running recovery is updated.
	trackEvery = 500 * time.Millisecond
	// claimant is the tracker's name among the journal's readers.
	claimant = "recovery"
)

// RecoveryTracker follows the last recovery until it has ended. A gap opens the deployment again, so no other one begins
// meanwhile.
type RecoveryTracker struct {
	host *kind.Host
	list atomic.Pointer[Recoveries] // immutable
}

// OpenRecoveryTracker returns the service that tracks recoveries, and adds them to status and metrics.
func OpenRecoveryTracker(ctx context.Context, h *kind.Host) (kind.Service, error) {
	l, err := ReadRecoveries(ctx, h.Control)
	if err != nil {
		return kind.Service{}, err
	}
	t := &RecoveryTracker{host: h}
	t.list.Store(&l)
	return kind.Service{Tasks: []func(context.Context){t.run}, Expose: func(parts *httpapi.Parts) error {
		parts.Recoveries = t.recoveries
		return t.register(parts.Metrics)
	}}, nil
}

// recoveries returns the list for the status, the newest first.
func (t *RecoveryTracker) recoveries() (all []wire.Recovery) {
	for _, e := range slices.Backward(*t.list.Load()) {
		all = append(all, e.Recovery)
	}
	return all
}

// last returns the newest entry, or the zero value.
func (t *RecoveryTracker) last() StoredRecovery {
	if l := *t.list.Load(); len(l) > 0 {
		return l[len(l)-1]
	}
	return StoredRecovery{}
}

func (t *RecoveryTracker) run(ctx context.Context) {
	for failing := false; t.last().State == wire.RecoveryRunning; {
		err := t.update(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			t.host.Logger.Warn("progress of the recovery not updated", "error", err)
		}
		if failing = err != nil; failing || t.last().State != wire.RecoveryRunning {
			t.host.Journal.Release(claimant) // figures must not fill the journal
		} else {
			t.host.Journal.Retain(claimant, t.last().Counted)
		}
		if backoff.Sleep(ctx, trackEvery) != nil {
			break
		}
	}
	<-ctx.Done()
}

// update stores and publishes the progress of the last recovery. Tables are counted first, so the journal has all
// differences of those that are done.
func (t *RecoveryTracker) update(ctx context.Context) error {
	l := slices.Clone(*t.list.Load())
	e := &l[len(l)-1]
	e.Tables = slices.Clone(e.Tables)
	if err := errors.Join(t.countTables(ctx, e), t.countDifferences(ctx, e)); err != nil {
		return err
	}
	done := e.TablesDone == e.TablesTotal
	if done {
		e.State, e.Ended = wire.RecoveryDone, time.Now().UTC()
	}
	if done || e.Counted != t.last().Counted {
		if err := l.write(ctx, t.host.Control); err != nil {
			return err
		}
	}
	if t.list.Store(&l); done {
		t.host.Logger.Info("recovery ended", "reasons", e.Reasons, "differences", e.Differences, "repeated", e.Repeated)
	}
	return nil
}

func (t *RecoveryTracker) countTables(ctx context.Context, e *StoredRecovery) error {
	unfinished, err := ingest.Recovering(ctx, t.host.Control)
	tables := t.host.State().CapturedTables()
	e.TablesDone, e.TablesTotal = 0, len(tables)
	for _, table := range tables {
		if _, found := slices.BinarySearch(unfinished, table.OID); !found && t.host.Mirror.Loaded(table.OID) {
			e.TablesDone++
		}
	}
	return err
}

func (t *RecoveryTracker) countDifferences(ctx context.Context, e *StoredRecovery) error {
	j := t.host.Journal
	if errors.Is(j.Retains(e.Counted+1), journal.ErrTrimmed) {
		e.Counted = event.NewOffset(j.First(), 0) - 1
	}
	reader := stream.NewReader(j, stream.Span{After: e.Counted, Last: j.Head().Offset}, stream.Filter{})
	for {
		events, err := reader.Read(ctx, stream.Bounds{Batches: 1})
		for n := range events {
			e.count(&events[n])
		}
		if e.Counted = reader.At(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}
