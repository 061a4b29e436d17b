package projectors

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
)

// pool composes and writes documents of one snapshot in pieces, several at the same time. One goroutine adds keys and
// waits while all workers are busy, which limits the memory.
type pool struct {
	workers []*worker
	idle    chan *worker
	filling *worker // holds the piece that keys are added to; nil when it is empty
	waiting waitingKeys
	tally   tally
	pace    *pacer // nil when pieces are written as they come

	// The state of the present work, set by begin.
	ctx              context.Context
	cancel           context.CancelCauseFunc
	snapshot         *mirror.Snapshot
	version          event.Offset
	last             event.Offset // see Overwriter; 0 in most rounds
	running          sync.WaitGroup
	written          bool              // something was handed to a worker
	piecesInProgress []pieceInProgress // pieces of rows that were handed to workers and may not be written yet
}

// newPool returns the pool of an updater, with Config.Workers idle workers.
func newPool(u *updater) *pool {
	cfg := &u.set.cfg
	p := &pool{workers: make([]*worker, cfg.Workers), idle: make(chan *worker, cfg.Workers)}
	for i := range p.workers {
		p.workers[i] = u.newWorker()
		p.idle <- p.workers[i]
	}
	p.waiting.room.account = cfg.Memory.keys
	return p
}

// begin starts work on a snapshot. end must follow.
func (p *pool) begin(ctx context.Context, snapshot *mirror.Snapshot) {
	p.beginRows(ctx)
	p.snapshot, p.version = snapshot, snapshot.Progress().Offset
}

// add composes and writes the document of a root key. It copies the key.
func (p *pool) add(key []byte) error {
	if err := p.fill(); err != nil {
		return err
	}
	return p.added(p.filling.piece.addKey(key))
}

// addUnordered collects a key. The pool composes the collected keys in order when they fill their memory, or at drain.
func (p *pool) addUnordered(key []byte) error {
	if p.waiting.add(key) {
		return nil
	}
	return p.waiting.handOver(p.add)
}

// addRoot is add for a root row that was just read from the pool's snapshot. Both are copied.
func (p *pool) addRoot(key []byte, rec mirror.Record) error {
	if err := p.fill(); err != nil {
		return err
	}
	return p.added(p.filling.piece.addRoot(key, rec))
}

// remove deletes a document whose id matches no key of the view.
func (p *pool) remove(id string) error {
	if err := p.fill(); err != nil {
		return err
	}
	return p.added(p.filling.piece.addForeign(id))
}

// fill makes sure that there is a piece to add to.
func (p *pool) fill() error {
	if p.filling != nil {
		return nil
	}
	p.written = true
	select {
	case p.filling = <-p.idle:
		return nil
	case <-p.ctx.Done():
		return context.Cause(p.ctx)
	}
}

func (p *pool) added(full bool) error {
	if full {
		w := p.filling
		p.filling = nil
		p.running.Go(func() { p.work(w) })
	}
	return context.Cause(p.ctx)
}

// work processes a worker's piece; the first error ends the work of all.
func (p *pool) work(w *worker) {
	if err := p.process(w); err != nil {
		p.cancel(err)
	} else if !w.updater.live {
		w.projector.status.change.partDone()
	}
	w.releasePiece()
	p.idle <- w
}

func (p *pool) process(w *worker) error {
	if p.pace == nil {
		return w.process(p.ctx, p.snapshot, p.version)
	}
	if err := p.pace.enter(p.ctx, len(w.piece.ends)); err != nil {
		return err
	}
	began := time.Now()
	defer func() { p.pace.leave(time.Since(began)) }()
	return w.process(p.ctx, p.snapshot, p.version)
}

// drain waits until everything that was added is written or parked, or returns the first error. If there is only one
// piece, the caller processes it, because a small round is faster without a change of goroutine.
func (p *pool) drain() error {
	if err := p.waiting.handOver(p.add); err != nil {
		return err
	}
	if w := p.filling; w != nil {
		p.filling = nil
		if w.rows != nil {
			w.earlier = p.overlappingPieces(w.rows)
		}
		p.work(w)
	}
	p.running.Wait()
	p.landed()
	if err := context.Cause(p.ctx); err != nil {
		return err
	}
	p.resetRetries()
	return nil
}

// resetRetries clears the retry state of all workers, because one may have given up work that another has since done.
// No worker may be running.
func (p *pool) resetRetries() {
	for _, w := range p.workers {
		w.repetition.over()
	}
}

// end removes what was added and not written, and waits for the workers.
func (p *pool) end() {
	p.cancel(context.Canceled)
	p.waiting.forget()
	if w := p.filling; w != nil {
		p.filling = nil
		w.releasePiece()
		w.piece.reset()
		p.idle <- w
	}
	p.running.Wait()
	p.landed()
	p.snapshot = nil
}

// tally counts what a pool's workers have settled.
type tally struct{ documents, deletes, parked atomic.Int64 }

type tallied struct{ documents, deletes, parked int64 }

func (t *tally) read() tallied {
	return tallied{t.documents.Load(), t.deletes.Load(), t.parked.Load()}
}

func (t *tally) since(before tallied) tallied {
	now := t.read()
	return tallied{now.documents - before.documents, now.deletes - before.deletes, now.parked - before.parked}
}
