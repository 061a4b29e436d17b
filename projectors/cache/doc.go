// Package cache keeps the documents of views in Redis and reads them back: by id, and by declared lookups such as
// "all orders of a customer".
//
// Invariants:
//   - A document is only replaced by one of the same or a newer version. A deletion leaves a tombstone with its
//     version, for a time, so that this also holds for deleted documents.
//   - A document and its places in the lookups change in one step.
//   - A missing key does not mean that a document does not exist: it may have expired or been evicted. A Reader
//     composes missing documents again. Only a tombstone, or the source, shows that a document does not exist.
//   - Data that Redis has lost is noticed. Redis counts the writes of a generation, and this process remembers the
//     highest count that it has seen. If Redis returns a lower count, it was emptied, restored or failed over to an
//     older copy. Then reads return ErrUnavailable and writes sink.ErrLost, until the lost data is written again.
//     A lenient read (query.Leniently) is answered as soon as the generation was opened again.
//
// A Client is a connection to Redis. A Store keeps the documents of one view in it (sink.Store), and a Reader
// reads them. Package views composes the documents, and package projectors decides when they are written.
package cache
