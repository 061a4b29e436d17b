package executor

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

const clients = 32

// record runs the clients, and returns their operations.
func record(t *testing.T, rounds int, operate func(client int, random *rand.Rand) (any, error)) (history []porcupine.Operation) {
	seed, began := testplan.Seed(t), time.Now()
	var mu sync.Mutex
	var running sync.WaitGroup
	for client := range clients {
		running.Go(func() {
			random := rand.New(rand.NewPCG(seed, uint64(client)))
			for range rounds {
				called := time.Since(began)
				op, err := operate(client, random)
				returned := time.Since(began)
				if err != nil {
					t.Error(err)
					return
				}
				mu.Lock()
				history = append(history, porcupine.Operation{ClientId: client, Input: op, Call: int64(called), Return: int64(returned)})
				mu.Unlock()
			}
		})
	}
	running.Wait()
	return history
}

// Clients send events and operators' requests to three instances, whose timers fire and whose calls are answered
// meanwhile. Two executors run, and both deciders get every input. Each event draws the next ticket of its instance.
func TestInstancesAreLinearizable(t *testing.T) {
	r := newRig(t, `{process: p, start: begun, key: data.order_id, columns: {order_id: bigint, n: bigint}, states: {counting: {
  do: {sql: {function: shop.reserve, with: {order_id: state.order_id}}, undo: none}, after: {1ms: {stuck: "'idle'"}},
  on: {drawn: {set: {n: state.n + 1}, emit: {ticket: state.n + 1}, to: counting}}}}}`)
	r.Exec(`SELECT lanternist.append('order-' || k, 0, format('[{"type": "begun", "data": {"order_id": %s, "n": 0}}]', k)::jsonb) FROM generate_series(0, 2) k`)
	r.settle()
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	var deciders []*Decider
	for range 2 {
		x := New(Config{Processes: r.definitions}, r.Pool, r.x.log)
		deciders = append(deciders, x.Decider(r.definitions[0]))
		running.Go(func() { x.Run(ctx) })
	}
	history := record(t, 3, func(client int, random *rand.Rand) (any, error) {
		return r.draw(random.IntN(3), random.IntN(3) == 0, deciders[client%2], deciders[1-client%2])
	})
	stop()
	running.Wait()
	model := porcupine.Model{
		Init: func() any { return [3]int{} },
		Step: func(state, input, _ any) (bool, any) {
			counts, drawn := state.([3]int), input.(ticket)
			counts[drawn.key]++
			return counts[drawn.key] == drawn.number, counts
		},
		Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
			parts := make([][]porcupine.Operation, 3)
			for _, op := range all {
				parts[op.Input.(ticket).key] = append(parts[op.Input.(ticket).key], op)
			}
			return parts
		},
	}
	if !porcupine.CheckOperations(model, history) {
		t.Fatalf("not linearizable: %+v", history)
	}
	if porcupine.CheckOperations(model, append(history, history[0])) {
		t.Fatal("the model accepts a ticket that was drawn twice")
	}
	devstack.Eventually(t, time.Minute, func() error { // an interrupted transaction may still have its rows locked
		r.EndLeases()
		r.settle()
		if got, want := r.Text("SELECT count(*) FROM shop.books"), strconv.Itoa(len(history)+3); got != want {
			return fmt.Errorf("the function ran %s times, want %s", got, want)
		}
		return nil
	})
	r.expect("", "SELECT stream FROM lanternist.events WHERE type = 'process.fired' GROUP BY stream, data ->> 'timer' HAVING count(*) > 1")
	r.expect("", "SELECT stream FROM lanternist.events GROUP BY stream HAVING count(*) <> max(version)")
}

type ticket struct{ key, number int }

// draw appends an event, hands it to the deciders with the instance's recent inputs, and returns its ticket.
func (r *rig) draw(key int, resume bool, deciders ...*Decider) (drawn ticket, err error) {
	ctx, cancel := context.WithTimeout(r.t.Context(), 3*time.Minute)
	defer cancel()
	store, stream := eventstore.New(r.Pool), fmt.Sprint("p-", key)
	appends := []eventstore.Append{{Stream: "clients", Expected: eventstore.Any, Events: []eventstore.Event{{Type: "drawn", Data: fmt.Appendf(nil, `{"order_id": %d}`, key)}}}}
	if resume {
		asked := eventstore.Event{Type: "process.asked", Data: json.RawMessage(`{"action": "resume", "why": "test"}`)}
		appends = append(appends, eventstore.Append{Stream: stream, Expected: eventstore.Any, Events: []eventstore.Event{asked}})
	}
	done, err := store.AppendAll(ctx, appends...)
	if err != nil {
		return drawn, err
	}
	id := done[0].IDs[0].String()
	for drawn.key = key; ; { // the event waits until the calls of earlier ones are answered
		events, err := r.events(`event_id = $1 OR position IN (SELECT position FROM lanternist.events
			WHERE stream = $2 AND type IN ('process.answered', 'process.fired', 'process.asked') ORDER BY version DESC LIMIT 40)`, id, stream)
		for _, d := range deciders {
			if err == nil {
				err = d.Handle(ctx, events)
			}
		}
		if err == nil { // the subquery fails if there are two tickets
			err = r.Pool.QueryRow(ctx, "SELECT coalesce((SELECT data::int FROM lanternist.events WHERE type = 'ticket' AND causation_id = $1), 0)",
				id).Scan(&drawn.number)
		}
		if err != nil || drawn.number > 0 {
			return drawn, err
		}
		select {
		case <-ctx.Done():
			return drawn, fmt.Errorf("the event %s has drawn no ticket: %w", id, ctx.Err())
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// lockOp is a call of lock or unlock. result is the fence, 1 if the lock was released, or 0.
type lockOp struct {
	owner, result int
	unlock        bool
}

// A lock has one owner at a time, and each new owner has a higher fence.
func TestLockIsLinearizable(t *testing.T) {
	r := newRig(t, week())
	cfg := r.Pool.Config()
	cfg.MaxConns = 12
	pool, err := pgxpool.NewWithConfig(t.Context(), cfg)
	r.must(err)
	defer pool.Close()
	var holds [clients]bool
	history := record(t, 60, func(client int, random *rand.Rand) (any, error) {
		op, query := lockOp{owner: client + 1, unlock: holds[client] == (random.IntN(8) > 0)}, "SELECT coalesce(lanternist.lock('order-1', $1), 0)"
		if op.unlock {
			query = "SELECT lanternist.unlock('order-1', $1)::int"
		}
		err := pool.QueryRow(t.Context(), query, strconv.Itoa(op.owner)).Scan(&op.result)
		holds[client] = !op.unlock && op.result > 0
		return op, err
	})
	type lock struct{ owner, fence int }
	model := porcupine.Model{
		Init: func() any { return lock{} },
		Step: func(state, input, _ any) (bool, any) {
			switch l, op := state.(lock), input.(lockOp); {
			case op.unlock && l.owner == op.owner:
				return op.result == 1, lock{0, l.fence}
			case op.unlock, l.owner != 0 && l.owner != op.owner:
				return op.result == 0, l
			case l.owner == op.owner:
				return op.result == l.fence, l
			default:
				return op.result > l.fence, lock{op.owner, op.result}
			}
		},
		// Refused calls change nothing, and the search through their orders is exponential. Each partition has all
		// successful calls, and the refused ones of four clients.
		Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
			parts := make([][]porcupine.Operation, clients/4)
			for _, op := range all {
				for n := range parts {
					if op.Input.(lockOp).result > 0 || op.ClientId/4 == n {
						parts[n] = append(parts[n], op)
					}
				}
			}
			return parts
		},
	}
	if !porcupine.CheckOperations(model, history) {
		t.Fatalf("not linearizable: %+v", history)
	}
	t.Logf("%d calls, %s owners", len(history), r.Text("SELECT last_value FROM lanternist.fences"))
}
