package executor

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/processtest"
)

// rig runs an executor one transaction at a time. The event store stands for the journal, and the clock can be set.
type rig struct {
	*processtest.Shop
	t           *testing.T
	definitions []*process.Process
	services    map[string]Service
	rows        ReadRows
	marks       MarkStore
	ahead       time.Duration // of the real time
	checkpoint  event.Offset

	// A crash loses the rest.
	x        *Executor
	stop     context.CancelFunc // ends the goroutine of x
	deciders []*Decider
	position event.Offset
	calls    []*call
	outcomes []outcome
}

var examples = processtest.Examples()

func newRig(t *testing.T, definitions string) *rig {
	t.Helper()
	r := &rig{Shop: processtest.New(t, devstack.Postgres(t)), t: t}
	service := Service{URL: r.URL, Timeout: time.Minute}
	r.services = map[string]Service{"payments": service, "carrier": service}
	r.deploy(definitions)
	return r
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) deploy(definitions string) {
	r.t.Helper()
	var err error
	r.definitions, err = processfile.Parse("p.yaml", []byte(definitions))
	r.must(err)
	r.crash()
}

// crash forgets everything that is not durable.
func (r *rig) crash() {
	r.x = New(Config{Processes: r.definitions, Services: r.services, Rows: r.rows, Marks: r.marks}, r.Pool, slog.New(slog.DiscardHandler))
	r.x.clock.read = func(ctx context.Context) (time.Time, error) {
		now, err := r.x.databaseTime(ctx)
		return now.Add(r.ahead), err
	}
	r.deciders, r.position, r.calls, r.outcomes = nil, r.checkpoint, nil, nil
	for _, p := range r.definitions {
		r.deciders = append(r.deciders, r.x.Decider(p))
	}
	if r.stop != nil {
		r.stop()
	}
	ctx, stop := context.WithCancel(r.t.Context())
	r.stop = stop
	go r.x.storeResults(ctx)
}

// pass lets time pass on the database's clock and on the monotonic one.
func (r *rig) pass(d time.Duration) {
	c := r.x.clock
	r.ahead += d
	c.last.before, c.last.after, c.until = c.last.before.Add(-d), c.last.after.Add(-d), c.until.Add(-d)
}

func (r *rig) events(where string, args ...any) ([]event.Envelope, error) {
	rows, _ := r.Pool.Query(r.t.Context(), `SELECT position, event_id::text, type, type_version, stream, recorded_at, data, metadata FROM lanternist.events
		WHERE `+where+` ORDER BY position`, args...)
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (e event.Envelope, err error) {
		err = row.Scan((*uint64)(&e.Place.Offset), &e.ID, &e.Type, &e.Version, &e.Subject, &e.Time, (*[]byte)(&e.Data), (*[]byte)(&e.Metadata))
		e.Key, e.Time = []byte(`{"stream":""}`), e.Time.Add(r.ahead)
		return e, err
	})
}

// The following methods are the steps between which a crash can happen. Each reports whether it had work.

func (r *rig) decide() bool {
	events, err := r.events("position > $1", int64(r.position))
	r.must(err)
	for _, d := range r.deciders {
		r.must(d.Handle(r.t.Context(), events))
	}
	if len(events) > 0 {
		r.position = events[len(events)-1].Place.Offset
	}
	return len(events) > 0
}

func (r *rig) save() bool {
	moved := r.checkpoint != r.position
	r.checkpoint = r.position
	return moved
}

func (r *rig) lease() bool {
	for _, c := range r.x.now().callers {
		calls, _, err := c.lease(r.t.Context(), 100)
		r.must(err)
		r.calls = append(r.calls, calls...)
	}
	return r.calls != nil
}

func (r *rig) attempt() bool {
	for _, c := range r.calls {
		r.outcomes = append(r.outcomes, r.x.attempt(r.t.Context(), c))
	}
	return r.calls != nil
}

func (r *rig) finish() bool {
	for n, c := range r.calls {
		r.must(r.x.finish(r.t.Context(), c, r.outcomes[n]))
	}
	had := r.calls != nil
	r.calls, r.outcomes = nil, nil
	return had
}

func (r *rig) tick() bool {
	const newest = "SELECT last_value FROM lanternist.events_position_seq"
	before := r.Text(newest)
	_, err := r.x.clock.tick(r.t.Context())
	r.must(err)
	return r.Text(newest) != before
}

// settle runs the steps until none has work.
func (r *rig) settle() {
	for busy := true; busy; {
		busy = false
		for _, step := range []func() bool{r.tick, r.decide, r.save, r.lease, r.attempt, r.finish} {
			busy = step() || busy
		}
	}
}

// send appends events and settles.
func (r *rig) send(order int, types ...string) {
	r.Send(order, types...)
	r.settle()
}

// ask makes a request about an instance of the first process, and settles.
func (r *rig) ask(key, action, step string) {
	r.t.Helper()
	_, err := r.x.Ask(r.t.Context(), r.definitions[0].Name, key, uuid.Nil, process.Asked{Action: action, Step: step, Why: "test"})
	r.must(err)
	r.settle()
}

// is checks the state and the status of an instance of the first process.
func (r *rig) is(key, state string, status process.Status) *process.Instance {
	r.t.Helper()
	at, err := r.x.Load(r.t.Context(), r.definitions[0].Name, key)
	r.must(err)
	if at.State != state || at.Status != status {
		r.t.Fatalf("%s is %s in %s (%s), want %s in %s", key, at.Status, at.State, at.Reason, status, state)
	}
	return at
}

func (r *rig) expect(want, query string) {
	r.t.Helper()
	if got := r.Text(query); got != want {
		r.t.Fatalf("%s\nreturns %q, want %q", query, got, want)
	}
}

// awaitLockWait blocks until one session waits for a lock.
func (r *rig) awaitLockWait() {
	r.t.Helper()
	devstack.Eventually(r.t, time.Minute, func() error {
		if n := r.Text("SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"); n != "1" {
			return fmt.Errorf("%s sessions wait for a lock", n)
		}
		return nil
	})
}

const books = "SELECT action FROM shop.books ORDER BY n"
