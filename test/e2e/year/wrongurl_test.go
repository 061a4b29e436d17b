package year

import (
	"errors"
	"net/url"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

// traces returns what a daemon could leave on a server. Any write to a table or the catalog takes a transaction id.
const traces = `SELECT 'next transaction', pg_snapshot_xmax(pg_current_snapshot())::text
	UNION ALL SELECT 'slot ' || slot_name, slot_type FROM pg_replication_slots`

// mislead makes source.url lead to another server for a while. That server has the same login and database name.
func mislead(withTables bool) func(*world) error {
	return func(y *world) error {
		host, db := y.otherDatabase(withTables)
		defer db.close()
		before, err := db.pairs(traces)
		y.must(err)
		n := y.nodes[0]
		bodies, versions := y.leadAway(host)
		y.must(y.await(func() error { return n.hasOutage("source-other-system") }))
		y.must(y.trade())
		y.must(y.awaitNextAttempt())

		after, err := db.pairs(traces)
		y.must(err)
		if err := compareJSON(after, before); err != nil {
			y.violated("the other database has changed: %v", err)
		}
		bodiesNow, versionsNow := y.documents.list(n, operator, allViews, "")
		if err := errors.Join(compareJSON(bodiesNow, bodies), compareJSON(versionsNow, versions)); err != nil {
			y.violated("the other database has changed documents: %v", err)
		}
		y.leadTo(y.hosts...)
		return nil
	}
}

func (y *world) otherDatabase(withTables bool) (host string, db *session) {
	if y.other == nil {
		y.other = devstack.PostgresServer(y.t, servers.PostgresOptions{Settings: map[string]string{"autovacuum": "off"}})
	}
	admin := newSession(y.run, y.other.URL())
	defer admin.close()
	y.must(y.createDatabase(admin))
	u, err := url.Parse(y.other.URL())
	y.must(err)
	u.User, u.Path = url.UserPassword("shop", y.password), "/shop"
	db = newSession(y.run, u.String())
	if withTables {
		y.must(createTables(db))
	}
	return u.Host, db
}

// leadAway returns the documents as they are when the nodes lose the source.
func (y *world) leadAway(host string) (bodies, versions map[string]string) {
	y.shop.open.Lock()
	defer y.shop.open.Unlock()
	defer y.leadTo(host, host)
	return y.documents.list(y.nodes[0], operator, allViews, y.documents.afterNow())
}

func (y *world) leadTo(hosts ...string) {
	for i, p := range y.proxies {
		p.SetTarget(hosts[i])
	}
	for _, p := range y.proxies {
		p.Cut()
	}
}

// awaitNextAttempt waits until the nodes have connected again several times, so that they had the chance to do harm.
func (y *world) awaitNextAttempt() error {
	a, b := y.proxies[0], y.proxies[1] // a node may try either host first
	before := a.Stats().Connections + b.Stats().Connections
	return y.await(func() error {
		if a.Stats().Connections+b.Stats().Connections < before+4 {
			return errors.New("the nodes no longer try the source")
		}
		return nil
	})
}
