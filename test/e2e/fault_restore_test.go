//go:build linux

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/sinkcopy"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestFaultSinksGoBack saves states of each sink under traffic, and puts them back in random order. Meanwhile it holds and
// releases requests, rebuilds views, and suspends and replaces daemons.
func TestFaultSinksGoBack(t *testing.T) {
	testplan.Subject(t, "faults/restores")
	result := faults.Cause(t, faults.Fault{
		ID: "sinks-go-back", Area: "Sinks",
		Fault:   "Elasticsearch, Redis and Postgres return to earlier states in random order, while requests are held and daemons are replaced",
		Promise: "Every read with a token equals SQL, or fails. Every view heals.",
		Answer:  "nothing; `lanternist status` shows the views that catch up",
	})
	first := testplan.Seed(t)
	for seed := first; seed < first+testplan.Size[uint64](1, 3); seed++ {
		for _, mode := range []string{"alone", "cluster"} {
			t.Run(fmt.Sprint(mode, "-", seed), func(t *testing.T) {
				w := newRestoreWorld(t, mode == "alone", seed)
				w.run(testplan.Size(3, 5))
				result.Notef("%s, seed %d: %d restores, %d reads equal, %d failed", mode, seed, w.restores, w.equal.Load(), w.attempts.Load()-w.equal.Load())
				t.Logf("%d restores, %d reads equal SQL, %d failed", w.restores, w.equal.Load(), w.attempts.Load()-w.equal.Load())
			})
		}
	}
}

// Each view has one sink, so that the API reads all three.
var restoredViews = map[string]string{"in_search": "search:", "in_cache": "cache: {lookups: [owner]}", "in_postgres": "postgres:"}

// restoredReads has the requests that return documents of an owner: all of them, or the one with an id.
var restoredReads = []struct {
	path string
	byID bool
}{
	{"in_search/search?size=100&filter=owner:%d", false},
	{"in_postgres/search?size=100&filter=owner:%d", false},
	{"in_cache?limit=100&owner=%d", false},
	{"in_search/%d?wait_for=sink", true},
	{"in_postgres/%d?wait_for=sink", true},
	{"in_cache/%d?wait_for=sink", true},
}

const (
	restoreOwners = 3
	rowsPerOwner  = 40
)

// restoreWorld is a deployment whose sinks go back. Each owner's rows have one writer, which compares its reads with SQL.
type restoreWorld struct {
	*testCluster
	random *rand.Rand
	save   []func() func() // by sink
	saved  [][]func()      // by sink

	asked           atomic.Pointer[[]*node]
	attempts, equal atomic.Int64
	equalByRead     [6]atomic.Int64
	restores        int
}

func newRestoreWorld(t *testing.T, alone bool, seed uint64) *restoreWorld {
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE items (id int PRIMARY KEY, owner int NOT NULL, price numeric(12, 2) NOT NULL)")
	views := map[string][]byte{}
	for name, sink := range restoredViews {
		views[name] = fmt.Appendf(nil, "view: %s\nfrom: public.items\nfields: {id: , owner: , price: }\n%s\n", name, sink)
	}
	c := installCluster(t, clusterOptions{alone: alone, search: true, database: db, tables: []string{"public.items"}, views: views})
	w := &restoreWorld{testCluster: c, random: rand.New(rand.NewPCG(seed, 0)), save: []func() func(){
		func() func() { return sinkcopy.Elasticsearch(t, c.search, c.searchPrefix) },
		func() func() { return sinkcopy.Redis(t, c.cache, c.cachePrefix) },
		func() func() { return sinkcopy.Postgres(t, db.URL(), "lanternist_views") },
	}}
	for _, save := range w.save {
		w.saved = append(w.saved, []func(){save()}) // an empty sink
	}
	c.start()
	if alone { // the machine that takes over
		c.nodes = append(c.nodes, c.newNode("b"))
		c.writeFiles()
	}
	w.asked.Store(new(c.running()))
	return w
}

// run disturbs the deployment in rounds. After each, all views must heal.
func (w *restoreWorld) run(rounds int) {
	ctx, stop := context.WithCancel(w.t.Context())
	var writers sync.WaitGroup
	defer writers.Wait()
	defer stop()
	for owner := range restoreOwners {
		random := rand.New(rand.NewPCG(w.random.Uint64(), 0))
		writers.Go(func() { w.writeAndRead(ctx, owner, random) })
	}
	for range rounds {
		w.awaitAnswers()
		for sink := range w.save {
			w.saveState(sink)
		}
		for range 12 {
			w.disturb()
			w.awaitAttempts(w.random.Int64N(12))
		}
		w.replaceDaemon()
	}
	w.awaitAnswers()
	stop()
	writers.Wait()
	w.compareAll()
}

func (w *restoreWorld) saveState(sink int) {
	w.saved[sink] = append(w.saved[sink], w.save[sink]())
}

func (w *restoreWorld) restoreState(sink int) {
	states := w.saved[sink]
	state := w.random.IntN(len(states))
	if w.random.IntN(3) == 0 {
		state = len(states) - 1 // the one that is hardest to notice
	}
	w.t.Logf("%s: sink %d returns to state %d of %d", time.Now().Format(time.StampMilli), sink, state, len(states))
	states[state]()
	w.restores++
}

// disturb does one random thing.
func (w *restoreWorld) disturb() {
	sink, nodes := w.random.IntN(len(w.save)), w.running()
	n := nodes[w.random.IntN(len(nodes))]
	switch choice := w.random.IntN(10); {
	case choice < 2:
		w.saveState(sink)
	case choice < 6:
		w.restoreState(sink)
	case choice < 8:
		direction := []faultproxy.Direction{faultproxy.Both, faultproxy.ToServer, faultproxy.ToClient}[w.random.IntN(3)]
		w.saveState(sink)
		w.awaitAttempts(3)
		for _, p := range n.proxies[toSinks] {
			p.Hold(direction)
		}
		w.awaitAttempts(3)
		w.restoreState(sink)
		n.heal()
	case choice < 9:
		n.pause()
		w.restoreState(sink)
		n.resume()
	default: // it may be refused, or fail
		view := w.views[w.random.IntN(len(w.views))]
		a, err := n.ask(http.MethodPost, "/v1/views/"+view+"/rebuild", nil)
		w.t.Logf("rebuild of %s: %d, %v", view, a.status, err)
	}
}

// replaceDaemon suspends the leader while its requests are held. They arrive after its successor has written, and a sink
// has gone back.
func (w *restoreWorld) replaceDaemon() {
	old := w.running()[0]
	if !w.options.alone {
		old = w.leader()
	}
	for _, p := range old.proxies[toSinks] {
		p.Hold(faultproxy.ToServer)
	}
	w.awaitAttempts(3)
	old.pause()
	old.proxies[toSource][0].Cut() // the source would wait for a minute
	old.proxies[toState][0].Cut()
	old.proxies[toSinks][0].Cut() // of Postgres, which would keep the locks of its transactions
	for _, n := range w.nodes {
		if !n.up {
			n.start()
		}
	}
	w.asked.Store(new(w.running()))
	w.awaitAnswers()
	w.asked.Store(new(append(w.running(), old)))
	w.restoreState(w.random.IntN(len(w.save)))
	old.heal()
	old.resume()
	if w.options.alone {
		if code := old.last.exit(readyWithin); code != 1 {
			w.t.Errorf("the replaced daemon exits with %d:\n%s", code, old.last.Tail(20))
		}
		old.up = false
		check(w.t, os.RemoveAll(filepath.Join(old.dir, "data"))) // its successor has another mirror
		w.asked.Store(new(w.running()))
	}
}

func (w *restoreWorld) awaitAttempts(more int64) {
	want := w.attempts.Load() + more
	w.await(func() error {
		if w.attempts.Load() < want {
			return errors.New("the writers do not read")
		}
		return nil
	})
}

// await waits for a condition. It ends the test as soon as a writer has failed it.
func (w *restoreWorld) await(condition func() error) {
	w.t.Helper()
	devstack.Eventually(w.t, reachWithin, func() error {
		if w.t.Failed() {
			return nil
		}
		return condition()
	})
	if w.t.Failed() {
		w.t.FailNow()
	}
}

// awaitAnswers waits until each kind of read has equaled SQL several times.
func (w *restoreWorld) awaitAnswers() {
	w.t.Helper()
	for i := range restoredReads {
		w.equalByRead[i].Store(0)
	}
	w.await(func() error {
		for i, read := range restoredReads {
			if w.equalByRead[i].Load() < 2*restoreOwners {
				return fmt.Errorf("%s is not answered:\n%s", read.path, w.running()[0].last.Tail(30))
			}
		}
		return nil
	})
}

// writeAndRead changes a row of an owner, and reads with its token, until ctx ends.
func (w *restoreWorld) writeAndRead(ctx context.Context, owner int, random *rand.Rand) {
	conn := w.database.Conn(w.t.Context())
	defer conn.Close(w.t.Context())
	for ctx.Err() == nil && !w.t.Failed() {
		id := owner*rowsPerOwner + random.IntN(rowsPerOwner)
		change := fmt.Sprintf("INSERT INTO items VALUES (%d, %d, %d.50) ON CONFLICT (id) DO UPDATE SET price = excluded.price", id, owner, random.IntN(1e6))
		if random.IntN(3) == 0 {
			change = fmt.Sprintf("DELETE FROM items WHERE id = %d", id)
		}
		if _, err := conn.Exec(w.t.Context(), change); err != nil {
			w.t.Error(err)
			return
		}
		nodes, read := *w.asked.Load(), random.IntN(len(restoredReads))
		argument := owner
		if restoredReads[read].byID {
			argument = owner*rowsPerOwner + random.IntN(rowsPerOwner)
		}
		if w.compareRead(conn, nodes[random.IntN(len(nodes))], read, argument) == nil {
			w.equal.Add(1)
			w.equalByRead[read].Add(1)
		}
		w.attempts.Add(1)
	}
}

// compareRead returns an error if a read with a new token fails. It fails the test if the answer differs from SQL.
func (w *restoreWorld) compareRead(conn *pgx.Conn, n *node, read, argument int) error {
	var token string
	var want map[int]float64
	column := map[bool]string{true: "id", false: "owner"}[restoredReads[read].byID]
	err := conn.QueryRow(w.t.Context(), "SELECT pg_current_wal_flush_lsn()::text, coalesce(json_object_agg(id, price), '{}') FROM items WHERE "+
		column+" = $1", argument).Scan(&token, &want)
	if err != nil {
		w.t.Error(err)
		return err
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), 5*time.Second) // a suspended daemon may answer when it continues
	defer cancel()
	path := fmt.Sprintf("/v1/views/"+restoredReads[read].path+"&wait=1s&after=%s", argument, token)
	a, err := devstack.Exchange(ctx, client, http.MethodGet, n.base+path, nil, nil)
	if err != nil {
		return err
	}
	type item struct {
		ID    int
		Price json.Number
	}
	var answer struct {
		item
		Code      string
		Documents []struct{ Document item }
	}
	if err := json.Unmarshal(a.Body, &answer); err != nil || a.Code != http.StatusOK && answer.Code != "document_not_found" {
		if a.Code < http.StatusInternalServerError {
			w.t.Errorf("%s at node %s: %s: %s", path, n.name, a.Status, a.Body)
		}
		return fmt.Errorf("%s: %s: %s", path, a.Status, a.Body)
	}
	got := map[int]float64{}
	if answer.Price != "" {
		got[answer.ID], _ = answer.Price.Float64()
	}
	for _, d := range answer.Documents {
		got[d.Document.ID], _ = d.Document.Price.Float64()
	}
	if !maps.Equal(got, want) {
		w.t.Errorf("%s: %s at node %s differs from SQL:\n got %v\nwant %v", time.Now().Format(time.StampMilli), path, n.name, got, want)
	}
	return nil
}

// compareAll compares all documents of all views, and requires that all projectors run.
func (w *restoreWorld) compareAll() {
	conn, n := w.database.Conn(w.t.Context()), w.running()[0]
	defer conn.Close(w.t.Context())
	for read := range restoredReads {
		for owner := range restoreOwners {
			devstack.Eventually(w.t, reachWithin, func() error { return w.compareRead(conn, n, read, owner) })
		}
	}
	for _, view := range w.views {
		n.awaitState(view, "running", "")
	}
}
