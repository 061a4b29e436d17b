package outgoing

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// ErrNoAuthorities means that a request was not sent, because the CA file has never been valid.
var ErrNoAuthorities = errors.New("no certificate authority is known")

// Trust makes a configuration for each connection, so that a renewed CA file needs no restart. It is safe for concurrent
// use. A shared configuration would have to verify in a callback, which does not get the server's IP address.
type Trust struct {
	settings TLS
	last     atomic.Pointer[tls.Config] // nil until the files were valid
}

// Trust checks the files as Config does.
func (t TLS) Trust() (*Trust, error) {
	trust := &Trust{settings: t}
	if _, err := trust.Current(); err != nil {
		return nil, err
	}
	return trust, nil
}

// Current reads the files, and returns a new configuration. While a file is invalid, such as during a renewal, it
// returns both the error and a copy of the former configuration.
func (t *Trust) Current() (conf *tls.Config, invalid error) {
	if conf, invalid = t.settings.Config(); invalid == nil {
		t.last.Store(conf)
	}
	return t.last.Load().Clone(), invalid
}

// Mention adds the error of Current to that of a connection. It adds only the text, because callers classify the result.
func Mention(err, invalid error) error {
	if err == nil || invalid == nil {
		return err
	}
	return fmt.Errorf("%w; %s", err, invalid.Error())
}

// Dialer returns a function that opens TLS connections. The timeout includes the handshake.
func (t *Trust) Dialer(timeout time.Duration) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conf, invalid := t.Current()
		conn, err := (&tls.Dialer{NetDialer: &net.Dialer{Timeout: timeout}, Config: conf}).DialContext(ctx, network, address)
		return conn, Mention(err, invalid)
	}
}

// Transport is what a client needs of an http.Transport.
type Transport interface {
	http.RoundTripper
	CloseIdleConnections()
}

// ClientTrusting is Client with the authorities of a PEM file in place of Options.TLS. For the file "" it equals Client.
// It does no I/O: the first request reads the file.
func (o Options) ClientTrusting(caFile string) *http.Client {
	return o.ClientOver(o.TransportTrusting(&Trust{settings: TLS{CAFile: caFile}}))
}

// TransportTrusting is Transport with a Trust in place of Options.TLS. The first request after each change of the CA
// file reads it. While the file is invalid, the errors of requests mention it.
func (o Options) TransportTrusting(trust *Trust) Transport {
	if trust.settings.CAFile == "" {
		o.TLS = trust.last.Load()
		return o.Transport()
	}
	return &caFileTransport{options: o, trust: trust}
}

// caFileTransport replaces its transport when a CA file changes. A dialer would not do, because http.Transport makes the
// handshake itself behind a proxy.
type caFileTransport struct {
	options Options
	trust   *Trust

	mu        sync.Mutex
	transport *http.Transport // nil until the file was valid
	version   os.FileInfo     // of the file that transport trusts
}

// RoundTrip implements http.RoundTripper.
func (t *caFileTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	transport, invalid := t.current()
	if transport == nil {
		if r.Body != nil {
			invalid = errors.Join(invalid, r.Body.Close())
		}
		return nil, fmt.Errorf("%w: %w", ErrNoAuthorities, invalid)
	}
	answer, err := transport.RoundTrip(r)
	return answer, Mention(err, invalid)
}

// current returns the transport for the last valid version of the file, and the error of the present version.
func (t *caFileTransport) current() (*http.Transport, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now, err := os.Stat(t.trust.settings.CAFile) // Current reports the error
	if was := t.version; err == nil && os.SameFile(was, now) && was.Size() == now.Size() && was.ModTime().Equal(now.ModTime()) {
		return t.transport, nil
	}
	conf, invalid := t.trust.Current()
	if invalid == nil {
		t.version = now
	} else if t.transport != nil || conf == nil {
		return t.transport, invalid
	}
	if t.transport != nil {
		t.transport.CloseIdleConnections()
	}
	t.options.TLS = conf
	t.transport = t.options.Transport()
	return t.transport, invalid
}

// CloseIdleConnections is called by the method of http.Client with that name.
func (t *caFileTransport) CloseIdleConnections() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.transport != nil {
		t.transport.CloseIdleConnections()
	}
}
