package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

const within = 3 * time.Minute

// implausible has queries that must find no row, by what they find.
var implausible = map[string]string{
	"wrong total": "SELECT FROM orders o WHERE total IS DISTINCT FROM (SELECT sum(qty * price) FROM order_items WHERE order_id = o.id)",
	"wrong payments": `SELECT FROM orders o WHERE (SELECT sum(amount) FROM payments WHERE order_id = o.id)
		IS DISTINCT FROM CASE WHEN status IN ('paid', 'shipped', 'delivered') THEN total END`,
	"wrong shipment": `SELECT FROM orders o LEFT JOIN shipments ON order_id = o.id
		WHERE (shipped_at IS NOT NULL) <> (status IN ('shipped', 'delivered')) OR (delivered_at IS NOT NULL) <> (status = 'delivered')`,
	"times out of order": `SELECT FROM orders o JOIN customers c ON c.id = customer_id LEFT JOIN payments p ON p.order_id = o.id
		LEFT JOIN shipments s ON s.order_id = o.id
		WHERE c.created_at > o.created_at OR o.created_at > paid_at OR greatest(o.created_at, paid_at, shipped_at, delivered_at) > now()`,
	"old open order":     "SELECT FROM orders WHERE status NOT IN ('delivered', 'cancelled') AND created_at < now() - interval '1 week'",
	"less than a year":   "SELECT FROM orders HAVING min(created_at) > now() - interval '11 months'",
	"large cart":         "SELECT FROM order_items WHERE qty > 4 OR line_no > 4",
	"drifted price":      "SELECT FROM products WHERE price / (attributes->>'list_price')::numeric NOT BETWEEN 0.7 AND 1",
	"stock out of range": "SELECT FROM products WHERE (attributes->>'stock')::int NOT BETWEEN 0 AND 80",
	"odd product":        "SELECT FROM products WHERE name !~ '^[A-Z][a-z ]{10,45}$' OR cardinality(tags) > 3",
	"odd customer":       `SELECT FROM customers WHERE email !~ '^[a-z.]+\d+@[a-z]+\.example$' OR name ~ '\d'`,
}

// TestPlausibleShop runs the traffic on the smallest shop, where it changes each row often. The printed examples must
// hold before and after it, the documents must equal the truth, and the daemon must log no error.
func TestPlausibleShop(t *testing.T) {
	var printed strings.Builder
	c := configureDemo(t, &printed)
	pool, err := c.pool()
	must(t, err)
	defer pool.Close()
	must(t, c.runDaemon(t.Context(), func(ctx context.Context, d deployment) error {
		_, err := d.awaitViews(ctx)
		must(t, err)
		c.printURLs("")
		examples := map[string]string{
			"/order_summary/43": `"status":"placed"`, "customer_id=33": `"id":43,`,
			"sort=-total": "Alder brass floor lamp", "size=3": `"corrected":"brass floor lamps"`,
		}
		awaitExamples(t, printed.String(), examples)
		checkPlausible(t, pool)

		defer runTraffic(t, c, pool, 2000)()
		examples["/order_summary/43"] = `"status":"shipped"`
		examples["/history"] = `(?s)"is":"shipped".*dimmer.*"is":"silver".*"is":"paid"`
		examples["/place_order/3"] = "card declined"
		awaitExamples(t, printed.String(), examples)
		awaitAnswer(t, "http://"+c.Listen+"/v1/events?type=order.placed", `"lines":\[\{`)
		awaitAnswer(t, "http://"+c.Listen+"/v1/processes/place_order/4", `"status":"undone"`) // stuck with Once
		checkPlausible(t, pool)
		summary, err := compareShop(ctx, c.cfg.Source.URL.Reveal(), d)
		if err == nil && (!summary.Equal() || summary.Documents == 0) {
			t.Errorf("the documents are not the truth: %+v", summary)
		}
		return err
	}))
}

func TestPlausibleShopHasItsSize(t *testing.T) {
	conn := devstack.Postgres(t).Conn(t.Context())
	want := shop.Size{Customers: 300, Products: 4000, Orders: 1000}
	must(t, createPlausible(t.Context(), conn, want))
	var got shop.Size
	must(t, conn.QueryRow(t.Context(), "SELECT (SELECT count(*) FROM customers), (SELECT count(*) FROM products), count(*) FROM orders").
		Scan(&got.Customers, &got.Products, &got.Orders))
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	checkPlausible(t, conn)
}

// configureDemo creates the smallest shop and the files of its daemon. An error in the daemon's log fails the test.
func configureDemo(t *testing.T, out io.Writer) *demonstration {
	t.Helper()
	ctx, server := t.Context(), devstack.PostgresServer(t, servers.PostgresOptions{})
	log := slog.New(slog.NewTextHandler(failing{t}, &slog.HandlerOptions{Level: slog.LevelError}))
	c := &demonstration{
		Workers: 2, Seed: testplan.Seed(t), Listen: FreeAddress(ctx, "127.0.0.1:0"), Out: out,
		Log:      func(config.Log) *slog.Logger { return log },
		Progress: func(string, string) capture.Progress { return noProgress{} }}
	database, err := c.createShop(ctx, server.URL())
	must(t, err)
	c.partners, err = startPartners(ctx, &c.Options)
	must(t, err)
	t.Cleanup(func() { must(t, c.partners.close()) })
	files, err := c.configure(ctx, t.TempDir(), database)
	must(t, err)
	c.cfg, err = config.Load(files[0])
	must(t, err)
	return c
}

// runTraffic returns after n transactions. The partners and the changes of order 43 continue until stop is called.
func runTraffic(t *testing.T, c *demonstration, pool *pgxpool.Pool, n int64) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var begun atomic.Int64
	var running sync.WaitGroup
	held := make(chan error, c.Workers+1)
	load := &plausibleTraffic{Pool: pool, Workers: c.Workers, Seed: c.Seed, Hold: func(ctx context.Context) error {
		if begun.Add(1) > n {
			held <- nil
			<-ctx.Done()
		}
		return ctx.Err()
	}}
	running.Go(func() {
		err := c.partners.alongside(ctx, pool, "http://"+c.Listen, load.Run)
		if !errors.Is(err, context.Canceled) {
			t.Errorf("traffic: %v", err)
		}
		held <- err
	})
	stop = func() { cancel(); running.Wait() }
	for range c.Workers {
		if <-held != nil {
			stop()
			t.FailNow()
		}
	}
	var delivered int
	err := pool.QueryRow(ctx, "SELECT count(*) FROM orders WHERE id > 43 AND status = 'delivered'").Scan(&delivered)
	if counts := load.Counts(); err != nil || delivered == 0 || counts.Conflicts > n/100 {
		t.Errorf("%d new orders are delivered after %+v: %v", delivered, counts, err)
	}
	return stop
}

// awaitExamples requests the printed URLs with the given endings. Each answer must match its pattern.
func awaitExamples(t *testing.T, printed string, patterns map[string]string) {
	t.Helper()
	for ending, pattern := range patterns {
		url := regexp.MustCompile(`(?m)curl '?(\S*` + regexp.QuoteMeta(ending) + `)'?$`).FindStringSubmatch(printed)
		if url == nil {
			t.Fatalf("no URL ends with %s:\n%s", ending, printed)
		}
		awaitAnswer(t, url[1], pattern)
	}
}

func awaitAnswer(t *testing.T, url, pattern string) {
	t.Helper()
	devstack.Eventually(t, within, func() error {
		res, err := http.Get(url)
		if err != nil {
			return err
		}
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		if err == nil && (res.StatusCode != http.StatusOK || !regexp.MustCompile(pattern).Match(body)) {
			return fmt.Errorf("%s: want %s, got %s: %s", url, pattern, res.Status, body)
		}
		return err
	})
}

func checkPlausible(t *testing.T, db interface {
	Exec(context.Context, string, ...any) (pgconn.CommandTag, error)
}) {
	t.Helper()
	for what, query := range implausible {
		if found, err := db.Exec(t.Context(), query); err != nil || found.RowsAffected() > 0 {
			t.Errorf("%s: %d rows, %v", what, found.RowsAffected(), err)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// failing is a log whose lines fail a test.
type failing struct{ t *testing.T }

func (f failing) Write(line []byte) (int, error) {
	f.t.Errorf("the daemon has logged: %s", line)
	return len(line), nil
}

type noProgress struct{}

func (noProgress) Set(_, _ int64) {}
func (noProgress) Finish()        {}
