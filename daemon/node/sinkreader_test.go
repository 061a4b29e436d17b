package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/views"
)

const (
	epoch      = "7-1"
	deployment = "7/shop/lanternist"
	plain      = "view: orders\nfrom: public.orders\nfields: {id: , status: }\ncache: {}\n"
	withLookup = "view: orders\nfrom: public.orders\nfields: {id: , status: }\ncache: {lookups: [status]}\npostgres: {}\n"
)

var quiet = slog.New(slog.DiscardHandler)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// failing is a control store that can be away. It refuses writes.
type failing struct {
	control.Store
	away   atomic.Bool
	missed atomic.Int64

	listsFail atomic.Bool
}

func (f *failing) List(ctx context.Context, prefix string, visit func(string, []byte) error) error {
	if f.listsFail.Load() {
		f.missed.Add(1)
		return errors.New("the state database is away")
	}
	return f.Store.List(ctx, prefix, visit)
}

func (f *failing) Get(ctx context.Context, key string) ([]byte, bool, error) {
	if f.away.Load() {
		f.missed.Add(1)
		return nil, false, errors.New("the state database is away")
	}
	return f.Store.Get(ctx, key)
}

func (*failing) Put(context.Context, string, []byte) error { panic("the reader writes") }

// world has a sinkReader, and the stores of the process that writes its views.
type world struct {
	t        *testing.T
	store    control.Store
	read     *failing
	registry *schemas.Registry
	table    *row.Schema
	written  sinks.Set
	reader   *sinkReader
	holder   atomic.Pointer[reads.Position]
}

// newWorld returns a world with Postgres, and with Redis if wanted. The reader's sessions in Postgres cannot write.
func newWorld(t *testing.T, withRedis bool) *world {
	t.Parallel()
	w, database := &world{t: t}, devstack.Postgres(t).URL()
	configure := func(url string) *config.Config {
		const text = "source: {url: '${URL}', tables: [public.orders]}\npostgres: {url: '${URL}'}\nviews: []\nevents: {consumers: {}}\n"
		cfg, err := config.Parse(filepath.Join(t.TempDir(), "lanternist.yaml"), []byte(text), func(string) (string, bool) { return url, true })
		must(t, err)
		return cfg
	}
	separator := map[bool]string{false: "?", true: "&"}[strings.Contains(database, "?")]
	writing, reading := configure(database), configure(database+separator+"default_transaction_read_only=on")
	if withRedis {
		space := redisstack.Keys(t)
		writing.Redis = &config.Redis{URL: config.NewSecret(space.URL()), Prefix: new(space.Prefix())}
		reading.Redis = writing.Redis
	}
	must(t, w.written.Open(writing, quiet))
	t.Cleanup(func() { must(t, w.written.Close()) })
	w.openControl()

	var err error
	w.reader, err = openSinkReader(reading, readerOptions{Control: w.read, Interval: 20 * time.Millisecond, Positions: w.positions}, quiet)
	must(t, err)
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = w.reader.Run(ctx) })
	t.Cleanup(func() {
		stop()
		running.Wait()
		must(t, w.reader.Close())
	})
	return w
}

func (w *world) openControl() {
	t := w.t
	var err error
	w.store, err = control.OpenPebble(t.TempDir(), quiet)
	must(t, err)
	t.Cleanup(func() { must(t, w.store.Close()) })
	w.read = &failing{Store: w.store}
	w.registry, err = schemas.Open(t.Context(), w.store)
	must(t, err)
	w.table = w.register(row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String})
	w.identify(1, nil)
}

// register stores a definition of the table with a type of its column status.
func (w *world) register(status row.Type) *row.Schema {
	table, err := w.registry.Register(w.t.Context(), &row.Schema{
		OID: 16400, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd',
		Columns: []row.Column{{Name: "id", Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}, NotNull: true}, {Name: "status", Type: status}},
	})
	must(w.t, err)
	return table
}

func (w *world) identify(timeline int32, earlier map[string]pglogrepl.LSN) {
	record := identity.Record{
		Source: identity.Source{SystemID: "7", Timeline: timeline}, Journal: identity.Journal{ID: "j"}, Deployments: []string{deployment}, Epochs: earlier,
	}
	must(w.t, record.Write(w.t.Context(), w.store))
}

func (w *world) positions(context.Context) map[string]reads.Position {
	if p := w.holder.Load(); p != nil {
		return map[string]reads.Position{"orders.postgres": *p}
	}
	return nil
}

// apply stores the views of the cluster.
func (w *world) apply(texts ...string) {
	target := &shared.Target{}
	for i, text := range texts {
		target.Files = append(target.Files, shared.File{Name: strconv.Itoa(i), Text: text})
	}
	must(w.t, shared.Config{Target: target}.Write(w.t.Context(), w.store))
}

// build promotes a generation that has the document 1 with a status. Its checkpoint is 100 times its number.
func (w *world) build(sink, text string, info sink.Info, status string) sink.Generation {
	t := w.t
	defs, err := views.Parse("test.yaml", []byte(text))
	must(t, err)
	v, err := compileWith(defs[0], []*row.Schema{w.table}, "")
	must(t, err)
	info.Hash, info.Definition, info.Epoch, info.Created = v.Hash(), v.Stored(), epoch, time.Now().Add(-time.Hour)
	store := w.written.Find(sink).Store(v)
	g, err := store.Create(t.Context(), info)
	must(t, err)
	doc := views.Document{ID: "1", Body: fmt.Appendf(nil, `{"id":"1","status":%q}`, status)}
	for _, lookup := range v.Cache().Lookups {
		doc.Lookups = append(doc.Lookups, lookup.Value(status))
	}
	failures, err := g.Write(t.Context(), event.Offset(info.Number), []views.Document{doc})
	if must(t, err); len(failures) > 0 {
		t.Fatal(failures[0].Err)
	}
	w.save(g, event.Offset(100*info.Number))
	must(t, store.Promote(t.Context(), info.Number))
	return g
}

// save saves a checkpoint whose offset and LSN are the same number.
func (w *world) save(g sink.Generation, at event.Offset) {
	must(w.t, g.SaveCheckpoint(w.t.Context(), sink.Checkpoint{Offset: at, Round: at, LSN: pglogrepl.LSN(at), JournalID: "j"}))
}

// await repeats a read until its answer has a status, and its headers and body have some texts.
func (w *world) await(path string, status int, texts ...string) (header http.Header) {
	w.t.Helper()
	devstack.Eventually(w.t, 30*time.Second, func() error {
		answer := httptest.NewRecorder()
		ctx := access.NewContext(w.t.Context(), &access.Principal{Scopes: []access.Scope{access.Read}})
		w.reader.ServeHTTP(answer, httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/views/"+path, nil))
		header = answer.Header()
		got := fmt.Sprint(header, answer.Body)
		if answer.Code != status || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(got, text) }) {
			return fmt.Errorf("%s: %d %s, want %d %q (%s)", path, answer.Code, got, status, texts, w.reader.Unreadable("orders"))
		}
		return nil
	})
	return header
}

func (w *world) awaitUnreadable(why reason) {
	w.t.Helper()
	devstack.Eventually(w.t, 30*time.Second, func() error {
		if got := w.reader.Unreadable("orders"); !strings.HasSuffix(got, string(why)) {
			return fmt.Errorf("the view is unreadable because of %q, want %q", got, string(why))
		}
		if got := w.reader.NeedsHolder("orders"); got != (why == errNotCompilable) {
			return fmt.Errorf("NeedsHolder is %t, and the view is unreadable because of %q", got, string(why))
		}
		return nil
	})
}

func TestStateFailsDuringTheStart(t *testing.T) {
	w := newWorld(t, false)
	if w.reader.HasTriedAll() {
		t.Error("the reader has tried views that it does not know")
	}
	w.read.listsFail.Store(true)
	w.apply(plain)
	devstack.Eventually(t, 30*time.Second, func() error {
		if w.read.missed.Load() < 2 {
			return errors.New("the tables were not asked for twice")
		}
		return nil
	})
	if w.reader.HasTriedAll() {
		t.Error("the reader has tried a view without its tables")
	}
	w.read.listsFail.Store(false)
	w.awaitUnreadable(errNotBuilt)
	if !w.reader.HasTriedAll() {
		t.Error("a view without documents delays the start")
	}
}

func TestFollowsViews(t *testing.T) {
	for _, store := range []string{sinks.Postgres, sinks.Cache} {
		t.Run(store, func(t *testing.T) {
			w := newWorld(t, store == sinks.Cache)
			w.await("orders/1", 503, "not known yet")
			w.apply(plain)
			w.awaitUnreadable(errNotBuilt)
			g := w.build(store, plain, sink.Info{Number: 1, Deployment: deployment}, "new")
			first := w.await("orders/1", 200, `"status":"new"`, "0/64@7-1", "Lanternist-Offset:[100]", "Lanternist-Read-From:[sink]")
			w.await("orders/2", 404) // the documents in Redis do not expire
			w.await("orders/1?after=0/1", 503)

			// The live generation is read by its own definition until the new one is promoted.
			w.apply(withLookup)
			w.save(g, 101)
			w.await("orders/1", 200, "Lanternist-Offset:[101]")
			w.await("orders?status=new", 422)
			g = w.build(store, withLookup, sink.Info{Number: 2}, "paid")
			w.await("orders?status=paid", 200, `"id":"1"`, "Lanternist-Offset:[200]")
			if second := w.await("orders/1", 200, "paid"); second.Get("ETag")[2:] == first.Get("ETag")[2:] {
				t.Errorf("both definitions have the ETag %s", second.Get("ETag"))
			}

			w.read.away.Store(true)
			devstack.Eventually(t, 30*time.Second, func() error {
				if w.read.missed.Load() < 2 {
					return errors.New("the reader has not missed the control store")
				}
				return nil
			})
			w.save(g, 201)
			w.await("orders/1", 200, "Lanternist-Offset:[201]")
			w.read.away.Store(false)

			other := strings.Replace(plain, "view: orders", "view: other", 1)
			w.apply(other)
			w.await("orders/1", 404, "there is no view")
			if why := w.reader.Unreadable("other"); why != "" {
				t.Errorf("an added view without documents counts: %s", why)
			}
			w.build(store, other, sink.Info{Number: 1}, "added")
			w.await("other/1", 200, "added")
		})
	}
}

func TestPositionClaimsNoMore(t *testing.T) {
	w := newWorld(t, false)
	w.apply(withLookup)
	g := w.build(sinks.Postgres, withLookup, sink.Info{Number: 1}, "new")
	staleness := func(path string) time.Duration {
		ms, err := strconv.Atoi(w.await(path, 200, "Lanternist-Offset:[100]", `"status":"new"`).Get("Lanternist-Staleness-Ms"))
		must(t, err)
		return time.Duration(ms) * time.Millisecond
	}
	if age := staleness("orders/search?filter=status:new"); age < time.Hour {
		t.Errorf("without the holder's position, the staleness is %v", age)
	}
	w.holder.Store(&reads.Position{Generation: 1, Offset: 150, LSN: 150, Time: time.Now()})
	devstack.Eventually(t, 30*time.Second, func() error {
		if age := staleness("orders/1"); age >= time.Hour {
			return fmt.Errorf("with the holder's position, the staleness is %v", age)
		}
		return nil
	})

	w.save(g, 99)
	w.await("orders/1", 200, "Lanternist-Offset:[99]")
	must(t, g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 120, Round: 130, LSN: 0x70, JournalID: "j"}))
	w.await("orders/1", 200, "Lanternist-Offset:[0]", "0/70@7-1")
	w.identify(2, map[string]pglogrepl.LSN{epoch: 0x60})
	w.await("orders/1", 200, "0/60@7-2")
	w.identify(3, nil)
	w.await("orders/1", 200, "0/0@7-3")
	w.identify(1, nil)
	w.build(sinks.Postgres, withLookup, sink.Info{Number: 2, Deployment: "8/crm/other"}, "secret")
	w.awaitUnreadable(errForeign)
	w.await("orders/1", 503)
}

// A view that is paused after a change of its table has documents of the table's earlier definition.
func TestChangedTable(t *testing.T) {
	w := newWorld(t, false)
	w.build(sinks.Postgres, plain, sink.Info{Number: 1}, "new")
	w.register(row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int})
	w.apply(plain)
	w.awaitUnreadable(errNotCompilable)
	must(t, w.store.Put(t.Context(), shared.KeyAccepted+"orders", fmt.Appendf(nil, `{"tables": {"16400": %d}}`, w.table.ID)))
	w.await("orders/1", 200, "new")
}

// A view that has followed a rename keeps the former name in its text, also when it is compiled again.
func TestRenamedColumn(t *testing.T) {
	w := newWorld(t, false)
	w.build(sinks.Postgres, plain, sink.Info{Number: 1}, "new")
	renamed, err := w.registry.Register(t.Context(), &row.Schema{
		OID: 16400, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd',
		Columns: []row.Column{w.table.Columns[0], {Name: "state", Type: w.table.Columns[1].Type}},
	})
	must(t, err)
	must(t, w.store.Put(t.Context(), shared.KeyAccepted+"orders", fmt.Appendf(nil, `{"tables": {"16400": %d},
		"aliases": {"public.orders": {"oid": 16400, "last": "public.orders", "columns": {"status": {"last": "state"}}}}}`, renamed.ID)))
	w.apply(plain)
	w.await("orders/1", 200, "new")
}
