// Package follow decides what the names in source.tables and in views mean after migrations.
//
// A name means the table or column that has it. If none has, it means what it meant before, under its present name.
// The package only computes: ingest finds the changes, views compiles, and package engine pauses and switches.
package follow
