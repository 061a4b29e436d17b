// Package follow decides what the names in source.tables and in views mean after migrations.
//
// A name means the table or column that has it. If none has, it means what it meant before, under its present name.
// Package ingest finds the changes, views compiles, and daemon pauses and switches.
//
// A Confirmer keeps a token from passing a migration that has sent no events.
package follow
