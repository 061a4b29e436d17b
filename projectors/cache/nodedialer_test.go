package cache

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

// The server's certificate is only for 127.0.0.1. The URL's first host is never dialed.
func TestNodesAreAskedForTheirOwnName(t *testing.T) {
	ca := tlsproxy.NewAuthority(t)
	var mu sync.Mutex
	var asked []string
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = ca.Server(tls.NoClientCert)
	server.TLS.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		mu.Lock()
		defer mu.Unlock()
		asked = append(asked, hello.ServerName)
		return nil, nil
	}
	server.StartTLS()
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	for _, test := range []struct {
		firstHost, node, serverName string
		asked                       []string // an IP address is not sent
		accepted                    bool
	}{
		{"first.example", "localhost", "", []string{"localhost", "first.example"}, false},
		{"127.0.0.1", "localhost", "", []string{"localhost", ""}, true},
		{"first.example", "127.0.0.1", "", []string{"first.example", ""}, true},
		{"localhost", "localhost", "", []string{"localhost"}, false},
		{"first.example", "127.0.0.1", "set.example", []string{"set.example"}, false},
	} {
		cfg := Config{TLS: TLS{CAFile: ca.File, ServerName: test.serverName}}.withDefaults()
		dial, err := cfg.nodeDialer(&tls.Config{ServerName: test.firstHost})
		must(t, err)
		conn, err := dial(t.Context(), "tcp4", net.JoinHostPort(test.node, port))
		if err == nil {
			must(t, conn.Close())
		}
		mu.Lock()
		if !slices.Equal(asked, test.asked) || test.accepted != (err == nil) || err != nil && !errors.As(err, new(x509.HostnameError)) {
			t.Errorf("%+v: asked for %q, and got %v", test, asked, err)
		}
		asked = nil
		mu.Unlock()
	}
}
