package projectors

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// errNoRoom means that a piece cannot take a row: the transaction is too large for one piece, or the row of the key is
// unknown.
var errNoRoom = errors.New("piece cannot take the row")

// pieceInProgress is a piece of rows that a worker is writing.
type pieceInProgress struct {
	rows *pieceRows
	over chan struct{} // closed when it is written, or given up
}

// beginRows starts work on documents that are each made of one row, which an event has. end must follow.
func (p *pool) beginRows(ctx context.Context) {
	p.ctx, p.cancel = context.WithCancelCause(ctx)
	p.snapshot, p.version, p.last, p.written = nil, 0, 0, false
}

// put adds the document of a row, as of the event at an offset; schema is nil if the row was deleted. Nothing of a
// transaction is written before settle. After errNoRoom, the round must continue with a snapshot.
func (p *pool) put(key []byte, schema *row.Schema, after row.Row, at event.Offset) error {
	if err := p.fill(); err != nil {
		return err
	}
	if p.filling.rows == nil {
		if err := p.filling.takeRows(p.ctx); err != nil {
			return err
		}
	}
	if !p.filling.putRow(key, schema, after, at) {
		return errNoRoom
	}
	return nil
}

// settle marks the end of a transaction, whose result can now be written.
func (p *pool) settle() error {
	w := p.filling
	if w == nil || w.rows == nil {
		return nil
	}
	w.rows.settled = w.rows.version
	if !w.fullOfRows() {
		return nil
	}
	p.filling = nil
	w.over = make(chan struct{})
	w.earlier = p.overlappingPieces(w.rows)
	p.piecesInProgress = append(p.piecesInProgress, pieceInProgress{w.rows, w.over})
	p.running.Go(func() { p.work(w) })
	return context.Cause(p.ctx)
}

// overlappingPieces returns the pieces in progress that have a document in common with rows. The new piece must wait
// for them, so that the later write of a document comes last.
func (p *pool) overlappingPieces(rows *pieceRows) (earlier []<-chan struct{}) {
	under := p.piecesInProgress[:0]
	for _, f := range p.piecesInProgress {
		select {
		case <-f.over:
			f.rows.release()
			continue
		default:
		}
		under = append(under, f)
		if rows.meets(f.rows) {
			earlier = append(earlier, f.over)
		}
	}
	clear(p.piecesInProgress[len(under):])
	p.piecesInProgress = under
	return earlier
}

// switchToSnapshot continues with documents that are composed from a snapshot, which has everything that was put.
func (p *pool) switchToSnapshot(snapshot *mirror.Snapshot) error {
	p.running.Wait()
	p.landed()
	p.snapshot, p.version = snapshot, snapshot.Progress().Offset
	if w := p.filling; w != nil {
		w.releasePiece() // its keys stay
		return p.added(w.piece.full())
	}
	return context.Cause(p.ctx)
}

// landed releases the pieces in progress. All of them must have finished.
func (p *pool) landed() {
	for _, f := range p.piecesInProgress {
		f.rows.release()
	}
	clear(p.piecesInProgress)
	p.piecesInProgress = p.piecesInProgress[:0]
}

// takeRows prepares the worker's piece for rows.
func (w *worker) takeRows(ctx context.Context) error {
	memory, err := w.waitForMemory(ctx, reserveLeast)
	if err != nil {
		return err
	}
	w.memory, w.rows = memory, piecesOfRows.Get().(*pieceRows)
	return nil
}

// releasePiece releases the rows of a piece and their memory, and wakes the workers that wait for the piece.
func (w *worker) releasePiece() {
	switch {
	case w.over != nil: // the pool still reads the rows, and releases them later
		close(w.over)
	case w.rows != nil:
		w.rows.release()
	}
	w.over, w.rows, w.earlier = nil, nil, nil
	w.memory.release()
}

// putRow adds a row, if there is room.
func (w *worker) putRow(key []byte, schema *row.Schema, after row.Row, at event.Offset) bool {
	size := len(w.rows.data) + len(after)
	if len(w.rows.rows) >= 2*w.piece.limit || size > w.projector.cfg.PieceBytes || !w.memory.grow(int64(size), w.pieceMemory()) {
		return false
	}
	w.rows.version = at
	return w.rows.put(&w.piece, key, schema, after)
}

// fullOfRows reports whether the piece should be written at the end of its last transaction.
func (w *worker) fullOfRows() bool {
	return w.rows != nil && (w.piece.full() || len(w.rows.data) >= w.projector.cfg.PieceBytes/2)
}

// await waits for the pieces that must be written before this one.
func (w *worker) await(ctx context.Context) error {
	for _, over := range w.earlier {
		select {
		case <-over:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	w.earlier = nil
	return nil
}
