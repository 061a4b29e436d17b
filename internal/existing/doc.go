// Package existing sends the rows that tables have now to a relay or a queue. It reads them from the mirror, and a
// stream.Projector hands them on between the changes of the journal.
//
// A Sender belongs to one consumer and has at most one run. It reads one chunk of one table from a snapshot, and closes
// the snapshot at once. When the chunk is delivered, it stores the chunk's last key. Each chunk has its own snapshot:
// a row that appears behind this key meanwhile has a change of its own in the journal.
//
// The history of the event store is sent in the same way, but before all events of the journal: see StartHistory.
//
// Invariants:
//   - A chunk is never older than an event that the consumer has handled, and comes only from a completely loaded table.
//   - The stored key never passes a row that is neither delivered nor a dead letter.
//   - A table that is loaded again is sent from its beginning, because no event describes what the load has changed.
//   - One chunk is in memory. No snapshot is open while the consumer works or waits.
//
// The control store has the latest run of each consumer under existing/PROJECTOR, as JSON with the number of its format.
package existing
