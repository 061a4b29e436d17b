// Package domain (part of the daemon) turns the journal's events into the envelopes that consumers get.
//
// The journal holds changes of rows and logical messages. A Translator makes envelopes of them. Each change has an
// envelope of its own, such as orders.updated. Rows of an outbox and messages are events that the application wrote.
// Rules make further events of changes, if necessary with other rows of the same transaction. Envelopes are not stored,
// so a declaration of today applies to the past, too.
//
// Invariants:
//   - The envelopes of an event follow from the event, its transaction and the declarations, and from nothing else. The
//     same event has the same envelopes, with the same ids, whenever it is read.
//   - Envelopes are in the order of their places, which is commit order. All envelopes of one event of the journal come
//     together.
//   - If a change or message should be an event and cannot be one, consumers get the change or message, with the
//     reason. No reader stops for it.
//
// Other packages decide which events a consumer gets, and in which version of their types.
package domain
