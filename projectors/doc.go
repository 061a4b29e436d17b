// Package projectors follows the journal and keeps a view's documents in a sink equal to the
// view's definition.
//
// A Runner belongs to one view in one sink. It works in rounds. A round takes a snapshot of the mirror, at the position
// M. It finds the documents that the journal's events since the last round, up to M, affect. It composes each of them
// once from the snapshot and writes it with M's offset as its version. The watermark moves to M when all of them are
// written or parked, and not before.
//
// Invariants:
//   - The watermark passes an event only when every document that it affects is written or parked. Readers' tokens
//     are compared with the watermark.
//   - A checkpoint may lag behind the watermark, never lead it. After a crash the events between are applied again,
//     which changes nothing: every write carries its version.
//   - Memory is limited, however many documents a transaction, a TRUNCATE or a lookup row affects: documents are
//     written in pieces.
//   - Nothing is dropped: an error repeats the operation, parks the document or stops the runner (sink.Class).
//   - In a cluster, a runner fences its sink before it reads a checkpoint. The sink then refuses every change of an
//     older term (sink.Fence).
//   - A document has the vector of its present text, or none. No write waits for an embedder (Vectors).
//   - An Observer gets every write of the live generation, or its observation ends.
//
// An updater without work rests, and a Dispatcher wakes it for the next event of its tables.
//
// The documents belong to a generation. A runner builds one by itself only if no generation is live, or if the live one
// cannot follow the journal. Its caller requests all other builds (Redefine, Rebuild). Meanwhile the runner still
// updates the live generation by its own definition. It fills the new one from a snapshot, lets it catch up, and
// promotes it in one step when its switch is open. Usually that is at once; see Prepare and Config.Switch.
//
// A table in doubt (mirror.Doubt) needs no build. Its differences arrive as events, and the watermark waits for the
// last one. A load needs no build either, nor does another compilation of the definition (Redefine) with
// Config.InPlace. The affected tenants are stale until their documents have been compared with the sink. The checkpoint
// lists them, and covers only the others. A repair uses the same comparison for a generation that cannot follow the
// journal.
//
// Package sink has what sinks implement. Package views determines which documents an event affects, and composes them.
// Package deadletter stores parked documents.
//
// The other packages of this folder:
//
//	sink                     the contract that every sink implements, and the classes of errors
//	search, cache, postgres  the sinks: Elasticsearch, Redis and Postgres
//	vectors                  calls embedders, and keeps their results
//	verify                   compares sinks with their definitions
//	asof, history            views as of a moment; earlier states of one document
//	tracing                  continues traces from a commit to its documents
//
// The folder may import views and the folders below it in ARCHITECTURE.md.
package projectors
