package e2e

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	mirrorBookView = "view: book\nfrom: public.books\nfields:\n  title:\n  rank:\n  shelf: {one: public.shelves, on: {id: shelf_id}, value: name}\npostgres:\n"
	mirrorBookSink = "book.postgres"
)

// mirrorSetup has what differs between the installations of newMirrorReads.
type mirrorSetup struct {
	source string // further settings of that section, each after a comma
	// toSource and toSink return the URL of a proxy for the daemon; may be nil.
	toSource, toSink func(*devstack.Database) string
}

// newMirrorReads creates an installation with the view book in Postgres.
func newMirrorReads(t *testing.T, setup mirrorSetup) *pausable {
	t.Helper()
	in := install(t, options{search: "unused", cache: "unused", views: map[string][]byte{"book": []byte(mirrorBookView)}})
	in.database.Exec(booksSchema)
	source, sink := in.database.URL(), in.database.URL()
	if setup.toSource != nil {
		source = setup.toSource(in.database)
	}
	if setup.toSink != nil {
		sink = setup.toSink(in.database)
	}
	in.environment = append(in.environment, "SOURCE_URL="+source, "SINK_URL="+sink, "MASTER_KEY="+base64.StdEncoding.EncodeToString(make([]byte, 32)))
	in.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${SOURCE_URL}", slot: %[1]s, publication: %[1]s, tables: [public.shelves, public.books]%[3]s}
http: {listen: %[2]q, read_timeout: 60s}
postgres: {url: "${SINK_URL}"}
projectors: {backoff_max: 1s}
views: {files: [views/*.yaml], auto_rebuild: false}
privacy: {keys: {dir: data/keys, key: "${MASTER_KEY}"}, subjects: {shelf: {public.shelves: {id: id, columns: [name]}}}}
`, in.slot, strings.TrimPrefix(in.base, "http://"), setup.source))
	binary := harness.Binary(t)
	return &pausable{installation: in, binary: binary, holds: t.TempDir()}
}

// blockSink changes a book, and returns when the projector waits before writing it.
func (s *pausable) blockSink() {
	s.t.Helper()
	s.hold(mirrorBookSink, "write")
	s.database.Exec(`UPDATE books SET title = title || '.' WHERE id = 40`)
	s.held(mirrorBookSink, "write")
}

// readBook reads book 1 with a token for everything that is committed.
func (s *pausable) readBook(query url.Values) answer {
	s.t.Helper()
	a, err := s.readAfter("/v1/views/book/1", s.position(), query)
	check(s.t, err)
	return a
}

// glanceAtBook is readBook with one short wait, for reads that are expected to time out.
func (s *pausable) glanceAtBook(waitFor string) answer {
	s.t.Helper()
	a, err := s.ask(http.MethodGet, "/v1/views/book/1", url.Values{"after": {s.position()}, "wait": {"1s"}, "wait_for": {waitFor}})
	check(s.t, err)
	return a
}

func (a answer) wantFrom(t *testing.T, from, body string) answer {
	t.Helper()
	if got := a.header.Get("Lanternist-Read-From"); a.status != http.StatusOK || got != from || string(a.body) != body {
		t.Fatalf("got %d %s from %q, want %s from %s", a.status, a.body, got, body, from)
	}
	return a
}

func TestReadsFromTheMirror(t *testing.T) {
	t.Parallel()
	var sink *gate
	s := newMirrorReads(t, mirrorSetup{toSink: func(database *devstack.Database) string {
		sink = newGate(t, database, func(string) bool { return false })
		return sink.url(database)
	}})
	s.running()
	conn := s.database.Conn(t.Context())
	defer conn.Close(t.Context())

	// The sink is blocked.
	s.blockSink()
	s.database.Exec(`UPDATE books SET title = 'Prompt' WHERE id = 1`)
	const prompt = `{"title":"Prompt","rank":"1","shelf":"Shelf 2"}`
	s.readBook(nil).wantFrom(t, "mirror", prompt)
	if a := s.glanceAtBook("sink"); a.status != http.StatusGatewayTimeout {
		t.Errorf("a read from the blocked sink: %d %s", a.status, a.body)
	}
	s.release(mirrorBookSink, "write")
	s.readBook(fromSink).wantFrom(t, "sink", prompt)

	// With sink, SQL after a read with a token sees the write.
	for i := range 20 {
		want, got := fmt.Sprint("Title ", i), ""
		s.database.Exec(fmt.Sprintf(`UPDATE books SET title = '%s' WHERE id = 1`, want))
		s.readBook(fromSink)
		check(t, conn.QueryRow(t.Context(), `SELECT title FROM lanternist_views.book WHERE rank = '1'`).Scan(&got))
		if got != want {
			t.Fatalf("SQL finds %q, want %q", got, want)
		}
	}

	// An erased value is not served, although the sink still has it.
	s.blockSink()
	s.database.Exec(`UPDATE shelves SET name = '' WHERE id = 2`)
	s.want(t, 0, "", "erase", "shelf", "2")
	const erased = `{"title":"Title 19","rank":"1","shelf":""}`
	s.readBook(nil).wantFrom(t, "mirror", erased)
	s.release(mirrorBookSink, "write")

	// The sink is away: for a token that it had reached, and for a later one.
	reached := s.readBook(fromSink).wantFrom(t, "sink", erased).header.Get("Lanternist-Position")
	sink.cut()
	a, err := s.readAfter("/v1/views/book/1", reached, nil)
	check(t, err)
	a.wantFrom(t, "mirror", erased)
	s.database.Exec(`UPDATE books SET title = 'Away' WHERE id = 1`)
	s.readBook(nil).wantFrom(t, "mirror", `{"title":"Away","rank":"1","shelf":""}`)
}

// TestPositionsNeverGoBack lets clients pass their positions on, while the daemon is killed and generations are promoted.
// One client always waits for the sink after an answer from the mirror.
func TestPositionsNeverGoBack(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	s := newMirrorReads(t, mirrorSetup{})
	d := s.running()
	var composed, stored atomic.Int64
	var stopped atomic.Bool
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stopped.Store(true)
	for client := range 3 {
		conn := s.database.Conn(t.Context())
		clients.Go(func() {
			defer conn.Close(t.Context())
			seen, token := 0, "0/1"
			for n := 0; !stopped.Load() && !t.Failed(); n++ {
				// Every second read follows a write of the client's own. The other one passes the position on.
				least, waitFor := seen, "mirror"
				if n%2 == 0 {
					err := conn.QueryRow(t.Context(), `UPDATE books SET rank = rank::int + 1 WHERE id = 1 RETURNING rank::int, 'xid:' || pg_current_xact_id()`).Scan(&least, &token)
					if err != nil {
						t.Error(err)
						return
					}
				} else if client == 0 {
					waitFor = "sink"
				}
				a, err := s.ask(http.MethodGet, "/v1/views/book/1", url.Values{"after": {token}, "wait_for": {waitFor}, "wait": {"200ms"}})
				if err != nil || a.status == http.StatusServiceUnavailable || a.status == http.StatusGatewayTimeout {
					continue // the daemon is down, or the sink is blocked
				}
				var doc struct {
					Rank int `json:"rank,string"`
				}
				if err := json.Unmarshal(a.body, &doc); err != nil || a.status != http.StatusOK || doc.Rank < max(least, seen) {
					t.Errorf("after %s: %d %s, %v; want at least rank %d", token, a.status, a.body, err, max(least, seen))
				}
				seen, token = doc.Rank, a.header.Get("Lanternist-Position")
				if a.header.Get("Lanternist-Read-From") == "mirror" {
					composed.Add(1)
				} else {
					stored.Add(1)
				}
			}
		})
	}
	answers := func(count *atomic.Int64) {
		t.Helper()
		want := count.Load() + 10
		devstack.Eventually(t, reachWithin, func() error {
			if count.Load() < want && !t.Failed() {
				return errors.New("too few reads were answered")
			}
			return nil
		})
	}
	for range 2 {
		s.blockSink()
		answers(&composed)
		d.Kill() // the clients have seen more than the sink has
		s.release(mirrorBookSink, "write")
		d = s.running()
		answers(&stored)
		s.want(t, 0, "", "rebuild", "book")
		answers(&stored)
	}
}

// TestMirrorReadUsesLiveDefinition reads a view whose file has changed, and that was not rebuilt.
func TestMirrorReadUsesLiveDefinition(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	s := newMirrorReads(t, mirrorSetup{})
	s.running().stop()
	s.write("views/book.yaml", []byte(strings.Replace(mirrorBookView, "  rank:\n", "", 1)))
	s.running()
	s.blockSink()
	if a := s.readBook(nil); string(a.body) != `{"title":"Book 1","rank":"1","shelf":"Shelf 2"}` {
		t.Errorf("not the document of the live generation: %d %s", a.status, a.body)
	}
}

// TestMirrorReadOfPausedView reads a change that was made after the view was paused.
func TestMirrorReadOfPausedView(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	s := newMirrorReads(t, mirrorSetup{source: ", schema_change: halt"})
	s.running()
	s.database.Exec(`ALTER TABLE books ADD COLUMN pages int; UPDATE books SET title = 'Unacknowledged' WHERE id = 1`)
	s.awaitState("book", "paused", "schemas ack")
	if a := s.glanceAtBook("mirror"); a.status != http.StatusGatewayTimeout {
		t.Errorf("a paused view answers %d %s", a.status, a.body)
	}
}

// TestMirrorReadDuringLoad reads a view while one of its tables is read again, and the projector waits for its sink.
func TestMirrorReadDuringLoad(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	var g *gate
	var again atomic.Bool
	s := newMirrorReads(t, mirrorSetup{toSource: func(database *devstack.Database) string {
		g = newGate(t, database, func(table string) bool { return again.Load() && table == "shelves" })
		return g.url(database)
	}})
	s.running()
	s.blockSink()
	again.Store(true)
	s.database.Exec(fmt.Sprintf(`ALTER PUBLICATION %s DROP TABLE shelves`, s.slot))
	g.waits("shelves")
	if a := s.glanceAtBook("mirror"); a.status != http.StatusGatewayTimeout {
		t.Errorf("a view with an incomplete table answers %d %s", a.status, a.body)
	}
}
