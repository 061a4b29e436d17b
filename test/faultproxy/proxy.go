package faultproxy

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// Proxy is the proxy of one server. Its methods may be called concurrently.
type Proxy struct {
	address string

	mu       sync.Mutex
	target   string
	closed   bool
	listener net.Listener // nil while connections are refused
	links    map[*link]bool
	ways     [2]faults
	changed  chan struct{} // closed when a way changes
	stats    Stats
	running  sync.WaitGroup
}

// Stats counts the traffic of a proxy.
type Stats struct {
	Connections int      // accepted ones
	Open        int      // connections that have not ended
	Bytes       [2]int64 // passed on, by Direction
	Lost        [2]int64 // lost by Vanish
	Resets      int      // connections that were reset by Cut, Refuse or ResetAfter
}

// dialWithin is the longest time for connecting to the server.
const dialWithin = 5 * time.Second

// New returns a proxy for target, as host:port, and starts to accept connections.
func New(target string) (*Proxy, error) {
	p := &Proxy{target: target, links: map[*link]bool{}, changed: make(chan struct{})}
	ports, err := servers.FreePorts(1)
	if err != nil {
		return nil, fmt.Errorf("fault proxy: %w", err)
	}
	listener, err := listenOn(net.JoinHostPort("127.0.0.1", strconv.Itoa(ports[0])))
	if err != nil {
		return nil, fmt.Errorf("fault proxy: %w", err)
	}
	p.address = listener.Addr().String()
	p.accepting(listener)
	return p, nil
}

func listenOn(address string) (net.Listener, error) {
	return new(net.ListenConfig).Listen(context.Background(), "tcp4", address)
}

// Address returns the address that clients connect to, as host:port. It never changes.
func (p *Proxy) Address() string { return p.address }

// SetTarget makes new connections go to another server. Open connections stay with the old one.
func (p *Proxy) SetTarget(target string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.target = target
}

// Stats returns the current counts.
func (p *Proxy) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	stats := p.stats
	stats.Open = len(p.links)
	return stats
}

// Close ends all connections and returns when nothing is left. It may be called again.
func (p *Proxy) Close() error {
	p.mu.Lock()
	p.closed = true
	err := p.unlisten()
	for l := range p.links {
		l.reset()
	}
	p.mu.Unlock()
	p.running.Wait()
	return err
}

// accepting accepts connections until the listener is closed. The caller holds mu, or is the only user of the proxy.
func (p *Proxy) accepting(listener net.Listener) {
	p.listener = listener
	p.running.Go(func() {
		for {
			front, err := listener.Accept()
			if err != nil {
				if errors.Is(err, net.ErrClosed) {
					return
				}
				<-time.After(10 * time.Millisecond) // no file descriptors left: the next one may find some
				continue
			}
			p.running.Go(func() { p.connect(front) })
		}
	})
}

// unlisten refuses new connections. The caller holds mu.
func (p *Proxy) unlisten() error {
	if p.listener == nil {
		return nil
	}
	err := p.listener.Close()
	p.listener = nil
	return err
}

// connect connects a client to the server, and passes bytes on until both sides have ended.
func (p *Proxy) connect(front net.Conn) {
	p.mu.Lock()
	target := p.target
	p.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), dialWithin)
	defer cancel()
	back, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		reset(front)
		return
	}
	l := &link{proxy: p, front: front, back: back, ended: make(chan struct{})}
	p.mu.Lock()
	if p.closed || p.listener == nil {
		p.mu.Unlock()
		reset(front)
		reset(back)
		return
	}
	p.links[l] = true
	p.stats.Connections++
	p.mu.Unlock()
	l.run()
	p.mu.Lock()
	delete(p.links, l)
	p.mu.Unlock()
}

// reset closes a connection with a reset instead of an end of the stream.
func reset(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = conn.Close()
}
