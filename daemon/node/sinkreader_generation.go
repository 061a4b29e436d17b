package node

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/query"
)

// generation is a live generation as a reader sees it. It implements reads.Checkpointed and sinks.Projector.
type generation struct {
	projectors.Definition
	placement  *placement
	info       sink.Info
	checkpoint atomic.Pointer[sink.Checkpoint] // set before the generation is served
	highest    atomic.Uint64                   // offset of all checkpoints so far
}

// is reports whether info describes this generation. A migration can change its hash, but not its mapping.
func (g *generation) is(info sink.Info) bool {
	return g.info.Number == info.Number && g.info.Created.Equal(info.Created)
}

// readCheckpoint reads the checkpoint. It accepts one from before a gap, and one that is older than the last, so a
// generation is also read while it is repaired.
func (g *generation) readCheckpoint(ctx context.Context, record *identity.Record) error {
	cp, ok, err := g.Store.PeekCheckpoint(ctx, g.info.Number)
	left, earlier := record.Epochs[g.info.Epoch]
	current := g.info.Epoch == record.Source.Epoch()
	outdated := record.Journal.ID != "" && cp.JournalID != record.Journal.ID || cp.Offset < record.Gap || !current && !earlier
	switch {
	case errors.Is(err, cache.ErrEvicts):
		return fmt.Errorf("%w: %w", errEvicts, err)
	case errors.Is(err, sink.ErrLost):
		return fmt.Errorf("%w: %w", errLost, err)
	case err != nil:
		return err
	case !ok:
		return errNotBuilt
	}
	if !current {
		cp.LSN = min(cp.LSN, left) // later positions of that epoch are not part of the source's history
	}
	if outdated {
		cp.LSN = 0
	}
	g.highest.Store(max(g.highest.Load(), uint64(cp.Offset)))
	g.readLetters(ctx, cp.Offset)
	g.checkpoint.Store(&cp)
	return nil
}

// Checkpoint implements reads.Checkpointed. A checkpoint does not show how far the source was at its time, so the
// time comes from the holder. Without that, it is the creation of the generation.
func (g *generation) Checkpoint() (_ reads.Position, written event.Offset, ok bool) {
	p := g.placement
	progress, _ := g.Watermark()
	pos := reads.Position{Generation: g.info.Number, Offset: progress.Offset, LSN: progress.LSN, Time: g.info.Created}
	written = g.checkpoint.Load().Offset
	if holder := g.Reported(); holder.Time.After(pos.Time) {
		pos.Time, written = holder.Time, max(written, holder.Offset)
	}
	return pos, written, p.problem.Load() == nil && p.live.Load() == g
}

// Watermark implements reads.Projector. In the middle of a round, the offset is not known. No request waits for it.
func (g *generation) Watermark() (mirror.Progress, <-chan struct{}) {
	cp := g.checkpoint.Load()
	if cp.Round > cp.Offset {
		return mirror.Progress{LSN: cp.LSN}, nil
	}
	return mirror.Progress{Offset: cp.Offset, LSN: cp.LSN}, nil
}

// Status implements reads.Projector.
func (g *generation) Status() projectors.Status {
	p := g.placement
	progress, _ := g.Watermark()
	return projectors.Status{
		Projector: p.name, View: p.view.name, Sink: p.sink.Name, Generation: g.info.Number, State: projectors.StateRunning,
		Offset: progress.Offset, LSN: progress.LSN,
	}
}

// Admit implements sinks.Projector. The Postgres sink calls it in each read, and so never reads a later generation by
// this one's definition.
func (g *generation) Admit(live sink.Info) error {
	p := g.placement
	if live.Number != 0 && live.Hash != g.info.Hash && !g.is(live) {
		return fmt.Errorf("generation %d has another definition: %w", live.Number, query.ErrUnavailable)
	}
	return projectors.Owned(live, p.view.name, p.sink.Name, p.view.reader.catalog.Load().identity.Deployments)
}

// Recheck implements reads.Projector. It does nothing, because the sink is asked once in each interval.
func (*generation) Recheck() {}

var errElsewhere = errors.New("the view runs on another node")

// Rebuild implements reads.Projector.
func (*generation) Rebuild(context.Context, projectors.Progress) error { return errElsewhere }

// Rollback implements reads.Projector.
func (*generation) Rollback(context.Context, projectors.Progress) error { return errElsewhere }

// Retire implements reads.Projector.
func (*generation) Retire(context.Context, projectors.Progress) error { return errElsewhere }

// Replay implements reads.Projector.
func (*generation) Replay(context.Context, projectors.ReplayRange, func(projectors.ReplayResult)) (projectors.ReplayResult, error) {
	return projectors.ReplayResult{}, errElsewhere
}
