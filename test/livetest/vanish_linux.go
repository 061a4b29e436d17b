package livetest

import (
	"context"
	"errors"
	"net"
	"net/http"
	"testing"

	"golang.org/x/sys/unix"
)

// Vanishing returns a transport for one connection. After vanish, its socket drops all packets that arrive, as if the
// client had left its network.
func Vanishing(t testing.TB) (_ *http.Transport, vanish func()) {
	dialed := make(chan *net.TCPConn, 1)
	transport := &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{KeepAlive: -1}).DialContext(ctx, network, address)
		if err == nil {
			dialed <- conn.(*net.TCPConn)
		}
		return conn, err
	}}
	return transport, func() {
		conn := <-dialed
		t.Cleanup(func() { _ = conn.Close() }) // the transport may have closed it
		socket, err := conn.SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
		failed := socket.Control(func(fd uintptr) {
			err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll)
		})
		if err = errors.Join(failed, err); err != nil {
			t.Fatal(err)
		}
	}
}
