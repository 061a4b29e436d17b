package ingest

import (
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// split divides parts into batches of at most maxBytes and event.MaxBatchEvents events, in order. A transaction
// may be divided; only the last of its parts is complete. Almost always everything fits into one batch.
func split(parts []journal.Part, maxBytes int) [][]journal.Part {
	bytes, count := 0, 0
	for i := range parts {
		for k := 0; k < len(parts[i].Events); {
			next, size := groupEnd(parts[i].Events, k)
			if count > 0 && (bytes+size > maxBytes || count+next-k > event.MaxBatchEvents) {
				head, tail := cut(parts[i], k)
				batch := append([]journal.Part(nil), parts[:i]...)
				if k > 0 {
					batch = append(batch, head)
				}
				rest := append([]journal.Part{tail}, parts[i+1:]...)
				return append([][]journal.Part{batch}, split(rest, maxBytes)...)
			}
			bytes += size
			count += next - k
			k = next
		}
	}
	return [][]journal.Part{parts}
}

// through returns the place of the last change that has been read when batch i of batches is durable. txs were split
// into batches, and batch i ends within a transaction. Changes of tables that are not captured count as read, too.
func through(txs []cdc.Transaction, batches [][]journal.Part, i int) event.LogPlace {
	open := &batches[i][len(batches[i])-1]
	at := slices.IndexFunc(txs, func(tx cdc.Transaction) bool { return tx.CommitLSN == open.CommitLSN })
	changes := txs[at].Changes
	if i+1 < len(batches) {
		changes = changes[:batches[i+1][0].First-txs[at].First]
	}
	return changes[len(changes)-1].Place
}

// groupEnd returns where the events end that belong to event k, and the size of all. They are derived from it, or come
// from the same TRUNCATE.
func groupEnd(events []event.Event, k int) (next, size int) {
	size = journal.EncodedEventSize(&events[k])
	truncates := events[k].Op == event.Truncate
	for next = k + 1; next < len(events) && (events[next].Derived || truncates && events[next].Op == event.Truncate); next++ {
		size += journal.EncodedEventSize(&events[next])
	}
	return next, size
}

// cut divides a part before its event k. This need not be its change k, because changes of tables that are not captured
// are left out.
func cut(p journal.Part, k int) (head, tail journal.Part) {
	head, tail = p, p
	head.Events, head.Complete, head.EndLSN = p.Events[:k], false, 0
	tail.Events, tail.First = p.Events[k:], p.Events[k].Ordinal
	return head, tail
}
