// Package history returns earlier states of one document: as of a moment, after each of its
// changes, and the difference between two moments.
//
// It stores nothing. The events in the journal have the rows as they were before each change. So the past of a document
// is composed from the mirror's present snapshot, in which the newest events are undone in memory. It records which
// rows the document was made of, because only transactions that touched one of them can have changed it. Changes
// of other rows are not undone, and a journal.Search passes over the batches that have nothing else.
//
// Package asof defines what a moment is, and which transactions belong to it.
//
// Invariants:
//   - A document is the view's present definition, evaluated on its tables as they were after a whole number of
//     transactions in commit order. If the state of a table is not known, the document is refused and the error names
//     the table. It is not known before the table was loaded or truncated, or before the journal and its archive begin.
//     Nor is it known between a migration that sent no events and its differences (asof.CheckDoubts). A list of changes
//     has these differences at the time when they were found. It ends where a column was replaced, and for a
//     restricted reader at each state that is not known.
//   - The number of events, the memory and the number of requests at once are bounded. For a moment that is too far
//     back, package asof can make the whole view.
package history
