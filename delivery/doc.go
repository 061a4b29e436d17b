// Package delivery has no code. Its packages pass the journal's events to consumers, in order and at least once:
//
//	stream     hands the journal's events to a handler, from a checkpoint
//	envelopes  the form of events for consumers, and the rules and folds that derive events
//	consumers  which events each consumer gets
//	relay      sends them to brokers and webhooks
//	queue      keeps them for workers
//	audit      writes them to an index
//
// A stream shows its status and replays as the projector of a view does, and classifies errors as a sink does. So these
// packages use the types of projectors and projectors/sink.
//
// The folder may import projectors and the folders below it in ARCHITECTURE.md.
package delivery
