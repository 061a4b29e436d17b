// Package viewgen generates random tables, views of them, and changes, for tests whose oracle is Postgres.
//
// A view is one random tree that is printed twice: as a definition in YAML, and as an SQL query that returns the same
// documents. The package does not import views, so the two share no mistakes. It does no I/O.
//
// Invariants:
//   - A seed and the features decide the whole case.
//   - Every statement is valid whichever rows the tables have. So Shrink can leave out any of them.
//   - Floats are small multiples of a quarter, so their sums are exact in any order. No comparison needs a tolerance.
//
// TestViewsEqualSQL sends the changes through replication into a mirror. These variables control it:
//
//	LANTERNIST_VIEWGEN_CASES     the number of cases; 50 by default
//	LANTERNIST_SEED              the seed of the first case. Each further case has the next seed
//	LANTERNIST_VIEWGEN_FEATURES  what the cases may use: all (the default), none, or a list such as forms,groups
//	LANTERNIST_VIEWGEN_FAILURES  the number of failed cases after which the test ends; 1 by default
//	LANTERNIST_VIEWGEN_SHRINK    the time in which a failed case is made smaller; 30s by default
package viewgen
