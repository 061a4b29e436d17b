package ingest

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// ErrJournalBehind means that the mirror has what the journal does not: the journal is older than it should be.
var ErrJournalBehind = errors.New("journal is behind the mirror")

// ErrMirrorBehind means that the mirror needs batches that the journal no longer has.
var ErrMirrorBehind = errors.New("mirror is behind the journal's first batch")

// CatchUp applies to the mirror what the journal has and the mirror does not. A new mirror starts at the
// journal's head: its tables are loaded from the source.
func CatchUp(ctx context.Context, j *journal.Journal, m *mirror.Mirror) error {
	head, at := j.Head(), m.Position()
	switch {
	case head.Offset == at:
		return nil
	case head.Offset < at:
		return fmt.Errorf("%w: journal ends at %v, mirror is at %v; restore the journal that belongs to it, or remove the mirror's folder to load it again", ErrJournalBehind, head.Offset, at)
	case at == 0:
		if err := m.Begin().Commit(head.Offset, head.EndLSN, head.Complete); err != nil {
			return fmt.Errorf("start mirror at %v: %w", head.Offset, err)
		}
		return nil
	}
	// The mirror has applied the batch of its position, so it needs the next one.
	switch err := j.Retains(event.NewOffset(at.Sequence()+1, 0)); {
	case errors.Is(err, journal.ErrTrimmed):
		return fmt.Errorf("%w: mirror is at %v, journal begins with batch %d; remove the mirror's folder to load it again", ErrMirrorBehind, at, j.First())
	case err != nil:
		return fmt.Errorf("catch mirror up from %v: %w", at, err)
	}
	for seq := at.Sequence() + 1; seq <= head.Offset.Sequence(); seq++ {
		b, err := j.Read(ctx, seq)
		if err != nil {
			return fmt.Errorf("catch mirror up: %w", err)
		}
		if err := Apply(m, b); err != nil {
			return fmt.Errorf("catch mirror up with batch %d: %w", seq, err)
		}
	}
	return nil
}

// Apply applies the batch that follows the mirror's position. It does not change the batch. If the batch has a gap, the
// mirror drops all tables, so none may be loading.
func Apply(m *mirror.Mirror, b *journal.Batch) error {
	if err := crossGap(m, b); err != nil {
		return err
	}
	batch := m.Begin()
	defer batch.Discard()
	if err := batch.Expect(eventsOf(b.Parts)); err != nil {
		return err
	}
	whole, lsn := true, pglogrepl.LSN(0)
	var ev event.Event // a copy, because the mirror completes what it is given
	for i := range b.Parts {
		part := &b.Parts[i]
		note, err := mirror.DoubtNoteOf(&part.Transaction)
		if err != nil {
			return err
		}
		batch.Note(note)
		for _, ev = range part.Events {
			if ev.After != nil && ev.After.HasErased() {
				batch.Forsake(ev.Schema.OID, errErased)
			} else if err := batch.Apply(&ev); err != nil {
				return fmt.Errorf("event %v: %w", ev.Offset, err)
			}
		}
		whole, lsn = part.Complete, part.EndLSN
	}
	return batch.Commit(b.Last(), lsn, whole)
}

// errErased is why a mirror that is older than an erasure loads a table again.
var errErased = errors.New("a change has values that were erased")
