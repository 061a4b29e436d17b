// Package query defines what readers ask of a view and what they get, for every sink: searches, documents, pages of
// lookups, and the errors of all these reads.
//
// ParseFilters, ParseSort, ParseNear and ParseRanges read the parts of a Query. A sink describes its fields in a
// Catalog. Catalog.Plan checks a query against them, and the sink translates the Plan for its engine.
//
// Invariants:
//   - A plan is within the limits on sizes, filters and words.
//   - Under a Restriction, a hidden field gets the error of an unknown one, and no note or suggestion names it.
//   - The package does no I/O, and imports no sink.
//
// Cursors and scores are left to the sinks, and the order of the steps for typed text to package searchbox.
package query
