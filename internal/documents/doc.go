// Package documents turns the row events of a view's ledger into events with whole documents, for relays and queues.
//
// A ledger is a captured table with a checksum of each document. Its events are notices: they name a document, and are
// what the journal, queues and dead letters store. Feed.Complete adds the documents just before a delivery.
//
// Invariants:
//   - An event is skipped only if the journal has a later one for its document, or the document is withdrawn.
//   - A document is sent only if the journal has its checksum, unless the journal is full.
//
// Package postgres writes the ledger, and the engine captures it. DESIGN.md has the reasons.
package documents
