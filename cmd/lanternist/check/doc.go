// Package check finds the problems that keep a configuration from working, and shows what a daemon with this
// configuration would change.
//
// [Schema], [Save] and [Predict] are for CI. They read the files and the catalog of the source, and nothing else.
// A prediction needs the same database before and after the migration. Only OIDs and the numbers of columns tell a
// rename from a replacement, so a file of another database is refused instead of being matched by names.
//
// [EstimateCost] estimates the space that a deployment needs, and the time of its first load.
package check
