package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// newestRelease is the commit of 0.6.0. Without an edition, it compares the texts of values.
const newestRelease = "d7bf090"

func TestUpgrade(t *testing.T) {
	testplan.Subject(t, "migrations/upgrade")
	t.Parallel()
	release := releaseBinary(t, newestRelease)
	for name, run := range map[string]func(*testing.T, string){"views": upgradeViews, "cluster": upgradeCluster} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, release)
		})
	}
}

const ticketsSchema = `CREATE TYPE level AS ENUM ('low', 'high', 'critical');
CREATE COLLATION english (locale = 'en_US.utf8');
CREATE TABLE tickets (id int PRIMARY KEY, tenant int NOT NULL, level level NOT NULL, parts float8 NOT NULL, title text COLLATE english, form xml);
INSERT INTO tickets SELECT n, n % 2, (enum_range(NULL::level))[1 + n % 3], n - 1, CASE n WHEN 2 THEN 'apple' WHEN 4 THEN 'Zebra' END
  FROM generate_series(1, 6000) n`

// ticketViews has the views by what the upgrade does with them. Those of all tickets take long to rebuild.
var ticketViews = map[string]string{
	// These lack the keys of the enum, so they cannot be read.
	"in_postgres": "fields: {id: , tenant: , level: , parts: }\npostgres: {}\n" + ownTenant,
	"in_search":   "fields: {id: , tenant: , level: , parts: }\nsearch: {}\n" + ownTenant,
	// This one has the present layout in all sinks.
	"answering": "fields: {id: , tenant: , parts: }\nsearch: {}\npostgres: {}\ncache: {lookups: [id]}\n" + ownTenant,
	"current":   "edition: 2027\nwhere: row.id < 9\nfields: {id: , level: }\nsearch: {}\npostgres: {}\ncache: {}\ntext: {fields: {level: 1}}\n",
	"dividing":  "where: row.id < 3\nfields: {share: {cel: string(6.0 / row.parts)}}\npostgres: {}\ncache: {}\n",
	"consumed":  "where: row.id in [2, 4, 5]\nfields: {early: {cel: \"row.title != null && row.title < 'b'\"}}\npostgres: {}\n",
	"embedded":  "where: row.id < 5\nfields: {title: }\nsearch: {}\ntext: {}\nembedding: {embedder: small, document: 'on {title}'}\n",
	// These two are frozen, and then removed. SQL has no order of xml.
	"few":     "where: row.id < 7\nfields: {id: , level: }\nsearch: {}\npostgres: {}\ncache: {lookups: [tenant]}\n",
	"refused": "where: row.id < 7\nfields: {same: {many: tickets, on: {id: id}, order_by: form, fields: [id]}}\npostgres: {}\n",
}

const ownTenant = "access: [{rule: own, rows: {tenant: user.tenant}, fields: all}]\n"

// upgradeViews reads throughout a slow upgrade, and kills the daemon in it.
func upgradeViews(t *testing.T, release string) {
	const operatorKey, userKey = "an-operators-key-of-enough-length", "an-end-users-key-of-enough-length"
	embedder := embedtest.New(t, 8)
	in := install(t, options{tables: []string{"public.tickets"}, more: fmt.Sprintf(`postgres: {url: "${DATABASE_URL}"}
archive: {url: "file://data/archive"}
access: {keys: {user: {sha256: [%s], claims: {tenant: 0}}}, limits: {rate: 0}}
embedders: {small: {url: %q, model: %s, dimensions: 8}}
events: {consumers: {work: {view: consumed, queue: {}}}}
`, hashOfKey(userKey), embedder.URL(), embedtest.Model)})
	in.credential, in.environment = operatorKey, append(in.environment, "TOKEN="+operatorKey)
	in.replace("http: {", `http: {token: "${TOKEN}", `)
	in.replace("views: [views/*.yaml]", "views: {files: [views/*.yaml], auto_rebuild: false}")
	in.database.Exec(ticketsSchema)
	for name, text := range ticketViews {
		in.put(name, "view: "+name+"\nfrom: tickets\n"+text)
	}
	api, err := lanternist.New(lanternist.Config{URL: in.base, HTTP: client, Token: operatorKey})
	check(t, err)
	queue, user := api.Queue("work"), in.withCredential(userKey)

	d := in.startBinary(release)
	d.ready()
	wantDocuments(t, queue, `consumed.stored 2 {"early":true}`, `consumed.stored 4 {"early":true}`, `consumed.stored 5 {"early":false}`)
	in.wantDocument("dividing/1", http.StatusOK, "Inf")
	in.database.Exec("CREATE VIEW report AS SELECT id, level FROM lanternist_views.in_postgres")
	for _, view := range []string{"few", "refused"} {
		devstack.Eventually(t, reachWithin, func() error { // the archive needs its first copy of the mirror
			if code, _, errs := in.run("rebuild", view, "--as-of", in.position(), "--into", view+"_then"); code != 0 {
				return errors.New(errs)
			}
			return nil
		})
		check(t, os.Remove(filepath.Join(in.dir, "views", view+".yaml")))
	}
	in.awaitAnswer("/v1/views/embedded/search?text=apple&meaning=1&after="+in.position(), http.StatusOK, "")
	embedded := len(embedder.Texts())
	d.stop()

	in.database.Exec("UPDATE tickets SET level = 'low' WHERE id = 5") // no frozen view may show this
	in.replace("projectors: {", "projectors: {rebuild_rate: 20, ")
	for round := range 2 {
		d = in.start()
		stopReading := readThroughout(t, in, user)
		parts := fmt.Sprint(7000 + round)
		in.database.Exec("UPDATE tickets SET parts = " + parts + " WHERE id = 10")
		in.awaitAnswer("/v1/views/in_postgres/generations", http.StatusOK, `"number":2`)
		for _, caller := range []*installation{in, user} {
			for _, view := range []string{"in_postgres", "in_search", "answering"} {
				caller.awaitAnswer("/v1/views/"+view+"/10?after="+in.position(), http.StatusOK, parts)
			}
			caller.wantAnswer("/v1/views/answering/search?filter=parts:"+parts+"&after="+in.position(), http.StatusOK, `"total":1,`)
			caller.wantAnswer("/v1/views/answering?id=10&after="+in.position(), http.StatusOK, parts)
			caller.wantAnswer("/v1/views/in_search/search?after="+in.position(), http.StatusServiceUnavailable, "upgrade")
		}
		user.wantAnswer("/v1/views/in_postgres/11?wait=25s&after="+in.position(), http.StatusServiceUnavailable, "upgrade") // forbidden
		in.wantAnswer("/v1/views/in_search/6001", http.StatusNotFound, "document_not_found")
		in.wantAnswer("/readyz", http.StatusServiceUnavailable, "upgrade")
		in.want(t, 0, "upgrade", "status")
		in.awaitQuery("SELECT count(*) = 6000 FROM report")
		if live := in.status().generations(); live["answering.search"] != 1 || live["in_postgres.postgres"] != 1 {
			t.Fatalf("the generations are %v, so the upgrade was not slow", live)
		}
		stopReading()
		d.Kill()
	}
	in.replace("rebuild_rate: 20, ", "")
	d = in.start()
	stopReading := readThroughout(t, in, user)
	upgraded := in.awaitUpgrade()
	stopReading()
	for projector, live := range upgraded {
		if (live == 1) != strings.HasPrefix(projector, "current.") && !strings.Contains(projector, "_then.") {
			t.Errorf("generation %d of %s is live", live, projector)
		}
	}
	for _, view := range []string{"in_postgres", "in_search"} {
		in.wantAnswer("/v1/views/"+view+"/search?filter=level>%3Dhigh+id<7", http.StatusOK, `"total":3,`)
	}
	in.wantDocument("dividing/1", http.StatusServiceUnavailable, "document_failed")
	in.awaitQuery("SELECT level = 'low' FROM report WHERE id = 5")
	in.database.Exec("DELETE FROM tickets WHERE id = 5")
	wantDocuments(t, queue, `consumed.removed 5`, `consumed.stored 4 {"early":false}`)
	if now := len(embedder.Texts()); now != embedded {
		t.Errorf("the embedder has got %d texts, and %d before the upgrade", now, embedded)
	}
	in.awaitAnswer("/v1/views/few_then/search?filter=level>%3Dhigh", http.StatusOK, `"total":4,`)
	in.wantAnswer("/v1/views/few_then?tenant=1", http.StatusOK, `{"id":5,"level":"critical"}`)
	in.awaitQuery("SELECT count(*) = 6 FROM lanternist_views.few_then")
	in.wantAnswer("/v1/views/refused_then/5", http.StatusOK, `{"same":[{"id":5}]}`)
	in.wantAnswer("/v1/views/refused_then/search", http.StatusConflict, "only read by id")
	in.want(t, 0, "", "rebuild", "--drop", "refused_then")
	d.stop()

	d = in.start()
	if again := in.awaitUpgrade(); strings.Contains(d.Log(), "generation created") {
		t.Errorf("the next start builds again: %v, after %v", again, upgraded)
	}
}

// awaitUpgrade waits until the daemon is ready and no generation waits for a rebuild. It returns the live generations.
func (in *installation) awaitUpgrade() map[string]int {
	in.t.Helper()
	devstack.Eventually(in.t, readyWithin+reachWithin, func() error {
		var s struct {
			Projectors []struct{ Projector, Pending string }
		}
		err := errors.Join(in.get("/readyz", nil), in.get("/v1/status", &s))
		for _, p := range s.Projectors {
			if p.Pending != "" {
				return fmt.Errorf("%s: %s", p.Projector, p.Pending)
			}
		}
		return err
	})
	return in.status().generations()
}

func (in *installation) checkAnswer(path string, status int, text string) error {
	a, err := in.ask(http.MethodGet, path, nil)
	if err == nil && (a.status != status || !strings.Contains(string(a.body), text)) {
		err = fmt.Errorf("%s is %d %.300s, want %d with %s", path, a.status, a.body, status, text)
	}
	return err
}

func (in *installation) wantAnswer(path string, status int, text string) {
	in.t.Helper()
	check(in.t, in.checkAnswer(path, status, text))
}

// awaitAnswer waits until a path has a status, and a text in its body.
func (in *installation) awaitAnswer(path string, status int, text string) {
	in.t.Helper()
	devstack.Eventually(in.t, reachWithin, func() error { return in.checkAnswer(path, status, text) })
}

// readThroughout repeats reads from the daemon's first answer until stop is called. Each must get the right answer, or a
// 503 that names the upgrade.
func readThroughout(t *testing.T, operator, user *installation) (stop func()) {
	var stopped atomic.Bool
	var reading sync.WaitGroup
	operator.awaitAnswer("/v1/views/few_then/5", http.StatusOK, "critical")
	for _, read := range []struct {
		caller *installation
		path   string
		status int
		want   string
	}{
		{operator, "in_postgres/search?filter=level>%3Dhigh+id<5", http.StatusOK, `"total":3,`},
		{operator, "in_search/search?filter=level>%3Dhigh+id<5", http.StatusOK, `"total":3,`},
		{operator, "few_then/search?filter=level>%3Dhigh", http.StatusOK, `"total":4,`},
		{operator, "few_then/5", http.StatusOK, `"critical"`},
		{operator, "in_search/2", http.StatusOK, `"critical"`},
		{operator, "current/search?text=critical", http.StatusOK, `"id":2`},
		{user, "in_postgres/search?filter=level>%3Dhigh+id<5", http.StatusOK, `"total":2,`},
		{user, "in_postgres/3", http.StatusNotFound, "document_not_found"},
		{user, "answering/search?filter=id<5", http.StatusOK, `"total":2,`},
		{user, "answering/3", http.StatusNotFound, "document_not_found"},
	} {
		reading.Go(func() {
			for !stopped.Load() {
				a, err := read.caller.ask(http.MethodGet, "/v1/views/"+read.path, nil)
				right := a.status == read.status && strings.Contains(string(a.body), read.want)
				if !right && (a.status != http.StatusServiceUnavailable || !strings.Contains(string(a.body), "upgrade")) {
					t.Errorf("%s is %d %.300s, %v", read.path, a.status, a.body, err)
					return
				}
			}
		})
	}
	stop = func() {
		stopped.Store(true)
		reading.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// upgradeCluster upgrades the follower and then the leader, while a queue and a process have unfinished work.
func upgradeCluster(t *testing.T, release string) {
	c := installJobs(t, clusterOptions{search: true, section: "views: {shelf: b}", settings: []string{"schema_change: follow", "on_gap: recover"}})
	for _, n := range c.nodes {
		n.binary = release
	}
	c.start()
	leader, follower := c.leader(), c.follower()
	c.database.Exec("INSERT INTO jobs VALUES (1, 1), (2, 2)")
	pullJobAtLast(t, leader.api().Queue("work"), 1)
	before := c.reach()
	for i, n := range []*node{follower, leader} {
		n.stop()
		c.database.Exec(fmt.Sprintf("INSERT INTO jobs VALUES (%d, %[1]d)", 3+i), "UPDATE books SET shelf_id = 1 + shelf_id % 4")
		n.binary = harness.Binary(t)
		n.start()
		c.steady()
		c.reach()
	}
	for projector, live := range c.leader().awaitUpgrade() {
		if live == before[projector] && live != 0 {
			t.Errorf("%s is not rebuilt", projector)
		}
	}
	c.reach()
	c.compare(booksTruth)
	for id := 2; id <= 4; id++ {
		pullJobAtLast(t, c.leader().api().Queue("work"), id)
	}
	if wrong := c.wrongEffects(4); wrong != "" {
		t.Errorf("wrong effects: %s", wrong)
	}
}
