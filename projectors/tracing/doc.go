// Package tracing continues the traces of applications from the commit of a transaction to its documents.
//
// A transaction is traced if its context has a valid W3C traceparent with the sampled flag. It gets one span "journal",
// a child of the application's span. That span has a child for each projector whose documents the transaction affects.
//
// Invariants:
//   - Recording a span never blocks. If the queue is full, the span is dropped and counted.
//   - Spans contain positions, names and document ids. They have no other values of rows and no error texts of sinks,
//     because an erasure of personal data does not reach the collector.
//
// The id of the journal's span is a hash of the journal and the transaction. So a projector knows its parent span
// without shared state, also after a restart.
//
// Spans are sent as OTLP/HTTP in JSON, with the standard library. DECISIONS.md has the reason.
package tracing
