package route

import (
	"crypto/tls"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// watchClient makes the system close the connection of a live query if its client acknowledges nothing for
// Config.StreamStall. Otherwise the query would keep its place: heartbeats never fill the buffers, so no write blocks.
func (g *Gate) watchClient(r *http.Request) {
	if !strings.HasPrefix(r.URL.Path, SharedLivePath) && !strings.HasPrefix(r.URL.Path, SubscriptionsPath) {
		return
	}
	if v, ok := r.Context().Value(visitorKey{}).(*visitor); ok {
		if err := setUserTimeout(v.conn, g.cfg.StreamStall); err != nil {
			g.log.Debug("timeout of a connection not set", "error", err) // the client may have closed it
		}
	}
}

func setUserTimeout(conn net.Conn, limit time.Duration) error {
	switch c := conn.(type) {
	case *tls.Conn:
		return setUserTimeout(c.NetConn(), limit)
	case *countedConn:
		return setUserTimeout(c.Conn, limit)
	case *net.TCPConn:
		socket, err := c.SyscallConn()
		if err != nil {
			return err
		}
		return outgoing.SetUserTimeout(socket, limit)
	}
	return nil
}
