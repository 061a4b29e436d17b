//go:build !linux

package main

import (
	"math"
	"syscall"
)

// shrinkSocket keeps the system's buffers, so stalled subscribers may not fill them.
func shrinkSocket(string, string, syscall.RawConn) error { return nil }

// openFilesMax reports no limit, because it is only checked on Linux.
func openFilesMax() (uint64, error) { return math.MaxUint64, nil }
