// Package consumers determines what each consumer of events is given: which types, in which
// version, and how much of them.
//
// Producers need not know their consumers. The configuration of a consumer applies to all events in the journal, also
// to those that were written before it.
//
// Invariants:
//   - A consumer never gets an event in another version than it wants without notice. An event that cannot be converted
//     to that version comes as it was written, and its metadata has an error.
//   - Every consumer is given the gaps in the journal, whatever it reads.
//   - No filter decides about a change that lacks a table or column which the filter names: see Names.
//
// A Sender supplies the rows that tables had before, and a DocumentFeed the documents of a view. Packages relay and
// queue deliver the events.
package consumers
