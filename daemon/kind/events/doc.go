// Package events checks and opens what the section events of a configuration declares: contracts, rules, consumers,
// relays, queues, folds, the audit index and the event store.
//
// It also reads the files of processes, because each process has a fold and event types. Package processes runs them.
package events
