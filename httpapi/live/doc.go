// Package live keeps the results of queries up to date from the writes of projectors. It has no HTTP, and knows access
// rules only as Query.Select.
//
// A server has one Hubs. For each client it calls Hubs.Subscribe and Subscription.Begin, and then Subscription.Take
// whenever Subscription.Ready has a value. Hubs runs one goroutine for each projector that has subscriptions, and one
// for each Window that is being read again.
//
// Invariants:
//   - A client that has applied a batch has the result at the batch's position. Positions never decrease.
//   - A batch removes only documents that the client has, and puts only bodies that differ from the client's.
//   - If changes cannot be passed on exactly, the subscription ends with a reason.
//   - A projector never waits for a client, or for Query.Select.
//   - Config.Memory limits the memory of all subscriptions together.
//
// DESIGN.md gives the reasons.
package live
