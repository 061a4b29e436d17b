package usertimeout

import (
	"errors"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Set sets the limit of a socket. It also applies to data that waits because the peer does not read.
func Set(socket syscall.RawConn, limit time.Duration) error {
	var refused error
	err := socket.Control(func(fd uintptr) {
		refused = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds()))
	})
	return errors.Join(err, refused)
}
