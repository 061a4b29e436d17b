// Package queue leases the events of a consumer to workers that compete for them.
//
// A stream projector adds a message for each selected event. A worker pulls messages, and then acknowledges them, returns
// them, or lets their lease expire. DESIGN.md describes the storage.
//
// Invariants:
//   - A message is removed only when it is acknowledged or its dead letter is discarded.
//   - Messages with the same key are leased and acknowledged in order. At most one pull has messages of a key.
//   - A message is not leased while an earlier one of another key exists that it stays in order with (see relay.Order).
//   - A leased, delayed or dead message blocks only these messages, until the queue has Config.MaxMessages messages.
//   - The effect of a call is durable when it returns. Leases and attempts survive a crash.
//
// Package relay compiles the rules that select events, and package httpapi has the routes.
package queue
