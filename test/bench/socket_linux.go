package main

import (
	"errors"
	"syscall"
)

// shrinkSocket gives a socket the smallest receive buffer, and small segments. The kernel sizes the peer's send buffer
// by the segments, which have 64 KiB on loopback.
func shrinkSocket(_, _ string, socket syscall.RawConn) (err error) {
	failed := socket.Control(func(fd uintptr) {
		err = errors.Join(
			syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 1),
			syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, 536))
	})
	return errors.Join(failed, err)
}

// openFilesMax returns how many files a process may open.
func openFilesMax() (uint64, error) {
	var limit syscall.Rlimit
	err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit)
	return limit.Max, err
}
