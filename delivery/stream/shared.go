package stream

import (
	"context"
	"sync"
	"weak"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// sharedSlots is how far apart, in batches, two projectors can be and still share them.
const sharedSlots = 1024

// SharedBatches lets projectors of one journal that catch up together decode each batch once. It keeps no batch from
// being garbage collected. The zero value is ready to use, and it is safe for concurrent use.
type SharedBatches struct {
	slots [sharedSlots]struct {
		sync.Mutex
		after    event.Offset
		erasures uint64 // how many the journal had seen before the batch was read
		batch    weak.Pointer[journal.Batch]
	}
}

// next is Journal.Next for an offset before the journal's end. s may be nil.
func (s *SharedBatches) next(ctx context.Context, j *journal.Journal, after event.Offset) (*journal.Batch, error) {
	if s == nil {
		return j.Next(ctx, after)
	}
	slot := &s.slots[after.Sequence()%sharedSlots]
	slot.Lock()
	defer slot.Unlock()
	erasures, _ := j.Forgotten()
	if batch := slot.batch.Value(); batch != nil && slot.after == after && slot.erasures == erasures {
		return batch, nil
	}
	batch, err := j.Next(ctx, after)
	if err != nil {
		return nil, err
	}
	slot.after, slot.erasures, slot.batch = after, erasures, weak.Make(batch)
	return batch, nil
}
