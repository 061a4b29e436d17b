package pgconnect

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/secret"
)

// FrozenAfter is how long a server may be silent before its successor is looked for. It also limits each such search.
const FrozenAfter = 2 * time.Second

var errAbandoned = errors.New("the server does not answer, and another one accepts writes")

// servers has the present server of each address of a URL. All connections of the process share it.
var servers sync.Map

// server stands for all connections to one address. The system of a frozen Postgres still answers TCP, so they would
// never break.
type server struct {
	address string
	used    context.Context // ends when the server is abandoned
	end     context.CancelFunc
	reads   atomic.Uint64 // that have returned data
	probing sync.Mutex
}

func serverAt(address string) *server {
	s := &server{address: address}
	s.used, s.end = context.WithCancel(context.Background())
	present, _ := servers.LoadOrStore(address, s)
	return present.(*server)
}

// Abandon breaks a connection to a frozen server, and all others of the process to the same address. It may be called
// while they are in use.
func Abandon(conn *pgconn.PgConn) {
	raw := conn.Conn()
	if encrypted, ok := raw.(*tls.Conn); ok {
		raw = encrypted.NetConn()
	}
	if s, ok := raw.(*socket); ok {
		s.server.abandon()
	}
}

func (s *server) abandon() {
	silentHosts.Store(s.address, time.Now())
	servers.CompareAndDelete(s.address, s)
	s.end()
}

// probe abandons the server if it sends nothing while another host of the URL accepts writes. A server that only runs a
// long statement answers the probe itself.
func (s *server) probe(url *secret.Value, reads uint64) {
	if s.reads.Load() != reads || !s.probing.TryLock() {
		return
	}
	defer s.probing.Unlock()
	plain, err := Parse(url) // without the settings of a caller
	if err != nil {
		return // a file that the URL names is missing, which each new connection reports
	}
	plain.DefaultQueryExecMode = pgx.QueryExecModeExec
	ctx, cancel := context.WithTimeout(s.used, FrozenAfter)
	defer cancel()
	if len(plain.Primaries(ctx)) > 0 && s.reads.Load() == reads {
		s.abandon()
	}
}

// dial opens a connection that ends when the server is abandoned. If url is not nil, a long read probes its hosts.
func (s *server) dial(ctx context.Context, url *secret.Value, dial func(context.Context) (net.Conn, error)) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.used, cancel)()
	conn, err := dial(ctx)
	if err != nil {
		return nil, s.explain("dial", err)
	}
	return &socket{Conn: conn, server: s, url: url, release: context.AfterFunc(s.used, func() { _ = conn.Close() })}, nil
}

// explain replaces an error that abandon has caused.
func (s *server) explain(op string, err error) error {
	if err != nil && s.used.Err() != nil {
		return &net.OpError{Op: op, Net: s.address, Err: errAbandoned}
	}
	return err
}

// socket is a connection to a server.
type socket struct {
	net.Conn
	server  *server
	url     *secret.Value // nil unless it has other hosts to choose from
	release func() bool
}

func (c *socket) Read(p []byte) (int, error) {
	if c.url != nil {
		defer c.probeWhileSilent()()
	}
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.server.reads.Add(1)
	}
	return n, c.server.explain("read", err)
}

// probeWhileSilent probes the server after each FrozenAfter in which it has sent nothing, until stop is called.
func (c *socket) probeWhileSilent() (stop func()) {
	reads, stopped := c.server.reads.Load(), make(chan struct{})
	timer := time.AfterFunc(FrozenAfter, func() {
		for tick := time.Tick(FrozenAfter); ; {
			c.server.probe(c.url, reads)
			reads = c.server.reads.Load()
			select {
			case <-stopped:
				return
			case <-tick:
			}
		}
	})
	return func() {
		timer.Stop()
		close(stopped)
	}
}

func (c *socket) Close() error {
	c.release()
	return c.Conn.Close()
}
