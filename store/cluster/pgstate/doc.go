// Package pgstate stores the shared state of a deployment in one schema of a Postgres database. It implements
// cluster.Backend.
//
// Format 1 has these tables:
//
//	format     number
//	duties     name, term, node, instance, next
//	nodes      name, heartbeat (JSON)
//	control    key, value
//	segments   first, kept: the table journal_<first>, whose entries before kept are trimmed
//	journal_N  sequence, piece, pieces, entry
//
// Invariants:
//
//   - Each write locks its duty's row FOR SHARE and compares the term, in its own transaction. Swap updates that row, so
//     it waits for writes that have passed the comparison, and all later ones fail.
//   - All writes of a duty use one connection, because concurrent share locks would create multixacts.
//   - A connection that replaces a broken one first ends the old session. So a delayed request cannot overwrite a
//     later one, and the outcome of a write without an answer can be read.
//   - A journal table is created in the transaction that stores its first entry, so none is empty.
//
// Without Config.Outlast, the server must not lose commits: a standby that can be promoted must be synchronous.
package pgstate
