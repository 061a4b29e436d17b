// Package envelopes turns the journal's events into the envelopes that consumers get.
//
// The journal holds changes of rows and logical messages. A Translator makes envelopes of them. Each change has an
// envelope of its own, such as orders.updated. Rows of an outbox and messages are events that the application wrote.
// Rules make further events of changes, if necessary with other rows of the same transaction. Envelopes are not stored,
// so a declaration of today applies to the past, too. Only a rule that a migration has replaced keeps its changes: see
// History. Bindings maps the column names in a rule or a filter to the columns of each definition of a table.
//
// Invariants:
//   - The envelopes of an event follow from the event, its transaction and the declarations, and from nothing else. The
//     same event has the same envelopes, with the same ids, whenever it is read.
//   - Envelopes are in the order of their places, which is commit order. All envelopes of one event of the journal come
//     together.
//   - If a change or message should be an event and cannot be one, its own envelope has the reason. A consumer
//     of the event's type also gets a failure or a gap, or waits for a corrected declaration: see Feed.
//
// Other packages decide which events a consumer gets, and in which version of their types.
package envelopes
