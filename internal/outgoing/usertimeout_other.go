//go:build !linux

package usertimeout

import (
	"syscall"
	"time"
)

// Set does nothing, because only Linux has this limit.
func Set(syscall.RawConn, time.Duration) error { return nil }
