package projectors

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// ErrReplaying is returned by Replay while another replay is running.
var ErrReplaying = errors.New("a replay is under way")

// NotRetainedError reports that the journal no longer has all events of a range, and which is the oldest event that it
// has.
type NotRetainedError struct {
	From   event.Offset
	Oldest journal.Oldest // its offset is 0 if the journal has no event
}

func (e *NotRetainedError) Error() string {
	if e.Oldest.Offset == 0 {
		return fmt.Sprintf("the events from offset %d on are not retained any more; the journal holds none", uint64(e.From))
	}
	return fmt.Sprintf("the events from offset %d on are not retained any more; the oldest there is: %s", uint64(e.From), e.Oldest)
}

// Is reports whether target is journal.ErrTrimmed.
func (e *NotRetainedError) Is(target error) bool { return target == journal.ErrTrimmed }

// ReplayRange selects the events to replay.
type ReplayRange struct {
	From event.Offset // of the first event
	To   event.Offset // of the last event; 0 is the journal's end
	// Since and Until are the bounds if they were given as times, else zero. Commit times do not exactly follow the
	// order of commits, so the range of offsets may have events from slightly outside these times. A view replays them,
	// which does no harm; a stream omits them.
	Since, Until time.Time
	// DryRun only counts, and writes nothing. It needs no live generation.
	DryRun bool
}

// ReplayResult is what a replay has done.
type ReplayResult struct {
	From         event.Offset // as asked for
	To           event.Offset // as asked for, or the journal's end when the replay began
	Batches      int64        // of the journal that were read
	BatchesTotal int64        // in the range
	Events       int64        // read
	Touching     int64        // events that affect a document; for a stream, the events that it handled
	// Documents counts the documents that were written, or were newer in the sink. In a dry run, it counts the affected
	// documents. If there are more than can be remembered (Config.RoundKeys), a document may count more than once.
	Documents  int64
	Deleted    int64 // documents that the definition does not yield: removed, or already missing
	Parked     int64
	Reconciled bool // there was a TRUNCATE: all documents were composed, and the rest of the range was not read
}

// Replay processes stored events of the journal again. It composes every document that they affect from the present
// rows, and writes it to the live generation with the present version. This repairs documents that were damaged in the
// sink. Replay returns when all documents are written or parked. progress may be nil; it is called by one goroutine.
//
// The live updater keeps following the journal meanwhile. It writes the documents in pieces, between its rounds. A
// replay does not change the watermark or the checkpoint, so ending one early is safe.
//
// If the journal no longer has the whole range, Replay does nothing and returns a NotRetainedError. It does not make
// the journal keep the range, because that could stop the source and all other projectors. If the journal drops batches
// that were not read yet, Replay ends with the same error.
func (r *Runner) Replay(ctx context.Context, what ReplayRange, progress func(ReplayResult)) (ReplayResult, error) {
	if !r.replaying.CompareAndSwap(false, true) {
		return ReplayResult{}, fmt.Errorf("replay %s: %w", r.projector.cfg.Name, ErrReplaying)
	}
	defer r.replaying.Store(false)
	p := &replay{set: r.generations, def: r.generations.served.Load(), dry: what.DryRun, progress: progress}
	if err := p.runWhileFollowing(ctx, what); err != nil {
		return p.result, fmt.Errorf("replay %s: %w", r.projector.cfg.Name, err)
	}
	return p.result, nil
}

// replay is one call of Replay. In the caller's goroutine it finds the documents that the range affects, in snapshots
// of its own. The live updater writes them.
//
// The updater composes the documents from a newer snapshot than the one in which their keys were found. Its rounds
// process the events between the two snapshots.
type replay struct {
	set      *generationSet
	def      *definition // of the live generation when it began
	dry      bool
	progress func(ReplayResult)

	result   ReplayResult
	next     uint64 // sequence of the batch to read next
	snapshot *mirror.Snapshot
	since    int // events since the snapshot was taken
	seen     keySet
	request  writeRequest // has the documents that are not written yet
	lastMark replayMark
}

// replayMark is a position of a replay. Everything before it is written.
type replayMark struct {
	result ReplayResult
	next   uint64
}

// runWhileFollowing runs the replay, and ends it if the live generation is no longer followed.
func (p *replay) runWhileFollowing(ctx context.Context, what ReplayRange) error {
	if err := p.begin(ctx, what); err != nil {
		return err
	}
	if p.dry {
		return p.run(ctx)
	}
	ctx, cancel, err := p.set.mailbox.whileFollowed(ctx)
	if err != nil {
		return err
	}
	defer cancel()
	return p.run(ctx)
}

// begin checks the range.
func (p *replay) begin(ctx context.Context, what ReplayRange) error {
	r := p.set
	head := r.journal.Head().Offset
	what.To = cmp.Or(what.To, head)
	p.result.From, p.result.To = what.From, what.To
	switch {
	case what.To > head:
		return fmt.Errorf("%w: it ends at offset %d, not at %d", journal.ErrBehind, uint64(head), uint64(what.To))
	case what.From > what.To+1:
		return fmt.Errorf("the range from %s ends before it begins, at %s", what.From, what.To)
	}
	if err := r.journal.Retains(what.From); err != nil {
		return NotRetained(ctx, r.journal, what.From, err)
	}
	p.next = max(what.From.Sequence(), r.journal.First())
	p.result.BatchesTotal = max(0, int64(what.To.Sequence()+1)-int64(p.next))
	return nil
}

// NotRetained returns a NotRetainedError if err wraps journal.ErrTrimmed, and otherwise returns err. The new error names
// the oldest stored event and the offset from. A caller that has requested no offset passes 0.
func NotRetained(ctx context.Context, j *journal.Journal, from event.Offset, err error) error {
	if !errors.Is(err, journal.ErrTrimmed) {
		return err
	}
	oldest, _, finding := j.Oldest(ctx)
	if finding != nil {
		return errors.Join(err, finding)
	}
	return &NotRetainedError{From: from, Oldest: oldest}
}

// run processes the range. If the sink stalls, run continues from the last mark with a new snapshot, because a snapshot
// must not be kept for that long.
func (p *replay) run(ctx context.Context) error {
	defer p.release()
	if err := p.waitForMirror(ctx); err != nil {
		return err
	}
	p.mark()
	for {
		p.seen = newKeySet(p.set.cfg.RoundKeys, p.set.cfg.Memory.keys)
		err := p.read(ctx)
		p.seen.close()
		if !errors.Is(err, errStalled) {
			return err
		}
		p.release()
		p.request = writeRequest{}
		p.result, p.next = p.lastMark.result, p.lastMark.next
	}
}

// waitForMirror waits until the mirror has every event of the range. Without them, the affected documents cannot be
// found.
func (p *replay) waitForMirror(ctx context.Context) error {
	return broadcast.Until(ctx, p.set.mirror.Progress, func(at mirror.Progress) bool { return at.Offset >= p.result.To })
}

// read reads the rest of the range.
func (p *replay) read(ctx context.Context) error {
	for p.next <= p.result.To.Sequence() {
		p.report()
		batch, err := p.batch(ctx, p.next)
		if err != nil {
			return NotRetained(ctx, p.set.journal, p.result.From, err)
		}
		whole, err := p.events(ctx, batch)
		if err != nil {
			return err
		}
		if whole {
			return p.composeAll(ctx)
		}
		p.next++
		p.result.Batches++
		if err := p.pause(ctx); err != nil {
			return err
		}
	}
	if err := p.flush(ctx); err != nil {
		return err
	}
	p.report()
	return nil
}

// batch reads one batch. It retries if the journal's storage does not answer.
func (p *replay) batch(ctx context.Context, sequence uint64) (batch *journal.Batch, err error) {
	err = p.set.repeat(ctx, "read journal", func() (err error) {
		batch, err = p.set.journal.Read(ctx, sequence)
		for _, lasting := range []error{journal.ErrTrimmed, journal.ErrCorrupt, journal.ErrNewer, journal.ErrClosed, journal.ErrNotFound} {
			if errors.Is(err, lasting) {
				return sink.Permanentf("%w", err)
			}
		}
		return err
	})
	return batch, err
}

// events works out which documents a batch's events affect. whole reports that all documents are affected.
func (p *replay) events(ctx context.Context, batch *journal.Batch) (whole bool, err error) {
	for i := range batch.Parts {
		events := batch.Parts[i].Events
		for k := range events {
			ev := &events[k]
			if ev.Offset < p.result.From || ev.Offset > p.result.To {
				continue
			}
			p.result.Events++
			p.since++
			if ev.Schema == nil || !p.def.tables[ev.Schema.OID] {
				continue
			}
			if whole, err = p.event(ctx, ev); err != nil {
				return false, fmt.Errorf("event %s: %w", ev.Offset, err)
			}
			if whole {
				return true, nil
			}
		}
	}
	return false, nil
}

// event adds the documents that one event affects.
func (p *replay) event(ctx context.Context, ev *event.Event) (whole bool, err error) {
	if err := p.ensureSnapshot(ctx); err != nil {
		return false, err
	}
	touches := false
	whole, err = p.def.View.Affected(p.snapshot, ev, nil, func(key []byte) error {
		touches = true
		if !p.seen.add(key) {
			return nil
		}
		return p.add(ctx, key)
	})
	if touches || whole {
		p.result.Touching++
	}
	return whole, err
}

// ensureSnapshot takes a snapshot, unless the replay has one.
func (p *replay) ensureSnapshot(ctx context.Context) error {
	if p.snapshot != nil {
		return nil
	}
	snapshot, err := p.set.mirror.Snapshot(ctx)
	if err != nil {
		return fmt.Errorf("take a snapshot: %w", err)
	}
	p.snapshot, p.since = snapshot, 0
	return p.set.stillLoaded(p.def)
}

func (p *replay) release() {
	if p.snapshot != nil {
		p.set.closeSnapshot(p.snapshot)
		p.snapshot = nil
	}
}

// add adds the document of a key; a full piece is written.
func (p *replay) add(ctx context.Context, key []byte) error {
	if p.dry {
		p.result.Documents++
		return context.Cause(ctx)
	}
	p.request.keys = append(p.request.keys, bytes.Clone(key))
	return p.flushIfFull(ctx)
}

// flushIfFull flushes when there are as many documents as all workers can take at once.
func (p *replay) flushIfFull(ctx context.Context) error {
	if p.request.size() < p.set.cfg.PieceDocuments*p.set.cfg.Workers {
		return nil
	}
	return p.flush(ctx)
}

// flush waits until the added documents are written.
func (p *replay) flush(ctx context.Context) error {
	if p.request.size() == 0 {
		return context.Cause(ctx)
	}
	return p.write(ctx).err
}

// write hands the added documents to the live updater, even if there are none, and counts them.
func (p *replay) write(ctx context.Context) writeResult {
	p.request.replay, p.request.def = ctx, p.def
	done := p.set.mailbox.write(ctx, p.request)
	if p.request = (writeRequest{}); done.err == nil {
		p.result.Documents += done.documents
		p.result.Deleted += done.deletes
		p.result.Parked += done.parked
		p.report()
	}
	return done
}

// pause is called between batches. After every Config.CheckpointEvents events it writes the documents added so far and
// releases the snapshot.
func (p *replay) pause(ctx context.Context) error {
	if p.since < p.set.cfg.CheckpointEvents {
		return context.Cause(ctx)
	}
	if err := p.flush(ctx); err != nil {
		return err
	}
	p.release()
	p.since = 0
	p.mark()
	return nil
}

func (p *replay) mark() { p.lastMark = replayMark{p.result, p.next} }

func (p *replay) report() {
	if p.progress != nil {
		p.progress(p.result)
	}
}
