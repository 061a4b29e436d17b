package e2e

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
)

// gate is a proxy of Postgres that delays the COPY of chosen tables. So a test can change the database during a first
// load: after its snapshot, and before or after the rows are copied.
type gate struct {
	t        *testing.T
	listener net.Listener
	server   string // host:port
	running  sync.WaitGroup

	mu    sync.Mutex
	hold  func(table string) bool
	see   func(query string) // called with each query; may be nil
	open  chan struct{}      // closed by release
	held  map[string]bool    // tables whose COPY waits or has waited
	conns map[net.Conn]bool
}

// newGate creates a gate for a database. It delays the tables for which hold returns true.
func newGate(t *testing.T, database *devstack.Database, hold func(table string) bool) *gate {
	t.Helper()
	u, err := url.Parse(database.URL())
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g := &gate{t: t, listener: listener, server: u.Host, hold: hold,
		open: make(chan struct{}), held: map[string]bool{}, conns: map[net.Conn]bool{}}
	g.running.Go(g.accept)
	t.Cleanup(g.close)
	return g
}

// url returns the database's URL through the gate.
func (g *gate) url(database *devstack.Database) string {
	u, err := url.Parse(database.URL())
	if err != nil {
		g.t.Fatal(err)
	}
	u.Host = g.listener.Addr().String()
	query := u.Query()
	query.Set("sslmode", "disable")
	u.RawQuery = query.Encode()
	return u.String()
}

// waits waits until the COPY of each of the tables is delayed.
func (g *gate) waits(tables ...string) {
	g.t.Helper()
	devstack.Eventually(g.t, readyWithin, func() error {
		g.mu.Lock()
		defer g.mu.Unlock()
		for _, table := range tables {
			if !g.held[table] {
				return fmt.Errorf("%s is not being copied; held are %v", table, g.held)
			}
		}
		return nil
	})
}

// release ends all delays, now and in the future.
func (g *gate) release() {
	g.mu.Lock()
	defer g.mu.Unlock()
	select {
	case <-g.open:
	default:
		close(g.open)
	}
}

// cut ends all connections and refuses new ones, as a server that has gone away does.
func (g *gate) cut() {
	if err := g.listener.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
		g.t.Error(err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for c := range g.conns {
		c.Close()
	}
}

func (g *gate) close() {
	g.release()
	g.cut()
	g.running.Wait()
}

func (g *gate) accept() {
	for {
		front, err := g.listener.Accept()
		if err != nil {
			if !errors.Is(err, net.ErrClosed) {
				g.t.Error(err)
			}
			return
		}
		back, err := net.DialTimeout("tcp", g.server, 10*time.Second)
		if err != nil {
			front.Close()
			continue // the client gets an error
		}
		g.mu.Lock()
		g.conns[front], g.conns[back] = true, true
		g.mu.Unlock()
		g.running.Go(func() {
			defer g.end(front, back)
			_, _ = io.Copy(front, back) // the daemon must handle a broken connection
		})
		g.running.Go(func() {
			defer g.end(front, back)
			_ = g.forward(back, front)
		})
	}
}

func (g *gate) end(conns ...net.Conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, c := range conns {
		c.Close()
		delete(g.conns, c)
	}
}

var copyCommand = regexp.MustCompile(`(?is)^COPY .*? FROM (?:ONLY )?"?public"?\."?(\w+)"?`)

// forward passes on the client's messages, one by one.
func (g *gate) forward(server io.Writer, client io.Reader) error {
	for header := 4; ; { // the startup message has no type
		message := make([]byte, header)
		if _, err := io.ReadFull(client, message); err != nil {
			return err
		}
		size := binary.BigEndian.Uint32(message[header-4:])
		if size < 4 || size > 64<<20 {
			return fmt.Errorf("message of %d bytes", size)
		}
		message = append(message, make([]byte, size-4)...)
		if _, err := io.ReadFull(client, message[header:]); err != nil {
			return err
		}
		if header == 5 && message[0] == 'Q' {
			g.pass(strings.TrimSpace(string(message[5:])))
		}
		if _, err := server.Write(message); err != nil {
			return err
		}
		header = 5
	}
}

// pass reports a query to see, and blocks if its table is to be delayed.
func (g *gate) pass(query string) {
	if g.see != nil {
		g.see(query)
	}
	m := copyCommand.FindStringSubmatch(query)
	if m == nil || !g.hold(m[1]) {
		return
	}
	g.mu.Lock()
	g.held[m[1]] = true
	g.mu.Unlock()
	<-g.open
}
