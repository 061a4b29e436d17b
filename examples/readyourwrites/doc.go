// Package readyourwrites is the example of docs/reading/tokens.md: an account that is written in Postgres and read
// from Lanternist. It shows three ways to read that never return an older balance than the one that was written. An
// end-to-end test runs all of them against real services.
package readyourwrites
