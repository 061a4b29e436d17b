package dev

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/outgoing"
)

// requestWait limits how long a request waits for a session that is starting.
const requestWait = 30 * time.Second

// address is where a front listens. The files are empty without TLS.
type address struct{ listen, certFile, keyFile string }

// front keeps the port of a run, and forwards requests to the present session, which authenticates them.
type front struct {
	address address
	url     string
	server  *http.Server // nil before listen
	served  chan error

	session  atomic.Pointer[httputil.ReverseProxy] // nil while no session answers
	failures atomic.Int64                          // counts the starts that have failed
}

// listen replaces the listener.
func (f *front) listen(ctx context.Context, a address, log *slog.Logger) error {
	if err := f.close(); err != nil {
		return err
	}
	listener, err := route.Listen(ctx, route.Config{Listen: a.listen, TLSCert: a.certFile, TLSKey: a.keyFile}, log)
	if err != nil {
		return err
	}
	scheme := "http://"
	if a.certFile != "" {
		scheme = "https://"
	}
	f.url, f.served = scheme+listener.Addr().String(), make(chan error, 1)
	f.server = &http.Server{Handler: f, ReadHeaderTimeout: requestWait, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)}
	go func() { f.served <- f.server.Serve(listener) }()
	return nil
}

func (f *front) close() error {
	if f.server == nil {
		return nil
	}
	err := f.server.Close()
	if served := <-f.served; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	f.server, f.address = nil, address{}
	return err
}

// forward sends requests to a session until stop is called. They keep their Host header, which the session checks.
func (f *front) forward(to net.Addr) (stop func()) {
	transport := outgoing.Options{NoProxy: true, NoCompression: true, IdleTimeout: time.Second}.Transport() // shorter than the session's
	var proxy *httputil.ReverseProxy
	// A read that the end of the session has interrupted is repeated in the next one.
	interrupted := func(r *http.Request) bool { return r.Method == http.MethodGet && f.session.Load() != proxy }
	proxy = &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host, r.Out.URL.RawQuery = "http", to.String(), r.In.URL.RawQuery
		},
		Transport: transport, ErrorLog: f.server.ErrorLog,
		ModifyResponse: func(answer *http.Response) error {
			if answer.StatusCode == http.StatusServiceUnavailable && interrupted(answer.Request) {
				return http.ErrServerClosed
			}
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, _ error) {
			if interrupted(r) {
				f.ServeHTTP(w, r)
			} else {
				writeNotReady(w)
			}
		},
	}
	f.session.Store(proxy)
	return func() {
		f.session.Store(nil)
		transport.CloseIdleConnections()
	}
}

func (f *front) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// The start that is under way may have begun before a mistake was corrected, so a request also waits for the next.
	last := f.failures.Load() + 2
	for end := time.Now().Add(requestWait); ; {
		if session := f.session.Load(); session != nil {
			session.ServeHTTP(w, r)
			return
		}
		if f.failures.Load() >= last || time.Now().After(end) || backoff.Sleep(r.Context(), pollInterval) != nil {
			writeNotReady(w)
			return
		}
	}
}

// writeNotReady omits the reason, because the caller is not authenticated.
func writeNotReady(w http.ResponseWriter) {
	route.Refuse(w, http.StatusServiceUnavailable, time.Second, "lanternist dev is not ready; its output has the reason")
}
