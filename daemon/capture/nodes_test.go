package capture

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestMain(m *testing.M) {
	// The driver sends a cancel request for an abandoned connection, for up to 15 seconds.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/jackc/pgx/v5/pgconn.(*PgConn).asyncClose.func1"))
}

const patience = time.Minute

func check(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// world is a source, a state database, and the feed of whichever node leads.
type world struct {
	t      *testing.T
	db     *devstack.Database
	state  *devstack.Database
	conn   *pgx.Conn
	tables []string
	folds  []*envelopes.Fold

	server *httptest.Server
	leader atomic.Pointer[Capture]
	noFeed atomic.Bool
	roster atomic.Pointer[cluster.Roster]

	trafficRuns uint64 // each run has other statements
}

func newWorld(t *testing.T, tables ...string) *world {
	t.Parallel()
	return newWorldOn(t, devstack.Postgres(t), tables...)
}

func newWorldOn(t *testing.T, db *devstack.Database, tables ...string) *world {
	w := &world{t: t, db: db, state: devstack.Postgres(t), conn: db.Conn(t.Context()), tables: tables}
	w.roster.Store(&cluster.Roster{})
	w.server = httptest.NewServer(cluster.FeedHandler(func() cluster.FeedSource {
		if c := w.leader.Load(); c != nil && !w.noFeed.Load() {
			return c
		}
		return nil
	}))
	t.Cleanup(w.server.Close)
	return w
}

// node is a node with its mirror. It has one role at a time.
type node struct {
	*world
	dir     string
	cfg     *config.Config
	log     *slog.Logger
	backend cluster.Backend
	duty    cluster.Duty // that it took last
	loads   atomic.Int64 // tables of the source whose load has begun

	stop     func()
	capture  *Capture
	mu       sync.RWMutex // held for reading while open and follower are used
	open     *stores.Stores
	follower *Follower
}

// configure reads the configuration of a node, with the present source.
func (n *node) configure(name string) {
	text := fmt.Sprintf(`
source: {url: "${SOURCE}", slot: %s, publication: %[1]s, tables: [public.one], batch_bytes: 64KiB, schema_check: 1s}
journal: {url: "${STATE}"}
events: {consumers: {}}
mirror: {cache: 32MiB}
snapshot: {workers: 2, range_rows: 200}
cluster: {node: %s, address: "http://127.0.0.1:1"}
`, n.db.Name(), name)
	env := map[string]string{"SOURCE": n.db.URL(), "STATE": n.state.URL()}
	var err error
	n.cfg, err = config.Parse(filepath.Join(n.dir, "lanternist.yaml"), []byte(text), func(name string) (string, bool) {
		return env[name], env[name] != ""
	})
	check(n.t, err)
}

func (w *world) node(name string) *node {
	n := &node{world: w, dir: w.t.TempDir(), stop: func() {}}
	n.configure(name)
	n.log = slog.New(slog.NewTextHandler(w.t.Output(), &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.MessageKey && a.Value.String() == "table divided" {
			n.loads.Add(1)
		}
		return a
	}})).With("node", name)
	var err error
	n.backend, err = stores.OpenBackend(w.t.Context(), n.cfg, n.log)
	check(w.t, err)
	w.t.Cleanup(func() {
		n.stop()
		check(w.t, n.backend.Close())
	})
	return n
}

func (w *world) ConfigInForce() *config.Config   { return nil }
func (w *world) CapturedNames() []string         { return qualified(w.tables...) }
func (w *world) LiveGenerations() map[string]int { return nil }

// qualified returns the names of tables with their schema, which is public by default.
func qualified(names ...string) (all []string) {
	for _, name := range names {
		if !strings.Contains(name, ".") {
			name = "public." + name
		}
		all = append(all, name)
	}
	return all
}

func (n *node) openStores(ctx context.Context, fence cluster.Fence) (*stores.Stores, error) {
	return stores.Open(ctx, n.cfg, stores.Options{Parts: stores.Keys | stores.Log | stores.Mirror, Create: true, Backend: n.backend, Fence: fence, Log: n.log})
}

// lead takes the source duty, and starts as a daemon does.
func (n *node) lead() { n.t.Helper(); n.leadWith(SetUpOptions{}) }

func (n *node) leadWith(o SetUpOptions) {
	n.t.Helper()
	n.stop()
	t, ctx := n.t, n.t.Context()
	roster, err := n.backend.Roster(ctx)
	check(t, err)
	seen := roster.Duty(cluster.Source)
	duty := cluster.Duty{Name: cluster.Source, Term: seen.Term + 1}
	check(t, n.backend.Swap(ctx, seen, duty))
	n.duty = duty
	n.cfg.Source.Tables = n.CapturedNames()
	open, err := n.openStores(ctx, func() cluster.Duty { return duty })
	check(t, err)
	n.open, n.stop = open, func() { open.Close() }
	s, err := OpenSource(ctx, n.cfg, open, n.world, n.log)
	check(t, err)
	o.CheckFirstStart, o.Confirm = func([]*row.Schema) error { return nil }, func(context.Context) error { return nil }
	o.OnNames = func([]string) {}
	check(t, s.SetUp(ctx, o))
	tables, err := s.Load(ctx, n.CapturedNames())
	check(t, err)
	set, err := folds.Open(ctx, n.folds, open.Control, open.Registry, n.log)
	check(t, err)
	check(t, s.OpenJournal(ctx, "test", tables, func() event.Offset { return 0 }))
	check(t, set.Attach(open.Mirror, func() *row.Schema { return tables[max(0, slices.IndexFunc(tables, event.IsEventStore))] }), s.Settle(ctx))
	c, err := New(ctx, s, tables, set)
	check(t, err)
	if n.capture = c; n.cfg.Cluster != nil {
		n.leader.Store(c)
	}
	build := func(ctx context.Context) error {
		return set.Run(ctx, c.Pump.Do, func(ctx context.Context, lsn pglogrepl.LSN) (pglogrepl.LSN, error) {
			after, err := cdc.PositionAfter(ctx, s.Config(), lsn)
			c.Reader.RequestPosition(after)
			return after, err
		})
	}
	n.start(func(ctx context.Context) error {
		defer n.leader.CompareAndSwap(c, nil)
		return c.Run(ctx, Hooks{
			OnDefinition: func(*row.Schema) {}, Jobs: []func(context.Context) error{build},
			Roster: func() cluster.Roster { return *n.roster.Load() },
		})
	})
}

// follow follows until the role ends, and opens the stores again after ErrReopen.
func (n *node) follow() {
	n.stop()
	n.cfg.Source.Tables = n.CapturedNames()
	n.start(func(ctx context.Context) error {
		for {
			if err := n.followOnce(ctx); !errors.Is(err, ErrReopen) {
				return err
			}
			if err := n.set(nil, nil); err != nil {
				return err
			}
		}
	})
}

func (n *node) followOnce(ctx context.Context) error {
	open, err := n.openStores(ctx, cluster.ReadOnly)
	if err != nil {
		return err
	}
	f, err := OpenFollower(ctx, n.cfg, open, FollowOptions{
		Leader: func() string { return n.server.URL }, Client: n.server.Client(), Folds: func() []*envelopes.Fold { return n.folds },
	}, n.log)
	if err != nil {
		return errors.Join(err, open.Close())
	}
	return errors.Join(n.set(open, f), f.Run(ctx))
}

// set closes the open stores, and replaces them.
func (n *node) set(open *stores.Stores, f *Follower) (err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.open != nil {
		err = n.open.Close()
	}
	n.open, n.follower = open, f
	return err
}

func (n *node) start(run func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := run(ctx); ctx.Err() == nil {
			n.t.Errorf("%s has ended: %v", n.backendName(), err)
		}
	})
	n.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		check(n.t, n.set(nil, nil))
	})
}

func (n *node) backendName() string { return stores.StateConfig(n.cfg).Node }

// await waits until ok returns nil for the open stores of the node.
func (n *node) await(ok func() error) {
	n.t.Helper()
	devstack.Eventually(n.t, patience, func() error {
		n.mu.RLock()
		defer n.mu.RUnlock()
		if n.t.Failed() {
			n.t.FailNow()
		}
		if n.open == nil {
			return errors.New("the stores are not open")
		}
		return ok()
	})
}

// load returns the position of the mirror's load of the table with a name, or 0 if it is not complete.
func (n *node) load(name string) pglogrepl.LSN {
	if s := n.definition(name); s != nil && n.open.Mirror.Loaded(s.OID) {
		state, _, err := n.open.Mirror.LoadState(s.OID)
		check(n.t, err)
		return state.LoadedAt
	}
	return 0
}

// definition returns the latest definition of the newest table with a name, or nil.
func (n *node) definition(name string) (newest *row.Schema) {
	for _, s := range n.open.Registry.Tables() {
		if s.Name == name && (newest == nil || s.ID > newest.ID) {
			newest = s
		}
	}
	return newest
}

// rowsOf returns the rows of a complete table in the columns of a definition, by key.
func rowsOf(ctx context.Context, m *mirror.Mirror, s *row.Schema) (map[string]string, error) {
	snapshot, err := m.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	defer snapshot.Close()
	if !m.Loaded(s.OID) {
		return nil, fmt.Errorf("%s is not loaded", s.Name)
	}
	rows := map[string]string{}
	return rows, snapshot.Scan(s.OID, nil, func(key []byte, rec mirror.Record) error {
		values := make([]row.Value, len(s.Columns))
		for i := range s.Columns {
			values[i] = s.Columns[i].Default()
			if at, _ := rec.Schema.Place(&s.Columns[i]); at >= 0 {
				values[i] = rec.Row.Column(at)
			}
		}
		rows[string(key)] = string(row.New(values...))
		return nil
	})
}
