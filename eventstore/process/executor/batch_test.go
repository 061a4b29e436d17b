package executor

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// named returns events whose IDs follow from their types.
func named(types ...string) (events []eventstore.Event) {
	for _, typ := range types {
		events = append(events, eventstore.Event{ID: uuid.NewSHA1(uuid.Nil, []byte(typ)), Type: typ})
	}
	return events
}

// everyChange returns batches that have every kind of change, both accepted and skipped.
func everyChange() [][]*change {
	due := time.Date(2030, 1, 2, 3, 4, 5, 678901700, time.UTC)
	timer := func(name string) pendingRow {
		return pendingRow{Name: name, Kind: kindTimer, Target: "p", Due: due, Content: timerCause{CorrelationID: `"ü\`}}
	}
	lock := []pendingRow{{Name: kindLock, Kind: kindLock, Target: "p", Content: []string{"stock"}}}
	early := []pendingRow{{Name: "early/1", Kind: kindEarly, Target: "p", Due: due}}
	in := func(state string, due *time.Time) *instanceRow {
		return &instanceRow{State: state, Status: process.Running, Due: due, Definition: "hash"}
	}
	at := func(version int64) *int64 { return &version }
	full := named("a1", "a2")
	full[0].Data, full[0].Metadata = json.RawMessage(`{"n": 1.50, "s": "{\"\\"}`), json.RawMessage(`{"process_depth": 1}`)
	full[0].CorrelationID, full[0].CausationID = "NULL", "cause, {1}"
	return [][]*change{{
		{Stream: "p-c", Expected: at(0), Events: named("c1"), Set: lock, Instance: in("waiting", nil)},
		{Stream: "p-a", Expected: at(0), Events: full, Set: []pendingRow{timer("x"), timer("y")}, Instance: in("first", &due)},
		{Stream: "p-B", Expected: at(0), Events: named("b1"), Set: lock, Instance: in("waiting", nil)},
		{Stream: "p-d", Expected: at(0), Events: named("d1"), Set: []pendingRow{timer("x"), timer("y")}, Instance: in("first", &due)},
		{Stream: "p-early", Expected: at(0), Set: early},
		{Stream: "p-lost", Expected: at(3), Events: named("l4"), Set: lock, Instance: in("lost", nil)},
		{Stream: "p-unknown", Events: named("u1")},
	}, {
		{Stream: "p-a", Expected: at(2), Events: named("a3"), Drop: []string{"x"}, Set: []pendingRow{timer("z")}, Instance: in("second", nil)},
		{Stream: "p-B", Expected: at(1), Events: named("b2"), Ended: true}, // process.locked is version 2
		{Stream: "p-c", Expected: at(1), Instance: in("upgraded", &due)},
		{Stream: "p-d", Events: named("d2"), Drop: []string{"y"}},
		{Stream: "p-unknown", Events: named("u1")},
	}, {
		{Stream: "p-a", Expected: at(0), Events: named("again"), Drop: []string{"y"}, Instance: in("first", nil)},
		{Stream: "p-B", Expected: at(2), Events: named("b3"), Ended: true},
		{Stream: "p-c", Expected: at(1), Events: named("c2"), Ended: true},
		{Stream: "p-d", Expected: at(0), Set: early},
		{Stream: "p-early", Expected: at(0), Events: named("e1"), Drop: []string{"early/1"}, Instance: in("first", nil)},
	}}
}

const everyRow = `SELECT s::text FROM lanternist.streams s UNION ALL SELECT i::text FROM lanternist.instances i
	UNION ALL SELECT (stream, version, CASE WHEN type <> 'process.locked' THEN event_id END, type, type_version, data, metadata,
		correlation_id, causation_id)::text FROM lanternist.events
	UNION ALL SELECT (stream, name, kind, target, CASE WHEN due > now() THEN due END, content)::text FROM lanternist.pending
	UNION ALL SELECT (subject, owner)::text FROM lanternist.locks ORDER BY 1`

func TestBatchStoresWhatAdvanceStores(t *testing.T) {
	for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeCacheStatement, pgx.QueryExecModeExec, pgx.QueryExecModeSimpleProtocol} {
		t.Run(mode.String(), func(t *testing.T) {
			plain, batched := newRig(t, week()), newRig(t, week())
			plain.x.noBatches.Store(true)
			cfg := batched.Pool.Config()
			cfg.ConnConfig.DefaultQueryExecMode = mode
			pool, err := pgxpool.NewWithConfig(t.Context(), cfg)
			batched.must(err)
			defer pool.Close()
			x := New(Config{}, pool, batched.x.log)
			for n, changes := range everyChange() {
				want, err := plain.x.advance(t.Context(), changes...)
				plain.must(err)
				got, err := x.advanceBatch(t.Context(), changes)
				batched.must(err)
				if len(want) != 2 || !slices.Equal(got, want) {
					t.Errorf("batch %d skipped %v, want %v", n, got, want)
				}
				batched.expect(plain.Text(everyRow), everyRow)
			}
		})
	}
}

func TestBatchLocksStreamsInOrder(t *testing.T) {
	for name, first := range map[string]int64{"running": 1, "starting": 0} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, week())
			r.Exec("INSERT INTO lanternist.streams VALUES ('p-3', 1), ('p-2', 1)")
			r.Exec("INSERT INTO lanternist.streams SELECT 'p-1', 1 WHERE $1", first > 0)
			tx, err := r.Pool.Begin(t.Context())
			r.must(err)
			defer tx.Rollback(t.Context())
			_, err = tx.Exec(t.Context(), "SELECT FROM lanternist.streams WHERE stream = 'p-2' FOR UPDATE")
			r.must(err)
			var g errgroup.Group
			g.Go(func() error {
				_, err := r.x.advanceBatch(t.Context(), []*change{
					{Stream: "p-3", Events: named("c")}, {Stream: "p-2", Events: named("b")}, {Stream: "p-1", Expected: &first, Events: named("a")},
				})
				return err
			})
			r.awaitLockWait()
			_, err = tx.Exec(t.Context(), "SELECT FROM lanternist.streams WHERE stream = 'p-3' FOR UPDATE NOWAIT")
			r.must(err)
			_, err = tx.Exec(t.Context(), `SELECT FROM lanternist.append('p-2', 1, '[{"type": "between"}]')`)
			r.must(err)
			r.must(tx.Commit(t.Context()))
			r.must(g.Wait())
			r.expect("between:2 b:3", "SELECT type || ':' || version FROM lanternist.events WHERE stream = 'p-2' ORDER BY version")
		})
	}
}

func TestRejectedBatchIsAcceptedOneByOne(t *testing.T) {
	r := newRig(t, week())
	r.Exec("INSERT INTO lanternist.streams VALUES ('p-1', 1), ('p-2', 1)")
	for _, changes := range [][]*change{
		{{Stream: "p-1", Events: named("a")}, {Stream: "p-1", Events: named("b")}}, // one stream
		{{Stream: "p-1", Events: named("a")}, {Stream: "p-2", Events: named("c")}}, // a repeated result
	} {
		if _, err := r.x.advance(t.Context(), changes...); !isRejected(err) {
			t.Fatalf("got %v, want a rejection", err)
		}
		for _, c := range changes {
			_, err := r.x.advance(t.Context(), c)
			r.must(err)
		}
	}
	r.expect("p-1:2:a p-1:3:b p-2:2:c", "SELECT concat_ws(':', stream, version, type) FROM lanternist.events ORDER BY stream, version")
}

func TestProcessesRunWithoutBatches(t *testing.T) {
	r := newRig(t, week())
	r.Exec("DROP FUNCTION lanternist.advance_batch")
	r.Send(1, "order.confirmed")
	r.send(2, "order.confirmed")
	r.is("1", "waiting_for_payment", process.Running)
	r.is("2", "waiting_for_payment", process.Running)
}
