package e2e

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/test/filescan"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	waresDimensions = 32
	waresRows       = 300 // more than one page of a pass
	waresSchema     = `
CREATE EXTENSION IF NOT EXISTS vector;
CREATE TABLE labels (id int PRIMARY KEY, name text NOT NULL);
CREATE TABLE goods (id int PRIMARY KEY, name text NOT NULL, price int NOT NULL, label_id int NOT NULL, note text);
INSERT INTO labels SELECT i, 'label' || i FROM generate_series(0, 29) i;
INSERT INTO goods SELECT i, 'thing' || i, i, i %% 30 FROM generate_series(1, %d) i;`
	// A search by meaning finds only documents with the vector of its own words, because the searched field is empty.
	// The mark ? distinguishes queries from documents.
	waresView = `view: good
from: public.goods
fields:
  name:
  price:
  note:
  label: {one: public.labels, on: {id: label_id}, fields: {name: }}
search: {}
text: {fields: {note: 1}}
embedding: {embedder: small, document: "{name} {label.name}", query: "{text} ?", min_similarity: 0.99}
`
	waresSettings = `privacy:
  keys: {key: "${MASTER_KEY}"}
  subjects: {person: {public.goods: {id: id, columns: [name]}}}
embedders:
  small: {url: %q, model: %s, dimensions: %d, key: "${EMBEDDER_KEY}", personal: true}
`
	waresKey = "sk-of-the-test"
)

// wares is a deployment with a view that has vectors. Its requests go to the first node.
type wares struct {
	*testCluster
	embedder  *embedtest.Server
	projector string
	source    *pgxpool.Pool
	counted   int // texts of the embedder that wantEmbedded has seen
}

// installWares writes the files, and starts no daemon. o.search chooses the engine.
func installWares(t *testing.T, o clusterOptions) *wares {
	t.Helper()
	g := &wares{embedder: embedtest.New(t, waresDimensions), projector: map[bool]string{true: "good.search", false: "good.postgres"}[o.search]}
	g.embedder.RequireKey(waresKey)
	o.database, o.tables = devstack.Postgres(t, devstack.WithVectors()), []string{"public.goods", "public.labels"}
	o.views, o.more = map[string][]byte{"good": []byte(waresView)}, fmt.Sprintf(waresSettings, g.embedder.URL(), embedtest.Model, waresDimensions)
	o.environment = []string{fmt.Sprintf("MASTER_KEY=%x", peopleMaster), "EMBEDDER_KEY=" + waresKey}
	g.testCluster = installCluster(t, o)
	g.database.Exec(fmt.Sprintf(waresSchema, waresRows))
	var err error
	g.source, err = pgxpool.New(t.Context(), g.database.URL())
	check(t, err)
	t.Cleanup(g.source.Close)
	return g
}

// onBothEngines runs a test with one daemon on each engine.
func onBothEngines(t *testing.T, test func(*testing.T, *wares)) {
	t.Parallel()
	for name, search := range map[string]bool{"postgres": false, "elasticsearch": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, installWares(t, clusterOptions{alone: true, search: search}))
		})
	}
}

// commit runs a statement, and returns its token.
func (g *wares) commit(sql string) (token string, err error) {
	if _, err = g.source.Exec(g.t.Context(), sql); err == nil {
		err = g.source.QueryRow(g.t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&token)
	}
	return token, err
}

// byMeaning is the answer of a search.
type byMeaning struct {
	Pending   int
	Documents []struct{ ID string }
}

// nearest searches by meaning alone, with a token. It asks again if the embedder's answer was late.
func nearest(at *installation, text, token string, wait bool) (found byMeaning, err error) {
	query := url.Values{"text": {text}, "meaning": {"1"}}
	if wait {
		query.Set("vectors", "wait")
	}
	var a answer
	for range 10 {
		if a, err = at.readAfter("/v1/views/good/search", token, query); err != nil || a.status != http.StatusServiceUnavailable {
			break
		}
	}
	if err == nil && a.status != http.StatusOK {
		err = fmt.Errorf("search for %q: status %d: %s", text, a.status, a.body)
	}
	if err != nil {
		return found, err
	}
	return found, json.Unmarshal(a.body, &found)
}

// finds returns an error unless a text finds exactly these documents.
func finds(at *installation, text, token string, wait bool, ids ...string) error {
	found, err := nearest(at, text, token, wait)
	var got []string
	for _, d := range found.Documents {
		got = append(got, d.ID)
	}
	if err == nil && !slices.Equal(got, ids) {
		err = fmt.Errorf("%q finds %q, want %q", text, got, ids)
	}
	return err
}

// settle waits for all vectors. No document may be pending then.
func (g *wares) settle() {
	g.t.Helper()
	found, err := nearest(g.installation, "anything", g.position(), true)
	if check(g.t, err); found.Pending != 0 {
		g.t.Fatalf("%d documents are pending after vectors=wait", found.Pending)
	}
}

// wantEmbedded settles, and compares the number of the documents' texts since its last call. It returns them.
func (g *wares) wantEmbedded(after string, want int) []string {
	g.t.Helper()
	g.settle()
	all := g.embedder.Texts()
	texts := slices.DeleteFunc(all[g.counted:], func(text string) bool { return strings.HasSuffix(text, "?") })
	if g.counted = len(all); len(texts) != want {
		g.t.Errorf("%s has embedded %d texts, want %d: %.300q", after, len(texts), want, strings.Join(texts, ", "))
	}
	return texts
}

// wantCurrent checks that every nth document has the vector of its present text.
func (g *wares) wantCurrent(nth int) {
	g.t.Helper()
	token := g.position()
	rows, err := g.source.Query(g.t.Context(), "SELECT g.id::text, g.name || ' ' || l.name FROM goods g JOIN labels l ON l.id = label_id WHERE g.id % $1 = 0", nth)
	check(g.t, err)
	defer rows.Close()
	for rows.Next() {
		var id, text string
		check(g.t, rows.Scan(&id, &text))
		check(g.t, finds(g.installation, text, token, true, id))
	}
	check(g.t, rows.Err())
}

// vectorStatus is the status of a projector, as the API writes it.
type vectorStatus struct {
	projectors.Status
	LSN string `json:"lsn"`
}

// projectorStatus waits until the status of the view's projector meets a condition.
func (g *wares) projectorStatus(meets func(projectors.Status) bool) {
	g.t.Helper()
	devstack.Eventually(g.t, readyWithin, func() error {
		var s struct{ Projectors []vectorStatus }
		if err := g.get("/v1/status", &s); err != nil {
			return err
		}
		if !slices.ContainsFunc(s.Projectors, func(p vectorStatus) bool { return p.Projector == g.projector && p.Vectors != nil && meets(p.Status) }) {
			text, _ := json.Marshal(s)
			return fmt.Errorf("the status is %s", text)
		}
		return nil
	})
}

// filesWithVector returns the files of a node's vector store that have the vector of a text.
func filesWithVector(n *node, model, text string) []string {
	vector, err := binary.Append(nil, binary.LittleEndian, embedtest.VectorOf(model, text, waresDimensions))
	check(n.t, err)
	return filescan.Find(n.t, filepath.Join(n.dir, "data", "mirror-vectors"), func(content []byte) bool { return bytes.Contains(content, vector) })
}

// fails runs a command that must fail with a message.
func (g *wares) fails(message string, args ...string) {
	g.t.Helper()
	if code, stdout, stderr := g.run(args...); code == 0 || !strings.Contains(stdout+stderr, message) {
		g.t.Errorf("%s exited with %d, want a failure with %q:\n%s%s", args[0], code, message, stdout, stderr)
	}
}

// TestVectors follows one deployment through changes that need the embedder, and those that must not.
func TestVectors(t *testing.T) {
	onBothEngines(t, func(t *testing.T, g *wares) {
		n := g.nodes[0]
		d := n.start()
		d.ready()
		g.wantEmbedded("the first load", waresRows)
		const reprice = "UPDATE goods SET price = price + 1"
		g.database.Exec(reprice)
		g.wantEmbedded("a price update", 0)
		check(t, n.succeeds("rebuild", "good"))
		g.wantEmbedded("a rebuild", 0)
		check(t, n.succeeds("replay", g.projector, "--from", "beginning"))
		g.wantEmbedded("a replay", 0)
		n.stop()
		d = n.start()
		d.ready()
		g.database.Exec(reprice)
		g.wantEmbedded("a restart", 0)

		g.database.Exec("UPDATE labels SET name = 'renamed' WHERE id = 7")
		for _, text := range g.wantEmbedded("a renamed label", waresRows/30) {
			if !strings.HasSuffix(text, " renamed") {
				t.Errorf("%q was embedded after a label was renamed", text)
			}
		}
		check(t, finds(g.installation, "thing7 label7", g.position(), false))
		g.refuseOneText()
		g.eraseDuringOutage()
		g.wantCurrent(15)

		if g.options.search {
			n.put("good", waresView+"postgres:\n")
			n.apply("--wait")
			g.wantEmbedded("a second engine", 0)
			g.database.Exec("UPDATE labels SET name = 'again' WHERE id = 7")
			g.wantEmbedded("a renamed label in two engines", waresRows/30)
		}
		if strings.Contains(d.Log(), waresKey) {
			t.Error("the log has the embedder's key")
		}
	})
}

func (g *wares) refuseOneText() {
	t := g.t
	g.embedder.Refuse(func(text string) bool { return strings.HasPrefix(text, "!") })
	g.database.Exec("UPDATE goods SET name = CASE id WHEN 3 THEN '!' ELSE '' END || 'renewed' || id WHERE id <= 5")
	g.wantEmbedded("a batch with a refused text", 4)
	check(t, finds(g.installation, "renewed4 label4", g.position(), false, "4"))
	check(t, finds(g.installation, "thing3 label3", g.position(), false))
	var letters json.RawMessage
	if check(t, g.get("/v1/deadletters", &letters)); bytes.Count(letters, []byte(`"class":"unembedded"`)) != 1 {
		t.Errorf("the dead letters are %s, want one of a text", letters)
	}
	if a, err := g.readAfter("/v1/views/good/3", g.position(), fromSink); err != nil || !bytes.Contains(a.body, []byte("!renewed3")) {
		t.Errorf("the document of the refused text: %v, %s", err, a.body)
	}
	g.embedder.Heal()
	check(t, g.nodes[0].succeeds("deadletters", "redrive", "--all"))
	g.projectorStatus(func(s projectors.Status) bool { return s.Parked == 0 && s.Vectors.LagSeconds == 0 })
	g.wantEmbedded("a redrive", 1)
	check(t, finds(g.installation, "renewed3 label3", g.position(), false, "3"))
}

func (g *wares) eraseDuringOutage() {
	t, n := g.t, g.nodes[0]
	const text = "thing20 label20"
	check(t, finds(g.installation, text, g.position(), false, "20")) // from now on its vector is cached
	if len(filesWithVector(n, embedtest.Model, text)) == 0 {
		t.Fatal("no file has the vector before the erasure")
	}
	g.embedder.Fail(http.StatusBadGateway, "")
	g.database.Exec("UPDATE goods SET name = 'overwritten' WHERE id = 20")
	found, err := nearest(g.installation, text, g.position(), false)
	if check(t, err); len(found.Documents) > 0 || found.Pending != 1 {
		t.Errorf("the overwritten text finds %+v, want no document and one that is pending", found)
	}
	a, err := g.ask(http.MethodGet, "/v1/views/good/search", url.Values{
		"text": {text}, "meaning": {"1"}, "vectors": {"wait"}, "after": {g.position()}, "wait": {"100ms"},
	})
	if check(t, err); a.status != http.StatusGatewayTimeout {
		t.Errorf("vectors=wait during the outage: status %d: %s", a.status, a.body)
	}
	g.projectorStatus(func(s projectors.Status) bool {
		return s.State == projectors.StateRunning && strings.Contains(s.Vectors.Error, "answered 502") && s.Vectors.LagSeconds > 0 && s.Parked == 0
	})
	if output := (peopleCluster{g.testCluster}).erase(n, 20, 0); !strings.Contains(output, "embedder small has received") {
		t.Errorf("the report does not name the embedder:\n%s", output)
	}
	if files := filesWithVector(n, embedtest.Model, text); len(files) > 0 {
		t.Errorf("after the erasure, the vector is in %q", files)
	}
	g.embedder.Heal()
	g.database.Exec("UPDATE goods SET price = 0")
	g.wantEmbedded("the end of the outage", 1)
}

// TestVectorsOfOwnWrites finds each of many new texts with its token.
func TestVectorsOfOwnWrites(t *testing.T) {
	testplan.Subject(t, "search/queries")
	onBothEngines(t, func(t *testing.T, g *wares) {
		g.nodes[0].start().ready()
		var writers errgroup.Group
		writers.SetLimit(50)
		for id := 1001; id <= 1000+testplan.Size(200, 1000); id++ {
			writers.Go(func() error {
				token, err := g.commit(fmt.Sprintf("INSERT INTO goods VALUES (%d, 'new%[1]d', 1, 1)", id))
				if err != nil {
					return err
				}
				return finds(g.installation, fmt.Sprintf("new%d label1", id), token, true, fmt.Sprint(id))
			})
		}
		check(t, writers.Wait())
	})
}

// traffic changes texts and searches them until the returned function is called. That returns the number of searches.
func (g *wares) traffic() (stop func() int) {
	var stopped atomic.Bool
	var running errgroup.Group
	searches := 0
	running.Go(func() error {
		for ; !stopped.Load(); searches++ {
			token, err := g.commit(fmt.Sprintf("UPDATE goods SET name = 'busy%d' WHERE id = 1", searches))
			if err != nil {
				return err
			}
			// The vector of this document never changes, so both generations must have it.
			if err := errors.Join(finds(g.installation, "thing300 label0", token, false, "300"), finds(g.installation, "thing2 label2", token, false, "2")); err != nil {
				return err
			}
		}
		return nil
	})
	g.t.Cleanup(func() {
		stopped.Store(true)
		running.Wait()
	})
	return func() int {
		stopped.Store(true)
		check(g.t, running.Wait())
		return searches
	}
}

// TestModelChange replaces the embedder under traffic, while the new one is down at first.
func TestModelChange(t *testing.T) {
	testplan.Subject(t, "search/queries")
	onBothEngines(t, func(t *testing.T, g *wares) {
		n := g.nodes[0]
		n.start().ready()
		g.settle()
		allowed := g.options.more
		g.options.more = strings.Replace(allowed, "personal: true", "personal: false", 1)
		g.options.views["good"] = []byte(strings.Replace(waresView, "{name} ", "", 1))
		g.writeFiles()
		g.fails("sends it personal data; change the view first", "apply")
		g.options.more = allowed

		stop := g.traffic()
		large := embedtest.New(t, waresDimensions)
		large.Fail(http.StatusServiceUnavailable, "")
		small := g.options.more[strings.Index(g.options.more, "  small:"):]
		g.options.more += fmt.Sprintf("  large: {url: %q, model: other, dimensions: %d, personal: true}\n", large.URL(), waresDimensions)
		g.options.views["good"] = []byte(strings.Replace(waresView, "small", "large", 1))
		g.writeFiles()
		n.apply()
		g.projectorStatus(func(s projectors.Status) bool {
			return s.Build != nil && s.Build.Step == projectors.StepEmbedding && s.Vectors.Embedder == "small" && strings.Contains(s.Vectors.Error, "large")
		})
		large.Heal()
		g.projectorStatus(func(s projectors.Status) bool { return s.Build == nil && s.Vectors.Model == "other" })
		g.wantCurrent(15)
		t.Logf("%d searches", 2*stop())

		g.options.more = strings.Replace(g.options.more, small, "", 1)
		g.writeFiles()
		g.fails("embedders.small: generation 1 of "+g.projector+" needs it", "apply")
		check(t, n.succeeds("rebuild", "good", "--retire"))
		n.apply("--wait")
		if !n.last.AwaitLog(readyWithin, "deleting vectors that no generation needs") {
			t.Error("the vectors of the first model were not deleted")
		}

		// The service now has another model under the same name.
		n.stop()
		large.Swap("third")
		g.database.Exec("UPDATE goods SET name = 'later' WHERE id = 2")
		n.start().ready()
		g.projectorStatus(func(s projectors.Status) bool { return strings.Contains(s.Vectors.Error, "the model has changed") })
		large.Heal()
		g.projectorStatus(func(s projectors.Status) bool { return s.Vectors.LagSeconds == 0 })
		before := len(large.Texts())
		g.database.Exec("UPDATE goods SET price = 0")
		check(t, finds(g.installation, "later label2", g.position(), true, "2"))
		if texts := large.Texts()[before:]; len(texts) != 1 {
			t.Errorf("embedded %q, want only the query", texts)
		}
	})
}

// TestCheckEmbedders covers what check says about embedders.
func TestCheckEmbedders(t *testing.T) {
	testplan.Subject(t, "search/queries")
	t.Parallel()
	g := installWares(t, clusterOptions{alone: true})
	settings := g.options.more
	use := func(view string, replacements ...string) {
		g.options.views["good"], g.options.more = []byte(view), strings.NewReplacer(replacements...).Replace(settings)
		g.writeFiles()
	}
	use(strings.Replace(waresView, "small", "smal", 1))
	g.fails(`no embedder "smal"`, "check")
	computed := strings.NewReplacer("  price:\n", "  loud: {cel: row.name + '!'}\n", "{name} ", "{loud} ").Replace(waresView)
	use(computed, "personal: true", "personal: false", "dimensions: 32", "dimensions: 33")
	g.fails("view good would send it personal data, in {loud}", "check")
	g.fails("view good would send it personal data, in {loud}", "run")
	use(strings.Replace(waresView, "{name} ", "", 1), "personal: true", "personal: false", "dimensions: 32", "dimensions: 33")
	if code, stdout, stderr := g.run("check"); code != 0 || !strings.Contains(stdout+stderr, "its vectors have 32 dimensions, not 33") {
		t.Errorf("check exited with %d, want a warning of the dimensions:\n%s%s", code, stdout, stderr)
	}
}

// TestClusterVectors runs the view on a follower, and then on the leader.
func TestClusterVectors(t *testing.T) {
	testplan.Subject(t, "search/queries")
	t.Parallel()
	g := installWares(t, clusterOptions{section: "views: {good: b}"})
	a, b := g.nodes[0], g.nodes[1]
	g.start()
	g.stepDownTo(a)
	g.runsOn("good", b)
	throughEach := func(name string) {
		for _, n := range g.nodes {
			text := name + n.name
			g.database.Exec(fmt.Sprintf("UPDATE goods SET name = '%s' WHERE id = 1", text))
			check(t, finds(n.installation, text+" label1", g.position(), true, "1"))
			devstack.Eventually(t, readyWithin, func() error { // without a token, each node embeds the query itself
				var found byMeaning
				if err := n.get("/v1/views/good/search?meaning=1&text=label1+"+text, &found); err != nil || len(found.Documents) != 1 {
					return errors.Join(err, fmt.Errorf("node %s finds %+v", n.name, found))
				}
				return nil
			})
		}
	}
	throughEach("first")

	g.options.more = strings.Replace(g.options.more, "model: "+embedtest.Model, "model: other", 1)
	g.options.section = "views: {good: a}"
	g.writeFiles()
	b.apply("--wait")
	g.runsOn("good", a)
	throughEach("second")

	// Node b keeps the vector from when it ran the view.
	if len(filesWithVector(b, embedtest.Model, "firstb label1")) == 0 {
		t.Fatal("no file of node b has the vector before the erasure")
	}
	g.database.Exec("DELETE FROM goods WHERE id = 1")
	peopleCluster{g.testCluster}.erase(b, 1, 0)
	for _, n := range g.nodes {
		if files := slices.Concat(filesWithVector(n, embedtest.Model, "firstb label1"), filesWithVector(n, "other", "secondb label1")); len(files) > 0 {
			t.Errorf("after the erasure, a vector is in %q", files)
		}
	}
	g.wantCurrent(30)
}
