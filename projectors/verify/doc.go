// Package verify compares the documents that sinks hold with what a view's definition yields, and
// repairs them if asked.
//
// What the definition yields is composed at a Point: the mirror as it is (Mirror), or a copy of the view's tables
// taken from the source under one exported snapshot (Source). Both are points in commit order. A sink is read after its
// projector's watermark has reached the point, so it shows that point or a later one.
//
// RunQuery compares the documents with the rows of a user's SELECT instead. It runs in the process of a command, which
// reads the source itself, and reads the sinks through the daemon (Stored).
//
// The projectors and Mirror find rows through the same indexes. So Run first compares the view's indexes and summaries
// with the mirror's rows.
//
// Invariants: a document only counts as missing, extra or different if it was wrong at two points in a row. Neither the
// expected document nor that of the sink may have changed in between. So traffic causes no alarm: a document that was
// changed meanwhile is compared again at newer points, and counts as unsettled if it keeps changing. Only
// Projector.Refresh writes documents, so the rules of versions and of the single writer hold for repairs.
//
// Other packages write documents (projectors), decide which requests are allowed (httpapi), and show the results (cmd).
package verify
