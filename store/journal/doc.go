// Package journal is the durable stream of events: what happened, in commit order. It stands
// between the replication slot and the sinks, so that a slow sink delays neither the source nor another sink.
//
// The package owns the batch format, the order of batches, their chain, retention and the memory of recent batches. A
// Log stores the bytes: store/journal/segments on one machine, store/journal/jetstream beyond it; both pass test/journaltest. An
// Archive (store/journal/archive) may have what the Log no longer has, and readers continue from one to the other. What rows
// mean is left to packages row and schemas.
//
// Invariants:
//   - A batch is durable when Append returns, and one batch follows the other without a hole.
//   - Offsets only grow, and so do (CommitLSN, ordinal): each event of each transaction is in the journal
//     once, in commit order. An event that comes again is refused with ErrOutOfOrder.
//   - Damage and holes are found when read and reported as an exact range of batches. Only a Search skips batches,
//     and only those that cannot have what it selects.
//   - What an active reader still needs is not trimmed. When the size bound is reached, Append logs an error and waits.
//
// DESIGN.md in this folder describes the format, the assumptions about the machine and what the decisions cost.
package journal
