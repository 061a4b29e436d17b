package demo

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"time"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// balancer is the load balancer of a cluster. It sends each request to the first node that accepts it.
type balancer struct{ addresses []string }

// startBalancer listens on an address, and forwards to the others until stop is called.
func startBalancer(ctx context.Context, listen string, addresses []string) (stop func() error, err error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", listen)
	if err != nil {
		return nil, fmt.Errorf("start the load balancer: %w", err)
	}
	b := &balancer{addresses}
	proxy := &httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", listen },
		Transport: outgoing.Options{Dial: b.dial, NoKeepAlive: true, NoProxy: true}.Transport(),
		ErrorLog:  slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // streams end with their node
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			http.Error(w, "no node has answered: "+err.Error(), http.StatusBadGateway)
		},
	}
	return serve(&http.Server{Handler: proxy, ReadHeaderTimeout: time.Minute}, listener), nil
}

// dial connects to the first node that listens.
func (b *balancer) dial(ctx context.Context, network, _ string) (conn net.Conn, err error) {
	for _, address := range b.addresses {
		if conn, err = new(net.Dialer).DialContext(ctx, network, address); err == nil {
			break
		}
	}
	return conn, err
}
