package cache

import (
	"net/url"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/views"
)

// Open connections stay with the former primary, and only those whose write is refused are replaced.
func TestFailoverBehindOneAddress(t *testing.T) {
	server := func() string {
		return devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{}}).Redis()
	}
	former, next := clientOf(t, server(), "p:", nil), clientOf(t, server(), "p:", nil)
	proxy, address := faultproxy.ForURL(t, former.cfg.URL)
	_, g := liveStore(t, clientOf(t, address, "p:", nil), orders)
	mustWrite(t, g, 1, order("1", "7", "", `"one"`))

	restore(t, next, dump(t, former))
	to, err := url.Parse(next.cfg.URL)
	must(t, err)
	must(t, commandsOf(former).Do(t.Context(), "REPLICAOF", to.Hostname(), to.Port()).Err())
	proxy.SetTarget(to.Host)
	devstack.Eventually(t, 20*time.Second, func() error {
		_, err := g.Write(t.Context(), 2, []views.Document{order("1", "7", "", `"two"`)})
		return err
	})
	wantDocument(t, next.Store(orders), "1", `"two" @2`)
}
