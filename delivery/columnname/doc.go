// Package columnname finds the columns that a file names in each definition of a table. It compares Postgres column
// numbers, so a filter or an event rule reads the same column before and after a rename or a swap of names.
//
// It does no I/O. Its callers store the Bindings of a file, and decide what waits after an error.
package columnname
