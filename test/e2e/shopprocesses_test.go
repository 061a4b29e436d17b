package e2e

import (
	"cmp"
	"context"
	"fmt"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// processShop is a running shop with its processes and their partners. Its views are in Postgres.
type processShop struct {
	*installation
	daemon *daemon
	pool   *pgxpool.Pool
}

// startProcessShop starts the shop. timeout is that of its HTTP services.
func startProcessShop(t *testing.T, partners *shop.Partners, timeout string) *processShop {
	t.Helper()
	services := httptest.NewServer(partners)
	t.Cleanup(services.Close)
	in := installShop(t, options{search: "unused", cache: "unused"}, small)
	if err := shop.CreateProcesses(t.Context(), in.database.Conn(t.Context())); err != nil {
		t.Fatal(err)
	}
	in.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [%[2]s, lanternist.events]}
postgres: {url: "${DATABASE_URL}"}
http: {listen: %[3]q, read_timeout: 60s}
views: [views/*.yaml]
events: {rules: [rules.yaml], store: {url: "${DATABASE_URL}", connections: 6}, processes: [processes/*.yaml]}
processes: {services: {payments: {url: %[4]q, timeout: %[5]s}, carrier: {url: %[4]q, timeout: %[5]s}}}
`, in.slot, strings.Join(shop.Tables(), ", "), strings.TrimPrefix(in.base, "http://"), services.URL, timeout))
	in.write("rules.yaml", shop.Rules())
	for _, name := range shop.Processes() {
		in.write("processes/"+name+".yaml", shop.Process(name))
	}
	pool, err := pgxpool.New(t.Context(), in.database.URL())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	s := &processShop{in, in.start(), pool}
	s.daemon.ready()
	partners.Store = eventstore.New(pool)
	ended := make(chan struct{})
	go func(ctx context.Context) {
		defer close(ended)
		if err := partners.Run(ctx, in.base); ctx.Err() == nil {
			t.Errorf("partners: %v", err)
		}
	}(t.Context())
	t.Cleanup(func() { <-ended })
	return s
}

// awaitCounts waits until the API reports these numbers of instances, by process and status.
func (s *processShop) awaitCounts(want map[string]int) {
	s.t.Helper()
	devstack.Eventually(s.t, 3*reachWithin, func() error {
		s.daemon.alive()
		var o inspect.ProcessOverview
		if err := s.get("/v1/processes?status=stuck&limit=3", &o); err != nil {
			return err
		}
		got := map[string]int{}
		for _, p := range o.Processes {
			for _, state := range p.States {
				got[p.Name+" "+string(state.Status)] += state.Instances
			}
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			return fmt.Errorf("instances: %v, want %v; stuck: %v, blocked: %v", got, want, o.Instances, o.Blocked)
		}
		return nil
	})
}

// TestShopProcesses runs both processes beside the shop's traffic, while services fail 10% of the calls and do not
// answer 2%. LANTERNIST_PROCESS_ORDERS sets the number of orders; three in four of them reach the second process.
func TestShopProcesses(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	const waves, first = 4, 1_000_000 // the traffic pays no order with such an ID
	orders, err := strconv.Atoi(cmp.Or(os.Getenv("LANTERNIST_PROCESS_ORDERS"), testplan.Size("80", "160")))
	if err != nil || orders <= 0 || orders%(20*waves) != 0 {
		t.Fatalf("LANTERNIST_PROCESS_ORDERS must be a multiple of %d", 20*waves)
	}
	random := randomSource(t)
	partners := &shop.Partners{Failing: 0.10, Silent: 0.02, Seed: random.Uint64()}
	s := startProcessShop(t, partners, "2s")
	traffic := s.startTraffic(random.Uint64(), 30)
	want, began := map[string]int{}, time.Now()
	var peaks []int64
	for n := range orders {
		placement, fulfilment := shop.Outcome(int64(first + n))
		if want["place_order "+placement]++; fulfilment != "" {
			want["order_fulfilment "+fulfilment]++
		}
		if err := partners.Submit(t.Context(), int64(first+n), 1); err != nil {
			t.Fatal(err)
		}
		if (n+1)%(orders/waves) == 0 {
			s.awaitCounts(want)
			peaks = append(peaks, s.daemon.peakMemory()/mib)
		}
	}
	traffic.stop()
	t.Logf("%v in %s; requests: %+v; peak MiB after each quarter: %v", want, time.Since(began), partners.Requests(), peaks)
	if err := partners.Audit(t.Context(), s.database.Conn(t.Context()), first, orders); err != nil {
		t.Error(tail(err.Error(), 20))
	}
	var left int
	if err := s.pool.QueryRow(t.Context(), "SELECT (SELECT count(*) FROM lanternist.pending) + (SELECT count(*) FROM lanternist.locks)").Scan(&left); err != nil || left > 0 {
		t.Errorf("%d timers, calls and locks are left: %v", left, err)
	}
	// A short run ends before the daemon's caches are full.
	if half, end := peaks[waves/2-1], peaks[waves-1]; orders >= 10_000 && end > half*5/4 {
		t.Errorf("memory grew from %d to %d MiB in the second half", half, end)
	}
	s.daemon.reach()
	s.comparePostgres()
}
