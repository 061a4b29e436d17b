// Package migrationgen generates sequences of schema migrations, for tests of `source.schema_change: follow` whose
// oracle is Postgres. TestMigrations in e2e runs them on a daemon. TestPredictions runs their [Sequence.Changes].
//
// The tables and views are fixed, so the role of each column is known. A [Sequence] chooses some views, and steps that
// migrate their tables, write rows, or disturb the daemon. Its [Script] has the SQL, and for each moment the queries
// that return the correct documents. The package does not import views, and does no I/O.
//
// A sequence is one line of text: views and options, and then the steps.
//
//	item owner listed; stop; rename-column items.title 7 atomic writes; start; copy-table items 3 read
//
// Invariants:
//   - A seed and the kinds decide the sequence, and the sequence decides the script.
//   - A step that does not fit the schema does nothing. So [Sequence.Reduce] can leave out any step.
//   - The correct documents do not depend on when the daemon reads the catalog. For example, a column that has replaced
//     another one is renamed only after the daemon has seen it.
package migrationgen
