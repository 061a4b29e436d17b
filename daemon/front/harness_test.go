package front

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	token    = "s3cret"
	epoch    = "7301234567890123456-1"
	orders   = "view/orders"
	patience = time.Minute
)

var quiet = slog.New(slog.DiscardHandler)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// world is a cluster whose roster the test changes. Its nodes have real ports and Servers.
type world struct {
	t       *testing.T
	parts   httpapi.Parts // the stores that all Servers share
	view    *views.View
	client  *http.Client
	options Options      // for the next node; its Member and Digest are replaced
	log     *slog.Logger // of the next node

	mu      sync.Mutex
	roster  cluster.Roster
	changed chan struct{}
	nodes   []*node
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	w := &world{t: t, log: quiet, changed: make(chan struct{}), client: &http.Client{Transport: &http.Transport{}}}
	t.Cleanup(func() { w.client.CloseIdleConnections() })
	dir := t.TempDir()
	store, err := control.OpenPebble(filepath.Join(dir, "control"), quiet)
	must(t, err)
	t.Cleanup(func() { must(t, store.Close()) })
	registry, err := schemas.Open(t.Context(), store)
	must(t, err)
	w.parts.Letters, err = deadletter.Open(t.Context(), store)
	must(t, err)
	log, err := segments.Open(filepath.Join(dir, "journal"), segments.Config{}, quiet)
	must(t, err)
	w.parts.Journal, err = journal.Open(t.Context(), log, registry, journal.Config{}, quiet)
	must(t, err)
	t.Cleanup(func() { must(t, w.parts.Journal.Close()) })
	w.parts.Mirror, err = mirror.Open(mirror.Config{Dir: filepath.Join(dir, "mirror")}, registry, quiet)
	must(t, err)
	t.Cleanup(func() { must(t, w.parts.Mirror.Close()) })
	w.parts.Translator, err = envelopes.New(envelopes.Config{}, event.Source{SystemID: "7301234567890123456", Database: "shop"}, w.parts.Journal)
	must(t, err)
	defs, err := views.Parse("test.yaml", []byte("view: orders\nfrom: public.orders\nfields: {id: }\ncache: {}\n"))
	must(t, err)
	compiled, err := views.Compile(defs, []*row.Schema{{
		OID: 16400, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd',
		Columns: []row.Column{{Name: "id", Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}, NotNull: true}},
	}})
	must(t, err)
	w.view = compiled[0]
	return w
}

// change changes the roster, and returns when every node has seen it.
func (w *world) change(edit func(r *cluster.Roster)) {
	w.mu.Lock()
	next := cluster.Roster{Duties: slices.Clone(w.roster.Duties), Nodes: slices.Clone(w.roster.Nodes)}
	edit(&next)
	close(w.changed)
	w.roster, w.changed = next, make(chan struct{})
	nodes := w.nodes
	w.mu.Unlock()
	for _, n := range nodes {
		n.front.readRoster()
	}
}

// give gives duties to a node, or releases them with "".
func (w *world) give(node string, duties ...string) {
	w.change(func(r *cluster.Roster) {
		for _, name := range duties {
			next := cluster.Duty{Name: name, Term: r.Duty(name).Term + 1, Node: node, Instance: node}
			r.Duties = append(slices.DeleteFunc(r.Duties, func(d cluster.Duty) bool { return d.Name == name }), next)
		}
	})
}

func (w *world) edit(node string, edit func(*cluster.Node)) {
	w.change(func(r *cluster.Roster) {
		edit(&r.Nodes[slices.IndexFunc(r.Nodes, func(n cluster.Node) bool { return n.Name == node })])
	})
}

// node is a node with a proxy before its port, through which only other nodes reach it. It implements Member,
// reads.Source, reads.Documents and reads.Projector.
type node struct {
	reads.Projector // the methods that no test uses
	*world
	name  string
	front *Front
	proxy *faultproxy.Proxy

	state    sync.Mutex
	lsn      pglogrepl.LSN
	advanced chan struct{}
	waiters  int // requests for a keepalive
	rebuilds int
}

func (w *world) node(name string, change ...func(*route.Config)) *node {
	w.t.Helper()
	n := &node{world: w, name: name, advanced: make(chan struct{})}
	cfg, options := route.Config{Listen: "127.0.0.1:0", Token: token, Wait: patience, StopTimeout: 100 * time.Millisecond}, w.options
	for _, c := range change {
		c(&cfg)
	}
	options.Member, options.Digest = n, func() string { return "stored" }
	var err error
	n.front, err = Listen(w.t.Context(), cfg, options, w.log)
	must(w.t, err)
	w.t.Cleanup(func() { must(w.t, n.front.Close()) })
	n.proxy, err = faultproxy.New(n.front.Address().String())
	must(w.t, err)
	w.t.Cleanup(func() { _ = n.proxy.Close() })
	w.mu.Lock()
	w.nodes = append(w.nodes, n)
	w.mu.Unlock()
	scheme, _, _ := strings.Cut(n.front.URL(), "://")
	w.change(func(r *cluster.Roster) {
		r.Nodes = append(r.Nodes, cluster.Node{Name: name, Instance: name, Address: scheme + "://" + n.proxy.Address(), Alive: true, Ready: true, Digest: "stored"})
	})
	return n
}

// open starts a Server, with or without the view.
func (n *node) open(role Role, withView bool, change ...func(*httpapi.Parts)) *httpapi.Server {
	n.t.Helper()
	parts, cfg := n.parts, n.front.cfg
	parts.Node, parts.Source, parts.Metrics, cfg.Epoch = n.front, n, prometheus.NewRegistry(), epoch
	if withView {
		parts.Views = []*reads.View{{Definition: n.view, Cache: &reads.CacheSink{Documents: n, Projector: n}}}
	}
	parts.Confirmer = noMigrations{}
	for _, c := range change {
		c(&parts)
	}
	server, err := httpapi.New(cfg, parts, quiet)
	must(n.t, err)
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = server.Run(ctx) })
	n.t.Cleanup(func() {
		stop()
		running.Wait()
	})
	n.front.SetLocal(server, role)
	return server
}

// lead makes the node the leader and the holder of the view.
func (n *node) lead(change ...func(*httpapi.Parts)) *httpapi.Server {
	n.give(n.name, cluster.Source, orders)
	return n.open(Leader, true, change...)
}

func (n *node) Self() cluster.Node { return cluster.Node{Name: n.name, Instance: n.name} }

func (w *world) Reachable() bool { return true }

func (w *world) Roster() cluster.Roster {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.roster
}

func (w *world) Changed() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.changed
}

func (n *node) Stats() cdc.Stats {
	return cdc.Stats{Keepalive: cdc.Keepalive{Time: time.Now().Add(time.Hour)}}
}

func (n *node) RequestKeepalive() {
	n.state.Lock()
	defer n.state.Unlock()
	n.waiters++
}

// awaitWaiter returns when a request waits for a token at the node.
func (n *node) awaitWaiter() {
	n.eventually("a waiting request", func() bool {
		n.state.Lock()
		defer n.state.Unlock()
		return n.waiters > 0
	})
}

func (w *world) eventually(what string, is func() bool) {
	w.t.Helper()
	devstack.Eventually(w.t, patience, func() error {
		if !is() {
			return fmt.Errorf("still waiting for %s", what)
		}
		return nil
	})
}

// Get returns a document with the name of the node. The document "large" has a megabyte more.
func (n *node) Get(_ context.Context, id string) (query.Document, error) {
	padding := ""
	if id == "large" {
		padding = strings.Repeat(" ", 1<<20)
	}
	return query.Document{ID: id, Version: 1, Body: fmt.Appendf(nil, `{"id":%q,"by":%q%s}`, id, n.name, padding)}, nil
}

func (n *node) Lookup(context.Context, string, string, string, int) (query.Page, error) {
	return query.Page{}, nil
}

func (n *node) Status() projectors.Status {
	return projectors.Status{Projector: "orders.cache", View: "orders", Sink: "cache", State: projectors.StateRunning, Generation: 1}
}

func (n *node) Watermark() (mirror.Progress, <-chan struct{}) {
	n.state.Lock()
	defer n.state.Unlock()
	return mirror.Progress{LSN: n.lsn}, n.advanced
}

func (n *node) advance(lsn pglogrepl.LSN) {
	n.state.Lock()
	defer n.state.Unlock()
	close(n.advanced)
	n.lsn, n.advanced = lsn, make(chan struct{})
}

func (n *node) Rebuild(context.Context, projectors.Progress) error {
	n.state.Lock()
	defer n.state.Unlock()
	n.rebuilds++
	return nil
}

func (n *node) rebuilt() int {
	n.state.Lock()
	defer n.state.Unlock()
	return n.rebuilds
}

// reply is an answer, or the error of a request.
type reply struct {
	status int
	header http.Header
	body   string
	err    error
}

// send sends "METHOD /path" or "METHOD /path BODY" with the token. headers are pairs of name and value.
func (n *node) send(line string, headers ...string) reply {
	res, err := n.begin(line, headers...)
	if err != nil {
		return reply{err: err}
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	return reply{res.StatusCode, res.Header, string(body), err}
}

func (n *node) begin(line string, headers ...string) (*http.Response, error) {
	parts := append(strings.SplitN(line, " ", 3), "")
	req, err := http.NewRequestWithContext(n.t.Context(), parts[0], n.front.URL()+parts[1], strings.NewReader(parts[2]))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+n.front.cfg.Token)
	for pair := range slices.Chunk(headers, 2) {
		req.Header.Set(pair[0], pair[1])
	}
	return n.client.Do(req)
}

// start sends a request in the background. The function returns its answer.
func (n *node) start(line string) func() reply {
	answer := make(chan reply, 1)
	go func() { answer <- n.send(line) }()
	return func() reply { return <-answer }
}

// want checks the status, and that the body has some texts.
func (r reply) want(t *testing.T, status int, texts ...string) reply {
	t.Helper()
	must(t, r.err)
	if r.status != status {
		t.Fatalf("got %d, want %d: %.2000s", r.status, status, r.body)
	}
	for _, text := range texts {
		if !strings.Contains(r.body, text) {
			t.Fatalf("the answer lacks %q: %.4000s", text, r.body)
		}
	}
	return r
}

func into[T any](t *testing.T, r reply) (v T) {
	t.Helper()
	must(t, json.Unmarshal([]byte(r.want(t, http.StatusOK).body), &v))
	return v
}

// sinks is a Reader that has every document but "expired".
type sinks struct {
	unreadable  string
	needsHolder bool
	reports     map[string]reads.Position
}

func (sinks) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case strings.HasSuffix(r.URL.Path, "/expired"):
		w.Header().Set("Lanternist-As-Of", "must not reach the client")
		route.Refuse(w, http.StatusServiceUnavailable, time.Second, "not composed")
	case strings.HasSuffix(r.URL.Path, "/deleted"):
		w.Header().Set("Lanternist-Read-From", "sink")
		route.Refuse(w, http.StatusNotFound, 0, "no document in the sink")
	case strings.HasSuffix(r.URL.Path, "/withdrawn"):
		w.Header().Set("Lanternist-Outdated", "true")
		route.Refuse(w, http.StatusServiceUnavailable, 0, "a dead letter in the sink")
	case r.URL.Query().Has("typo"):
		route.Refuse(w, http.StatusUnprocessableEntity, 0, "refused by the reader")
	default:
		writeJSON(w, map[string]string{"by": "sink"})
	}
}

func (sinks) Views() ([]string, bool)    { return []string{"orders"}, true }
func (s sinks) Unreadable(string) string { return s.unreadable }
func (s sinks) NeedsHolder(string) bool  { return s.needsHolder }

func (s sinks) Reports() map[string]reads.Position { return s.reports }

func (s sinks) View(name string) *reads.View {
	if name != "orders" || s.unreadable != "" {
		return nil
	}
	return &reads.View{}
}

// noMigrations confirms every token. The nodes of these tests have no source to look at.
type noMigrations struct{}

func (noMigrations) Confirm(context.Context, wire.ConfirmRequest) wire.Confirmation {
	return wire.Confirmation{}
}
