package route

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"sync"
)

// Listen opens a listener as a Server does, for a proxy that answers in its place.
func Listen(ctx context.Context, cfg Config, log *slog.Logger) (net.Listener, error) {
	return cfg.OpenListener(ctx, log)
}

// OpenListener opens the listener, unless there is one, and adds the bound on connections and TLS.
func (c *Config) OpenListener(ctx context.Context, log *slog.Logger) (net.Listener, error) {
	var conf *tls.Config
	if c.TLSCert != "" {
		cert, err := loadCertificate(c.TLSCert, c.TLSKey, log)
		if err != nil {
			return nil, fmt.Errorf("http: certificate: %w", err)
		}
		conf = &tls.Config{GetCertificate: cert.get, MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	}
	listener := c.Listener
	if listener == nil {
		var lc net.ListenConfig
		var err error
		if listener, err = lc.Listen(ctx, "tcp", c.Listen); err != nil {
			return nil, fmt.Errorf("http: %w", err)
		}
	}
	if c.MaxConnections > 0 {
		listener = bound(listener, c.MaxConnections)
	}
	if conf != nil {
		listener = tls.NewListener(listener, conf)
	}
	return listener, nil
}

// bounded is a listener that limits the number of open connections. More clients wait in the system's queue until a
// connection is closed. Connections must not take the file descriptors that journal, mirror and sinks need.
type bounded struct {
	net.Listener
	places chan struct{}
	closed chan struct{}
	once   sync.Once
}

func bound(l net.Listener, places int) net.Listener {
	return &bounded{Listener: l, places: make(chan struct{}, places), closed: make(chan struct{})}
}

// Accept implements net.Listener.
func (l *bounded) Accept() (net.Conn, error) {
	select {
	case l.places <- struct{}{}:
	case <-l.closed:
		return nil, net.ErrClosed
	}
	conn, err := l.Listener.Accept()
	if err != nil {
		<-l.places
		return nil, err
	}
	return &countedConn{Conn: conn, leave: sync.OnceFunc(func() { <-l.places })}, nil
}

// Close implements net.Listener.
func (l *bounded) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// countedConn is a connection that holds one of the places until it is closed.
type countedConn struct {
	net.Conn
	leave func()
}

// CloseWrite lets the server finish a refusal while the client is still sending. Close would reset the connection.
func (c *countedConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// Close implements net.Conn.
func (c *countedConn) Close() error {
	err := c.Conn.Close()
	c.leave()
	return err
}
