// Package natsconn connects to NATS servers and opens streams for packages that store data there. A first connection
// fails at once if no server answers. Later the connection is restored without a limit of attempts. The leader of a
// stream answers all reads.
package natsconn

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/nats-io/nats.go"
)

// A frozen server, or one whose network is interrupted, accepts data but does not answer. After this many unanswered
// pings the client connects to another one.
const (
	pingInterval  = 5 * time.Second
	unansweredMax = 2
)

// Connect connects to a server, or to the first that answers of several URLs separated by commas. The name shows
// in the server's list of connections. options are added, for example for a login.
func Connect(url, name string, log *slog.Logger, options ...nats.Option) (*nats.Conn, error) {
	conn, err := nats.Connect(url, append([]nats.Option{
		nats.Name(name),
		nats.MaxReconnects(-1),
		nats.PingInterval(pingInterval),
		nats.MaxPingsOutstanding(unansweredMax),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) {
			if err != nil {
				log.Warn("nats disconnected", "connection", name, "error", err)
			}
		}),
		nats.ReconnectHandler(func(c *nats.Conn) {
			log.Info("nats reconnected", "connection", name, "server", c.ConnectedAddr())
		}),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) {
			log.Warn("nats reported an error", "connection", name, "error", err)
		}),
		// Without a connection, a request fails at once. The caller repeats it if that is safe.
		nats.ReconnectBufSize(-1),
	}, options...)...)
	if err != nil {
		if errors.Is(err, nats.ErrNoServers) {
			return nil, fmt.Errorf("connect to nats: %w: is the server running, and is the url right?", err)
		}
		return nil, fmt.Errorf("connect to nats: %w", err)
	}
	return conn, nil
}
