// Package lanternist is a map of the repository, and has no code. Lanternist reads the changes of a Postgres database,
// and keeps joined documents in Elasticsearch, Redis or Postgres.
//
// A change passes through the first five of these folders:
//
//	cdc/         Reads the replication stream of Postgres
//	store/       Keeps each change in a journal, and a local copy of the tables
//	views/       Joins rows into documents
//	projectors/  Writes the documents to Postgres, Elasticsearch and Redis, and events to brokers
//	httpapi/     Serves the documents, and waits for your writes
//	daemon/      Reads the configuration, and connects these parts
//	cmd/         Has the commands, their flags and their output
//	eventstore/  Has event streams, folds and processes
//	schemas/     Keeps the versions of tables and of event types
//	migrations/  Has the SQL of the outbox and the event store
//
// Applications may import only client, event, eventstore, eventstore/decider, migrations, schemas/contracts and
// schemas/contracts/contractstest. The names that the manual offers in them keep working. All other packages belong to
// the daemon, and change freely. The folder clients has the clients for TypeScript and Python.
//
// The manual is in docs, and the tests of the whole program are in test. ARCHITECTURE.md lists all folders, and explains
// how they work together.
package lanternist
