package folds

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/testplan"
)

// put adds or replaces the fold of a text, and returns the number of its table.
func (w *world) put(declared string) (oid uint32) {
	w.t.Helper()
	folds := compiled(w.t, declared)
	oid = w.set.Preview(folds)[0].OID
	w.check(w.set.Put(w.t.Context(), folds[0], w.pump.Do, func(s *row.Schema) {
		if s.OID != oid {
			w.t.Errorf("the table is %d, and its preview %d", s.OID, oid)
		}
	}))
	return oid
}

// Folds are added, replaced and removed under traffic, also before they are built. Their rows equal a replay, and a
// restart continues them.
func TestChangesWhileThePumpRuns(t *testing.T) {
	w := newWorld(t)
	seed := testplan.Seed(t)
	underTraffic := func(change func()) {
		t.Helper()
		var writing sync.WaitGroup
		seed++
		writing.Go(func() { w.traffic(seed, 20) })
		change()
		writing.Wait()
		if rows := w.compare(); rows == 0 {
			t.Fatal("there are no rows")
		}
	}
	loadedAt := func(oid uint32) pglogrepl.LSN {
		state, _, err := w.mirror.LoadState(oid)
		w.check(err)
		return state.LoadedAt
	}
	w.traffic(seed, 20)
	w.start("")
	others := strings.Replace(orders, "fold: orders", "fold: others", 1)
	var oid, other uint32
	underTraffic(func() { oid, other = w.put(orders), w.put(others) })
	untouched := loadedAt(other)
	underTraffic(func() { w.put(changedOrders) })
	underTraffic(func() {
		for _, declared := range []string{orders, changedOrders, others, orders, changedOrders} {
			w.put(declared)
		}
	})
	underTraffic(func() { w.check(w.set.Remove(t.Context(), "orders", w.pump.Do)) })
	for _, table := range w.mirror.Tables() {
		if table.OID == oid {
			t.Error("the mirror has the table of a removed fold")
		}
	}
	underTraffic(func() { w.put(changedOrders) }) // its record still has this declaration

	built := loadedAt(oid)
	w.stop()
	w.start(changedOrders + "---" + others)
	defer w.stop()
	w.compare()
	if loadedAt(oid) != built || loadedAt(other) != untouched {
		t.Error("a fold was built again that has not changed")
	}
}

// Put does not wait for the build of the fold that it replaces. If it fails, that fold is built after all.
func TestPutInterruptsABuild(t *testing.T) {
	w := newWorld(t)
	w.traffic(1, 10)
	waiting := make(chan struct{})
	var first sync.Once
	w.beforeFinish = func(ctx context.Context) {
		first.Do(func() {
			close(waiting)
			<-ctx.Done()
		})
	}
	w.start(orders)
	defer w.stop()
	<-waiting
	refusal := errors.New("no turn")
	refuse := func(context.Context, func(context.Context) error) error { return refusal }
	if err := w.set.Put(t.Context(), compiled(t, changedOrders)[0], refuse, func(*row.Schema) {}); !errors.Is(err, refusal) {
		t.Fatalf("Put returns %v", err)
	}
	if rows := w.compare(); rows == 0 || !w.set.Has(compiled(t, orders)[0]) {
		t.Errorf("the earlier fold is gone, or has %d rows", rows)
	}
}
