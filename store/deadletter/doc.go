// Package deadletter keeps what a sink could never accept, with its payload, its reason and its
// offset, so that a projector can continue without losing it.
//
// A letter belongs to one projector and one document (or, of a stream, one event). Parking is durable before
// Park returns, so a checkpoint may pass the offset of a parked letter: a checkpoint covers only what was applied
// or parked. A later version of the document that the sink accepts resolves the letter.
//
// The letters live in the control store, ordered by projector and offset; see DESIGN.md for how. Memory has only their
// numbers by projector and class, and a sketch of fixed size. With these a projector can check after every write, at
// little cost, whether there is a letter to resolve.
//
// Package projectors decides which failures are permanent, how often a document is tried first, and how a letter is
// tried again. An Alert reports too many letters, or too old ones, to a webhook.
package deadletter
