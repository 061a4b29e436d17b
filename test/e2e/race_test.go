//go:build race

package e2e

// buildFlags build the binary in the same way as the test.
var buildFlags = []string{"-race"}

// fullRate is busyRate on a fast machine. A binary with the race detector is several times slower.
const fullRate = 30

// raced reports whether the binary has the race detector, which needs several times the memory.
const raced = true
