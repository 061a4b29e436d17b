package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/processtest"
	"github.com/lanternist/lanternist/test/testplan"
)

// sagas is an installation with processes, and with Postgres as its only sink.
type sagas struct {
	*installation
	*processtest.Shop
}

// installSagas installs both example processes and a view of the instances of one.
func installSagas(t *testing.T, database *devstack.Database) *sagas {
	t.Helper()
	dir, address := t.TempDir(), harness.Address(t)
	s := &sagas{Shop: processtest.New(t, database), installation: &installation{
		t: t, dir: dir, file: filepath.Join(dir, "lanternist.yaml"), base: "http://" + address, database: database, slot: database.Name(),
		environment: append(os.Environ(), "DATABASE_URL="+database.URL(), "GORACE=halt_on_error=1"),
	}}
	s.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [lanternist.events]}
postgres: {url: "${DATABASE_URL}"}
http: {listen: %[2]q}
projectors: {backoff_max: 1s}
events: {store: {url: "${DATABASE_URL}", connections: 2}, processes: [processes/*.yaml]}
processes: {services: {payments: {url: %[3]q, timeout: 1m}, carrier: {url: %[3]q, timeout: 1m}}}
views: [views/*.yaml]
`, s.slot, address, s.URL))
	s.write("views/weeks.yaml", []byte("view: weeks\nfrom: folds.order_fulfilment\nfields: {state: , status: , paid: , reason: , error: , since: , due: }\npostgres:\n"))
	s.write("processes/examples.yaml", []byte(processtest.Examples()))
	return s
}

// returns waits until a query returns a text.
func (s *sagas) returns(d *daemon, want, query string) {
	s.t.Helper()
	devstack.Eventually(s.t, readyWithin, func() error {
		d.alive()
		if got := s.Text(query); got != want {
			return fmt.Errorf("%s returns %q, want %q", query, got, want)
		}
		return nil
	})
}

// shown waits until the view has a text in the document of an order.
func (s *sagas) shown(d *daemon, order int, text string) {
	s.t.Helper()
	devstack.Eventually(s.t, readyWithin, func() error {
		d.alive()
		return s.shows(fmt.Sprint("/v1/views/weeks/order_fulfilment-", order), text)
	})
}

const sagaStates = "SELECT state FROM lanternist.instances ORDER BY stream"

// A definition that would strand instances is refused by check, by apply and at the start, until it has moved.
func TestSagaDefinitionChanges(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	s := installSagas(t, devstack.Postgres(t))
	says := func(succeeds bool, want string, args ...string) {
		t.Helper()
		if code, stdout, stderr := s.run(args...); (code == 0) != succeeds || !strings.Contains(stdout+stderr, want) {
			t.Fatalf("%v exits with %d, want %q:\n%s%s", args, code, want, stdout, stderr)
		}
	}
	s.Send(9, "order.confirmed") // before the process, so it starts nothing
	says(true, "", "check")
	d := s.start()
	d.ready()
	s.Send(1, "order.confirmed", "payment.received")
	s.Send(2, "order.confirmed", "payment.received")
	s.shown(d, 2, `"state":"waiting_for_inventory","status":"running","paid":19.99,"reason":null,"error":null,"since":"2`)

	renamed := strings.ReplaceAll(processtest.Examples(), "waiting_for_inventory", "picking")
	moved := []byte(renamed + "moved: {waiting_for_inventory: picking}\n")
	s.write("processes/examples.yaml", moved)
	says(true, "process.order_fulfilment", "apply", "--dry-run")
	s.write("processes/examples.yaml", []byte(renamed))
	const refusal = "would strand 2 instances (1, 2)"
	says(false, refusal, "check")
	says(false, refusal, "apply")
	d.stop()
	says(false, refusal, "run")

	s.write("processes/examples.yaml", moved)
	d = s.start()
	s.shown(d, 1, `"state":"picking"`)
	s.Send(2, "stock.refused")
	s.shown(d, 2, `"state":"failed","status":"undone","paid":19.99,"reason":"refused"`)
	s.returns(d, "1", "SELECT lanternist.purge('order_fulfilment', now(), 10)")
	s.returns(d, "order_fulfilment-1", "SELECT _id FROM lanternist_views.weeks")
	d.stop()

	first, _, _ := strings.Cut(renamed, "---\n")
	s.write("processes/examples.yaml", []byte(first))
	s.write("views/weeks.yaml", []byte("view: weeks\nfrom: folds.place_order\nfields: {state: }\npostgres:\n"))
	const removed = "order_fulfilment is not configured any more, which would strand 1 instance (1)"
	says(false, removed, "check")
	if code, stdout, stderr := s.run("run"); code != 2 || !strings.Contains(stderr, removed) || strings.Contains(stderr, "folds.order_fulfilment") {
		t.Errorf("the start exits with %d, want a refusal before it drops the table:\n%s%s", code, stdout, stderr)
	}
	s.Exec("DROP FUNCTION shop.confirm")
	says(false, "function shop.confirm(", "check")
}

// Timers outlast SIGKILL, downtime and a failover. A payment made meanwhile wins over its deadline, also if the slot
// was lost with the primary. Time passes by moving the timers back.
func TestSagaTimersOutlastDowntimeAndFailover(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	primary := devstack.PostgresServer(t, servers.PostgresOptions{})
	standby := primary.Standby(t)
	s := installSagas(t, primary.Database())
	const pass = "UPDATE lanternist.pending SET due = due - $1::text::interval WHERE split_part(stream, '-', 2)::int <= $2"
	const reminders = "SELECT count(*) FROM lanternist.events WHERE type = 'payment.reminded'"
	d := s.start()
	d.ready()
	s.Exec("SELECT shop.send(n, 'order.confirmed') FROM generate_series(1, 4) n")
	s.returns(d, "4", "SELECT count(*) FROM lanternist.instances")
	s.Exec(pass, "6 days 23:10", 4)
	s.returns(d, "8", reminders)

	d.Kill()
	s.Send(1, "payment.received")
	s.Exec(pass, "1 hour", 2)
	d = s.start()
	s.returns(d, "waiting_for_inventory waiting_for_payment waiting_for_payment", sagaStates)

	d.Kill()
	s.Send(3, "payment.received")
	s.Exec(pass, "1 hour", 4)
	s.failOver(primary, standby)
	d = s.start()
	s.returns(d, "waiting_for_inventory waiting_for_inventory", sagaStates)
	s.returns(d, "8", reminders)
	s.returns(d, "2 4", "SELECT data -> 'order_id' FROM lanternist.events WHERE type = 'order.failed' ORDER BY 1")
	s.returns(d, "", `SELECT stream FROM lanternist.events WHERE type = 'process.fired' GROUP BY stream, data ->> 'timer'
		HAVING count(*) > 1 OR bool_or(recorded_at < (data ->> 'due')::timestamptz)`)
	s.shown(d, 4, "not paid within 7 days")
}

// failOver promotes the standby when it has all commits, and accepts the loss of the slot.
func (s *sagas) failOver(primary, standby *devstack.Server) {
	s.t.Helper()
	position := s.Text("SELECT pg_current_wal_lsn()")
	devstack.Eventually(s.t, readyWithin, func() error {
		if s.Text("SELECT 1 FROM pg_replication_slots WHERE slot_type = 'physical' AND restart_lsn >= $1::text::pg_lsn", position) == "" {
			return fmt.Errorf("the standby is not at %s", position)
		}
		return nil
	})
	if err := primary.Kill(); err != nil {
		s.t.Fatal(err)
	}
	standby.Promote()
	s.database = s.database.Same(standby)
	s.Connect(s.database)
	s.environment = append(s.environment, "DATABASE_URL="+s.database.URL())
	if code, stdout, stderr := s.run("source", "accept-gap"); code != 0 {
		s.t.Fatalf("accept-gap exits with %d:\n%s%s", code, stdout, stderr)
	}
}
