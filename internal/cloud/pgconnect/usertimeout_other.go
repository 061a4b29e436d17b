//go:build !linux

package pgconnect

import "net"

// setUserTimeout does nothing. As in libpq, tcp_user_timeout has an effect only on Linux.
func setUserTimeout(*net.Dialer, int) {}
