package eventstore_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// clients append at the same time.
const clients = 32

// rounds returns how many operations each client does: a few, or LANTERNIST_EVENTSTORE_ROUNDS.
func rounds(t *testing.T, few int) int {
	text := os.Getenv("LANTERNIST_EVENTSTORE_ROUNDS")
	if text == "" {
		return few
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// operation is what a client does to a stream: it appends count events, or reads the stream's version when count is 0.
type operation struct {
	stream   string
	expected int64
	count    int64
}

// outcome is the answer to an operation: the stream's version, and whether the append was refused because of it.
type outcome struct {
	version  int64
	conflict bool
}

// stream is the model of a stream: a number that an append only changes when it is the expected one.
var stream = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		byStream := map[string][]porcupine.Operation{}
		for _, o := range history {
			name := o.Input.(operation).stream
			byStream[name] = append(byStream[name], o)
		}
		var parts [][]porcupine.Operation
		for _, part := range byStream {
			parts = append(parts, part)
		}
		return parts
	},
	Init: func() any { return int64(0) },
	Step: func(state, input, output any) (bool, any) {
		version, in, out := state.(int64), input.(operation), output.(outcome)
		if in.count == 0 {
			return out.version == version, version
		}
		if in.expected != eventstore.Any && in.expected != version {
			return out.conflict && out.version == version, version
		}
		return !out.conflict && out.version == version+in.count, version + in.count
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v → %+v", input, output) },
}

// TestLinearizable has 32 clients that append with expected versions and read at the same time. Each stream must behave
// as if their operations came one after the other. LANTERNIST_EVENTSTORE_ROUNDS=1000 takes longer.
func TestLinearizable(t *testing.T) {
	store, _ := open(t, devstack.Postgres(t), "")
	seed := testplan.Seed(t)
	began := time.Now()
	histories := make([][]porcupine.Operation, clients)
	var group errgroup.Group
	for client := range clients {
		random := rand.New(rand.NewPCG(seed, uint64(client)))
		group.Go(func() error {
			known := map[string]int64{} // what the client saw last
			for range rounds(t, 20) {
				in := operation{stream: fmt.Sprintf("account-%d", random.IntN(3)), count: random.Int64N(4)}
				in.expected = known[in.stream]
				if random.IntN(8) == 0 {
					in.expected = eventstore.Any
				}
				call := time.Since(began)
				out, err := do(t, store, in)
				if err != nil {
					return err
				}
				known[in.stream] = out.version
				histories[client] = append(histories[client], porcupine.Operation{ClientId: client, Input: in, Call: int64(call), Output: out, Return: int64(time.Since(began))})
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	history := slices.Concat(histories...)
	conflicts := 0
	for _, o := range history {
		if o.Output.(outcome).conflict {
			conflicts++
		}
	}
	t.Logf("%d operations, %d conflicts", len(history), conflicts)
	if result := porcupine.CheckOperationsTimeout(stream, history, time.Minute); result != porcupine.Ok {
		t.Errorf("the history is %s", result)
	}
}

// do carries an operation out.
func do(t *testing.T, store *eventstore.Store, in operation) (outcome, error) {
	if in.count == 0 {
		newest, err := store.ReadStream(t.Context(), in.stream, 0, eventstore.Backwards, 1)
		if err != nil || len(newest) == 0 {
			return outcome{}, err
		}
		return outcome{version: newest[0].Version}, nil
	}
	got, err := store.Append(t.Context(), in.stream, in.expected, slices.Repeat([]eventstore.Event{{Type: "moved"}}, int(in.count))...)
	if conflict, ok := errors.AsType[*eventstore.ConflictError](err); ok {
		return outcome{conflict.Current, true}, nil
	}
	return outcome{version: got.Last}, err
}

// TestInterleavings appends to one stream or to several at the same time, and repeats appends. Versions must have
// no holes. Each event must be stored once, at the place that its append returned.
// LANTERNIST_EVENTSTORE_ROUNDS=1000 takes longer.
func TestInterleavings(t *testing.T) {
	store, _ := open(t, devstack.Postgres(t), "")
	seed := testplan.Seed(t)
	told := make([]map[string]string, clients) // event → stream and version
	var group errgroup.Group
	for client := range clients {
		random := rand.New(rand.NewPCG(seed, uint64(client)))
		told[client] = map[string]string{}
		group.Go(func() error {
			var last []eventstore.Append
			for range rounds(t, 12) {
				if last == nil || random.IntN(3) > 0 {
					last = last[:0:0]
					for _, s := range random.Perm(5)[:1+random.IntN(3)] {
						a := eventstore.Append{Stream: fmt.Sprintf("s-%d", s), Expected: eventstore.Any}
						for range 1 + random.IntN(3) {
							a.Events = append(a.Events, event("happened", "{}"))
						}
						last = append(last, a)
					}
				}
				answers, err := store.AppendAll(t.Context(), last...)
				if err != nil {
					return err
				}
				for i, a := range last {
					for n, e := range a.Events {
						place := fmt.Sprintf("%s %d", a.Stream, answers[i].First+int64(n))
						if before, repeated := told[client][e.ID.String()]; repeated && before != place {
							return fmt.Errorf("event %s is at %s, and was at %s", e.ID, place, before)
						}
						told[client][e.ID.String()] = place
					}
				}
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	events, err := store.ReadCategory(t.Context(), "s", eventstore.Place{}, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	versions, places := map[string]int64{}, map[string]string{}
	for _, e := range events {
		if versions[e.Stream]++; e.Version != versions[e.Stream] {
			t.Fatalf("stream %s has version %d where %d belongs", e.Stream, e.Version, versions[e.Stream])
		}
		places[e.ID.String()] = fmt.Sprintf("%s %d", e.Stream, e.Version)
	}
	appended := 0
	for _, mine := range told {
		appended += len(mine)
		for id, place := range mine {
			if places[id] != place {
				t.Errorf("event %s is at %q, its append was told %q", id, places[id], place)
			}
		}
	}
	if appended != len(events) || appended == 0 {
		t.Errorf("%d events are stored, %d were appended", len(events), appended)
	}
}
