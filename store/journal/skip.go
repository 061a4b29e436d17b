package journal

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/event"
)

// skipAtOnce is how many batches Skip holds in memory.
const skipAtOnce = 4096

// Skip appends batches without events until the last one has the sequence to. A journal that has lost its end thus uses
// no offset twice. The batches complete the last transaction. If that is already complete, they form a new one, which
// takes one byte of the source's log. Skip must be called before the journal has readers. After an error the journal
// must be opened again.
func Skip(ctx context.Context, j *Journal, to uint64) error {
	j.appending.Lock()
	defer j.appending.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	tx := event.Transaction{XID: j.head.lastXID, CommitLSN: j.head.lastCommitLSN, CommitTime: time.UnixMicro(j.head.highestCommit)}
	first := j.head.nextOrdinal
	if j.head.complete {
		tx.XID, tx.CommitLSN, first = 0, max(j.head.endLSN, 1), 0
	}
	tx.EndLSN = tx.CommitLSN + 1
	for j.head.sequence < to {
		var entries [][]byte
		last := j.head
		for last.sequence < to && len(entries) < skipAtOnce {
			batch, entry, err := j.encode(&last, []Part{{Transaction: tx, First: first, Complete: last.sequence+1 == to}})
			if err != nil {
				return fmt.Errorf("skip to batch %d: %w", to, err)
			}
			entries, last = append(entries, entry), batch.header
		}
		if j.broken = AppendEntries(ctx, j.engine, j.head.sequence+1, entries); j.broken != nil {
			return fmt.Errorf("skip to batch %d: %w", to, j.broken)
		}
		j.head, j.recent = last, ring{limit: j.recent.limit}
	}
	return nil
}

// maxSkipped limits Journal.skipped, which takes about 200 bytes for each entry.
const maxSkipped = 2 * skipAtOnce

// isSkipped reports whether a batch has the form of those that Skip appends before its last one.
func (h *header) isSkipped() bool { return h.events == 0 && h.parts == 1 && !h.complete }

// readAhead is readEntry, but reads skipped batches in pages if the log can do that. Every reader passes thousands of
// them after a failover. Other entries are not kept, because they can be large.
func (j *Journal) readAhead(ctx context.Context, sequence uint64) (header, []byte, error) {
	j.mu.RLock()
	entry := j.skipped[sequence]
	j.mu.RUnlock()
	if entry != nil {
		h, err := j.checkEntry(sequence, entry)
		return h, entry, err
	}
	h, entry, err := j.readEntry(ctx, sequence)
	log, hasPages := j.engine.(interface {
		ReadMany(ctx context.Context, from uint64) ([][]byte, error)
	})
	if err != nil || !hasPages || !h.isSkipped() || j.isArchived(sequence) {
		return h, entry, err
	}
	page, err := log.ReadMany(ctx, sequence)
	if err != nil && !errors.Is(err, ErrNotFound) { // it may have been trimmed meanwhile
		return header{}, nil, err
	}
	j.keepSkipped(sequence, page)
	return h, entry, nil
}

// keepSkipped stores the skipped batches with which a page begins.
func (j *Journal) keepSkipped(sequence uint64, page [][]byte) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.skipped == nil || len(j.skipped)+len(page) > maxSkipped {
		j.skipped = map[uint64][]byte{}
	}
	for _, entry := range page {
		if h, err := j.checkEntry(sequence, entry); err != nil || !h.isSkipped() || sequence > j.head.sequence {
			return // a later read of a damaged entry reports the damage
		}
		j.skipped[sequence] = entry
		sequence++
	}
}

// AppendEntries appends consecutive entries to a log, with few commits if the log can do that. After an error, the
// first ones may be stored.
func AppendEntries(ctx context.Context, log Log, first uint64, entries [][]byte) error {
	if many, ok := log.(interface {
		AppendMany(ctx context.Context, first uint64, entries [][]byte) error
	}); ok {
		return many.AppendMany(ctx, first, entries)
	}
	for i, entry := range entries {
		if err := log.Append(ctx, first+uint64(i), entry); err != nil {
			return err
		}
	}
	return nil
}
