package journal

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/event"
)

// skipAtOnce is how many batches Skip holds in memory.
const skipAtOnce = 4096

// Skip appends batches without events until the last one has a sequence. A journal that has lost its end then uses no
// offset twice. The batches complete the last transaction, or else are one of their own, which takes one byte of the
// source's log. Skip must be called before the journal has readers. After an error the journal must be opened again.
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
