package journal

import (
	"context"
	"fmt"
	"sort"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
)

// SeekLSN returns the offset after which Next returns exactly the transactions whose commit record is at lsn or later.
// If there are none yet, it is the journal's end. The error is a TrimmedError if the transaction at lsn may have been
// trimmed.
func (j *Journal) SeekLSN(ctx context.Context, lsn pglogrepl.LSN) (event.Offset, error) {
	offset, err := j.seek(ctx,
		func(h *header) bool { return h.parts > 0 && h.lastCommitLSN >= lsn },
		func(p *Part) bool { return p.CommitLSN >= lsn },
		func(h *header) bool {
			return h.firstCommitLSN < lsn || h.firstCommitLSN == lsn && h.firstOrdinal == 0
		})
	if err != nil {
		return 0, fmt.Errorf("seek position %s: %w", lsn, err)
	}
	return offset, nil
}

// SeekTime returns the offset after which Next returns all transactions that committed at t or later by the source's
// clock. If there are none yet, it is the journal's end. Where the clock went back, Next returns earlier ones, too. The
// error is a TrimmedError if transactions of that time may have been trimmed.
func (j *Journal) SeekTime(ctx context.Context, t time.Time) (event.Offset, error) {
	at := t.UnixMicro()
	offset, err := j.seek(ctx,
		func(h *header) bool { return h.parts > 0 && h.highestCommit >= at },
		func(p *Part) bool { return p.CommitTime.UnixMicro() >= at },
		func(*header) bool { return false }) // commit times do not follow commit order exactly
	if err != nil {
		return 0, fmt.Errorf("seek time %s: %w", t.UTC().Format(time.RFC3339Nano), err)
	}
	return offset, nil
}

// TransactionOf returns the complete transaction that p belongs to, and the offset of its first event. p must have
// events, and the journal must contain the commit. It returns a TrimmedError if the first event has been trimmed.
func (j *Journal) TransactionOf(ctx context.Context, p *Part) (tx event.Transaction, first event.Offset, err error) {
	tx, first = p.Transaction, p.Events[0].Offset
	if !p.Complete {
		sequence, err := j.search(ctx, first.Sequence(), j.Head().Offset.Sequence(), func(h *header) bool { return h.endLSN > p.CommitLSN })
		if err != nil {
			return tx, 0, err
		}
		b, err := j.Read(ctx, sequence)
		if err != nil {
			return tx, 0, err
		}
		for i := range b.Parts {
			if b.Parts[i].CommitLSN == p.CommitLSN {
				tx = b.Parts[i].Transaction
			}
		}
	}
	if p.First != 0 {
		first, err = j.SeekLSN(ctx, p.CommitLSN)
		first++
	}
	return tx, first, err
}

// seek finds the first batch for which contains is true, and returns the offset just before its first part for which
// reached is true. contains must stay true for all later batches. begins is called with that batch, and reports whether
// contains is certainly false for the previous one.
func (j *Journal) seek(ctx context.Context, contains func(*header) bool, reached func(*Part) bool, begins func(*header) bool) (event.Offset, error) {
	j.mu.RLock()
	first, head := j.first, j.head
	j.mu.RUnlock()
	past, reaches, away := j.past()
	from := first.sequence
	if reaches {
		from = past.First
	}
	sequence, err := j.search(ctx, from, head.sequence+1, contains)
	if err != nil {
		return 0, err
	}
	if sequence > head.sequence {
		return head.last(), nil
	}
	b, err := j.Read(ctx, sequence)
	if err != nil {
		return 0, err
	}
	if sequence == from && b.header.previousSequence != 0 && !begins(&b.header) {
		// The trimmed batch before may have had matching parts. The journal's very first batch has no events.
		if away != nil {
			return 0, away
		}
		return 0, j.trimmed()
	}
	index := 0
	for i := range b.Parts {
		if reached(&b.Parts[i]) {
			break
		}
		index += len(b.Parts[i].Events)
	}
	return event.NewOffset(sequence, index) - 1, nil
}

// search returns the first sequence in [from, to) for whose header holds is true, or to. Once holds is true, it must
// stay true.
func (j *Journal) search(ctx context.Context, from, to uint64, holds func(*header) bool) (uint64, error) {
	if j.isArchived(from) {
		j.mu.RLock()
		first := j.first
		j.mu.RUnlock()
		if to > first.sequence && !holds(&first) {
			from = first.sequence + 1
		} else {
			return j.searchArchived(ctx, from, min(to, first.sequence), holds)
		}
	}
	j.mu.RLock()
	i := sort.Search(len(j.summaries), func(i int) bool { return holds(&j.summaries[i].end) })
	if i < len(j.summaries) {
		to = min(to, max(from, j.summaries[i].Last))
	}
	if i > 0 {
		from = max(from, min(to, j.summaries[i-1].Last+1))
	}
	j.mu.RUnlock()
	for from < to {
		middle := from + (to-from)/2
		j.mu.RLock()
		b, recent := j.recent.batch(middle)
		j.mu.RUnlock()
		var h header
		if recent {
			h = b.header
		} else {
			var err error
			if h, err = j.readHeader(ctx, middle); err != nil {
				return 0, err
			}
		}
		if holds(&h) {
			to = middle
		} else {
			from = middle + 1
		}
	}
	return from, nil
}
