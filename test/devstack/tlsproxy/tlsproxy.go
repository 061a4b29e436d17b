// Package tlsproxy puts TLS with a private authority in front of a test's server.
package tlsproxy

import (
	"crypto/tls"
	"io"
	"net"
	"sync"
	"testing"
)

// Start forwards TLS connections to the server at host:port until the test ends. It returns its own address, and a PEM
// file with the authority of its certificate. Clients must close their connections before the test ends.
func Start(t *testing.T, server string) (address, caFile string) {
	t.Helper()
	ca := NewAuthority(t)
	return StartWith(t, server, ca.Server(tls.NoClientCert)), ca.File
}

// StartWith is Start with a configuration of the caller.
func StartWith(t *testing.T, server string, config *tls.Config) (address string) {
	t.Helper()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", config)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { forward(t, client, server) })
		}
	})
	t.Cleanup(func() {
		if err := listener.Close(); err != nil {
			t.Error(err)
		}
		running.Wait()
	})
	return listener.Addr().String()
}

// forward copies in both directions until one side closes its connection, which is the only error of a copy.
func forward(t *testing.T, client net.Conn, address string) {
	defer client.Close()
	server, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	if err != nil {
		if t.Context().Err() == nil {
			t.Errorf("connect to %s: %v", address, err)
		}
		return
	}
	var answers sync.WaitGroup
	answers.Go(func() { _, _ = io.Copy(client, server) })
	_, _ = io.Copy(server, client)
	_ = server.Close()
	answers.Wait()
}
