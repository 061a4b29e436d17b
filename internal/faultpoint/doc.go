// Package faultpoint ends the process at a chosen place, as a power failure would: without deferred calls, flushes or
// answers. Tests build the binary with the tag faultpoint, and name the place in the environment:
//
//	LANTERNIST_FAULTPOINT=orders.search/rebuild/promoting/done      the first time that the place is reached
//	LANTERNIST_FAULTPOINT=orders.search/rebuild/filling/within#3    the third time
//
// A test can also stop the process at a place, to do something meanwhile or to kill it there:
//
//	LANTERNIST_HOLDPOINTS=DIR    if DIR/a_b exists, the process waits at a/b
//
// The process renames the file to DIR/a_b.held, and continues when that is removed.
//
// The package also makes disk operations fail or take longer, as files in a folder say (VariableFaults). On
// linux/amd64 it can change the wall clock of the process (VariableClock).
//
// Without the tag, Hit and Error do nothing and cost nothing. The callers define the places.
package faultpoint

import "strings"

// Variable is the environment variable that names the place.
const Variable = "LANTERNIST_FAULTPOINT"

// VariableHold is the environment variable that names the folder of the places to wait at.
const VariableHold = "LANTERNIST_HOLDPOINTS"

// HoldFile returns the name of the file that makes the process wait at a place.
func HoldFile(place ...string) string { return strings.ReplaceAll(strings.Join(place, "_"), "/", "_") }

// VariableFaults is the environment variable that names the folder of faults; see Error.
const VariableFaults = "LANTERNIST_FAULTPOINT_DIR"

// VariableClock is the environment variable that names a file with a number of seconds. The wall clock of the process
// differs from the machine's by this number, which may change at any time. The monotonic clock is not affected.
const VariableClock = "LANTERNIST_FAULTPOINT_CLOCK"
