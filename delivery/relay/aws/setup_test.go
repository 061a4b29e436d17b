package aws

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/awstest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// isolate gives a test credentials, and hides the configuration and the role of the machine.
var isolate = awstest.Static

type openFunc func(context.Context, relay.Address) (relay.Target, error)

// openAt opens a target that can connect only to one server.
func openAt(t *testing.T, open openFunc, address, server string) *target {
	t.Helper()
	opened, err := open(t.Context(), relay.Address{URL: address, Endpoint: server})
	if err != nil {
		t.Fatal(err)
	}
	only, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	result := opened.(*target)
	transport := result.rest.Transport
	transport.Proxy = nil
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != only.Host {
			return nil, fmt.Errorf("the test does not connect to %s", address)
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	t.Cleanup(func() { result.Close() })
	return result
}

// proxy passes requests on to a server.
type proxy struct {
	*httptest.Server
	lose atomic.Int32 // this many answers are lost after the server has done what was asked
}

func proxyFor(t *testing.T, server string) *proxy {
	t.Helper()
	to, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	p := &proxy{}
	transport := &http.Transport{}
	forward := &httputil.ReverseProxy{
		Transport: transport,
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(to) },
	}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.Header.Get("X-Amz-Target"), "Get") || p.lose.Add(-1) < 0 {
			p.lose.CompareAndSwap(-1, 0)
			forward.ServeHTTP(w, r)
			return
		}
		forward.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	}))
	t.Cleanup(func() {
		p.Close()
		transport.CloseIdleConnections()
	})
	return p
}

func (p *proxy) interrupt(*testing.T) { p.lose.Store(3) }
