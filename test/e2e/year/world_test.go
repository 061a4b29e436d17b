package year

import (
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/harness"
)

//go:embed testdata/schema.sql
var schema string

// world is the servers, the nodes, and the application that uses them.
type world struct {
	*run
	patroni *devstack.PatroniCluster
	redis   *redisstack.Group
	search  *devstack.SearchCluster
	other   *devstack.Server // where a wrong URL leads; nil until an event needs it
	// Only source.url passes the proxies. There is one for each of the hosts.
	hosts   []string
	proxies []*faultproxy.Proxy
	nodes   []*node
	holds   string // the folder of the places at which a node waits

	admin     *session
	shop      *shop
	reads     *reads
	tokens    *tokens
	documents *documents
	consumers *consumers

	password              string
	migrations, lostDisks int
	newSystem             bool // an upgrade allows one accept-gap
}

func startWorld(r *run) *world {
	y := &world{run: r, password: rand.Text(), holds: r.t.TempDir(), search: devstack.Elasticsearch(r.t)}
	y.patroni = devstack.Patroni(r.t, devstack.PatroniOptions{Version: "15", Settings: map[string]string{"wal_keep_size": "48MB"}})
	if r.report.Seed%2 == 1 {
		y.redis, r.report.Redis = redisstack.Sentinel(r.t), "Sentinel"
	} else {
		y.redis, r.report.Redis = redisstack.Cluster(r.t), "Cluster"
	}
	y.admin = newSession(r, y.patroni.URL("postgres"))
	r.must(y.createDatabase(y.admin))
	r.must(createTables(y.application()))
	_, rest, _ := strings.Cut(y.admin.url, "@")
	hosts, _, _ := strings.Cut(rest, "/")
	y.hosts = strings.Split(hosts, ",")
	for _, host := range y.hosts {
		p, err := faultproxy.New(host)
		r.must(err)
		r.t.Cleanup(func() { p.Close() })
		y.proxies = append(y.proxies, p)
	}
	y.documents = &documents{run: r, db: y.application(), changed: map[string]bool{}}
	y.shop = &shop{db: y.application(), random: r.random(1), afterWrite: y.documents.noteChanges}
	y.consumers = newConsumers(r, y.application())
	for i := range r.report.Nodes {
		y.nodes = append(y.nodes, newNode(y, string(rune('a'+i))))
	}
	r.must(y.writeURLs())
	for _, n := range y.nodes {
		r.must(n.start())
		r.must(n.awaitStage(harness.Working))
	}
	return y
}

// application returns a session with the role that owns the tables. It logs in as the superuser.
func (y *world) application() *session { return newSession(y.run, y.patroni.URL("shop")+"&role=shop") }

func (y *world) createDatabase(admin *session) error {
	return admin.exec("DROP DATABASE IF EXISTS shop WITH (FORCE)", "DROP ROLE IF EXISTS shop",
		"CREATE ROLE shop LOGIN REPLICATION PASSWORD '"+y.password+"'", "CREATE DATABASE shop OWNER shop")
}

func createTables(db *session) error {
	return errors.Join(db.exec(schema), db.use(func(ctx context.Context, conn *pgx.Conn) error {
		_, err := migrations.Apply(ctx, conn)
		return err
	}))
}

// writeURLs gives all nodes the present password.
func (y *world) writeURLs() (err error) {
	to := func(hosts ...string) string {
		return fmt.Sprintf("postgres://%s@%s/shop?sslmode=disable", url.UserPassword("shop", y.password), strings.Join(hosts, ","))
	}
	for _, n := range y.nodes {
		err = errors.Join(err, n.write("database-url", to(y.hosts...)),
			n.write("source-url", to(y.proxies[0].Address(), y.proxies[1].Address())))
	}
	return err
}

func (y *world) startTraffic() {
	y.tokens = startTokens(y)
	y.reads = startReads(y)
	y.documents.follow(y.nodes)
	y.consumers.startWorker(y.nodes)
	y.every(400*time.Millisecond, func() {
		y.shop.open.RLock()
		defer y.shop.open.RUnlock()
		if err := y.shop.trade(); isMistake(err) {
			y.violated("the application cannot write: %v", err)
		}
	})
}

// settle waits until the deployment has healed, compares it with the source, and returns the cost since the last call.
func (y *world) settle() (e Event) {
	since := time.Now()
	y.must(y.await(func() error {
		for _, n := range y.nodes {
			y.must(n.revive())
		}
		if y.newSystem && y.nodes[0].hasOutage("source-other-system") == nil {
			y.newSystem = false
			e.Commands++
			y.must(y.nodes[0].acceptGap())
		}
		return y.tokens.workedAfter(since)
	}))
	y.newSystem = false
	for _, n := range y.nodes {
		y.must(n.awaitStage(harness.CanTakeOver))
	}
	y.shop.open.Lock()
	defer y.shop.open.Unlock()
	n := y.nodes[len(y.report.Events)%len(y.nodes)]
	y.must(y.await(y.consumers.leaveMessage))
	e.Written, e.Changed = y.documents.judge(n)
	y.consumers.judgeCopy()
	y.must(y.consumers.ids.readNew(n))
	y.judgeStored()
	e.TokenWait = y.tokens.takeLongestWait()
	y.reads.judge(&e)
	y.report.Reads, y.report.TokenReads = int(y.reads.count.Load()), int(y.tokens.count.Load())
	return e
}

// judgeEnd ends the application's writes, and checks that nothing is left undone.
func (y *world) judgeEnd() {
	y.settle()
	y.shop.open.Lock()
	defer y.shop.open.Unlock()
	y.consumers.working.Store(true)
	if err := y.await(func() error { return errors.Join(y.consumers.checkLetters(), y.consumers.checkSagas()) }); err != nil {
		y.violated("%v", err)
	}
	y.must(y.consumers.ids.readAgain(y.nodes[0]))
	var status struct {
		DeadLetters []map[string]any `json:"dead_letters"`
	}
	y.must(y.await(func() error { return y.nodes[0].get(operator, "/v1/status", &status) }))
	if len(status.DeadLetters) > 0 {
		y.violated("there are dead letters: %v", status.DeadLetters)
	}
}
