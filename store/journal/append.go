package journal

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/lanternist/lanternist/event"
)

// Append writes the parts as one batch and returns the offset of its last event, with index 0 when it has none. The
// batch is durable on return. Append sets the offsets in the events that were passed. A part that continues a
// transaction gets the Context of the earlier parts. One goroutine calls Append.
//
// When the size bound is reached and an active reader still needs old batches, Append logs one error and waits until
// there is room. If ctx ends first it returns ErrFull. Within a transaction it does not wait, because readers may need
// its end before they can continue.
//
// ErrOutOfOrder, ErrTooLarge and an ended context leave the journal as it was, unless the next Append returns
// ErrBroken. After ErrFenced, ErrBroken and any other error the journal must be opened again.
func (j *Journal) Append(ctx context.Context, parts []Part) (event.Offset, error) {
	return j.append(ctx, parts, true)
}

// AppendBeforeReaders is Append for a journal whose readers have not called Retain yet, and do not run. It neither
// removes batches nor waits for room, so the journal may exceed its size bound until the next Append.
func AppendBeforeReaders(ctx context.Context, j *Journal, parts []Part) (event.Offset, error) {
	return j.append(ctx, parts, false)
}

func (j *Journal) append(ctx context.Context, parts []Part, bounded bool) (event.Offset, error) {
	j.appending.Lock()
	defer j.appending.Unlock()
	if j.follows {
		return 0, fmt.Errorf("append: %w: this process only follows it", ErrFenced)
	}
	if j.broken != nil {
		return 0, fmt.Errorf("append: %w: %w", ErrBroken, j.broken)
	}
	j.mu.RLock()
	last, closed, forgets := j.head, j.closed, j.forgets
	j.mu.RUnlock()
	if closed {
		return 0, fmt.Errorf("append: %w", ErrClosed)
	}
	sequence := last.sequence + 1
	if err := j.passContext(ctx, &last, parts); err != nil {
		return 0, fmt.Errorf("append batch %d: %w", sequence, err)
	}
	var batch *Batch
	var entry []byte
	err := j.whenReachable(ctx, func() (err error) { // the keys of a Sealer may be stored beside the journal
		batch, entry, err = j.encode(&last, parts)
		return err
	})
	if err == nil && bounded {
		withinTransaction := last.lastCommitLSN != 0 && !last.complete
		err = j.makeRoom(ctx, uint64(len(entry)), !withinTransaction)
	}
	if err != nil {
		return 0, fmt.Errorf("append batch %d: %w", sequence, err)
	}
	if err := j.engine.Append(ctx, sequence, entry); err != nil {
		// After ctx has ended, only the engine knows whether the write began. If so, it refuses further appends.
		if !errors.Is(err, ErrTooLarge) && ctx.Err() == nil {
			j.broken = err
		}
		return 0, fmt.Errorf("append batch %d: %w", sequence, err)
	}
	index := 0
	for i := range parts {
		for k := range parts[i].Events {
			parts[i].Events[k].Offset = event.NewOffset(sequence, index)
			index++
		}
	}
	j.mu.Lock()
	j.head = batch.header
	j.recent.push(batch)
	j.grown.Notify()
	j.reached(false)
	j.mu.Unlock()
	j.summarize(batch, forgets)
	if !bounded {
		return batch.Last(), nil
	}
	if err := j.trimSometimes(ctx); err != nil {
		// The batch is durable, so Append succeeds. A later append tries the trim again.
		j.log.Error("journal not trimmed", "error", err)
	}
	return batch.Last(), nil
}

// passContext sets the Context of a part that continues the transaction of the last batch.
func (j *Journal) passContext(ctx context.Context, last *header, parts []Part) error {
	if last.complete || len(parts) == 0 || parts[0].CommitLSN != last.lastCommitLSN {
		return nil
	}
	var b *Batch
	err := j.whenReachable(ctx, func() (err error) {
		b, err = j.Read(ctx, last.sequence) // from memory, except for the first batch after a start
		return err
	})
	if err != nil {
		return fmt.Errorf("context of transaction %d: %w", last.lastXID, err)
	}
	if n := len(b.Parts); n > 0 {
		parts[0].Context = b.Parts[n-1].Context
	}
	return nil
}

// encode checks the parts against the end of the journal, and encodes them as a newly allocated entry. The returned
// batch shares the entry's memory.
func (j *Journal) encode(last *header, parts []Part) (*Batch, []byte, error) {
	h, err := nextHeader(last, parts)
	if err != nil {
		return nil, nil, err
	}
	if parts, err = sealed(parts, j.schemas); err != nil {
		return nil, nil, err
	}
	size := EncodedSize(parts)
	if size > math.MaxUint32 {
		return nil, nil, fmt.Errorf("%w: %d bytes", ErrTooLarge, size)
	}
	entry := appendParts(h.append(make([]byte, 0, size)), &h, parts)
	if most := j.engine.MaxEntry(); len(entry) > most {
		return nil, nil, fmt.Errorf("%w: %d bytes, the engine takes at most %d", ErrTooLarge, len(entry), most)
	}
	seal(entry)
	// Decode the entry before it is durable, so that malformed rows and unregistered schemas are found in time.
	batch, err := decodeBatch(entry, j.schemas)
	if err != nil {
		return nil, nil, fmt.Errorf("read back: %w", err)
	}
	return batch, entry, nil
}

// nextHeader returns the header of the batch that has these parts and comes after last. It checks the order: a transaction
// begins when the previous one is complete, and each event comes once.
func nextHeader(last *header, parts []Part) (header, error) {
	h := header{
		previousCRC: last.crc, sequence: last.sequence + 1, previousSequence: last.sequence, id: last.id,
		position: last.end(), appended: max(time.Now().UnixMicro(), last.appended),
		lowestCommit: last.highestCommit, highestCommit: last.highestCommit,
		firstCommitLSN: last.lastCommitLSN, firstOrdinal: last.nextOrdinal, nextOrdinal: last.nextOrdinal,
		lastCommitLSN: last.lastCommitLSN, endLSN: last.endLSN, lastXID: last.lastXID, complete: last.complete,
		parts: uint32(len(parts)),
	}
	if len(parts) == 0 {
		return header{}, errors.New("there are no parts")
	}
	events := 0
	for i := range parts {
		p := &parts[i]
		if err := h.follow(p); err != nil {
			return header{}, fmt.Errorf("part %d: %w", i, err)
		}
		at := p.CommitTime.UnixMicro()
		if i == 0 {
			h.firstCommitLSN, h.firstOrdinal, h.lowestCommit = p.CommitLSN, p.First, at
		}
		h.lowestCommit, h.highestCommit = min(h.lowestCommit, at), max(h.highestCommit, at)
		events += len(p.Events)
	}
	if events > event.MaxBatchEvents {
		return header{}, fmt.Errorf("%w: %d events, at most %d", ErrTooLarge, events, event.MaxBatchEvents)
	}
	h.events = uint32(events)
	return h, nil
}

// follow checks that p may come after the end that h describes, and moves that end to the end of p.
func (h *header) follow(p *Part) error {
	switch {
	case p.CommitLSN < h.lastCommitLSN, p.CommitLSN == h.lastCommitLSN && h.complete:
		return fmt.Errorf("%w: transaction %d at %s after transaction %d at %s",
			ErrOutOfOrder, p.XID, p.CommitLSN, h.lastXID, h.lastCommitLSN)
	case p.CommitLSN == h.lastCommitLSN:
		if p.XID != h.lastXID {
			return fmt.Errorf("%w: transaction %d continues as transaction %d", ErrOutOfOrder, h.lastXID, p.XID)
		}
		if p.First < h.nextOrdinal {
			return fmt.Errorf("%w: transaction %d continues at ordinal %d, want %d", ErrOutOfOrder, p.XID, p.First, h.nextOrdinal)
		}
	case !h.complete:
		return fmt.Errorf("%w: transaction %d begins before transaction %d is complete", ErrOutOfOrder, p.XID, h.lastXID)
	}
	next := p.First
	for i := range p.Events {
		ordinal := p.Events[i].Ordinal
		if p.Events[i].Derived {
			if i == 0 || ordinal != next-1 {
				return fmt.Errorf("%w: derived change %d of transaction %d does not follow the change that it is derived from", ErrOutOfOrder, ordinal, p.XID)
			}
			continue
		}
		if ordinal < next || ordinal == math.MaxUint32 {
			return fmt.Errorf("%w: ordinal %d of transaction %d, want at least %d", ErrOutOfOrder, ordinal, p.XID, next)
		}
		next = ordinal + 1
	}
	if p.Complete {
		if p.EndLSN <= p.CommitLSN {
			return fmt.Errorf("%w: transaction %d at %s is complete and ends at %s", ErrOutOfOrder, p.XID, p.CommitLSN, p.EndLSN)
		}
		h.endLSN = p.EndLSN
	} else if p.EndLSN != 0 && p.EndLSN <= p.CommitLSN {
		return fmt.Errorf("%w: transaction %d at %s ends at %s", ErrOutOfOrder, p.XID, p.CommitLSN, p.EndLSN)
	}
	h.lastXID, h.lastCommitLSN, h.nextOrdinal, h.complete = p.XID, p.CommitLSN, next, p.Complete
	return nil
}
