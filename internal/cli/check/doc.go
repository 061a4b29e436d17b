// Package check finds the problems that keep a configuration from working, and shows what a daemon with this
// configuration would change.
package check
