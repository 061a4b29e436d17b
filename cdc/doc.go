// Package cdc reads the transactions that a Postgres database commits. It prepares the database
// (publication, slot), follows the slot, and hands over the transactions in commit order, in bounded deliveries, each
// exactly once per process.
//
// The parts, in the order in which a daemon uses them: [Preflight] lists every problem of a source with its fix,
// [Setup] creates what is missing, [LoadCatalog] describes the captured tables, a [Session] copies their existing rows,
// and a [Reader] follows their changes.
//
// Invariants:
//   - A Delivery's transactions are in commit order and none is left out or handed over twice, whatever happens
//     to the connection; changes of one transaction keep their ordinals on every re-delivery by Postgres.
//   - Only positions passed to [Reader.Acknowledge] are reported to the server, so the slot is never ahead of
//     what its caller made durable.
//   - The reader never counts as a synchronous standby, whatever synchronous_standby_names says.
//   - The reader sends its status to the server in time, however long a delivery takes.
//   - Memory is bounded: a transaction larger than a delivery is handed over in parts, and what is waiting to be
//     decoded has a limit. At that limit, the server has to wait.
//   - With Config.SpoolBytes, large transactions are received before their commit and wait on disk, encrypted. The
//     changes, ordinals and positions that are delivered stay the same.
//   - No definition, Delivery or copy has a column of Config.ExcludeColumns, and a table is never added to the
//     publication without the column list that it had. A [ColumnMemory] keeps both true across migrations.
//   - Values keep Postgres' text form, written under the same session settings on every connection, so the row
//     that a Session copied and the row that the Reader receives agree byte for byte.
//
// What a change means (events, their types and versions), and what is done with it, is left to others.
//
// The other packages of this folder:
//
//	ingest    moves transactions into journal and mirror, loads tables, and recovers after migrations and gaps
//	identity  records which source, slot, journal and mirror belong together
//
// The folder may import schemas and the folders below it in ARCHITECTURE.md.
package cdc
