// Package valuetest compares the meaning of values with that in Postgres. It has only tests.
//
// A subject is a type of docs/views/column-types.md, a domain over it, a text with a collation, or the result of an expression. A use
// is a place that compares values, such as a join or a filter. TestValuesMeanWhatTheyMeanInPostgres tries each subject
// in each use. One of these must hold:
//   - The result equals that of the same SQL. A sum of floats may instead be the exact one, rounded once.
//   - The definition is refused with its line, or the request with a status 4xx and a reason.
//   - The result differs only in values for which check names the line, such as long numbers; see findings_test.go.
//   - The difference is one of a collation that the manual lists. exceptions_test.go names each.
//
// testdata/outcomes.txt records what is refused or named, so that a new such case fails the test. The flag -update
// writes it.
//
// By default, only texts in the default collation are tried in every locale, and requests ask for a few values. These
// variables control the test:
//
//	LANTERNIST_VALUES       all: every subject in every locale, with more values and PostGIS; make values sets it
//	LANTERNIST_VALUES_ONLY  a regular expression for the names of the subjects; all by default
package valuetest
