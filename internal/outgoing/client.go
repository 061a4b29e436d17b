// Package outgoing builds the HTTP clients and the TLS configurations with which the daemon and its commands connect to
// other services. No other package builds them, or reads a file of certificate authorities.
//
// Invariants: TLS has at least version 1.2. A client follows no redirect unless its user has a policy for that, because
// requests have credentials for one host. Clients share no connections. Login repeats a request once after a secret has
// changed. Other retries, and limits on the size of answers, are left to the user.
//
// Sockets and SetUserTimeout end connections that a client library would keep open.
package outgoing

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"
)

// Options configure a client or a transport. The zero value is valid.
type Options struct {
	// Timeout limits a client's request, with its answer. Default: only the request's context limits it.
	Timeout time.Duration
	// Redirect is a client's http.Client.CheckRedirect. Default: the redirect is returned as the answer.
	Redirect func(next *http.Request, earlier []*http.Request) error

	// TLS is fixed; for a CA file, use TransportTrusting. Default: the system's authorities are trusted.
	TLS *tls.Config
	// ConnectTimeout limits opening a connection, and then its TLS handshake. Default: 30s and 10s.
	ConnectTimeout time.Duration
	// Dial opens connections, with its own time limit. Default: TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// IdleConnections is how many unused connections are kept for each host. Default: 2.
	IdleConnections int
	// IdleTimeout is how long they are kept. Default: 90s.
	IdleTimeout time.Duration
	// MaxHeaderBytes limits the header of an answer. Default: 10 MiB.
	MaxHeaderBytes int64
	// BufferBytes is the size of a connection's buffer in each direction. Default: 4 KiB.
	BufferBytes int
	// NoKeepAlive closes each connection after its request. Default: false.
	NoKeepAlive bool
	// NoProxy ignores HTTP_PROXY and HTTPS_PROXY. Default: false.
	NoProxy bool
	// NoHTTP2 uses HTTP/1.1 even if the server has HTTP/2. Default: false.
	NoHTTP2 bool
	// NoCompression does not ask for answers in gzip. Default: false.
	NoCompression bool
}

// Client returns a client with a new transport.
func (o Options) Client() *http.Client { return o.ClientOver(o.Transport()) }

// ClientOver returns a client for a transport that the caller has adjusted or wrapped. Only Timeout and Redirect apply.
func (o Options) ClientOver(transport http.RoundTripper) *http.Client {
	c := &http.Client{Transport: transport, Timeout: o.Timeout, CheckRedirect: o.Redirect}
	if o.Redirect == nil {
		c.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	return c
}

// Transport returns a new transport. The caller may adjust it before the first request.
func (o Options) Transport() *http.Transport {
	t := defaultTransport()
	t.MaxIdleConns, t.MaxIdleConnsPerHost = 0, o.IdleConnections
	t.MaxResponseHeaderBytes = o.MaxHeaderBytes
	t.WriteBufferSize, t.ReadBufferSize = o.BufferBytes, o.BufferBytes
	t.IdleConnTimeout = cmp.Or(o.IdleTimeout, 90*time.Second)
	t.TLSHandshakeTimeout = cmp.Or(o.ConnectTimeout, 10*time.Second)
	t.DisableKeepAlives, t.DisableCompression, t.ForceAttemptHTTP2 = o.NoKeepAlive, o.NoCompression, !o.NoHTTP2
	if o.TLS != nil || o.NoHTTP2 { // the default configuration offers HTTP/2
		t.TLSClientConfig = cmp.Or(o.TLS.Clone(), defaultTLS())
	}
	if o.Dial != nil {
		t.DialContext = o.Dial
	} else if o.ConnectTimeout != 0 {
		t.DialContext = (&net.Dialer{Timeout: o.ConnectTimeout}).DialContext
	}
	if o.NoProxy {
		t.Proxy = nil
	}
	return t
}

// defaultTransport returns a copy of Go's transport. A program that imports Lanternist may have wrapped that one.
func defaultTransport() *http.Transport {
	if t, ok := http.DefaultTransport.(*http.Transport); ok {
		return t.Clone()
	}
	return &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: 30 * time.Second}).DialContext}
}

// FollowRedirects is Go's default policy for redirects.
func FollowRedirects(_ *http.Request, earlier []*http.Request) error {
	if len(earlier) >= 10 {
		return errors.New("stopped after 10 redirects")
	}
	return nil
}
