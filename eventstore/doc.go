// Package eventstore (for applications) appends events to streams in the source database, and reads them.
//
// Invariants:
//   - The versions of a stream are 1, 2, 3, … without holes, in the order of commits.
//   - An event is stored once, however often its append is repeated with the same id.
//   - When Append returns, the events are on disk, whatever the session's synchronous_commit says. It returns a
//     position behind them, which is a token for read-your-writes.
//
// The SQL functions of package migrations keep these rules, not this package, so that they hold for every client. The
// database has no order among streams that can be followed: an event with a lower position may commit later. To follow
// events, read the journal.
//
// The other packages of this folder:
//
//	decider  commands on streams, and processes that are written in Go
//	folds    tables that are computed from streams
//	process  what a process decides; below it, processfile reads its YAML, executor runs it, and inspect reads it
//
// The folder may import delivery and the folders below it in ARCHITECTURE.md.
package eventstore
