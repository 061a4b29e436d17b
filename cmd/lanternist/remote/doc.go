// Package remote is the client of a running daemon. It checks that the daemon that answers belongs to the
// configuration. InProcess returns the same client for routes that a command serves itself.
package remote
