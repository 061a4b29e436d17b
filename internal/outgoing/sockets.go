package outgoing

import (
	"context"
	"net"
	"sync"
)

// This file closes the network connections of a client library from outside. It is for libraries that keep a
// connection, or do not return, while the server is silent.

// DialFunc connects as net.Dialer.DialContext does.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Sockets has the open connections that it has made. It is safe for concurrent use.
type Sockets struct {
	dial   DialFunc
	ctx    context.Context // ends with Close
	cancel context.CancelFunc

	mu   sync.Mutex
	open map[*conn]struct{}
}

// NewSockets returns a group that connects with dial.
func NewSockets(dial DialFunc) *Sockets {
	ctx, cancel := context.WithCancel(context.Background())
	return &Sockets{dial: dial, ctx: ctx, cancel: cancel, open: map[*conn]struct{}{}}
}

// DialContext makes a connection. After Close it returns net.ErrClosed.
func (g *Sockets) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if g.Closed() {
		return nil, net.ErrClosed
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(g.ctx, cancel)()
	socket, err := g.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.Closed() {
		_ = socket.Close() // nothing was sent
		return nil, net.ErrClosed
	}
	c := &conn{socket, g}
	g.open[c] = struct{}{}
	return c, nil
}

// Dial is DialContext without a context.
func (g *Sockets) Dial(network, address string) (net.Conn, error) {
	return g.DialContext(context.Background(), network, address)
}

// Close closes all connections, and cancels the attempts to connect. It does not wait for any server.
func (g *Sockets) Close() {
	g.cancel()
	g.mu.Lock()
	defer g.mu.Unlock()
	for c := range g.open {
		_ = c.Conn.Close() // its reader and writer get the error
	}
	clear(g.open)
}

// Closed reports whether Close was called.
func (g *Sockets) Closed() bool { return g.ctx.Err() != nil }

// conn is a connection that leaves its group when it is closed.
type conn struct {
	net.Conn
	group *Sockets
}

func (c *conn) Close() error {
	c.group.mu.Lock()
	delete(c.group.open, c)
	c.group.mu.Unlock()
	return c.Conn.Close()
}
