//go:build !race

package e2e

// buildFlags build the binary in the same way as the test.
var buildFlags []string

// fullRate is busyRate on a fast machine.
const fullRate = 150

// raced reports whether the binary has the race detector, which needs several times the memory.
const raced = false
