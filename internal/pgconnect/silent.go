package pgconnect

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/secret"
)

// silentFor is how long a host is tried last after it has not answered in time.
const silentFor = 10 * time.Minute

// silentHosts has the time of each address's last timeout. All URLs of the process share it, because a start opens
// dozens of connections one after another.
var silentHosts sync.Map

func isSilent(host *pgconn.FallbackConfig) bool {
	at, ok := silentHosts.Load(net.JoinHostPort(host.Host, strconv.Itoa(int(host.Port))))
	return ok && time.Since(at.(time.Time)) < silentFor
}

// trySilentLast moves the silent hosts of an attempt to the end.
func trySilentLast(c *pgconn.Config) {
	all := hostsOf(c)
	answering := slices.DeleteFunc(slices.Clone(all), isSilent)
	setHosts(c, append(answering, slices.DeleteFunc(all, func(host *pgconn.FallbackConfig) bool { return slices.Contains(answering, host) })...))
}

// watchDials ties the connections of an attempt to their servers. If the attempt chooses among the hosts of a URL, it
// also records their timeouts; otherwise choice is nil.
func watchDials(c *pgconn.Config, choice *secret.Value) {
	var names sync.Map  // of hosts, by IP address
	var dialed sync.Map // servers by address; a request to cancel must not wait for one that was abandoned
	lookup, dial := c.LookupFunc, c.DialFunc
	c.LookupFunc = func(ctx context.Context, host string) ([]string, error) {
		ips, err := lookup(ctx, host)
		for _, ip := range ips {
			names.Store(ip, host)
		}
		return ips, err
	}
	c.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		named := address
		if ip, port, err := net.SplitHostPort(address); err == nil {
			if host, ok := names.Load(ip); ok {
				named = net.JoinHostPort(host.(string), port)
			}
		}
		context.AfterFunc(ctx, func() { // ctx also limits the login
			if choice != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
				silentHosts.Store(named, time.Now())
			}
		})
		s, _ := dialed.LoadOrStore(named, serverAt(named))
		return s.(*server).dial(ctx, choice, func(ctx context.Context) (net.Conn, error) { return dial(ctx, network, address) })
	}
}
