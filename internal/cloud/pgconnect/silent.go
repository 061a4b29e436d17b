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

// trySilentLast moves the silent hosts of an attempt to the end, and makes the attempt record its own timeouts.
func trySilentLast(c *pgconn.Config) {
	all := hostsOf(c)
	answering := slices.DeleteFunc(slices.Clone(all), isSilent)
	setHosts(c, append(answering, slices.DeleteFunc(all, func(host *pgconn.FallbackConfig) bool { return slices.Contains(answering, host) })...))

	var names sync.Map // of hosts, by IP address
	lookup, dial := c.LookupFunc, c.DialFunc
	c.LookupFunc = func(ctx context.Context, host string) ([]string, error) {
		ips, err := lookup(ctx, host)
		for _, ip := range ips {
			names.Store(ip, host)
		}
		return ips, err
	}
	c.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		context.AfterFunc(ctx, func() { // ctx also limits the login
			ip, port, err := net.SplitHostPort(address)
			if host, ok := names.Load(ip); err == nil && ok && errors.Is(ctx.Err(), context.DeadlineExceeded) {
				silentHosts.Store(net.JoinHostPort(host.(string), port), time.Now())
			}
		})
		return dial(ctx, network, address)
	}
}
