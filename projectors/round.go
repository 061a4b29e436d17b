package projectors

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// round processes the events between the updater's position and an end. The end is the mirror's progress when the
// round began. If the round takes a snapshot, the end is that of the snapshot.
//
// The documents that an event affects are looked up in the snapshot, not in the state at the event. So the round may
// find them only at a later event. Example: at e1 an item of an order changes, and at e2 the order moves from customer
// 1 to customer 2. In the snapshot, e1 affects only customer 2, and e2 affects both. So the watermark moves only at the
// end of the round.
//
// If each document is made of one row, the events have these rows, and the round needs no snapshot: see rows.go.
type round struct {
	u              *updater
	end            mirror.Progress
	next           uint64           // sequence of the batch to read next; copied to the updater when all before it is written
	snapshot       *mirror.Snapshot // nil until an event needs it
	rows           rowRound         // for events that need no snapshot
	callerSnapshot *mirror.Snapshot // from the caller, which closes it; nil if the round takes its own
	seen           keySet           // keys of the documents that were handed to the pool
	joins          keySet           // joins that were followed to their documents
	composed       bool             // the documents of all root rows were handed to the pool
	composedUsing  map[uint32]bool  // by table: the union's branches that use it were handed to the pool
	listed         bool             // the documents without a root row were handed to the pool
	complete       bool             // composed and listed; the remaining events are skipped
	since          int              // events since the last checkpoint within the round
	oldest         time.Time        // append time of the first batch that is not applied; zero if the generation is not live
	trace          *roundTrace      // nil if nothing is traced
}

// runRound processes every event up to the mirror's progress, and then moves the watermark there.
func (u *updater) runRound(ctx context.Context) error {
	end, _ := u.set.mirror.Progress()
	if err := u.stillLoaded(); err != nil {
		return err
	}
	return u.runRoundTo(ctx, end, nil)
}

// runRoundTo is runRound with a given end: the mirror's progress, or that of a given snapshot, which stays open.
func (u *updater) runRoundTo(ctx context.Context, end mirror.Progress, given *mirror.Snapshot) error {
	r := &round{u: u, end: end, next: u.next, callerSnapshot: given}
	r.trace = newRoundTrace(r)
	defer r.close()
	if err := r.run(ctx); err != nil {
		return err
	}
	r.trace.report(ctx)
	u.position, u.next = r.end.Offset, r.next
	u.round = max(u.round, u.position)
	u.busy = r.working()
	wrote := r.working() && u.pool.written
	if u.round > u.position {
		// A crash interrupted an earlier round, and the mirror has not reached its end yet. Until then the watermark
		// stays.
		u.saver.offer(u.checkpoint(u.mark.LSN), u.events, wrote)
		return nil
	}
	u.advanceWatermark(r.end)
	u.saver.offer(u.checkpoint(u.mark.LSN), u.events, wrote)
	u.set.counters.rounds.Add(1)
	if !r.oldest.IsZero() {
		lag := time.Since(r.oldest)
		u.set.reachedAfter(lag)
		if wrote {
			u.set.counters.delays.observe(max(0, lag))
		}
	}
	return nil
}

// working reports whether the round hands documents to the pool.
func (r *round) working() bool { return r.snapshot != nil || r.rows.begun }

func (r *round) close() {
	if r.working() {
		r.u.pool.end()
	}
	if r.snapshot == nil {
		return
	}
	r.seen.close()
	r.joins.close()
	if r.callerSnapshot == nil {
		r.u.set.closeSnapshot(r.snapshot)
	}
}

// run reads the journal from the updater's position to the round's end.
func (r *round) run(ctx context.Context) error {
	u := r.u
	if err := r.addRequested(ctx); err != nil {
		return err
	}
	for r.next <= r.end.Offset.Sequence() && !r.complete {
		more, err := r.processBatch(ctx)
		if err != nil {
			return err
		}
		if !more {
			break
		}
	}
	if !r.working() {
		return nil
	}
	if err := u.pool.drain(); err != nil {
		return err
	}
	faultpoint.Hit(u.set.cfg.Name, "round", "written")
	if r.complete {
		r.next = r.end.Offset.Sequence()
	}
	return nil
}

// processBatch reads a batch and hands the documents that it affects to the pool. It reports whether the next batch may
// belong to the round, too.
func (r *round) processBatch(ctx context.Context) (more bool, err error) {
	u := r.u
	batch, held, err := u.fetch(ctx, r.next)
	if err != nil {
		return false, err
	}
	defer held.release()
	if err := r.batch(ctx, batch); err != nil {
		return false, err
	}
	if batch.Last() > r.end.Offset {
		return false, nil // the rest of the batch belongs to a later round
	}
	return true, r.finishBatch(ctx, batch)
}

// fetch returns one batch. A batch that is not among the journal's recent ones counts against Config.Memory until the
// reservation is released.
func (u *updater) fetch(ctx context.Context, sequence uint64) (*journal.Batch, reservation, error) {
	if batch, ok := u.set.journal.Recent(sequence); ok {
		return batch, reservation{}, nil
	}
	known := &u.set.batchSizes
	held, err := u.roomForBatch(ctx, max(batchLeast, known.expect(1)))
	if err != nil {
		return nil, reservation{}, err
	}
	batch, err := u.read(ctx, sequence)
	if err != nil {
		held.release()
		return nil, reservation{}, err
	}
	known.note(int(batch.Memory()))
	held.grow(batch.Memory(), batch.Memory())
	return batch, held, nil
}

// roomForBatch waits until there is memory for a batch. It does not wait if the updater already has memory for an
// unfinished piece. Otherwise two updaters could wait for each other's memory. The batch may then exceed the limit.
func (u *updater) roomForBatch(ctx context.Context, bytes int64) (held reservation, err error) {
	batches := u.set.cfg.Memory.batches
	if w := u.pool.filling; w == nil || w.memory.bytes == 0 {
		return batches.reserve(ctx, bytes)
	}
	if held = (reservation{account: batches}); !held.more(min(bytes, batches.size)) {
		return reservation{}, nil
	}
	return held, nil
}

// batchPart scales the values in projector.batchEvents, so that the mean can have fractions of an event.
const batchPart = 256

// batchLeast is the least memory that is reserved for a batch, in bytes.
const batchLeast = 256 << 10

// read reads one batch. It returns an error if the journal no longer has the batch, or cannot read it. It retries if
// the journal's storage does not answer.
func (u *updater) read(ctx context.Context, sequence uint64) (*journal.Batch, error) {
	var batch *journal.Batch
	err := u.set.repeat(ctx, "read journal", func() (err error) {
		batch, err = u.set.journal.Read(ctx, sequence)
		switch {
		case errors.Is(err, journal.ErrTrimmed), errors.Is(err, journal.ErrCorrupt):
			return sink.Permanentf("%w: %w", errCannotFollow, err)
		case errors.Is(err, journal.ErrNewer):
			return sink.Fatalf("run the version of Lanternist that wrote the journal, or a later one", "%w", err)
		case errors.Is(err, journal.ErrClosed), errors.Is(err, journal.ErrNotFound):
			return sink.Fatalf("", "%w", err)
		}
		return err
	})
	return batch, err
}

// batch works out which documents the batch's events affect.
func (r *round) batch(ctx context.Context, batch *journal.Batch) error {
	if r.u.live && batch.Last() > r.u.position { // after a start, the first batch may be applied already
		r.began(batch)
	}
	for i := range batch.Parts {
		events := batch.Parts[i].Events
		for k := range events {
			ev := &events[k]
			if ev.Offset <= r.u.position {
				continue
			}
			if ev.Offset > r.end.Offset {
				return nil
			}
			if isAnnouncement(ev) {
				continue
			}
			if ev.Op == event.Gap {
				return fmt.Errorf("there is a gap in the journal at %s: %w", ev.Offset, errCannotFollow)
			}
			if r.complete {
				return nil
			}
			r.u.events++
			r.since++
			if ev.Schema == nil || !r.u.def.tables[ev.Schema.OID] {
				continue
			}
			if err := r.event(ctx, ev); err != nil {
				return fmt.Errorf("event %s: %w", ev.Offset, err)
			}
			if r.trace != nil {
				r.trace.event(batch, ev)
			}
		}
		if batch.Parts[i].Complete && r.rows.begun {
			if err := r.u.pool.settle(); err != nil {
				return err
			}
		}
	}
	return nil
}

// began records the append time of the oldest batch that is not applied.
func (r *round) began(batch *journal.Batch) {
	if r.oldest.IsZero() {
		r.oldest = batch.Time
		r.u.set.oldest.Store(batch.Time.UnixMicro())
	}
}

// event hands the documents that one event affects to the pool.
func (r *round) event(ctx context.Context, ev *event.Event) error {
	root := r.u.def.View.IsRoot(ev.Schema.OID)
	if r.composed && !root {
		return nil
	}
	if r.u.view.ByRow() && r.snapshot == nil {
		if told, err := r.row(ctx, ev); told || err != nil {
			return err
		}
	}
	if err := r.begin(ctx); err != nil {
		return err
	}
	all, err := r.u.view.Affected(r.snapshot, ev, r.joins.add, r.emit)
	if err != nil || !all {
		return err
	}
	if !r.u.view.UsedByAll(ev.Schema.OID) {
		return r.composeBranches(ctx, ev.Schema)
	}
	// Only a change of the root table leaves documents without a root row. Listing a sink's ids to find them is slow.
	if err := r.composeAll(); err != nil || !root {
		return err
	}
	r.complete = true
	return r.removeOrphans(ctx)
}

// emit hands one document to the pool unless the round has done so before.
func (r *round) emit(key []byte) error {
	if !r.seen.add(key) {
		return nil
	}
	return r.u.pool.addUnordered(key)
}

// begin takes a snapshot, if the round has none. The round then ends at the snapshot's progress.
func (r *round) begin(ctx context.Context) error {
	if r.snapshot != nil {
		return nil
	}
	snapshot := r.callerSnapshot
	if snapshot == nil {
		var err error
		if snapshot, err = r.u.set.mirror.Snapshot(ctx); err != nil {
			return fmt.Errorf("take a snapshot: %w", err)
		}
	}
	r.snapshot, r.end = snapshot, snapshot.Progress()
	r.u.suspendUnready() // before a worker reads the snapshot
	r.seen = newKeySet(r.u.set.cfg.RoundKeys, r.u.set.cfg.Memory.keys)
	r.joins = newKeySet(r.u.set.cfg.RoundKeys, r.u.set.cfg.Memory.keys)
	if r.rows.begun {
		if err := r.u.pool.switchToSnapshot(snapshot); err != nil {
			return err
		}
	} else {
		r.u.pool.begin(ctx, snapshot)
	}
	return r.u.stillLoaded()
}

// endsWithinTransaction reports whether a batch ends within a transaction that must not be written before its end.
func (r *round) endsWithinTransaction(batch *journal.Batch) bool {
	return r.rows.begun && r.snapshot == nil && len(batch.Parts) > 0 && !batch.Parts[len(batch.Parts)-1].Complete
}

// finishBatch moves to the next batch. In a long round, after every Config.CheckpointEvents events, it waits until
// everything so far is written, and offers a checkpoint. A restart or the next round can continue from there. The
// watermark stays.
func (r *round) finishBatch(ctx context.Context, batch *journal.Batch) error {
	u := r.u
	r.next++
	if u.report != nil {
		u.reading = r.next
		u.report()
	}
	if u.live {
		u.set.batchEvents.note(batch.Len() * batchPart)
	}
	if r.complete || r.since < u.set.cfg.CheckpointEvents || batch.Last() >= r.end.Offset || r.endsWithinTransaction(batch) {
		return nil
	}
	r.since, r.oldest = 0, time.Time{}
	if r.working() {
		if err := u.pool.drain(); err != nil {
			return err
		}
	}
	r.trace.report(ctx)
	u.position, u.round, u.next = batch.Last(), r.end.Offset, r.next
	u.reached()
	u.saver.offer(u.checkpoint(u.mark.LSN), u.events, r.working())
	return nil
}
