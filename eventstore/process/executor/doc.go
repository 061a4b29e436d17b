// Package executor runs processes on Postgres. A Decider stores what package process decides, the clock fires timers
// and grants locks, and callers send requests. Only the decider decides: the others append events, which return to it
// through the journal. DESIGN.md has the guarantees and their reasons.
package executor
