package executor

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/migrations"
)

func TestRequests(t *testing.T) {
	r := newRig(t, examples)
	r.Exec("INSERT INTO shop.faults VALUES (1, 'confirm', 'refused'), (1, 'refunds', 'refused')")
	r.send(1, "order.submitted")
	id := uuid.New()
	for _, test := range []struct {
		key, action, step string
		want              error
	}{
		{"2", "undo", "", ErrNotFound}, {"1", "redo", "", ErrInvalid}, {"1", "resume", "", ErrRefused}, {"1", "skip", "charge", ErrRefused},
		{"1", "skip", "ship", nil}, {"1", "skip", "ship", nil}, {"1", "cancel", "", ErrRefused}, // the same ID
	} {
		if _, err := r.x.Ask(t.Context(), "place_order", test.key, id, process.Asked{Action: test.action, Step: test.step, Why: "test"}); !errors.Is(err, test.want) {
			t.Fatalf("%+v: %v", test, err)
		}
		r.settle()
	}
	r.is("1", "confirm", process.Stuck)
	r.gauge("stuck_instances", 1)
	r.ask("1", "skip", "charge")
	r.is("1", "undone", process.Undone)
	r.expect("create reserve charges release reject", books)
	r.gauge("stuck_instances", 0)
}

// gauge checks the sum of a gauge over all processes.
func (r *rig) gauge(name string, want float64) {
	r.t.Helper()
	_, err := r.x.count(r.t.Context())
	r.must(err)
	registry := prometheus.NewRegistry()
	r.must(r.x.Register(registry))
	families, err := registry.Gather()
	r.must(err)
	sums := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			sums[f.GetName()] += m.GetGauge().GetValue()
		}
	}
	if got, found := sums["lanternist_process_"+name]; !found || got != want {
		r.t.Errorf("%s is %v (found: %t), want %v", name, got, found, want)
	}
}

func TestPastAllTimersIsOverdue(t *testing.T) {
	r := newRig(t, `{process: p, start: begun, key: data.order_id, states: {waiting: {after: {1h: {emit: {reminded: }}}}}}`)
	r.ahead = -2 * time.Hour
	r.send(1, "begun")
	r.pass(2 * time.Hour)
	r.send(2, "begun")
	r.expect("1h", fired)
	r.gauge("overdue_instances", 1)
	r.gauge("active_instances", 2)
}

// A mistake in an expression is corrected by a new definition and resume, wherever it is.
func TestResumeAfterCorrection(t *testing.T) {
	const definition = `{process: p, start: begun, key: data.order_id, columns: {order_id: bigint}, lock: "string(A)", steps: [
  {first: {emit: {one: B}, undo: none}}, {second: {sql: {function: shop.reserve, with: {order_id: C}}, undo: none}},
  {third: {emit: {two: D}, until: {done: }, undo: none}}], completed: {emit: {three: E}}}`
	const right, wrong = "state.order_id", "state.order_id / 0"
	correct := strings.NewReplacer("A", right, "B", right, "C", right, "D", right, "E", right).Replace
	r := newRig(t, correct(definition))
	for n, place := range "ABCDE" {
		key := string(rune('0' + n))
		r.deploy(correct(strings.Replace(definition, string(place), wrong, 1)))
		r.send(n, "begun", "done")
		r.ask(key, "resume", "") // too early
		r.deploy(correct(definition))
		r.must(r.deciders[0].Upgrade(t.Context()))
		r.ask(key, "resume", "")
		r.is(key, "completed", process.Completed)
		r.expect("one two three", "SELECT type FROM lanternist.events WHERE type NOT LIKE 'process.%' AND stream = 'p-"+key+"' ORDER BY version")
		r.expect("reserve", "SELECT action FROM shop.books WHERE order_id = "+key)
	}
}

func TestPausedAndBlockedCallsUndoNothing(t *testing.T) {
	r := newRig(t, examples)
	wait := func(state string) {
		t.Helper()
		for range 3 {
			r.pass(time.Hour)
			r.EndLeases()
			r.crash()
			r.settle()
		}
		r.is("1", state, process.Running)
		r.ahead = 0
	}
	r.must(r.x.Pause(t.Context(), KindProcess, "place_order", "test"))
	r.must(r.x.Pause(t.Context(), KindService, "payments", "test"))
	r.send(1, "order.submitted")
	wait("create")

	r.Exec("ALTER FUNCTION shop.reserve RENAME TO absent")
	r.must(r.x.Continue(t.Context(), KindProcess, "place_order"))
	r.settle()
	wait("reserve")
	r.gauge("blocked_calls", 1)
	if open, err := r.x.Pending(t.Context(), "place_order", "1"); err != nil || open[0].Attempt != 0 || !strings.Contains(open[0].Error, "does not exist") {
		t.Errorf("%+v, %v", open, err)
	}
	r.Exec("ALTER FUNCTION shop.absent RENAME TO reserve")
	r.must(r.x.Continue(t.Context(), KindService, "sql"))
	r.settle()
	wait("charge")
	r.must(r.x.Continue(t.Context(), KindService, "payments"))
	r.settle()
	r.is("1", "ship", process.Running)
}

func TestPrintedGrantsAreEnough(t *testing.T) {
	r := newRig(t, week()+"lock: key\nearly: 1h\n")
	owner, role := r.Pool, r.Text("SELECT current_database()")+"_app"
	r.Send(1, "order.confirmed", "payment.received")
	r.Exec("CREATE ROLE " + role)
	defer r.Exec("DROP OWNED BY " + role + "; DROP ROLE " + role)
	cfg := owner.Config()
	cfg.ConnConfig.RuntimeParams["role"] = role
	pool, err := pgxpool.NewWithConfig(t.Context(), cfg)
	r.must(err)
	defer pool.Close()
	r.x.pool = pool
	for _, want := range []int{1, 0} {
		if problems, err := r.x.Check(t.Context()); err != nil || len(problems) != want {
			t.Fatalf("%v, %v", problems, err)
		}
		_, err = r.x.expireLocks(t.Context())
		r.must(err)
		r.Exec(migrations.Grants(role))
	}
	r.send(1, "stock.reserved")
	r.pass(15 * day)
	r.settle()
	r.gauge("stuck_instances", 1)
	r.ask("1", "undo", "")
	r.expect("shipments cancellations", books)
}
