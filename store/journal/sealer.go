package journal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// Sealer encrypts parts of events, so that they cannot be read without its keys. It is safe for concurrent use.
//
// A row that Seal has changed begins with SealedMark, where other rows have their number of columns. A message has no
// rows, so its sealed content is stored in Before. The Sealer defines what follows the mark.
type Sealer interface {
	// Seal returns the parts in their stored form. That is parts itself if there is nothing to seal, or else a copy,
	// which may share memory. Everything that Open needs is durable when Seal returns.
	Seal(parts []Part) ([]Part, error)
	// Open restores an event that is sealed. Values whose key was erased are row.Erased, which is no error. The event's
	// new rows may share memory with the sealed ones, which Open does not change.
	Open(e *event.Event) error
}

// SealedMark is what a sealed row begins with. Tables of Postgres have at most 1,600 columns.
const SealedMark = "\xff\xff"

// ErrSealed means that an event is sealed and that there is no Sealer to open it.
var ErrSealed = errors.New("personal data is sealed, and the configuration has no privacy.keys to open it with")

// WithSealer returns schemas that also have a sealer. A journal, and everything else that reads or writes entries with
// these schemas, seals and opens events. If sealer is nil, WithSealer returns the schemas as they are.
func WithSealer(schemas Schemas, sealer Sealer) Schemas {
	if sealer == nil {
		return schemas
	}
	return sealing{schemas, sealer}
}

// sealing is a Schemas with a Sealer.
type sealing struct {
	Schemas
	Sealer
}

// sealed returns the parts as they are stored.
func sealed(parts []Part, schemas Schemas) ([]Part, error) {
	s, ok := schemas.(sealing)
	if !ok {
		return parts, nil
	}
	stored, err := s.Seal(parts)
	if err != nil {
		return nil, fmt.Errorf("seal: %w", err)
	}
	return stored, nil
}

// isSealed reports whether a row begins with SealedMark.
func isSealed(r row.Row) bool {
	return len(r) >= len(SealedMark) && string(r[:len(SealedMark)]) == SealedMark
}

// open opens a sealed event, and adds its new size to d.opened.
func (d *decoder) open(e *event.Event) error {
	s, ok := d.schemas.(sealing)
	if !ok {
		return ErrSealed
	}
	if err := s.Open(e); err != nil {
		return fmt.Errorf("open: %w", err)
	}
	d.opened += int64(len(e.Before) + len(e.After) + len(e.Content)) // at most: erased values take no memory
	return nil
}

// Forget drops the batches and summaries in memory, so that reads get what is stored. It is called after an erasure.
func (j *Journal) Forget() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.recent, j.summaries, j.summarized = ring{limit: j.recent.limit}, nil, 0
	j.forgets, j.forgotten = j.forgets+1, j.head.head().Offset
}

// Forgotten returns how often Forget was called, and the journal's end at the last call. Events up to that end that
// were read before the call may contain erased data. A reader that holds some must read them again; see ReadAgain.
func (j *Journal) Forgotten() (times uint64, end event.Offset) {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.forgets, j.forgotten
}

// ReadAgain replaces the events that are older than the last call of Forget by what is stored now, so that they have no
// erased data. The events must be in the order of the journal. Existing rows are skipped, because they are not stored.
func (j *Journal) ReadAgain(ctx context.Context, events []event.Event) error {
	_, end := j.Forgotten()
	var sequence uint64
	var stored []*event.Event // of that batch, in order
	for i := range events {
		offset := events[i].Offset
		if offset > end {
			return nil
		}
		if events[i].Op == event.Existing {
			continue
		}
		if stored == nil || offset.Sequence() != sequence {
			sequence, stored = offset.Sequence(), stored[:0]
			batch, err := j.Read(ctx, sequence)
			if err != nil {
				return err
			}
			for _, part := range batch.Parts {
				for k := range part.Events {
					stored = append(stored, &part.Events[k])
				}
			}
		}
		at, found := slices.BinarySearchFunc(stored, offset, func(e *event.Event, o event.Offset) int { return cmp.Compare(e.Offset, o) })
		if !found {
			return fmt.Errorf("the journal has no event %s", offset)
		}
		events[i] = *stored[at]
	}
	return nil
}
