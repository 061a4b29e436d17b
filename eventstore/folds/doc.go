// Package folds keeps a table in the mirror for each declared fold (envelopes.Fold). It has a row for
// each stream of the event store, which is the result of the stream's events. Views use these tables like those of the
// source.
//
// Rows are made in two ways, like those of the source's tables. For a new event, Derive appends the change of its
// stream's row, in the same batch of the journal. Events from before the fold was declared are folded from a snapshot
// of the mirror, and the rows are loaded (build). RowAsOf folds the beginning of one stream for a reader.
//
// Invariants: a row follows from its stream's events and the fold alone. So both ways make the same row, and a crash
// loses nothing that the journal does not bring again. A table is complete only when it has a row of every stream, by
// the present declaration of the fold. It is built again when the fold, the contracts that it casts by, or the load of
// the event store has changed. Put and Remove change the folds while the pump runs, with the same result as a start.
//
// It does not read definitions or evaluate them: that is package envelopes's.
package folds
