package e2e

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/relaytest"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	itemKeys = 50
	// transactionsPerFault are committed while a fault is caused. Most have several changes.
	transactionsPerFault = 60
)

// TestRelaysKilled kills the daemon and the servers of its relays, and breaks connections in the middle of messages, in
// random order while rows change. No target may miss an event or get the events of a row in another order.
func TestRelaysKilled(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	rounds := 1
	if text := os.Getenv("LANTERNIST_E2E_RELAY_FAULTS"); text != "" {
		var err error
		if rounds, err = strconv.Atoi(text); err != nil {
			t.Fatalf("LANTERNIST_E2E_RELAY_FAULTS: %v", err)
		}
	}
	random := randomSource(t)
	targets := startTargets(t, newKafkaTarget, newRabbitMQTarget, newNATSTarget, newRedisTarget, newHookTarget)
	consumers := "events:\n  consumers:\n"
	for _, r := range targets {
		consumers += fmt.Sprintf("    %s: {types: {items.created: , items.updated: , items.deleted: }, to: %q}\n", r.name, "${"+r.variable()+"}")
	}
	in := install(t, options{
		tables: []string{"public.items"}, views: map[string][]byte{"item": []byte("view: item\nfrom: items\nfields: {id: , n: }\ncache:\n")}, more: consumers,
	})
	for _, r := range targets {
		in.environment = append(in.environment, r.variable()+"="+r.to)
	}
	f := &relayFaults{t: t, random: random, in: in, targets: targets, items: newItemWriter(t, in.database, random.Uint64())}
	f.daemon = in.start()
	f.daemon.ready() // relays begin with new events

	var faults []func()
	for range rounds {
		faults = append(faults, f.killDaemon)
		for _, r := range targets {
			faults = append(faults, func() { f.killServer(r) }, func() { f.breakConnection(r) })
		}
	}
	random.Shuffle(len(faults), func(i, k int) { faults[i], faults[k] = faults[k], faults[i] })
	for _, cause := range faults {
		cause()
	}
	for _, r := range targets {
		f.awaitStart(r)
	}
	f.items.touchAll()
	committed := f.items.committed()
	for _, r := range targets {
		f.awaitLast(r, committed)
	}
	f.daemon.stop()

	changes := 0
	for _, list := range committed {
		changes += len(list)
	}
	t.Logf("%d changes of %d rows, %d faults", changes, len(committed), len(faults))
	for _, r := range targets {
		if err := r.read(); err != nil {
			t.Fatal(err)
		}
		result := relaytest.Compare(committed, r.received)
		t.Logf("%s: %d events have arrived, %d of them again", r.name, result.Events, len(result.Duplicates))
		if err := result.Err(); err != nil {
			t.Errorf("%s: %v", r.name, err)
		}
	}
}

// relayFaults causes faults of relays while rows change.
type relayFaults struct {
	t       *testing.T
	random  *rand.Rand
	in      *installation
	daemon  *daemon
	targets []*relayTarget
	items   *itemWriter
}

// killDaemon kills the daemon while it sends, and starts it again.
func (f *relayFaults) killDaemon() {
	r := f.targets[f.random.IntN(len(f.targets))]
	f.awaitStart(r)
	f.t.Logf("kill the daemon while it sends to %s", r.name)
	f.whileSending(r, func() {
		f.daemon.alive()
		f.daemon.Kill()
		f.daemon = f.in.start()
	})
}

// killServer kills a server while the relay sends to it. The server starts again while other faults are caused.
func (f *relayFaults) killServer(r *relayTarget) {
	f.awaitStart(r)
	f.t.Logf("kill %s", r.name)
	f.whileSending(r, func() {
		if err := r.kill(); err != nil {
			f.t.Fatalf("kill %s: %v", r.name, err)
		}
		r.starting = make(chan error, 1)
		go func() {
			defer close(r.starting)
			r.starting <- r.start()
		}()
	})
}

// breakConnection resets a connection to a server in the middle of a message or an answer.
func (f *relayFaults) breakConnection(r *relayTarget) {
	f.awaitStart(r)
	direction, after := faultproxy.ToServer, 1+f.random.Int64N(maxBytesBefore)
	if f.random.IntN(2) == 0 {
		direction, after = faultproxy.ToClient, 1+f.random.Int64N(60) // answers are short
	}
	f.t.Logf("break the connection to %s after %d bytes of direction %d", r.name, after, direction)
	before := r.proxy.Stats().Resets
	r.proxy.ResetAfter(direction, after)
	written := f.items.write(transactionsPerFault)
	devstack.Eventually(f.t, reachWithin, func() error {
		if r.proxy.Stats().Resets == before {
			return fmt.Errorf("too few bytes have passed to or from %s", r.name)
		}
		return nil
	})
	f.wait(written)
}

// maxBytesBefore is less than what the changes during a fault make a relay send.
const maxBytesBefore = 15_000

// whileSending calls cause after a random number of bytes has been sent to a server.
func (f *relayFaults) whileSending(r *relayTarget, cause func()) {
	until := r.proxy.Stats().Bytes[faultproxy.ToServer] + f.random.Int64N(maxBytesBefore)
	written := f.items.write(transactionsPerFault)
	devstack.Eventually(f.t, reachWithin, func() error {
		if passed := r.proxy.Stats().Bytes[faultproxy.ToServer]; passed < until {
			return fmt.Errorf("%d bytes have been sent to %s, want %d", passed, r.name, until)
		}
		return nil
	})
	cause()
	f.wait(written)
}

func (f *relayFaults) wait(written <-chan error) {
	if err := <-written; err != nil {
		f.t.Fatal(err)
	}
}

// awaitStart returns when a server that was killed answers again.
func (f *relayFaults) awaitStart(r *relayTarget) {
	if r.starting == nil {
		return
	}
	if err := <-r.starting; err != nil {
		f.t.Fatalf("start %s: %v", r.name, err)
	}
	r.starting = nil
}

// awaitLast returns when the latest change of each row has arrived at a target last.
func (f *relayFaults) awaitLast(r *relayTarget, committed map[string][]string) {
	devstack.Eventually(f.t, reachWithin, func() error {
		f.daemon.alive()
		if err := r.read(); err != nil {
			return err
		}
		latest := map[string]string{}
		for _, d := range r.received {
			latest[d.Key] = d.Change
		}
		for key, list := range committed {
			if want := list[len(list)-1]; latest[key] != want {
				return fmt.Errorf("%s has %q of row %s, want %q", r.name, latest[key], key, want)
			}
		}
		return nil
	})
}

// itemWriter changes the rows of a table by several connections.
type itemWriter struct {
	t      *testing.T
	random *rand.Rand
	conns  []*pgx.Conn
}

// A trigger records the changes. Their order is that of the commits for each row, because the row is locked.
const itemTables = `
CREATE TABLE items (id bigint PRIMARY KEY, n bigint NOT NULL);
CREATE SEQUENCE changes;
CREATE TABLE history (place bigserial PRIMARY KEY, id bigint NOT NULL, change text NOT NULL);
CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  INSERT INTO history (id, change) VALUES (coalesce(NEW.id, OLD.id), TG_OP || ' ' || coalesce(NEW.n, OLD.n));
  RETURN NULL;
END $$;
CREATE TRIGGER record AFTER INSERT OR UPDATE OR DELETE ON items FOR EACH ROW EXECUTE FUNCTION record();`

const changeItem = "INSERT INTO items SELECT id, nextval('changes') FROM unnest($1::bigint[]) id ON CONFLICT (id) DO UPDATE SET n = excluded.n"

func newItemWriter(t *testing.T, db *devstack.Database, seed uint64) *itemWriter {
	t.Helper()
	db.Exec(itemTables)
	w := &itemWriter{t: t, random: rand.New(rand.NewPCG(seed, 0))}
	for range 3 {
		w.conns = append(w.conns, db.Conn(t.Context()))
	}
	return w
}

// write commits transactions in the background. The channel has the result.
func (w *itemWriter) write(transactions int) <-chan error {
	var writers errgroup.Group
	for _, conn := range w.conns {
		random := rand.New(rand.NewPCG(w.random.Uint64(), 0))
		writers.Go(func() error {
			for range transactions / len(w.conns) {
				if err := changeItems(w.t.Context(), conn, random); err != nil {
					return err
				}
			}
			return nil
		})
	}
	done := make(chan error, 1)
	go func() { done <- writers.Wait() }()
	return done
}

var errRolledBack = errors.New("rolled back")

// changeItems changes or deletes up to four rows in one transaction. Some transactions are rolled back.
func changeItems(ctx context.Context, conn *pgx.Conn, random *rand.Rand) error {
	err := pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		ids := random.Perm(itemKeys)[:1+random.IntN(4)]
		slices.Sort(ids) // so that no transactions wait for each other
		for _, id := range ids {
			statement, argument := changeItem, any([]int{id})
			if random.IntN(8) == 0 {
				statement, argument = "DELETE FROM items WHERE id = $1", id
			}
			if _, err := tx.Exec(ctx, statement, argument); err != nil {
				return err
			}
		}
		if random.IntN(20) == 0 {
			return errRolledBack
		}
		return nil
	})
	if errors.Is(err, errRolledBack) {
		return nil
	}
	return err
}

// touchAll changes every row once.
func (w *itemWriter) touchAll() {
	w.t.Helper()
	ids := make([]int, itemKeys)
	for i := range ids {
		ids[i] = i
	}
	if _, err := w.conns[0].Exec(w.t.Context(), changeItem, ids); err != nil {
		w.t.Fatal(err)
	}
}

// committed returns the changes of each row in the order of their commits.
func (w *itemWriter) committed() map[string][]string {
	w.t.Helper()
	rows, err := w.conns[0].Query(w.t.Context(), "SELECT id::text, string_agg(change, ',' ORDER BY place) FROM history GROUP BY id")
	if err != nil {
		w.t.Fatal(err)
	}
	all := map[string][]string{}
	var id, changes string
	if _, err := pgx.ForEachRow(rows, []any{&id, &changes}, func() error {
		all[id] = strings.Split(changes, ",")
		return nil
	}); err != nil {
		w.t.Fatal(err)
	}
	return all
}
