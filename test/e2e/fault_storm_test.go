package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// storm is an installation of the shop and a ledger under traffic. It has its own services, with a proxy before each.
// Readers check their answers, and a keeper restarts the daemon whenever it ends.
type storm struct {
	*installation
	server *devstack.Server // Postgres
	stack  *servers.Stack   // Elasticsearch and Redis
	source *faultproxy.Proxy
	search *faultproxy.Proxy
	cache  *faultproxy.Proxy
	keeper *keeper
	audit  *audit
	ledger *ledger
	pool   *pgxpool.Pool // for writers; not through a proxy
	seed   uint64
	alone  bool // faults are caused one at a time

	shop    *stormTraffic
	readers []*stormReader
	beside  sync.WaitGroup
	end     context.CancelFunc // ends traffic and readers
	failed  chan error         // their errors that no fault explains
}

// The rates of a storm. At full size, the shop, the ledger and the readers commit 300 transactions per second.
var (
	stormShopRate    = testplan.Size(35, 235)
	stormLedgerRate  = testplan.Size(15.0, 50)
	stormReaderEvery = testplan.Size(250*time.Millisecond, 130*time.Millisecond)
)

const stormReaders = 2

// variableFaultsState is the environment variable for where a storm stores journal and control store.
const variableFaultsState = "LANTERNIST_FAULTS_STATE"

// senderTimeout is the source's wal_sender_timeout. A longer network failure ends the connection.
const senderTimeout = 5 * time.Second

// settleWithin is the longest time until everything is right again after a fault. A half-open connection is closed only
// after a minute, and a machine may be slow.
const settleWithin = 5 * time.Minute

// newStorm starts everything except the traffic. Only with ownSearch can a fault stop Elasticsearch itself.
func newStorm(t *testing.T, random *rand.Rand, ownSearch bool) *storm {
	t.Helper()
	s := &storm{failed: make(chan error, 64), seed: random.Uint64()}
	s.server = devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{
		"wal_sender_timeout": senderTimeout.String(), "checkpoint_timeout": "30s",
	}})
	services := servers.Options{Redis: &servers.RedisOptions{Persist: true}}
	if ownSearch {
		services.Elasticsearch = &servers.ElasticsearchOptions{}
	}
	var search string
	if s.stack = devstack.PrivateStack(t, services); ownSearch {
		search = s.stack.Elasticsearch()
	} else {
		search = devstack.Elasticsearch(t).URL()
	}
	s.source, s.search, s.cache = proxyTo(t, s.server.URL()), proxyTo(t, search), proxyTo(t, s.stack.Redis())
	database, state := s.server.Database(), ""
	switch place := os.Getenv(variableFaultsState); place {
	case "":
	case inPostgres: // on the source's server and behind its proxy, so each fault of the source is also one of the state
		state = throughProxy(t, s.server.Database().URL(), s.source)
	default:
		t.Fatalf("%s is %q; want %s, or nothing for folders", variableFaultsState, place, inPostgres)
	}
	s.installation = installShop(t, options{
		database: database, state: state, search: ifElse(ownSearch, search, ""), cache: s.stack.Redis(),
		source: throughProxy(t, database.URL(), s.source), toSearch: throughProxy(t, search, s.search),
		toCache: throughProxy(t, s.stack.Redis(), s.cache), extra: map[string]string{"public.ledger": ledgerView},
	}, small)
	if s.seed%2 == 1 {
		s.setInSource(withSpool)
	}
	database.Exec(ledgerTable)
	s.audit = s.startAudit(append(shop.Tables(), "public.ledger"))
	pool, err := pgxpool.New(t.Context(), database.URL()+"&pool_max_conns=20&connect_timeout=5")
	if err != nil {
		t.Fatal(err)
	}
	s.pool = pool
	path := harness.Binary(t)
	s.keeper = s.keep(path)
	t.Cleanup(func() {
		s.keeper.abandon()
		if d := s.keeper.current(); t.Failed() && d != nil {
			t.Logf("the last daemon's log ends:\n%s", d.Tail(60))
		}
		pool.Close()
	})
	s.settle(t)
	return s
}

func proxyTo(t *testing.T, service string) *faultproxy.Proxy {
	t.Helper()
	p, _ := faultproxy.ForURL(t, service)
	return p
}

func throughProxy(t *testing.T, service string, p *faultproxy.Proxy) string {
	t.Helper()
	u, err := url.Parse(service)
	if err != nil {
		t.Fatal(err)
	}
	u.Host = p.Address()
	return u.String()
}

// blow starts the traffic and the readers. They end with the test at the latest.
func (s *storm) blow() {
	ctx, cancel := context.WithCancel(context.Background())
	s.end = cancel
	s.ledger = newLedger(s.pool, stormLedgerRate, 3, s.seed)
	s.shop = &stormTraffic{ledger: s.ledger, rate: stormShopRate, seed: s.seed}
	writers := s.ledger.workers
	for n := range stormReaders {
		s.readers = append(s.readers, &stormReader{ask: s.ask, ledgerWriter: s.ledger.reader(), fromSearch: n%2 == 1, ends: map[string]int{}})
	}
	s.beside.Go(func() { s.report(s.ledger.run(ctx, writers)) })
	s.beside.Go(func() { s.shop.run(ctx) })
	for _, r := range s.readers {
		s.beside.Go(func() { s.report(r.run(ctx)) })
	}
	s.t.Cleanup(s.stopTraffic)
}

// stopTraffic ends the traffic and the readers. It may be called again.
func (s *storm) stopTraffic() {
	s.end()
	s.beside.Wait()
}

func (s *storm) report(err error) {
	if err != nil {
		select {
		case s.failed <- err:
		default: // the first errors are enough
		}
	}
}

// wrong fails the test if traffic or readers have failed, or if the daemon has ended unexpectedly.
func (s *storm) wrong(t *testing.T) {
	t.Helper()
	for {
		select {
		case err := <-s.failed:
			t.Error(err)
			continue
		default:
		}
		break
	}
	s.keeper.mu.Lock()
	defer s.keeper.mu.Unlock()
	for _, w := range s.keeper.wrong {
		t.Error(w)
	}
	s.keeper.wrong = nil
}

// silence stops all writes until the returned function is called.
func (s *storm) silence() (noise func()) {
	s.ledger.gate.Lock()
	return s.ledger.gate.Unlock
}

// settle waits until every view in every sink shows everything committed until now, and every projector runs without an
// error.
func (s *storm) settle(t *testing.T) {
	t.Helper()
	var token string
	devstack.Eventually(t, settleWithin, func() (err error) {
		if token == "" {
			if err := s.pool.QueryRow(t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&token); err != nil {
				return err
			}
		}
		if err := s.get("/readyz", nil); err != nil {
			return err
		}
		for _, view := range s.views {
			for _, path := range []string{"/none", "/search"} {
				a, err := s.askSink("/v1/views/"+view+path, token, "20s")
				if err != nil {
					return err
				}
				if a.status != http.StatusOK && a.status != http.StatusNotFound {
					return fmt.Errorf("%s%s after %s: status %d: %s", view, path, token, a.status, a.body)
				}
			}
		}
		var st status
		if err := s.get("/v1/status", &st); err != nil {
			return err
		}
		for _, p := range st.Projectors {
			if p.Parked > 0 || p.Error != "" || p.State != "running" {
				return fmt.Errorf("%s is %s with %d dead letters: %s", p.Projector, p.State, p.Parked, p.Error)
			}
		}
		return nil
	})
}

// judge compares the source, the record and every sink, row by row. Nothing may write meanwhile.
func (s *storm) judge(t *testing.T) (compared int) {
	t.Helper()
	in := *s.installation
	in.t = t
	rows := map[int64]int64{}
	r, err := s.pool.Query(t.Context(), "SELECT id, serial FROM ledger")
	if err != nil {
		t.Fatal(err)
	}
	for r.Next() {
		var id, serial int64
		if err := r.Scan(&id, &serial); err != nil {
			t.Fatal(err)
		}
		rows[id] = serial
	}
	if err := r.Err(); err != nil {
		t.Fatal(err)
	}
	source := s.ledger.rows("source", rows)
	source.report(t)
	for place, docs := range map[string]documents{"Elasticsearch": in.searchDocuments("ledger"), "Redis": in.cacheDocuments("ledger")} {
		parts := &findings{place: place + ", documents"}
		held := heldDocuments(parts, docs)
		parts.report(t)
		f := s.ledger.rows(place, held)
		f.report(t)
		compared += f.compared
	}
	return compared + in.compare(stormTruth)
}

func stormTruth(view string) string {
	if view == "ledger" {
		return ledgerTruth
	}
	return shop.Truth(view)
}

// judgeJournal stops the daemon and compares its journal with the committed transactions, and with the ledger's record
// row by row.
func (s *storm) judgeJournal(t *testing.T) {
	t.Helper()
	s.settle(t) // for writes since the last comparison
	if err := s.keeper.stop(t.Context()); err != nil {
		t.Error(err)
	}
	s.wrong(t)
	s.audit.compare()
	f := s.ledger.history(s.ledgerHistory())
	f.report(t)
	t.Logf("%d values of %d rows of the ledger are in the journal, each once, in the order of their commits", f.compared, s.ledger.size())
}

func (l *ledger) size() (rows int) {
	for _, w := range l.workers {
		rows += len(w.past)
	}
	return rows
}

// stormTraffic is the shop's traffic. It continues when the source is available again.
type stormTraffic struct {
	ledger *ledger // its gate also stops this traffic
	rate   int
	seed   uint64

	committed atomic.Int64 // by earlier runs
	restarts  atomic.Int64
}

// trafficSlice is how long the shop's traffic runs before it checks the gate again.
var trafficSlice = testplan.Size(time.Second, 3*time.Second)

func (s *stormTraffic) run(ctx context.Context) {
	for n := uint64(0); ctx.Err() == nil; n++ {
		s.slice(ctx, n)
	}
}

func (s *stormTraffic) slice(ctx context.Context, n uint64) {
	s.ledger.gate.RLock()
	defer s.ledger.gate.RUnlock()
	if ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, trafficSlice)
	defer cancel()
	tr := &shop.Traffic{Pool: s.ledger.pool, Workers: 6, Rate: s.rate, Seed: s.seed + n}
	if err := tr.Run(ctx); err != nil && ctx.Err() == nil {
		s.restarts.Add(1) // the source is unavailable
		<-ctx.Done()
	}
	s.committed.Add(tr.Counts().Committed)
}

// stormReader repeatedly writes a row and reads it with a token. Answers may be refused, but never old.
type stormReader struct {
	*ledgerWriter
	ask        func(method, path string, query url.Values) (answer, error)
	fromSearch bool

	answers atomic.Int64
	mu      sync.Mutex
	ends    map[string]int // refused answers by status
}

// reader adds a writer that has one row.
func (l *ledger) reader() *ledgerWriter {
	n := len(l.workers)
	w := newLedger(l.pool, 1, 1, uint64(n)).workers[0]
	w.ledger, w.number, w.first = l, int64(n), int64(n+1)*ledgerStride
	l.workers = append(l.workers, w)
	return w
}

func (r *stormReader) run(ctx context.Context) error {
	tick := time.NewTicker(stormReaderEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		serial, token, err := r.write(ctx)
		if err != nil {
			return fmt.Errorf("reader %d: %w", r.number, err)
		}
		if token == "" {
			continue
		}
		if err := r.read(ctx, serial, token); err != nil {
			return fmt.Errorf("reader %d: %w", r.number, err)
		}
	}
}

// write gives the row a value and returns a token for it. The token is "" if the source is unavailable.
func (r *stormReader) write(ctx context.Context) (serial int64, token string, err error) {
	r.gate.RLock()
	defer r.gate.RUnlock()
	if ctx.Err() != nil {
		return 0, "", nil
	}
	r.serial++
	committed, err := r.commit(ctx, []change{{r.first, r.serial}}, false)
	if err != nil || !committed {
		return 0, "", err
	}
	if err := r.pool.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&token); err != nil {
		return 0, "", nil // the source is unavailable
	}
	return r.serial, token, nil
}

func (r *stormReader) read(ctx context.Context, serial int64, token string) error {
	id := fmt.Sprint(r.first)
	path, query := "/v1/views/ledger/"+id, url.Values{"after": {token}, "wait": {"5s"}}
	if r.fromSearch {
		path = "/v1/views/ledger/search"
		query.Set("filter", "id:"+id)
	} else if serial%2 == 0 {
		maps.Copy(query, fromSink)
	}
	a, err := r.ask(http.MethodGet, path, query)
	if err != nil {
		if ctx.Err() == nil {
			r.refused("no answer")
		}
		return nil // the daemon is down
	}
	switch a.status {
	case http.StatusOK:
	case http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		r.refused(fmt.Sprint(a.status))
		return nil
	default:
		return fmt.Errorf("%s after %s: status %d: %s", path, token, a.status, a.body)
	}
	body := a.body
	if r.fromSearch {
		var found struct {
			Documents []struct {
				Document json.RawMessage `json:"document"`
			} `json:"documents"`
		}
		if err := json.Unmarshal(a.body, &found); err != nil || len(found.Documents) != 1 {
			return fmt.Errorf("stale answer: %s after %s, serial %d: %s %w", path, token, serial, a.body, err)
		}
		body = found.Documents[0].Document
	}
	var doc struct{ Serial int64 }
	if err := json.Unmarshal(body, &doc); err != nil || doc.Serial != serial {
		return fmt.Errorf("stale answer: %s after %s says %s, want serial %d; %w", path, token, body, serial, err)
	}
	r.answers.Add(1)
	return nil
}

func (r *stormReader) refused(why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ends[why]++
}

// tally describes what the traffic and the readers have done.
func (s *storm) tally() string {
	var b strings.Builder
	l := s.ledger
	fmt.Fprintf(&b, "%d transactions committed: %d of the shop, %d of the ledger (%d rolled back, %d cut off and found out about)",
		s.transactions(), s.shop.committed.Load(), l.committed.Load(), l.rolledBack.Load(), l.unknown.Load())
	for _, r := range s.readers {
		sink := "the cache"
		if r.fromSearch {
			sink = "search"
		}
		r.mu.Lock()
		fmt.Fprintf(&b, "\n%d answers from %s, none stale; refused: %v", r.answers.Load(), sink, maps.Clone(r.ends))
		r.mu.Unlock()
	}
	s.keeper.mu.Lock()
	defer s.keeper.mu.Unlock()
	for why, n := range s.keeper.ends {
		fmt.Fprintf(&b, "\nthe daemon %s: %d times", why, n)
	}
	for _, why := range s.keeper.why {
		fmt.Fprintf(&b, "\n  %s", why)
	}
	return b.String()
}

func (s *storm) transactions() int64 { return s.shop.committed.Load() + s.ledger.committed.Load() }
