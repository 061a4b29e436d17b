package queue

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/journal"
)

func TestFullQueueWaitsForRoom(t *testing.T) {
	w := newWorld(t, Config{MaxMessages: 2}, relay.Rules{})
	events, added := w.write("a", "b", "c"), make(chan error, 1)
	go func() { added <- w.Handle(t.Context(), events) }()
	must(t, w.Wait(t.Context()))
	leases := w.pull("e1 e2")
	if s := w.Status(projectors.Status{State: projectors.StateRunning}); s.LagEvents != 2 || !strings.Contains(s.Hint, "max_messages") {
		t.Errorf("status %+v", s)
	}
	w.accepted(w.Ack(t.Context(), leases[1:]))
	must(t, <-added)
	w.pull("e3")
}

func TestBacklogOfOneKeyDoesNotBlockOthers(t *testing.T) {
	w := newWorld(t, Config{}, relay.Rules{})
	w.publish("slow")
	w.pull("e1")
	w.publish(append(slices.Repeat([]string{"slow"}, 15_000), "other")...)
	w.pull("e15002")
}

// A condition that fails holds the key. After a redrive, the corrected condition decides.
func TestFailingCondition(t *testing.T) {
	w := newWorld(t, Config{}, relay.Rules{When: "data.n > 1"})
	w.publish(`a {"n":"2"}`, `a {"n":2}`, `b {"n":"0"}`, `c {"n":0}`, `c {"n":2}`)
	w.pull("e5")
	letters := w.letters()
	if len(letters) != 2 || !strings.Contains(letters[0].Reason, "data.n > 1") {
		t.Fatalf("dead letters %+v", letters)
	}
	var err error
	w.config.Route, err = relay.NewRoute(relay.Rules{When: "int(data.n) > 1"})
	must(t, err)
	w.restart()
	must(t, w.Redrive(t.Context(), letters))
	w.pull("e1 e2")
}

// An interrupted apply can bring back the types from before a table was renamed. They do not remove a message.
func TestFailingConditionOfAnotherType(t *testing.T) {
	w := newWorld(t, Config{}, relay.Rules{When: "data.n > 1"})
	w.publish(`a {"n":"2"}`)
	w.selectTypes(map[string]int{"other.created": 0})
	w.restart()
	w.pull("")
	if letters := w.letters(); len(letters) != 1 {
		t.Fatalf("dead letters %+v", letters)
	}
}

// The journal keeps the events of waiting messages. Held ones do not need it.
func TestRetention(t *testing.T) {
	w := newWorld(t, Config{Attempts: 1}, relay.Rules{})
	w.publish("a", `a "`+strings.Repeat("x", 2*pieceBytes)+`"`)
	w.publish("a")
	w.publish("b")
	w.publish("c")
	w.publish("d")
	j := w.stores.Journal
	j.Release("projector")
	must(t, j.Trim(t.Context()))
	w.accepted(w.Nack(t.Context(), w.pull("e1 e2 e3 e4 e5 e6")[:1], nil, "no address"))
	must(t, w.maintain())
	must(t, j.Trim(t.Context()))
	if err := j.Retains(w.written[0].Offset); !errors.Is(err, journal.ErrTrimmed) {
		t.Errorf("the journal keeps held events: %v", err)
	}
	must(t, j.Retains(w.written[3].Offset))
	w.restart()
	must(t, w.Redrive(t.Context(), w.letters()))
	w.pull("e1 e2 e3")
	must(t, Forget(t.Context(), w.stores.Control, "work"))
	w.wantEmpty()
}

// TestCrashAtEveryWrite stops a sequence of all operations at each of its writes. Afterwards, the queue must have every
// message whose ack had not begun, once and in order.
func TestCrashAtEveryWrite(t *testing.T) {
	for writes, crashed := 0, true; crashed; writes++ {
		w := newWorld(t, Config{Attempts: 1}, relay.Rules{})
		store := &crashingStore{Store: w.stores.Control, writes: writes}
		w.stores.Control = store
		w.restart()
		acking, err := w.failAndRedrive(w.write("a", "a", "a"))
		if crashed = errors.Is(err, errCrash); !crashed {
			must(t, err)
		}
		store.writes, w.now = -1, w.now.Add(time.Hour)
		w.restart()
		must(t, w.Handle(t.Context(), w.written))
		must(t, w.Redrive(t.Context(), w.letters()))
		want := []string{"e1", "e2", "e3"}
		if !crashed {
			want = nil
		} else if acking {
			want = want[3-w.Stats().Waiting:]
		}
		w.accepted(w.Ack(t.Context(), w.pull(strings.Join(want, " "))))
		w.wantEmpty()
	}
}

// failAndRedrive takes events through every state, until a write fails. It reports whether it has begun their ack.
func (w *world) failAndRedrive(events []event.Event) (acking bool, err error) {
	ctx := w.t.Context()
	var leases []string
	pull := func() error {
		deliveries, err := w.Pull(ctx, 10, 0)
		leases = nil
		for _, d := range deliveries {
			leases = append(leases, d.LeaseID)
		}
		return err
	}
	errorOf := func(_ []RefusedLease, err error) error { return err }
	for _, step := range []func() error{
		func() error { return w.Handle(ctx, events) },
		pull,
		func() error { return errorOf(w.Extend(ctx, leases, time.Minute)) },
		func() error { return errorOf(w.Nack(ctx, leases, nil, "")) },
		w.maintain,
		func() error { return w.Redrive(ctx, w.letters()) },
		pull,
	} {
		if err := step(); err != nil {
			return false, err
		}
	}
	return true, errorOf(w.Ack(ctx, leases))
}
