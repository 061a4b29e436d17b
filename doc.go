// Package lanternist is a map of the repository, and has no code. Lanternist reads the changes of a Postgres database,
// and keeps joined documents in Elasticsearch, Redis or Postgres.
//
// A change passes through the first six of these folders:
//
//	cdc/         Reads the replication stream of Postgres
//	journal/     Stores each change on disk, in commit order
//	mirror/      Keeps a local copy of the tables
//	views/       Joins rows into documents
//	projectors/  Writes the documents to Postgres, Elasticsearch and Redis
//	httpapi/     Serves the documents, and waits for your writes
//	cmd/         Has the commands, their flags and their output
//	schemas/     Keeps the versions of tables and of event types
//	migrations/  Has the SQL of the outbox and the event store
//
// Package daemon connects these parts as config describes.
//
// Applications may import only client, event, eventstore, eventstore/decider, migrations, schemas/contracts and
// schemas/contracts/contractstest. The names that the manual offers in them keep working. All other packages belong to
// the daemon, and change freely. The folder clients has the clients for TypeScript and Python.
//
// The manual is in docs, and the tests of the whole program are in e2e. ARCHITECTURE.md explains how the parts work
// together.
package lanternist
