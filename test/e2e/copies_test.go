package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestCopiesEqualTables generates changes of tables, and failures of receivers and of the daemon. The consumers of three
// relays and two queues apply what they receive. Each change must fit their copy, and each copy must end equal to the tables.
//
// It starts rounds for 15 seconds, at full size for a minute, or for LANTERNIST_RELAYS_FOR.
func TestCopiesEqualTables(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	length := cmp.Or(os.Getenv("LANTERNIST_RELAYS_FOR"), testplan.Size("15s", "1m"))
	rounds, events := runRounds(t, length, func(t *testing.T, seed uint64) int {
		return newCopyRound(t, seed).run()
	})
	devstack.Cases(t, events, fmt.Sprintf("generated changes in %d rounds, each through three relays and two queues with failures", rounds))
}

// copyVariant is a way in which consumers begin. The seed of a round chooses one.
type copyVariant struct {
	from    string           // the consumers' setting
	prepare func(*copyRound) // runs before the daemon's first start; may be nil
	step    func(*copyRound) // runs beside each transaction; may be nil
	// partial is set if a change can arrive for a row that the copy does not have yet.
	partial bool
}

var copyVariants = []copyVariant{
	{from: "now", step: (*copyRound).requestRows},
	{from: "now"},
	{from: "existing", prepare: (*copyRound).fillTables, step: (*copyRound).requestRows, partial: true},
}

// fillTables inserts rows that the journal will have no events for.
func (r *copyRound) fillTables() {
	for range 20 {
		r.tables.commit()
	}
	r.in.database.Exec(
		"INSERT INTO parts SELECT id, 'owner-' || id % 5, 0, repeat('old ', 1500) FROM generate_series(0, 30) id ON CONFLICT DO NOTHING",
		"INSERT INTO lines SELECT 'a', id, 'owner-' || id % 5, 0, NULL FROM generate_series(0, 30) id ON CONFLICT DO NOTHING")
}

// requestRows sometimes asks for the existing rows of a consumer. It may cancel the previous request first.
func (r *copyRound) requestRows() {
	if r.random.IntN(8) > 0 {
		return
	}
	path := "/v1/consumers/" + oneOf(r.random, "hook", "ownerhook", "stream", "work", "ownerwork") + "/existing-rows"
	for _, method := range oneOf(r.random, []string{http.MethodPost}, []string{http.MethodDelete, http.MethodPost}) {
		a, err := r.in.ask(method, path, nil)
		check(r.t, err)
		if a.status < http.StatusMultipleChoices {
			r.faults.note(method + " existing rows")
		} else if a.status != http.StatusConflict {
			r.t.Fatalf("%s %s: status %d: %s", method, path, a.status, a.body)
		}
	}
}

const (
	copySteps = 150
	// The keys of the consumers that have an expression. The first fails for deletes.
	brokenOwnerKey = "data.after.owner"
	ownerKey       = "data.after == null ? data.before.owner : data.after.owner"
)

const copyConsumers = `events:
  consumers:
    hook:
      from: %[1]s
      to: {webhook: %[2]q, mode: structured, timeout: "${TIMEOUT}", concurrency: %[3]d, secret_headers: {Authorization: "Bearer ${TOKEN}"}}
    ownerhook:
      from: %[1]s
      to: {webhook: %[4]q, key: "${KEY}", timeout: "${TIMEOUT}", secret_headers: {Authorization: "Bearer ${TOKEN}"}}
    stream: {from: %[1]s, to: {redis: "${STREAM_URL}", key: "${STREAM_KEY}"}}
    work: {from: %[1]s, queue: {lease: "${TIMEOUT}"}}
    ownerwork: {from: %[1]s, queue: {lease: "${TIMEOUT}", key: "${KEY}"}}
`

// copyRound is a daemon with its source and its consumers.
type copyRound struct {
	t       *testing.T
	random  *rand.Rand
	variant copyVariant
	in      *installation
	daemon  *daemon
	tables  *copyTables
	faults  *copyFaults
	proxy   *faultproxy.Proxy // before Redis
	stream  *streamConsumer
	copies  map[string]*tableCopy // by projector
}

func newCopyRound(t *testing.T, seed uint64) *copyRound {
	r := &copyRound{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), variant: copyVariants[seed%uint64(len(copyVariants))], faults: newCopyFaults(seed),
		copies: map[string]*tableCopy{},
	}
	for _, name := range []string{"relay.hook", "relay.ownerhook", "relay.stream", "queue.work", "queue.ownerwork"} {
		r.copies[name] = newTableCopy(name, r.variant.partial)
	}
	serve := func(h http.Handler) string {
		server := httptest.NewServer(h)
		t.Cleanup(server.Close)
		return server.URL
	}
	hook := func(name string) string { return serve(&hookConsumer{r.copies[name], r.faults}) }
	r.in = install(t, options{
		search: serve(http.NotFoundHandler()), // no view uses it
		tables: []string{"public.parts", "public.lines"}, views: map[string][]byte{"part": []byte("view: part\nfrom: parts\nfields: {id: }\ncache:\n")},
		more: fmt.Sprintf(copyConsumers, r.variant.from, hook("relay.hook"), 1+r.random.IntN(20), hook("relay.ownerhook")),
	})
	r.in.edit("projectors: {", "projectors: {backoff_first: 50ms, ") // the workers fail many messages
	r.tables = newCopyTables(t, r.in.database, r.random)
	r.proxy, r.stream = proxyTo(t, r.in.cache), newStreamConsumer(t, r.in, r.copies["relay.stream"])
	address, err := url.Parse(throughProxy(t, r.in.cache, r.proxy))
	check(t, err)
	address.RawQuery = url.Values{"stream": {r.stream.key}}.Encode()
	r.in.environment = append(r.in.environment, "TOKEN="+copyToken, "STREAM_URL="+address.String(), "TIMEOUT=400ms",
		"KEY="+oneOf(r.random, ownerKey, ownerKey, brokenOwnerKey), "STREAM_KEY="+oneOf(r.random, "subject", "subject", ownerKey, brokenOwnerKey))
	return r
}

// run returns the number of events of the round.
func (r *copyRound) run() int {
	if r.variant.prepare != nil {
		r.variant.prepare(r)
	}
	r.daemon = r.in.start()
	r.daemon.ready()
	for _, name := range []string{"work", "ownerwork"} {
		startQueueConsumers(r.t, r.in, name, r.copies["queue."+name], r.faults)
	}
	for range copySteps {
		r.tables.commit()
		if r.variant.step != nil {
			r.variant.step(r)
		}
		r.disturb()
		r.faults.awaitActivity()
	}
	r.repair()
	r.awaitCopies()
	r.daemon.stop()
	events := r.copies["relay.hook"].events()
	r.t.Logf("%d events; %s", events, r.faults)
	return events
}

// disturb sometimes causes or ends a failure that concerns more than one event.
func (r *copyRound) disturb() {
	switch n := r.random.IntN(200); {
	case n < 2:
		r.daemon.alive()
		r.daemon.Kill()
		r.restart()
	case n < 3:
		r.daemon.stop()
		r.restart()
	case n < 8:
		r.faults.outage.Store(int32(oneOf(r.random, 401, 404, 429, 500, 503)))
	case n < 12:
		check(r.t, r.proxy.Refuse())
	case n < 16:
		r.proxy.ResetAfter(faultproxy.ToClient, int64(1+r.random.IntN(60))) // an answer is lost
	case n < 50:
		r.faults.outage.Store(0)
		check(r.t, r.proxy.Heal())
	case n < 70:
		r.faults.corrections.Add(1)
		r.redrive()
	}
}

func (r *copyRound) restart() {
	r.faults.note("restarts")
	r.daemon = r.in.start()
	r.daemon.ready()
}

// redrive begins a redrive of all dead letters, unless there are none or one is in progress.
func (r *copyRound) redrive() {
	a, err := r.in.ask(http.MethodPost, "/v1/deadletters/redrive", url.Values{"all": {"true"}})
	check(r.t, err)
	if a.status == http.StatusAccepted {
		r.faults.note("redrives")
	} else if a.status != http.StatusConflict && a.status != http.StatusNotFound {
		r.t.Fatalf("redrive: status %d: %s", a.status, a.body)
	}
}

// repair ends all failures, and corrects the keys. The timeouts become too long for a busy machine to reach.
func (r *copyRound) repair() {
	r.daemon.stop()
	r.faults.ended.Store(true)
	check(r.t, r.proxy.Heal())
	r.in.environment = append(r.in.environment, "TIMEOUT=30s", "KEY="+ownerKey, "STREAM_KEY="+ownerKey)
	r.restart()
}

// awaitCopies redrives dead letters until every consumer has got everything, and compares the copies with the tables.
func (r *copyRound) awaitCopies() {
	last := r.tables.commitLast()
	want := r.tables.read()
	devstack.Eventually(r.t, 3*time.Minute, func() error {
		r.daemon.alive()
		r.stream.read()
		var errs []error
		for _, name := range slices.Sorted(maps.Keys(r.copies)) {
			if err := r.copies[name].mistake(); err != nil {
				r.t.Fatal(err)
			}
			errs = append(errs, r.copies[name].compare(want, last))
		}
		for _, p := range r.in.status().Projectors {
			if p.Parked > 0 {
				r.redrive()
			}
			if r.copies[p.Projector] != nil && (p.Parked > 0 || p.LagSeconds > 0 || p.Documents == 0) {
				errs = append(errs, fmt.Errorf("the status is %+v", p))
			}
		}
		return errors.Join(errs...)
	})
	r.stream.read()
	for _, c := range r.copies {
		check(r.t, errors.Join(c.mistake(), c.compare(want, last)))
	}
	if strings.Contains(r.daemon.Log(), copyToken) {
		r.t.Error("the log has the value of a secret header")
	}
}
