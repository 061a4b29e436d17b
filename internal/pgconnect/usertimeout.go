package pgconnect

import (
	"net"
	"syscall"
	"time"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// setUserTimeout limits how long sent data may stay unacknowledged. As in libpq, it has an effect only on Linux.
func setUserTimeout(d *net.Dialer, millis int) {
	d.Control = func(network, _ string, socket syscall.RawConn) error {
		if network == "unix" {
			return nil
		}
		return outgoing.SetUserTimeout(socket, time.Duration(millis)*time.Millisecond)
	}
}
