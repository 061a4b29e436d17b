package outgoing

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync"
)

// ErrNoAuthorities means that a request was not sent, because the CA file has never been valid.
var ErrNoAuthorities = errors.New("no certificate authority is known")

// ClientTrusting is Client with the authorities of a PEM file in place of Options.TLS. For the file "" it equals Client.
//
// It does no I/O. The first request reads the file, and so does the first one after each change. While the file is
// invalid, such as during a renewal, the former authorities stay in use, and the errors of requests mention it.
func (o Options) ClientTrusting(caFile string) *http.Client {
	if caFile == "" {
		return o.Client()
	}
	return o.ClientOver(&caFileTransport{options: o, file: caFile})
}

// caFileTransport replaces its transport when a CA file changes.
type caFileTransport struct {
	options Options
	file    string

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
	if err != nil && invalid != nil {
		return nil, fmt.Errorf("%w; %w", err, invalid)
	}
	return answer, err
}

// current returns the transport for the last valid version of the file, and the error of the present version.
func (t *caFileTransport) current() (*http.Transport, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now, err := os.Stat(t.file)
	if err != nil {
		return t.transport, fmt.Errorf("ca_file: %w", err)
	}
	if was := t.version; os.SameFile(was, now) && was.Size() == now.Size() && was.ModTime().Equal(now.ModTime()) {
		return t.transport, nil
	}
	options := t.options
	if options.TLS, err = (TLS{CAFile: t.file}).Config(); err != nil {
		return t.transport, err
	}
	if t.transport != nil {
		t.transport.CloseIdleConnections()
	}
	t.transport, t.version = options.Transport(), now
	return t.transport, nil
}

// CloseIdleConnections is called by the method of http.Client with that name.
func (t *caFileTransport) CloseIdleConnections() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.transport != nil {
		t.transport.CloseIdleConnections()
	}
}
