package route

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// Strangers closes idle connections on which no request had a valid credential. Probes, preflights and the console's
// files need none, and their clients could otherwise keep all places of Config.MaxConnections.
type Strangers struct {
	Idle        time.Duration
	connections sync.Map // *visitor by net.Conn
}

// visitor is the state of one connection.
type visitor struct {
	conn    net.Conn
	trusted atomic.Bool
	closing *time.Timer
}

type visitorKey struct{}

// add implements http.Server.ConnContext.
func (s *Strangers) add(ctx context.Context, conn net.Conn) context.Context {
	v := &visitor{conn: conn, closing: time.AfterFunc(idleTimeout, func() { _ = conn.Close() })} // the client may have closed it
	v.closing.Stop()
	s.connections.Store(conn, v)
	return context.WithValue(ctx, visitorKey{}, v)
}

// onState implements http.Server.ConnState.
func (s *Strangers) onState(conn net.Conn, state http.ConnState) {
	found, ok := s.connections.Load(conn)
	if !ok {
		return
	}
	v := found.(*visitor)
	if state == http.StateIdle && !v.trusted.Load() {
		v.closing.Reset(s.Idle)
		return
	}
	v.closing.Stop()
	if state == http.StateClosed || state == http.StateHijacked {
		s.connections.Delete(conn)
	}
}

// trustConnection lets the connection of a request stay idle for idleTimeout.
func trustConnection(ctx context.Context) {
	if v, ok := ctx.Value(visitorKey{}).(*visitor); ok {
		v.trusted.Store(true)
	}
}

// NewHTTPServer returns a server with the limits of a configuration, and without a handler. The contexts of its
// requests derive from base.
func NewHTTPServer(base context.Context, cfg *Config, strangers *Strangers, log *slog.Logger) *http.Server {
	return &http.Server{
		BaseContext:       func(net.Listener) context.Context { return base },
		ConnContext:       strangers.add,
		ConnState:         strangers.onState,
		ReadHeaderTimeout: ReadHeaderTimeout,
		ReadTimeout:       ReadBodyTimeout,
		WriteTimeout:      cfg.MaxWait + cfg.ReadTimeout + 10*time.Second,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    MaxHeaderBytes,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}
