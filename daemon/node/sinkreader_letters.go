package node

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/deadletter"
)

const (
	// lettersMax is how many dead letters of a projector a reader keeps. With more, the holder answers the reads that
	// need them.
	lettersMax = 1000
	// lettersIntervals is after how many intervals the letters are read again although the checkpoint has not moved.
	lettersIntervals = 10
	// lettersTimeout bounds that read, because it delays the checkpoint.
	lettersTimeout = time.Second
)

const errLettersUnknown reason = "only its holder knows its dead letters"

// letters has the dead letters of a projector, as they were read after a checkpoint. It is immutable.
type letters struct {
	deadletter.Unwritten
	complete   bool
	generation int
	checkpoint event.Offset
	read       time.Time
}

// readLetters reads the dead letters that a checkpoint covers. While the control store is unreachable, the known ones
// stay.
func (g *generation) readLetters(ctx context.Context, checkpoint event.Offset) {
	p, reader := g.placement, g.placement.view.reader
	known := p.letters.Load()
	if known != nil && known.generation == g.info.Number && (known.checkpoint == checkpoint || !known.complete) &&
		time.Since(known.read) < lettersIntervals*reader.options.Interval {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, lettersTimeout)
	defer cancel()
	unwritten, complete, err := deadletter.ReadUnwritten(ctx, reader.options.Control, p.name, lettersMax)
	if err != nil { // Run warns of a control store that is away
		reader.log.Debug("dead letters not read; the known ones stay", "projector", p.name, "error", err)
		return
	}
	p.letters.Store(&letters{Unwritten: unwritten, complete: complete, generation: g.info.Number, checkpoint: checkpoint, read: time.Now()})
}

// Unwritten returns the documents whose newest versions are dead letters. It does no I/O.
func (g *generation) Unwritten() (deadletter.Unwritten, error) {
	if known := g.placement.letters.Load(); known != nil && known.complete {
		return known.Unwritten, nil
	}
	return deadletter.Unwritten{}, errLettersUnknown
}

// WasWithdrawn reports whether a deletion that is newer than the known letters is the withdrawal of a dead letter. Older
// deletions cost no I/O. While the control store is unreachable, the known letters count.
func (g *generation) WasWithdrawn(ctx context.Context, id string, deleted event.Offset) bool {
	p, reader := g.placement, g.placement.view.reader
	if known := p.letters.Load(); deleted == 0 || known != nil && deleted < known.checkpoint {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, lettersTimeout)
	defer cancel()
	failed, err := deadletter.ReadFailed(ctx, reader.options.Control, p.name, id)
	if err != nil { // Run warns of a control store that is away
		reader.log.Debug("dead letters not read; the known ones stay", "projector", p.name, "error", err)
	}
	return failed
}
