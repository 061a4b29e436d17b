// Package remote is the client of a running daemon. It checks that the daemon that answers belongs to the
// configuration.
package remote
