package e2e

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// installGoods returns an installation that captures the tables goods and marks. It needs only Postgres.
func installGoods(t *testing.T, rows int, more string) *installation {
	in := install(t, options{search: "unused", cache: "unused", views: map[string][]byte{"mark": []byte("view: mark\nfrom: marks\nfields: {id: }\npostgres:\n")}})
	in.configureGoods(more)
	in.environment = append(in.environment, "MASTER_KEY="+base64.StdEncoding.EncodeToString([]byte("a key that is only for this test")))
	in.database.Exec("CREATE TABLE marks (id int PRIMARY KEY)", "CREATE SEQUENCE versions",
		"CREATE TABLE goods (id bigint PRIMARY KEY, version bigint NOT NULL DEFAULT 0, note text, secret text DEFAULT 'hidden')",
		fmt.Sprintf("INSERT INTO goods (id, note) SELECT 2 * id, repeat(md5(id::text), 10) FROM generate_series(1, %d) id", rows))
	return in
}

const goodsPrivacy = `
privacy: {keys: {dir: data/keys, key: "${MASTER_KEY}"}, subjects: {item: {public.goods: {id: id, columns: [note]}}}}`

func (in *installation) configureGoods(more string) {
	in.write("lanternist.yaml", fmt.Appendf(nil, `source:
  {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [public.goods, public.marks], exclude_columns: [public.goods.secret]}
http: {listen: %[2]q}
mirror: {cache: 32MiB}
postgres: {url: "${DATABASE_URL}"}
views: [views/*.yaml]
%[3]s
`, in.slot, strings.TrimPrefix(in.base, "http://"), more))
}

type goodsRow struct {
	ID, Version int64
	Note        string
}

// goodsCopy is a webhook that keeps a copy of the table goods. It drops repeated ids.
type goodsCopy struct {
	t        *testing.T
	mu       sync.Mutex
	rows     map[int64]goodsRow
	seen     map[string]bool
	existing int // requests with existing rows, also repeated ones
	limit    int // of existing; further requests are not answered
	changes  int
	repeated int // existing rows whose ids were seen before
}

func (c *goodsCopy) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	var data struct{ Before, After *goodsRow }
	body, err := io.ReadAll(q.Body)
	if err != nil || json.Unmarshal(body, &data) != nil {
		w.WriteHeader(http.StatusServiceUnavailable) // the daemon was killed
		return
	}
	if !c.apply(q.Header.Get("ce-id"), q.Header.Get("ce-type"), data.Before, data.After) {
		<-q.Context().Done()
	}
}

func (c *goodsCopy) apply(id, eventType string, before, after *goodsRow) (answered bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case eventType != "goods.existing":
		c.changes++
	case c.existing == c.limit:
		return false
	default:
		if c.existing++; c.seen[id] {
			c.repeated++
		}
	}
	if c.seen[id] {
		return true
	}
	if c.seen[id] = true; after != nil && after.Version < c.rows[after.ID].Version {
		c.t.Errorf("%s has version %d of row %d, after version %d", eventType, after.Version, after.ID, c.rows[after.ID].Version)
	}
	if before != nil {
		delete(c.rows, before.ID)
	}
	if after != nil {
		c.rows[after.ID] = *after
	}
	return true
}

// allow accepts existing rows up to a number, and waits until they have arrived.
func (c *goodsCopy) allow(limit, awaited int, within time.Duration) {
	c.t.Helper()
	c.mu.Lock()
	c.limit = limit
	c.mu.Unlock()
	devstack.Eventually(c.t, within, func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.existing < awaited {
			return fmt.Errorf("%d existing rows have arrived, want %d", c.existing, awaited)
		}
		return nil
	})
}

// changeGoods commits up to 200 changes a second all over the table, until the context ends.
func changeGoods(ctx context.Context, conn *pgx.Conn, random *rand.Rand, rows int) error {
	const upsert = "INSERT INTO goods VALUES ($1, nextval('versions'), 'new') ON CONFLICT (id) DO UPDATE SET version = excluded.version"
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for ; ctx.Err() == nil; <-tick.C {
		id, statement := 1+random.IntN(2*rows), upsert
		switch {
		case id%20 == 0: // to a free key at the other end of the table
			statement = fmt.Sprintf("UPDATE goods SET id = %d - id, version = nextval('versions') WHERE id = $1", rows/10*20+21)
		case id%20 == 1:
			continue
		case random.IntN(4) == 0:
			statement = "DELETE FROM goods WHERE id = $1"
		}
		if _, err := conn.Exec(context.WithoutCancel(ctx), statement, id); err != nil {
			return err
		}
	}
	return nil
}

// TestExistingRowsKilled begins a relay with the rows of a table that is still to be loaded and keeps changing. The
// daemon is killed twice. LANTERNIST_EXISTING_ROWS sets the number of rows.
func TestExistingRowsKilled(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	rows, err := strconv.Atoi(cmp.Or(os.Getenv("LANTERNIST_EXISTING_ROWS"), "6000"))
	if err != nil || rows < 6000 {
		t.Fatalf("LANTERNIST_EXISTING_ROWS: want at least 6000: %v", err)
	}
	within := reachWithin + time.Duration(rows)*2*time.Millisecond
	copied := &goodsCopy{t: t, rows: map[int64]goodsRow{}, seen: map[string]bool{}}
	server := httptest.NewServer(copied)
	t.Cleanup(server.Close)
	in := installGoods(t, rows, fmt.Sprintf("events: {consumers: {copy: {types: [goods.*], from: existing, to: %q}}}", server.URL))
	ctx, stopTraffic := context.WithCancel(t.Context())
	defer stopTraffic()
	traffic, conn, random := make(chan error, 1), in.database.Conn(t.Context()), randomSource(t)
	go func() { traffic <- changeGoods(ctx, conn, random, rows) }()

	for _, limit := range []int{rows/10 + 700, rows/5 + 1500} { // within chunks
		d := in.start()
		copied.allow(limit, limit, within)
		in.want(t, 0, "existing-rows", "status")
		d.Kill()
	}
	d := in.start()
	copied.allow(-1, rows/2, within)
	early := d.peakMemory()
	devstack.Eventually(t, within, func() error { return in.shows("/v1/consumers/copy/existing-rows", `"relay.copy","state":"done"`) })
	peak := d.peakMemory()
	stopTraffic()
	if err := <-traffic; err != nil {
		t.Fatal(err)
	}

	table := map[int64]goodsRow{}
	var r goodsRow
	result, _ := conn.Query(t.Context(), "SELECT id, version, note FROM goods") // ForEachRow returns the error
	if _, err := pgx.ForEachRow(result, []any{&r.ID, &r.Version, &r.Note}, func() error {
		table[r.ID] = r
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	devstack.Eventually(t, reachWithin, func() error {
		copied.mu.Lock()
		defer copied.mu.Unlock()
		if !maps.Equal(copied.rows, table) {
			return fmt.Errorf("the copy has %d rows, and differs from the %d of the table", len(copied.rows), len(table))
		}
		return nil
	})
	d.stop()
	t.Logf("%d rows; %d existing rows and %d changes have arrived; %d MiB at most in the first half, %d MiB at the end",
		len(table), copied.existing, copied.changes, early/mib, peak/mib)
	if copied.repeated > 2*1000 || copied.changes == 0 {
		t.Errorf("%d rows were repeated; want changes, and at most one repeated chunk for each kill", copied.repeated)
	}
	if peak > early+48*mib && !raced { // the mirror's cache may still be filling
		t.Error("the daemon's memory grows with the rows")
	}
}

// TestExistingRowsOnRequest sends rows to a queue that has run before, and is too small for them.
func TestExistingRowsOnRequest(t *testing.T) {
	t.Parallel()
	in := installGoods(t, 5, "events: {consumers: {work: {types: [goods.created], from: existing, queue: {}}}}"+goodsPrivacy)
	in.want(t, 2, "events.consumers.work.from is existing, but the consumer reads the existing rows of no captured table", "check")
	in.configureGoods("events: {consumers: {work: {types: [goods.*], queue: {max_messages: 2}}}}" + goodsPrivacy)
	d := in.start()
	d.ready()
	in.want(t, 1, "never requested", "existing-rows", "show", "work")
	in.want(t, 1, `did you mean "work"`, "existing-rows", "send", "works")
	in.want(t, 2, "add marks.existing to its types", "existing-rows", "send", "work", "--table", "marks")
	in.database.Exec("ALTER TABLE goods ADD color text DEFAULT 'red'", "UPDATE goods SET version = 1 WHERE id = 10")
	c, err := lanternist.New(lanternist.Config{URL: in.base, HTTP: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}})
	if err != nil {
		t.Fatal(err)
	}
	q := c.Queue("work")
	next := func(eventType string, id int, has string) lanternist.Event {
		t.Helper()
		messages, err := q.Pull(t.Context(), lanternist.PullOptions{Limit: 1, Wait: 25 * time.Second})
		if err != nil || len(messages) == 0 {
			t.Fatalf("no message for row %d: %v", id, err)
		}
		e := messages[0].Event
		if data := string(e.Data); e.Type != eventType || e.Subject != fmt.Sprint("public.goods/", id) || !strings.Contains(data, has) || strings.Contains(data, "hidden") {
			t.Fatalf("pulled %s of %s with %s, want %s of row %d with %s", e.Type, e.Subject, data, eventType, id, has)
		}
		if err := q.Ack(t.Context(), messages...); err != nil {
			t.Fatal(err)
		}
		return e
	}
	next("goods.updated", 10, `"version":1`)

	in.want(t, 0, "public.goods", "existing-rows", "send", "work", "--table", "goods", "--no-wait")
	devstack.Eventually(t, reachWithin, func() error { return in.shows("/v1/queues", `"full":true`) })
	in.want(t, 1, "lanternist existing-rows cancel work", "existing-rows", "send", "work")
	in.database.Exec("UPDATE goods SET note = NULL WHERE id IN (4, 8)")
	in.want(t, 0, "", "erase", "item", "4") // the queue has this row
	in.want(t, 0, "", "erase", "item", "8") // this one waits for room
	first := next("goods.existing", 2, `"color":"red"`)
	next("goods.existing", 4, `"erased":["note"]`)
	next("goods.existing", 6, `"note":"`)
	next("goods.existing", 8, `"erased":["note"]`)
	next("goods.existing", 10, `"version":1`)
	next("goods.updated", 4, "")
	next("goods.updated", 8, "")
	in.want(t, 0, "done", "existing-rows", "show", "work")

	in.want(t, 0, `"state": "running"`, "existing-rows", "send", "work", "--no-wait", "--json")
	if again := next("goods.existing", 2, ""); again.ID == first.ID {
		t.Errorf("both requests have the id %s", again.ID)
	}
	in.want(t, 0, "canceled", "existing-rows", "cancel", "work")
	in.want(t, 1, "no existing rows are being sent", "existing-rows", "cancel", "work")

	d.stop()
	in.configureGoods("events: {consumers: {work: {types: [goods.*], queue: {}}}}" + goodsPrivacy)
	in.start().ready()
	in.want(t, 0, "public.goods  done", "existing-rows", "send", "work")
}

// TestExistingRowErasedInADeadLetter redrives a rejected row after its erasure.
func TestExistingRowErasedInADeadLetter(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	accepted := make(chan string, 16)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		switch body, err := io.ReadAll(q.Body); {
		case err != nil:
			w.WriteHeader(http.StatusServiceUnavailable)
		case strings.Contains(string(body), "private"):
			w.WriteHeader(http.StatusUnprocessableEntity)
		default:
			accepted <- q.Header.Get("ce-type") + " " + string(body)
		}
	}))
	t.Cleanup(server.Close)
	in := installGoods(t, 1, fmt.Sprintf("events: {consumers: {copy: {types: [goods.*], from: existing, to: %q}}}", server.URL)+goodsPrivacy)
	in.database.Exec("UPDATE goods SET note = 'private'")
	in.start().ready()
	var list struct {
		Letters []struct{ ID string }
	}
	letters := func(want int) {
		t.Helper()
		devstack.Eventually(t, reachWithin, func() error {
			if err := in.get("/v1/deadletters", &list); err != nil || len(list.Letters) != want {
				return errors.Join(err, fmt.Errorf("%d dead letters, want %d", len(list.Letters), want))
			}
			return nil
		})
	}
	letters(1)
	letter := "/v1/deadletters/" + list.Letters[0].ID
	if err := in.shows(letter, "private"); err != nil {
		t.Fatal(err)
	}
	in.database.Exec("DELETE FROM goods")
	letters(2)
	in.want(t, 0, "", "erase", "item", "2")
	if err := in.shows(letter, list.Letters[0].ID); err != nil || in.shows(letter, "private") == nil {
		t.Errorf("the dead letter is gone, or still has the value: %v", err)
	}
	in.want(t, 0, "", "deadletters", "redrive", "--projector", "relay.copy")
	letters(0)
	for _, want := range []string{"goods.existing ", "goods.deleted "} {
		if len(accepted) == 0 {
			t.Fatalf("%s has not arrived", want)
		}
		if got := <-accepted; !strings.HasPrefix(got, want) || !strings.Contains(got, `"erased":["note"]`) {
			t.Errorf("got %s, want %s without its note", got, want)
		}
	}
}
