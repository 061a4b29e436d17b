// Package relay sends the events of consumers to brokers, queues and webhooks.
//
// A Relay is the handler of a stream projector. For each event of the journal it makes the envelopes that its consumer
// reads, selects them by content, and turns them into messages. A Target delivers messages. Each kind of target has a
// package of its own, and passes the suite in relaytest.
//
// Invariants:
//   - Events that have a key or a row in common arrive in order, if the target keeps an order at all. A TRUNCATE stays in
//     order with the changes of its table, and a gap with all changes (see Order). The later event is sent after the
//     answer to the earlier one.
//   - A rejected event becomes a dead letter. The events that stay in order with it wait behind it, and all others continue.
//   - An outage of the whole target makes no dead letters. For a webhook, health distinguishes it from a failing message.
//   - The checkpoint passes an event only after the target has confirmed its messages.
//   - Delivery is at least once. A message has the same id each time.
package relay
