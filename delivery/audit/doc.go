// Package audit keeps every event in Elasticsearch, in one index for each day or month, so that
// what happened can be searched long after the journal has dropped it.
//
// An Index is a stream.Handler. It takes the journal's events in order, translates them into the envelopes that GET
// /v1/events shows, and writes these in bulk. The time of an event determines the index of its envelopes. The change,
// and what is made of it, determine their ids, so writing an event again changes nothing.
//
// Invariants:
//   - Everything up to the offset that the projector has reached is in the index, is a dead letter, or is older than
//     the retention. So a reader that reads the index up to there, and the journal after that, gets everything.
//   - An event with personal data is stored with the names of the subjects, and with a copy without the data. An
//     erasure replaces the event by this copy, with a higher version. So no late write and no replay brings the data
//     back.
//   - An event is read as it was written, to the byte, except for the columns that are withheld since.
//
// Package stream stores the position of the projector. It also decides what happens to events that Elasticsearch
// refuses, and when they are tried again.
package audit
