package outgoing

import (
	"errors"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// This file limits how long the data of a TCP connection may stay unacknowledged. Without a limit, Linux notices a peer
// that has vanished only after about 15 minutes.

// SetUserTimeout sets the limit of a socket. It also applies to data that waits because the peer does not read.
func SetUserTimeout(socket syscall.RawConn, limit time.Duration) error {
	var refused error
	err := socket.Control(func(fd uintptr) {
		refused = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds()))
	})
	return errors.Join(err, refused)
}
