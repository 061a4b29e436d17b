// Package sink is the contract between projectors and the services that they write to. Sinks and the targets of relays
// import it, and not the runner in package projectors.
//
// A sink implements Store and Generation, and passes the suite in test/sinktest. Class decides whether a failed write is
// repeated, becomes a dead letter, or stops its projector. A Circuit keeps calls away from a sink that does not answer,
// and Fence keeps a replaced daemon from writing. A Session notices a sink that goes back. WriteSize and SharedReads size
// the requests of a sink.
package sink
