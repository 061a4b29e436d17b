//go:build !linux

package outgoing

import (
	"syscall"
	"time"
)

// SetUserTimeout does nothing, because only Linux has this limit.
func SetUserTimeout(syscall.RawConn, time.Duration) error { return nil }
