package projectors

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// errStalled ends a round whose sink has not taken a piece for Config.StallMax. The next round begins where this one
// did, with a newer snapshot.
var errStalled = errors.New("sink stalled")

// worker composes the documents of one piece at a time and writes them to one generation. It is not safe for
// concurrent use.
type worker struct {
	projector  *projector
	updater    *updater
	composer   *views.Composer // nil between pieces
	repetition *repetition

	piece        piece
	rows         *pieceRows        // of the piece's documents; nil when they are composed from a snapshot
	earlier      []<-chan struct{} // each is closed when a piece that must be written before this one is written
	over         chan struct{}     // closed when the piece is written; nil if no piece can wait for it
	documents    []views.Document  // composed, not yet written
	bytes        int               // of their bodies
	largestBytes int               // largest value of bytes in this piece
	memory       reservation       // for the piece
	attempts     map[string]int    // refusals so far, by document id, of the documents being written
	rejection    error             // what nothingTaken returned for the last offer
	parked       []views.Document  // deletions of the parked documents that are not withdrawn yet
	unembedded   map[string]bool   // ids of the documents being written whose texts were parked
	withdrawing  bool              // the documents being written are such deletions
}

func (u *updater) newWorker() *worker {
	p := u.set.projector
	return &worker{
		projector: p, updater: u, repetition: p.repetition(),
		piece: piece{limit: p.cfg.PieceDocuments}, attempts: map[string]int{},
	}
}

// process writes or parks every document of the piece and empties it.
func (w *worker) process(ctx context.Context, snapshot *mirror.Snapshot, version event.Offset) error {
	defer w.piece.reset()
	if w.piece.empty() {
		return nil
	}
	held := int64(0)
	if w.rows != nil {
		version, held = w.rows.version, int64(len(w.rows.data))
	} else if err := w.reserve(ctx); err != nil {
		return err
	}
	w.composer = w.updater.def.composer()
	w.composer.SetContext(ctx)
	list := documentLists.Get().(*[]views.Document)
	w.documents = *list
	defer func() {
		w.release()
		*list, w.documents = w.documents, nil
		documentLists.Put(list)
	}()
	for i := range w.piece.ends {
		if err := w.compose(ctx, snapshot, version, i); err != nil {
			return err
		}
		if w.bytes >= w.projector.cfg.PieceBytes || !w.memory.grow(held+memoryWeight*int64(w.bytes), held+w.pieceMemory()) {
			if err := w.flush(ctx, version); err != nil {
				return err
			}
		}
	}
	for _, id := range w.piece.foreign {
		w.documents = append(w.documents, views.Document{ID: id})
	}
	return w.flush(ctx, version)
}

// pieceMemory returns the memory for the documents of one Write.
func (w *worker) pieceMemory() int64 { return memoryWeight * int64(w.projector.cfg.PieceBytes) }

// reserveLeast is what a piece reserves at least.
const reserveLeast = 64 << 10

// reserve waits for the memory that the piece will probably need.
func (w *worker) reserve(ctx context.Context) (err error) {
	known := &w.projector.documentSizes
	expected := min(memoryWeight*known.expect(len(w.piece.ends)), max(w.pieceMemory(), memoryWeight*known.largest.Load()))
	w.memory, err = w.waitForMemory(ctx, max(reserveLeast, expected))
	return err
}

// waitForMemory reserves memory for documents. A live round gives up if the sink has stalled.
func (w *worker) waitForMemory(ctx context.Context, bytes int64) (reservation, error) {
	cfg := &w.projector.cfg
	if !w.updater.live {
		return cfg.Memory.documents.reserve(ctx, bytes)
	}
	return cfg.Memory.reserveUnlessStalled(ctx, bytes, cfg.StallMax)
}

// documentLists has empty lists with room for a piece, so that workers need not allocate them.
var documentLists = sync.Pool{New: func() any { return new([]views.Document) }}

// release returns the memory of the piece.
func (w *worker) release() {
	if len(w.parked) > 0 { // the piece has failed
		w.parked = nil
		w.updater.withdrawn.Store(false)
	}
	w.discard()
	w.updater.def.giveBack(w.composer, w.largestBytes)
	w.composer, w.largestBytes = nil, 0
	w.memory.release()
}

// compose adds the document of the i-th key to those to write. It parks the document if it cannot be composed, because
// composing the same rows again would fail again.
func (w *worker) compose(ctx context.Context, snapshot *mirror.Snapshot, version event.Offset, i int) error {
	key := w.piece.key(i)
	if w.updater.skips(key) {
		return nil
	}
	var document views.Document
	var err error
	if w.rows != nil {
		document, err = w.composer.ComposeRow(nil, key, w.rows.record(i))
	} else if root := w.piece.root(i); root.Row != nil {
		document, err = w.composer.ComposeRow(snapshot, key, root)
	} else {
		document, err = w.composer.Compose(snapshot, key)
	}
	if err == nil {
		w.documents = append(w.documents, document)
		w.bytes += len(document.Body) + w.updater.vectors.size()
		w.largestBytes = max(w.largestBytes, w.bytes)
		w.projector.documentSizes.note(len(document.Body) + w.updater.vectors.size())
		return nil
	}
	id := w.updater.def.View.ID(key)
	err = fmt.Errorf("compose %s at %s: %w", id, version, err)
	if sink.Class(err) != sink.Permanent {
		return err
	}
	if err := w.await(ctx); err != nil {
		return err
	}
	return w.park(ctx, views.Document{Key: key, ID: id}, version, err, 1)
}

func (w *worker) park(ctx context.Context, d views.Document, version event.Offset, reason error, attempts int) error {
	if w.projector.cfg.StopOnPermanent {
		return sink.Fatalf(hintRefused, "after %d attempts: %w", attempts, reason)
	}
	w.updater.pool.tally.parked.Add(1)
	w.noteParked(d.ID)
	return w.updater.letters.park(ctx, w.updater.def.View, d, version, reason, attempts)
}

const hintRefused = "mend the row, the view or the sink, and rebuild the view or restart; or set on_permanent: park for this projector"

// flush writes what was composed, and withdraws what was parked.
func (w *worker) flush(ctx context.Context, version event.Offset) error {
	if len(w.documents) == 0 && len(w.parked) == 0 {
		return nil
	}
	err := w.await(ctx)
	if err == nil {
		err = w.writeWithVectors(ctx, version)
	}
	if err == nil {
		if err = w.withdraw(ctx, version, w.parked); err == nil {
			w.parked = nil
		}
	}
	w.discard()
	return err
}

func (w *worker) discard() {
	clear(w.documents)
	w.documents, w.bytes = w.documents[:0], 0
	w.composer.Reset()
}

// write writes or parks each document. It offers the documents that the sink did not take again, after a wait. It parks
// a document that the sink has refused permanently Config.MaxAttempts times.
func (w *worker) write(ctx context.Context, version event.Offset, documents []views.Document) error {
	clear(w.attempts)
	for len(documents) > 0 {
		probe, err := w.enter(ctx)
		if err != nil {
			return err
		}
		if probe {
			documents, err = w.probe(ctx, version, documents)
		} else {
			documents, err = w.offer(ctx, version, documents)
		}
		if ctx.Err() != nil {
			w.projector.cfg.Circuit.GiveUp(probe)
			return context.Cause(ctx)
		}
		w.projector.cfg.Circuit.Leave(w.projector.cfg.Name, probe, w.rejection)
		switch {
		case err == nil:
			w.repetition.over()
			continue
		case stops(err):
			return err
		}
		if err := w.repetition.again(ctx, err); err != nil {
			return err
		}
		if w.updater.live && sink.Class(err) == sink.Transient && w.stalled() {
			return errStalled
		}
	}
	return nil
}

// enter waits until the sink's circuit allows a call. A live round waits for at most Config.StallMax.
func (w *worker) enter(ctx context.Context) (probe bool, err error) {
	if w.updater.live {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, w.projector.cfg.StallMax, errStalled)
		defer cancel()
	}
	return w.projector.cfg.Circuit.Enter(ctx, w.projector.cfg.Name, w.repetition.stuck)
}

// probe offers one document to find out whether the sink takes it, and returns the others.
func (w *worker) probe(ctx context.Context, version event.Offset, documents []views.Document) ([]views.Document, error) {
	left, err := w.offer(ctx, version, documents[:1])
	if err == nil {
		return documents[1:], nil
	}
	if len(left) == 0 { // the document was parked, and a later step failed
		return documents[1:], err
	}
	return documents, err
}

// stalled reports whether this worker has written nothing for Config.StallMax.
func (w *worker) stalled() bool { return time.Since(w.repetition.since) >= w.projector.cfg.StallMax }

// offer tries once to write the documents. It settles those that were applied, or refused for the last time. It returns
// the others with the reason, moved to the front of the given slice.
func (w *worker) offer(ctx context.Context, version event.Offset, documents []views.Document) ([]views.Document, error) {
	began := time.Now()
	failures, err := w.put(ctx, version, documents)
	w.rejection = nothingTaken(documents, failures, err)
	if err != nil {
		err = fmt.Errorf("write %d documents at %s: %w", len(documents), version, err)
		if sink.Class(err) == sink.Permanent {
			return w.divide(ctx, version, documents, err)
		}
		return documents, err
	}
	if len(failures) < len(documents) {
		w.projector.cfg.Memory.writes.Add(1)
	}
	took := time.Since(began)
	if w.updater.live {
		w.projector.wroteLive(took)
	}
	puts, deletes := w.projector.counters.wrote(took, documents, failures)
	w.updater.pool.tally.documents.Add(int64(puts))
	if !w.withdrawing {
		w.updater.pool.tally.deletes.Add(int64(deletes))
	}
	return w.settle(ctx, version, documents, failures)
}

// nothingTaken returns the temporary error for which a sink took none of the documents. It returns nil if the sink took
// some, or if a failure concerns only its own document.
func nothingTaken(documents []views.Document, failures []sink.Failure, err error) error {
	if err != nil {
		if repeatable(err) && !errors.Is(err, sink.ErrBlocked) {
			return err
		}
		return nil
	}
	if len(failures) < len(documents) {
		return nil
	}
	for _, f := range failures {
		if !repeatable(f.Err) || errors.Is(f.Err, sink.ErrOthersTaken) {
			return nil
		}
		err = f.Err
	}
	return err
}

// divide finds the documents for which a whole call is refused, by offering its halves.
func (w *worker) divide(ctx context.Context, version event.Offset, documents []views.Document, cause error) ([]views.Document, error) {
	if len(documents) == 1 {
		return w.settle(ctx, version, documents, []sink.Failure{{Index: 0, Err: cause}})
	}
	half := len(documents) / 2
	left, err := w.offer(ctx, version, documents[:half])
	if ctx.Err() != nil || stops(err) {
		return documents, err
	}
	right, rightErr := w.offer(ctx, version, documents[half:])
	return append(left, right...), worse(err, rightErr)
}

// settle resolves the dead letters of what was applied and parks what was refused for the last time. It returns the
// others with the reason. The error is fatal if one of the failures is.
func (w *worker) settle(ctx context.Context, version event.Offset, documents []views.Document, failures []sink.Failure) ([]views.Document, error) {
	if len(failures) == 0 && w.updater.letters.empty() {
		return nil, nil
	}
	failed := make(map[int]error, len(failures))
	for _, f := range failures {
		failed[f.Index] = f.Err
	}
	left := documents[:0]
	var reason error
	for i, d := range documents {
		err, refused := failed[i]
		if !refused && (w.withdrawing || w.unembedded[d.ID]) {
			continue
		}
		if !refused {
			if err := w.updater.letters.resolve(ctx, d.ID, version); err != nil {
				return documents, err
			}
			continue
		}
		err = fmt.Errorf("write document %s at %s: %w", d.ID, version, err)
		parked, parkErr := w.refuse(ctx, version, d, err)
		if parkErr != nil {
			return documents, parkErr
		}
		if !parked {
			left = append(left, d)
			reason = worse(reason, err)
		}
	}
	if reason == nil {
		return nil, nil
	}
	return left, fmt.Errorf("%d of %d documents not written: %w", len(left), len(documents), reason)
}

// refuse counts a permanent refusal, and parks the document after Config.MaxAttempts of them.
func (w *worker) refuse(ctx context.Context, version event.Offset, d views.Document, err error) (parked bool, _ error) {
	if sink.Class(err) != sink.Permanent {
		return false, nil
	}
	w.attempts[d.ID]++
	if w.attempts[d.ID] < w.projector.cfg.MaxAttempts {
		return false, nil
	}
	if w.withdrawing {
		w.projector.log.Error("parked document not withdrawn; the sink may still have its older state", "document", d.ID, "error", err)
		return true, nil
	}
	return true, w.park(ctx, d, version, err, w.attempts[d.ID])
}

// stops reports whether an error ends the runner or its work on this generation.
func stops(err error) bool { return sink.Class(err) == sink.Fatal || errors.Is(err, sink.ErrLost) }

// worse returns the more serious of two errors. It prefers an error for which stops is true, and otherwise a.
func worse(a, b error) error {
	if a == nil || (!stops(a) && stops(b)) {
		return b
	}
	return a
}
