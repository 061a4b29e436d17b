// Package event (for applications) defines how Lanternist describes a change: as a typed, versioned event with a place
// in the journal.
//
// An Event is derived from one row change (or logical message) of one committed transaction. Inside the process it
// stays in its compact form: rows in Postgres text form beside the table's schema. The envelope that consumers see
// (JSON, CloudEvents) is made only when they read it.
//
// Ordering: events of the journal are ordered by Offset; that order is commit order, and the order of changes inside a
// transaction. The pair (Transaction.CommitLSN, Ordinal) identifies an event for ever. LogPlace identifies a change
// when Postgres sends it again.
//
// The folder may import internal and the folders below it in ARCHITECTURE.md.
package event
