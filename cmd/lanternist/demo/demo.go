package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/internal/servers"
)

// Options configure the demonstration and its output.
type Options struct {
	Once      bool          // use awkward data, generate traffic for a limited time, then compare
	For       time.Duration // how long the traffic of Once lasts
	Rate      int           // transactions per second; 0 means as many as possible
	Workers   int           // connections that generate traffic
	Customers int
	Products  int
	Orders    int
	Postgres  string // version; "" is the installed one, else 17
	Listen    string // address of the API; if it is in use, another port is used
	Nodes     int    // daemons; more than one form a cluster
	Verbose   bool   // print the whole log of the nodes
	Seed      uint64 // of the traffic; 0 chooses one at random

	Out      io.Writer // for example commands
	Messages io.Writer // for progress messages
	Log      func(config.Log) *slog.Logger
	Progress func(what, unit string) capture.Progress
}

// demonstration is a running demo.
type demonstration struct {
	Options
	services *services
	partners *partners
	cfg      *config.Config // of the daemon, or of the first node
	nodes    []*node        // empty without a cluster
	saying   sync.Mutex
}

func (c *demonstration) say(format string, args ...any) {
	c.saying.Lock()
	defer c.saying.Unlock()
	fmt.Fprintf(c.Messages, format+"\n", args...)
}

// Run starts Postgres with a shop, runs the daemon on it and generates traffic until ctx ends. With Once it returns the
// result of a comparison.
func Run(ctx context.Context, o Options) (s *Summary, err error) {
	c := &demonstration{Options: o}
	say := c.say
	say("Starting Postgres …")
	began := time.Now()
	stack, err := servers.Start(ctx, servers.Options{Postgres: &servers.PostgresOptions{Version: c.Postgres}, Progress: o.Messages})
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), fmt.Errorf("start Postgres: %w", err))
	}
	defer func() { err = errors.Join(err, stack.Close()) }()
	say("Postgres is up after %s.", output.Duration(time.Since(began)))

	database, err := c.createShop(ctx, stack.Postgres())
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	// The stack's folder is removed when it is closed, or at the next start if this process is killed.
	dir, err := os.MkdirTemp(stack.Dir(), "demo-")
	if err != nil {
		return nil, err
	}
	if c.partners, err = startPartners(ctx, &o); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.partners.close()) }()
	return c.deploy(ctx, dir, database)
}

// deploy configures the daemon or the nodes, and runs them during the demonstration.
func (c *demonstration) deploy(ctx context.Context, dir, database string) (s *Summary, err error) {
	c.Listen = FreeAddress(ctx, c.Listen)
	files, err := c.configure(ctx, dir, database)
	if err != nil {
		return nil, err
	}
	if c.cfg, err = config.Load(files[0]); err != nil {
		return nil, err
	}
	c.services = &services{files: files, progress: c.Messages, say: c.say}
	defer func() { err = errors.Join(err, c.services.close()) }()
	run := c.runDaemon
	if len(c.nodes) > 0 {
		run = c.runCluster
	}
	err = run(ctx, func(running context.Context, d deployment) (err error) {
		if s, err = c.perform(running, d); ctx.Err() != nil {
			return nil //nolint:nilerr // interrupted by the user
		}
		return err
	})
	return s, err
}

// createDatabase creates a database on the server of a URL, and returns its URL.
func createDatabase(ctx context.Context, server, name string) (string, error) {
	admin, err := pgconnect.Connect(ctx, secret.Fixed(server))
	if err != nil {
		return "", fmt.Errorf("connect to Postgres: %w", err)
	}
	defer admin.Close(context.WithoutCancel(ctx))
	if _, err := admin.Exec(ctx, "CREATE DATABASE "+name); err != nil {
		return "", fmt.Errorf("create database: %w", err)
	}
	u, err := url.Parse(server)
	if err != nil {
		return "", fmt.Errorf("connect to Postgres: %w", err)
	}
	u.Path = "/" + name
	return u.String(), nil
}

// createShop creates the shop's database and fills it.
func (c *demonstration) createShop(ctx context.Context, server string) (string, error) {
	database, err := createDatabase(ctx, server, "shop")
	if err != nil {
		return "", err
	}
	conn, err := pgconnect.Connect(ctx, secret.Fixed(database))
	if err != nil {
		return "", fmt.Errorf("connect to the shop: %w", err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if err := shop.CreateProcesses(ctx, conn); err != nil {
		return "", err
	}
	create := createPlausible
	if c.Once {
		create = shop.Create
	}
	return database, create(ctx, conn, shop.Size{Customers: c.Customers, Products: c.Products, Orders: c.Orders})
}

// configure writes the files that a user would write, and returns the configuration file of each daemon. Each view
// also has a copy in Postgres, which stays when other sinks join.
func (c *demonstration) configure(ctx context.Context, dir, database string) ([]string, error) {
	if err := os.Mkdir(filepath.Join(dir, "views"), 0o700); err != nil {
		return nil, err
	}
	for _, v := range shop.Views() {
		text := append(shop.Definition(v), "postgres:\n"+textSections[v]...)
		if err := os.WriteFile(filepath.Join(dir, "views", v+".yaml"), text, 0o600); err != nil {
			return nil, err
		}
	}
	if err := os.CopyFS(filepath.Join(dir, "events"), shop.Events()); err != nil {
		return nil, err
	}
	if err := writeProcesses(filepath.Join(dir, "processes")); err != nil {
		return nil, err
	}
	file := filepath.Join(dir, "lanternist.yaml")
	if err := os.WriteFile(file+".postgres", []byte(database), 0o600); err != nil {
		return nil, err
	}
	text := fmt.Sprintf(`source: {url: "${file:%[1]s.postgres}", tables: [%[2]s, lanternist.events]}
postgres: {url: "${file:%[1]s.postgres}"}
views: {files: [views/*.yaml], editable: true}
events:
  contracts: {dir: events}
  rules: [events/*.yaml]
  store: {url: "${file:%[1]s.postgres}"}
  processes: [processes/*.yaml]
  consumers:
    fraud: {types: {order.placed: 3}, when: data.total.amount > 1000, to: {webhook: "%[3]s/fraud"}}
processes: {services: {payments: {url: %[3]q}, carrier: {url: %[3]q}}}
`, file, strings.Join(shop.Tables(), ", "), c.partners.url)
	if c.Nodes > 1 {
		return c.configureNodes(ctx, dir, text+fmt.Sprintf("journal: {url: \"${file:%s.postgres}\"}\n", file))
	}
	return []string{file}, os.WriteFile(file, fmt.Appendf([]byte(text), httpSection, c.Listen), 0o600)
}

// textSections prepare views for searches with typos.
var textSections = map[string]string{
	"order_summary": "text: {language: english, fields: {items.product.name: 3, customer.name: 3, ship_to.city: 2, note: 1}}\n",
	"product_page":  "text: {language: english, fields: {name: 3, tags: 1, sku: 1}, synonyms: [[sofa, couch], [rug, carpet]]}\n",
}

const httpSection = "http: {listen: %q}\n"

// configureNodes writes a file for each node, with the shared settings and its own.
func (c *demonstration) configureNodes(ctx context.Context, dir, shared string) (files []string, err error) {
	if !c.Verbose {
		shared += "log: {level: warn}\n"
	}
	for i := range c.Nodes {
		name := string(rune('a' + i))
		n := &node{name: name, address: FreeAddress(ctx, "127.0.0.1:0"), file: filepath.Join(dir, name+".yaml")}
		own := fmt.Sprintf(httpSection+"cluster: {node: %[2]s}\nmirror: {dir: data/%[2]s/mirror}\n", n.address, name)
		if err := os.WriteFile(n.file, []byte(shared+own), 0o600); err != nil {
			return nil, err
		}
		c.nodes, files = append(c.nodes, n), append(files, n.file)
	}
	return files, nil
}

// perform waits for the views and generates traffic. With Once, it then compares the documents.
func (c *demonstration) perform(ctx context.Context, n deployment) (*Summary, error) {
	say, services := c.say, c.services
	began := time.Now()
	rows, err := n.awaitViews(ctx)
	if err != nil {
		return nil, err
	}
	say("%s rows loaded and %d views built in Postgres after %s.", output.Thousands(rows), len(shop.Views()), output.Duration(time.Since(began)))
	var page string
	if !c.Once {
		var stop func()
		page, stop = c.startPage(ctx)
		defer stop()
	}
	c.printURLs(page)
	say("Redis and Elasticsearch are starting, and join when they are up.")
	services.start(ctx, n)

	pool, err := c.pool()
	if err != nil {
		return nil, err
	}
	defer pool.Close()
	seed := cmp.Or(c.Seed, uint64(time.Now().UnixNano()))
	cfg := shop.LoopConfig{Pool: pool, Workers: c.Workers, Rate: c.Rate, Seed: seed}
	if c.Rate > 0 {
		cfg.Hold = func(ctx context.Context) error { return keepUp(ctx, n) }
	}
	if !c.Once {
		say("Traffic is on (seed %d). Ctrl-C ends everything.", seed)
		return nil, c.trafficFor(ctx, n, pool, &plausibleTraffic{LoopConfig: cfg, pause: 2 * time.Second}, 0)
	}
	say("Traffic for %s (seed %d) …", c.For, seed)
	awkward := &shop.Traffic{Pool: pool, Workers: cfg.Workers, Rate: cfg.Rate, Hold: cfg.Hold, Seed: seed}
	if err := c.trafficFor(ctx, n, pool, awkward, c.For); err != nil {
		return nil, err
	}
	if err := services.wait(ctx); err != nil {
		return nil, err
	}
	say("Traffic is over. Comparing every document with the source …")
	s, err := compareShop(ctx, c.cfg.Source.URL.Reveal(), n)
	if err != nil {
		return nil, err
	}
	counts := awkward.Counts()
	s.Transactions, s.RolledBack = counts.Committed, counts.RolledBack+counts.Conflicts
	return s, nil
}

func (c *demonstration) pool() (*pgxpool.Pool, error) {
	cfg, err := pgconnect.Parse(c.cfg.Source.URL.Renewable())
	if err != nil {
		return nil, err
	}
	return cfg.Pool(func(pool *pgxpool.Config) { pool.MaxConns = int32(c.Workers) + 1 })
}

// workload is the traffic on the shop: plausible, or awkward with Once.
type workload interface {
	Run(ctx context.Context) error
	Counts() shop.Counts
}

// trafficFor generates traffic for a limited time or until ctx ends, and shows the lag of the projectors.
func (c *demonstration) trafficFor(ctx context.Context, n deployment, pool *pgxpool.Pool, load workload, limit time.Duration) error {
	tctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if limit > 0 {
		tctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	defer startLiveLine(c.Messages, n, load)()
	err := c.partners.alongside(tctx, pool, "http://"+c.Listen, load.Run)
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		err = nil
	}
	return errors.Join(err, ctx.Err())
}

// printURLs prints what the user can try. page is the URL of the example page, or empty.
func (c *demonstration) printURLs(page string) {
	base := "http://" + c.Listen
	fmt.Fprintf(c.Out, "\nConsole: %s/ui/\n", base)
	fmt.Fprintf(c.Out, "Revenue by month and country: %s/ui/#/search/order_summary?group_by=month(placed_at),customer.country&stats=total\n", base)
	if page != "" {
		fmt.Fprintf(c.Out, "Example page, with the live orders of two customers: %s\n", page)
	}
	fmt.Fprintf(c.Out, `
Try:
  curl %[1]s/v1/views/order_summary/43
  curl %[1]s/v1/views/order_summary/43/history
  curl '%[1]s/v1/views/order_summary?customer_id=33'
  curl '%[1]s/v1/views/order_summary/search?q=lamp&filter=status:paid&facets=customer.country&sort=-total'
  curl '%[1]s/v1/views/product_page/search?text=brass+flor+lamps&facets=tags&size=3'
  curl '%[1]s/v1/views/order_summary/search?group_by=customer.country&group_sort=-sum(total)&size=0'
  curl %[1]s/v1/processes/place_order/3
  curl %[1]s/v1/status
  curl %[1]s/openapi.json

Change something and read it back:
  token=$(%[2]s)
  curl "%[1]s/v1/views/order_summary/43?after=$token"

Commands such as lanternist status need the demo's configuration:
  export LANTERNIST_CONFIG='%[3]s'

`, base, writeCommand(c.cfg.Source.URL.Reveal(), "UPDATE orders SET note = 'seen' WHERE id = 43"), c.cfg.File)
	if c.partners.LeaveOpen {
		fmt.Fprint(c.Out, `For one order in 100, a refund fails on purpose and is logged as an error. Find these orders:
  lanternist processes stuck

`)
	}
	if len(c.nodes) > 0 {
		fmt.Fprintf(c.Out, `The address above is a load balancer for %d nodes. Kill the leader, and watch another node take over:
  kill -9 $(cat '%s')
  curl %s/v1/cluster

`, len(c.nodes), c.leaderFile(), base)
	}
}

// demoLag is the largest lag of a projector before the demo's traffic waits for it. Everything runs on one machine,
// which may be small.
const demoLag = time.Second

// keepUp waits while a projector has a larger lag than demoLag.
func keepUp(ctx context.Context, n deployment) error {
	return backoff.Until(ctx, 20*time.Millisecond, func() bool {
		behind := 0.0
		for _, s := range takeSinks(n) {
			behind = max(behind, s.lag)
		}
		return behind < demoLag.Seconds()
	})
}

// writeCommand returns a shell command that runs a statement on a database and prints a token. It uses psql if that is
// installed.
func writeCommand(database, sql string) string {
	if _, err := exec.LookPath("psql"); err == nil {
		return fmt.Sprintf(`psql '%s' -Atqc "%s" -c "SELECT pg_current_wal_flush_lsn()"`, database, sql)
	}
	program, err := os.Executable()
	if err != nil {
		program = "lanternist"
	}
	return fmt.Sprintf(`%s demo --database '%s' --sql "%s"`, program, database, sql)
}
