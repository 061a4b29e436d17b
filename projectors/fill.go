package projectors

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Filled is the result of Fill.
type Filled struct {
	Rows      int64 // root rows composed
	Documents int64 // written
	Parked    int64 // refused and stored as dead letters
}

// Fill writes the documents of all rows of a snapshot to an empty store, as generation 1, and promotes it. Afterwards
// nothing updates the documents. Fill saves cp with them, and sets its Offset, Round and Served. It uses only these
// parts of cfg: Name, Sink, Epoch, Lease, and the settings for writing documents.
//
// Like the building of a generation, it yields to live traffic and respects Config.RebuildRate.
//
// It creates and promotes nothing if the lease is lost.
//
// After an error, a part of the view may remain in the store, live or not; Store.Drop removes it. progress may be nil.
func Fill(ctx context.Context, cfg Config, view *views.View, store sink.Store, snapshot *mirror.Snapshot, cp sink.Checkpoint,
	j *journal.Journal, letters *deadletter.Store, log *slog.Logger, progress Progress,
) (Filled, error) {
	def := Definition{View: view, Store: store}
	gs := newGenerationSet(newProjector(cfg, nil, j, letters, log), def)
	defer gs.cfg.Circuit.Join(cfg.Name)()
	defer gs.leave()
	filled, err := gs.fillOnce(ctx, gs.wanted.Load(), snapshot, cp, progress)
	if err != nil {
		return filled, fmt.Errorf("fill %s: %w", cfg.Name, err)
	}
	return filled, nil
}

func (gs *generationSet) fillOnce(ctx context.Context, def *definition, snapshot *mirror.Snapshot, cp sink.Checkpoint, progress Progress) (filled Filled, err error) {
	infos, err := gs.infos(ctx)
	if err != nil {
		return filled, err
	}
	if len(infos) > 0 {
		return filled, sink.Fatalf("choose another name", "the sink holds a view of this name")
	}
	if err := gs.fence(ctx); err != nil {
		return filled, err
	}
	info := gs.cfg.newInfo(def.View)
	u := &updater{set: gs, def: def, info: info, letters: gs.letterbox(info.Number, false)}
	err = gs.askConfirmed(ctx, "create generation", func() (err error) {
		u.generation, err = def.Store.Create(ctx, info)
		return err
	})
	if err != nil {
		return filled, err
	}
	faultpoint.Hit(gs.cfg.Name, "fill", "created")
	u.pool = newPool(u)
	if filled, err = u.writeAll(ctx, snapshot, progress); err != nil {
		return filled, err
	}
	cp.Offset = snapshot.Progress().Offset
	cp.Round, cp.Served, cp.Time = cp.Offset, true, time.Now().UTC()
	if err := gs.ask(ctx, "save checkpoint", func() error { return u.generation.SaveCheckpoint(ctx, cp) }); err != nil {
		return filled, err
	}
	faultpoint.Hit(gs.cfg.Name, "fill", "saved")
	return filled, gs.askConfirmed(ctx, "promote", func() error {
		return def.Store.Promote(ctx, info.Number)
	})
}

// writeAll writes the documents of all root rows.
func (u *updater) writeAll(ctx context.Context, snapshot *mirror.Snapshot, progress Progress) (filled Filled, err error) {
	total, err := u.def.View.Estimate(snapshot)
	if err != nil {
		return filled, err
	}
	report := func(rows int64) {
		if progress != nil {
			progress(rows, max(rows, total))
		}
	}
	report(0)
	pressure := u.set.cfg.Congestion.begin()
	defer pressure.end()
	u.pool.begin(ctx, snapshot)
	u.pool.pace = newPacer(u.set.cfg.Workers, u.set.cfg.RebuildRate, pressure.look, func(string) {})
	defer u.pool.end()
	if filled.Rows, err = u.scan(snapshot, report); err != nil {
		return filled, err
	}
	if err := u.pool.drain(); err != nil {
		return filled, err
	}
	report(filled.Rows)
	filled.Documents, filled.Parked = u.pool.tally.documents.Load(), u.pool.tally.parked.Load()
	return filled, nil
}

// Erase removes a view from a store, and the letters of its projector. The projector must not run. In a cluster, the
// caller first calls Fence.
func Erase(ctx context.Context, projector string, store sink.Store, letters *deadletter.Store) error {
	if err := store.Drop(ctx); err != nil {
		return fmt.Errorf("erase %s: %w", projector, err)
	}
	_, err := letters.DiscardAll(ctx, deadletter.Filter{Projector: projector, WithStubs: true}, nil, nil)
	return err
}
