package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// jobsSchema has the jobs of a drill. Each job is a message of the queue work, and starts the process booking. Nothing
// in the table effects prevents a step from taking effect twice.
const jobsSchema = `
CREATE TABLE jobs (id int PRIMARY KEY, owner int);
CREATE TABLE effects (job int NOT NULL, step text NOT NULL);
CREATE FUNCTION public.effect(job text, step text) RETURNS void LANGUAGE sql AS 'INSERT INTO effects VALUES ($1::int, $2)';
`

const bookingProcess = `process: booking
start: jobs.created
key: data.after.id
steps:
  - reserve:
      sql: {function: public.effect, with: {job: key, step: "'reserve'"}}
      undo: none
  - charge:
      sql: {function: public.effect, with: {job: key, step: "'charge'"}}
      undo: none
`

const jobsSection = `events:
  store: {url: "${DATABASE_URL}", connections: 3}
  processes: [processes/*.yaml]
  consumers:
    work: {types: {jobs.created: }, queue: {key: data.after.owner, lease: 2s, attempts: 1000}}
`

// inAllSinks returns a view of the other tests for Postgres, too. It removes what only Elasticsearch understands.
func inAllSinks(view string) []byte {
	return []byte(strings.Replace(view, " {mappings: {rank: {type: integer}}}", "", 1) + "postgres:\n")
}

// installBooks returns a cluster with the views book and shelf, besides what the options have.
func installBooks(t *testing.T, o clusterOptions) *testCluster {
	t.Helper()
	views := map[string][]byte{"book": inAllSinks(bookView), "shelf": inAllSinks(shelfView)}
	maps.Copy(views, o.views)
	o.tables, o.views = append(o.tables, "public.shelves", "public.books"), views
	c := installCluster(t, o)
	c.database.Exec(booksSchema)
	return c
}

// installJobs is installBooks with jobs, their queue and their process.
func installJobs(t *testing.T, o clusterOptions) *testCluster {
	t.Helper()
	o.tables, o.more = append(o.tables, "public.jobs", "lanternist.events"), jobsSection+o.more
	o.files = map[string][]byte{"processes/booking.yaml": []byte(bookingProcess)}
	c := installBooks(t, o)
	_, err := migrations.Apply(t.Context(), c.database.Conn(t.Context()))
	check(t, err)
	c.database.Exec(jobsSchema)
	return c
}

// startBucket serves an empty S3 bucket. It returns its URL, and the environment that a daemon needs for it.
func startBucket(t *testing.T) (url string, environment []string, store *s3mem.Backend) {
	t.Helper()
	store = s3mem.New()
	check(t, store.CreateBucket("archive"))
	server := httptest.NewServer(gofakes3.New(store).Server())
	t.Cleanup(server.Close)
	return "s3://archive?region=eu-west-1&use_path_style=true&endpoint=" + server.URL,
		[]string{"AWS_ACCESS_KEY_ID=key", "AWS_SECRET_ACCESS_KEY=secret", "AWS_EC2_METADATA_DISABLED=true", "AWS_PROFILE="}, store
}

// api returns a client of the node's API.
func (in *installation) api() *lanternist.Client {
	in.t.Helper()
	c, err := lanternist.New(lanternist.Config{URL: in.base, HTTP: client})
	check(in.t, err)
	return c
}

// drill is a cluster with a queue, a process and an archive, under traffic. At each node, readers check their answers
// and a worker takes messages.
type drill struct {
	*testCluster
	random *rand.Rand
	pool   *pgxpool.Pool     // of the source; not through a proxy
	truth  map[string]string // view → SQL
	audit  *audit
	ledger *ledger

	readers  map[*node][]*stormReader
	plain    atomic.Int64 // answers to reads without a token
	jobs     *jobChecker
	inserted atomic.Int64 // jobs
	silent   bool
	failed   chan error // of traffic and readers

	generations map[string]int // at the last judgement
	walk        walk           // of the journal, until the last judgement
	lastBatch   uint64         // of that walk
}

// The rates of a drill.
var (
	drillLedgerRate = testplan.Size(12.0, 30) // transactions per second
	drillEvery      = testplan.Size(250*time.Millisecond, 150*time.Millisecond)
)

// newDrill starts the cluster and its readers. The writers wait for noise.
func newDrill(t *testing.T, o clusterOptions) *drill {
	t.Helper()
	bucket, environment, _ := startBucket(t)
	o.more += fmt.Sprintf("archive: {url: %q, every: 2s}\n", bucket)
	o.tables, o.views, o.environment = []string{"public.ledger"}, map[string][]byte{"ledger": inAllSinks(ledgerView)}, environment
	r := &drill{
		testCluster: installJobs(t, o), random: randomSource(t), failed: make(chan error, 16), readers: map[*node][]*stormReader{},
		truth: map[string]string{"ledger": ledgerTruth, "book": booksTruth("book"), "shelf": booksTruth("shelf")},
		jobs:  &jobChecker{t: t, jobs: map[string]int{}, seen: map[int]bool{}, acked: map[int]int{}},
		walk:  walk{xids: map[uint32]bool{}},
	}
	r.database.Exec(ledgerTable)
	r.audit = r.startAudit(r.options.tables)
	var err error
	r.pool, err = pgxpool.New(t.Context(), r.database.URL()+"&pool_max_conns=12")
	check(t, err)
	t.Cleanup(r.pool.Close)
	r.start()
	r.generations = r.reach()
	r.startTraffic()
	return r
}

// startTraffic starts all writers, readers and workers. They end with the test.
func (r *drill) startTraffic() {
	r.ledger = newLedger(r.pool, drillLedgerRate, 4, r.random.Uint64())
	r.silence()
	writers, books := r.ledger.workers, rand.New(rand.NewPCG(r.random.Uint64(), 0))
	tasks := []func(context.Context) error{
		func(ctx context.Context) error { return r.ledger.run(ctx, writers) },
		repeatedly(func(ctx context.Context) error { return r.writeJobAndBook(ctx, books) }),
	}
	for _, n := range r.nodes {
		in := n.within(r.t)
		for _, fromSearch := range []bool{false, true} {
			reader := &stormReader{ask: in.ask, ledgerWriter: r.ledger.reader(), fromSearch: fromSearch, ends: map[string]int{}}
			r.readers[n], tasks = append(r.readers[n], reader), append(tasks, reader.run)
		}
		queue, random := in.api().Queue("work"), rand.New(rand.NewPCG(r.random.Uint64(), 0))
		tasks = append(tasks, repeatedly(func(context.Context) error { return r.readPlain(n, in) }), func(ctx context.Context) error {
			r.jobs.work(ctx, queue, random)
			return nil
		})
	}
	ctx, cancel := context.WithCancel(r.t.Context())
	var running sync.WaitGroup
	for _, task := range tasks {
		running.Go(func() {
			if err := task(ctx); err != nil && ctx.Err() == nil {
				r.failed <- err // each task sends at most once
			}
		})
	}
	r.t.Cleanup(func() {
		cancel()
		r.noise()
		running.Wait()
	})
}

// repeatedly returns a task that repeats a step until it fails.
func repeatedly(step func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		tick := time.NewTicker(drillEvery)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return nil
			case <-tick.C:
			}
			if err := step(ctx); err != nil {
				return err
			}
		}
	}
}

// writeJobAndBook adds a job, and moves a book to another shelf. Postgres sends neither the book's old shelf nor its
// blurb, so the documents are right only if the writing node's mirror is.
func (r *drill) writeJobAndBook(ctx context.Context, random *rand.Rand) error {
	r.ledger.gate.RLock()
	defer r.ledger.gate.RUnlock()
	id := r.inserted.Load() + 1
	_, err := r.pool.Exec(ctx, fmt.Sprintf(`INSERT INTO jobs VALUES (%[1]d, %[1]d %% %[2]d);
		UPDATE books SET shelf_id = 1 + shelf_id %% 4, title = 'Job %[1]d' WHERE id = %[3]d`, id, jobOwners, 1+random.IntN(40)))
	if err == nil {
		r.inserted.Store(id)
	}
	return err
}

// readPlain reads a document and a search without a token. Only a node with an outage may fail to answer.
func (r *drill) readPlain(n *node, in *installation) error {
	for _, path := range []string{"/v1/views/shelf/1", "/v1/views/shelf/search"} {
		before := n.outages.Load()
		a, err := in.ask(http.MethodGet, path, nil)
		switch {
		case err == nil && a.status == http.StatusOK && strings.Contains(string(a.body), "Shelf 1"):
			r.plain.Add(1)
		case before%2 == 0 && n.outages.Load() == before:
			return errors.Join(fmt.Errorf("%s: node %s failed a read of %s without a token: %d %s",
				time.Now().Format("15:04:05.000"), n.name, path, a.status, a.body), err)
		}
	}
	return nil
}

// silence stops all writes of the test.
func (r *drill) silence() {
	if !r.silent {
		r.ledger.gate.Lock()
		r.silent = true
	}
}

// noise ends a silence.
func (r *drill) noise() {
	if r.silent {
		r.ledger.gate.Unlock()
		r.silent = false
	}
}

// wrong ends the test if traffic or readers have failed.
func (r *drill) wrong() {
	r.t.Helper()
	if len(r.failed) == 0 {
		return
	}
	for len(r.failed) > 0 {
		r.t.Error(<-r.failed)
	}
	r.t.FailNow()
}

// flows starts the writes. It waits until each reader of some nodes has read a new write, and a message is acknowledged.
func (r *drill) flows(nodes ...*node) {
	r.t.Helper()
	r.noise()
	before := map[*stormReader]int64{}
	for _, n := range nodes {
		for _, reader := range r.readers[n] {
			before[reader] = reader.answers.Load()
		}
	}
	_, acked := r.jobs.counts()
	devstack.Eventually(r.t, reachWithin, func() error {
		r.wrong()
		for _, n := range nodes {
			n.last.alive()
			// The first answer may be for a write before the call.
			if slices.ContainsFunc(r.readers[n], func(s *stormReader) bool { return s.answers.Load() < before[s]+2 }) {
				return fmt.Errorf("node %s answers no read with a token", n.name)
			}
		}
		if _, now := r.jobs.counts(); now == acked {
			return errors.New("no message is acknowledged")
		}
		return nil
	})
}
