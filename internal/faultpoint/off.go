//go:build !faultpoint

package faultpoint

// Enabled reports whether the binary has fault points.
const Enabled = false

// Hit ends the process if this is the chosen place. The elements of its name are joined by slashes.
func Hit(...string) {}

// Error returns the error that an operation must fail with, or nil.
func Error(...string) error { return nil }
