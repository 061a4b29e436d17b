package rules

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
)

// scanStepsMax bounds the changed rows and affected documents that one scan examines. Beyond it, the scan invalidates
// all documents, because requests wait for it.
const scanStepsMax = 10_000

var (
	errConcerned = errors.New("a table of the view has changed")
	errAll       = errors.New("every document may have changed")
)

// catchUp invalidates the documents that have changed up to the mirror's progress.
func (t *tracker) catchUp(ctx context.Context) error {
	to, _ := t.store.mirror.Progress()
	from := event.Offset(t.scanned.Load())
	if from >= to.Offset {
		return nil
	}
	if t.visit(from, to.Offset, func(*event.Event) error { return errConcerned }) == nil {
		t.scanned.CompareAndSwap(uint64(from), uint64(to.Offset)) // if it fails, another goroutine has moved it
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	select {
	case t.scanning <- struct{}{}:
		defer func() { <-t.scanning }()
	case <-ctx.Done():
		return fmt.Errorf("wait for its changes: %w", context.Cause(ctx))
	}
	if from = event.Offset(t.scanned.Load()); from >= to.Offset {
		return nil
	}
	snapshot, err := t.store.mirror.Snapshot(ctx)
	if err != nil {
		return err
	}
	if err := t.invalidateAffected(snapshot, from); err != nil {
		t.store.log.Debug("all claims are composed again", "view", t.source.View.Name(), "why", err)
		t.invalidateAll()
		t.noteAnyUpdate(from, snapshot.Progress().Offset)
	}
	t.scanned.Store(uint64(snapshot.Progress().Offset))
	return snapshot.Close()
}

// invalidateAffected invalidates the documents that have changed between an offset and a snapshot. After an error, these
// are not known.
func (t *tracker) invalidateAffected(s *mirror.Snapshot, from event.Offset) error {
	steps := 0
	step := func() error {
		if steps++; steps > scanStepsMax {
			return errAll
		}
		return nil
	}
	return t.visit(from, s.Progress().Offset, func(ev *event.Event) error {
		if ev.Op == event.Gap {
			return errAll
		}
		all, err := t.followed.Affected(s, ev, nil, func(key []byte) error {
			if t.invalidate(t.source.View.ID(key)); ev.Op == event.Update {
				t.updated.Store(uint64(ev.Offset))
			}
			return step()
		})
		if all {
			return errAll
		}
		return errors.Join(err, step())
	})
}

// noteAnyUpdate takes each UPDATE of the view's tables between two offsets for a change of a document.
func (t *tracker) noteAnyUpdate(from, to event.Offset) {
	if t.visit(from, to, func(ev *event.Event) error {
		if ev.Op == event.Update {
			t.updated.Store(uint64(ev.Offset))
		}
		return nil
	}) != nil {
		t.updated.Store(uint64(to))
	}
}

// visit calls each for the gaps and the events of the view's tables after from, up to to. It does no I/O, and returns
// errAll for a batch that is not in memory.
func (t *tracker) visit(from, to event.Offset, each func(*event.Event) error) error {
	for sequence := from.Sequence(); sequence <= to.Sequence(); sequence++ {
		batch, ok := t.store.journal.Recent(sequence)
		if !ok {
			return errAll
		}
		if batch.Last() <= from {
			continue
		}
		for i := range batch.Parts {
			for k := range batch.Parts[i].Events {
				switch ev := &batch.Parts[i].Events[k]; {
				case ev.Offset <= from || ev.Offset > to:
				case ev.Op == event.Gap, ev.Schema != nil && t.tables[ev.Schema.OID]:
					if err := each(ev); err != nil {
						return err
					}
				}
			}
		}
	}
	return nil
}
