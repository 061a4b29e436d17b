// Package store has no code. Its folder has everything that Lanternist keeps durably, apart from the documents in
// sinks.
//
//	journal     every event in commit order; segments and jetstream store it, and archive keeps its old batches
//	mirror      the latest version of every captured row; copies keeps it in a blob store
//	control     small state: positions, definitions, identities. Its README.md lists every stored format
//	deadletter  what a sink has refused, and the alerts about it
//	privacy     the encryption of personal data; keys has a key for each person
//	erasure     the destruction of a person's keys and copies
//	cluster     which node holds which duty; pgstate and natsstate store the state that nodes share
//
// The folder may import clients and the folders below it in ARCHITECTURE.md.
package store
