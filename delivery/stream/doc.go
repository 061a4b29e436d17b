// Package stream hands the journal's events, in their order, to a handler. Relays to brokers,
// processes and a user's own projectors are built on it.
//
// A Projector continues from its checkpoint, which it keeps in the control store. It hands events on in bounded slices,
// and saves the checkpoint afterwards. So each event is handed on at least once, and in the order of the journal. A
// Projector can start in the past: at the beginning of the stored events, an offset, a position or a time. Replay hands
// a range of stored events to the same handler again, and does not use the checkpoint. The handler can distinguish
// these calls with Replaying.
//
// Invariants:
//   - Events are handed on in the order of the journal. After a crash or an error, an event is handed on again only
//     together with all that follow it. A Replay also hands events on again.
//   - The checkpoint never passes an event that is neither handled nor parked. The journal drops nothing after it for
//     as long as the projector exists, running or not.
//   - A Replay hands on exactly the transactions of its range, and all events of each. If something cannot be read, it
//     ends, and hands on nothing after that.
//   - Live events and replayed ones never share a call of the handler, and calls never overlap.
//   - A handler with Hold may leave events pending (see PendingError). They come again at the front of the next slice.
//   - Existing rows (see Config.Existing) are handed on at the offset at which they were read, like events.
//   - The projector waits before an event that Config.Admit does not admit, and finishes all earlier ones.
//   - An error repeats the slice, parks the event or stops the projector. Nothing is dropped.
//   - With Hold, an event is handed on only after every earlier one with its key was handled, discarded or replaced
//     (see Config.Document). A waiting event is a dead letter of class waiting, which is durable before the checkpoint
//     passes it. At Config.HoldEvents held events, the projector stops.
//
// The handler decides where the events are sent, and in which form. Package projectors defines the classes of errors.
package stream
