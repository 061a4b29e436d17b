// Package lanternist is a map of the repository, and has no code. Lanternist reads the changes of a Postgres database,
// and keeps joined documents in Elasticsearch, Redis or Postgres.
//
// Begin with these folders:
//
//	cmd/         the program: its commands, their flags and their output
//	cdc/         reads logical replication, and owns the slot and the publication
//	projectors/  writes documents to Elasticsearch (search), Redis (cache) and Postgres
//	schemas/     the versions of tables and of event types
//	migrations/  the SQL of the outbox and the event store
//
// A change goes from cdc through ingest into journal and mirror. Package views composes documents from the mirror,
// projectors writes them, and httpapi serves them. Package internal/engine connects these parts as config describes.
//
// Applications import client, eventstore, migrations, event, schemas/contracts and projectors/stream. The folder clients
// has the clients for TypeScript and Python. All other packages belong to the daemon.
//
// The manual is in docs, and the tests of the whole program are in e2e. ARCHITECTURE.md explains how the parts work
// together.
package lanternist
