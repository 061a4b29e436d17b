package servers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"syscall"
)

// Ports are below the ephemeral range of every system. Within that range, an outgoing connection of a client could take
// the port of a stopped server, or a client could connect to itself.
const (
	portFirst = 20000
	portLimit = 32000
)

// reservations keeps the sockets of reserve open.
var reservations sync.Map

// FreePorts returns n free TCP ports of the loopback address. While this process runs, no other call returns them,
// here or in another process. So a server can stop, and start again on its port.
func FreePorts(n int) ([]int, error) {
	ports := make([]int, 0, n)
	var last error
	for range 1000 {
		if len(ports) == n {
			return ports, nil
		}
		port := portFirst + rand.IntN(portLimit-portFirst)
		if last = reserve(port); last == nil {
			ports = append(ports, port)
		}
	}
	return nil, fmt.Errorf("find %d free ports on 127.0.0.1: %w", n, last)
}

// reserve checks that a TCP port is free. It binds the UDP port of the same number as a lock, which the kernel releases
// when this process ends.
func reserve(port int) error {
	socket, err := net.ListenPacket("udp4", Loopback(port))
	if err != nil {
		return err
	}
	if err := tryBind(port); err != nil {
		return errors.Join(err, socket.Close())
	}
	reservations.Store(port, socket)
	return nil
}

// tryBind binds a TCP port and releases it. No program starts meanwhile: until it is executed, a child has a copy of the
// socket, and that would keep the port busy.
func tryBind(port int) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		return err
	}
	return errors.Join(
		syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1), // as servers do
		syscall.Bind(fd, &syscall.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}),
		syscall.Close(fd))
}

// Loopback returns the address of a port on 127.0.0.1.
func Loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// Probe sends a request to a local port, and calls read with the first 64 KiB of the answer.
func Probe(ctx context.Context, port int, request string, read func(answer io.Reader) error) (err error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", Loopback(port))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(deadline); err != nil {
			return err
		}
	}
	if _, err := io.WriteString(conn, request); err != nil {
		return err
	}
	return read(io.LimitReader(conn, 64<<10))
}
