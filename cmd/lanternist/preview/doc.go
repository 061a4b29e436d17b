// Package preview composes documents of a view from one read-only snapshot of the source. It needs no slot, no mirror
// and no sink.
//
// Package views composes the documents, as it does in the daemon. This package answers its reads: each lookup in an
// index of the mirror becomes a SELECT. A copy of the tables in a temporary mirror would be simpler, but would read
// all rows for one document.
//
// Invariants:
//   - The WHERE of a SELECT only narrows the candidates. It may find too many rows, but never too few. Package keyform
//     decides which of them match, so a locale or a time zone of the server does not change a document.
//   - Rows are visited in the order of their encoded keys, as in the mirror.
//   - No document is made of a part of its rows. A limit or row-level security causes an error.
//   - Only the keys and the columns that the view uses are selected.
//
// The samples of sample.go serve only estimates of sizes. They read all captured columns, and may guess joined rows.
package preview
