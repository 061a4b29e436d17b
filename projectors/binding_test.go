package projectors

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// ordersAgain is another table with the same name, as after DROP TABLE and CREATE TABLE, or after two tables have
// swapped names.
var ordersAgain = table(5, 105, "orders", []int{0}, "id", "customer_id", "status")

// An unchanged definition is built again only if its table is another one.
func TestRedefineWithAnotherTableOfTheName(t *testing.T) {
	definitions, err := views.Parse("test.yaml", []byte(plainOrderView))
	check(t, err)
	compiled, err := views.Compile(definitions, schemaList{ordersAgain})
	check(t, err)
	old, now := compile(t, plainOrderView), compiled[0]
	if old.Hash() != now.Hash() {
		t.Fatal("the tables show in the hash")
	}
	s, sink := newSource(t, old, now), newMemory()
	serving := make(chan *views.View, 4)
	tell := func(cfg *Config) { cfg.Serving = func(d Definition) { serving <- d.View } }
	r := s.runner(old, sink, tell)
	stop := s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "old"), insert(ordersAgain, "1", "1", "new"), insert(ordersAgain, "2", "1", "new")))
	following(t, r)
	wantDocuments(t, sink, s.documents(old))

	check(t, r.Redefine(context.Background(), Definition{View: now, Store: sink}, nil))
	if got := <-serving; got != now {
		t.Error("readers were not sent to the other table")
	}
	s.reach(r, s.commit(insert(ordersAgain, "3", "1", "new"), insert(orders, "4", "1", "old")))
	wantDocuments(t, sink, s.documents(now))
	check(t, r.Redefine(context.Background(), Definition{View: now, Store: sink}, nil))
	if got := r.Status(); got.Generation != 2 || got.Pending != "" || got.Generations[0].Current || !got.Generations[1].Current {
		t.Errorf("status: %+v", got)
	}
	if err := r.Rollback(context.Background(), nil); !errors.Is(err, ErrNoRollback) {
		t.Errorf("readers were sent back to documents of the old table: %v", err)
	}
	_ = stop()

	for _, c := range []struct {
		name       string
		view       *views.View
		binding    string
		generation int
	}{
		{"nothing has changed", now, now.Binding(), 2},
		{"the table is another one since", old, now.Binding(), 3},
	} {
		sink.generations[2].info.Binding = c.binding
		r = s.runner(c.view, sink, tell)
		stop = s.run(r)
		redefineIfOutdated(t, r)
		s.reach(r, s.commit(insert(orders, "5", "1", c.name), insert(ordersAgain, "5", "1", c.name)))
		wantDocuments(t, sink, s.documents(c.view))
		if got := r.Status(); got.Generation != c.generation || strings.Contains(got.Pending, "changed") {
			t.Errorf("%s: %+v", c.name, got)
		}
		_ = stop()
	}
}

// A table is loaded again while its view gets another definition: only the new definition is built.
func TestRedefineDuringALoad(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, changedOrderView)
	s, sink := newSource(t, old, changed), newMemory()
	r := s.runner(old, sink)
	s.run(r)
	s.reach(r, s.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new")))
	following(t, r)
	check(t, s.mirror.DropTable(orders.OID))
	check(t, s.mirror.StartLoad(orders, nil))
	eventually(t, "the runner waits for the load", func() bool { return r.Status().State == StateWaiting })
	redefined := make(chan error, 1)
	go func() {
		redefined <- r.Redefine(context.Background(), Definition{View: changed, Store: sink}, nil)
	}()
	eventually(t, "the definition is taken over", func() bool { return r.changing.Load() })
	check(t, s.mirror.FinishLoad(t.Context(), orders.OID))
	check(t, <-redefined)
	if live, _ := sink.held(); live.info.Hash != changed.Hash() || live.info.Number != 2 {
		t.Errorf("live: %+v", live.info)
	}
}

// A table begins to load again after the build of another definition has begun. That is no failure of the definition.
func TestLoadDuringARedefine(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, changedOrderView)
	s, sink := newSource(t, old, changed), newMemory()
	r := s.runner(old, sink)
	s.run(r)
	s.reach(r, s.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new")))
	following(t, r)
	var started, finished sync.Once
	sink.script(func(operation string) (err error) {
		switch operation {
		case "create":
			started.Do(func() { err = errors.Join(s.mirror.DropTable(orders.OID), s.mirror.StartLoad(orders, nil)) })
		case "retire":
			finished.Do(func() { err = s.mirror.FinishLoad(t.Context(), orders.OID) })
		}
		return err
	}, nil)
	err := ErrNotRunning
	for errors.Is(err, ErrNotRunning) { // the live generation has noticed the load first
		err = r.Redefine(t.Context(), Definition{View: changed, Store: sink}, nil)
	}
	check(t, err)
	if live, _ := sink.held(); live.info.Hash != changed.Hash() {
		t.Errorf("live: %+v", live.info)
	}
}

// The live generation cannot be followed, and its view is paused after the build has begun. Readers keep the old one
// until the pause ends, whether the build succeeds or fails.
func TestPauseDuringARepair(t *testing.T) {
	for _, failure := range []error{nil, sink.Fatalf("", "the documents are wrong")} {
		view := compile(t, orderView)
		s, sink := newSource(t, view), newMemory()
		r := s.runner(view, sink)
		stop := s.run(r)
		s.reach(r, s.commit(insert(orders, "1", "1", "new")))
		_ = stop()
		old, _ := sink.held()
		old.checkpoint.JournalID = "other"
		r = s.runner(view, sink)
		sink.script(func(operation string) error {
			if operation != "create" {
				return nil
			}
			r.Pause([]string{"the key has changed"}, "")
			return failure
		}, nil)
		s.run(r)
		eventually(t, "paused", func() bool { return r.Status().State == StatePaused })
		if live, numbers := sink.held(); live.info.Number != 1 || len(numbers) != 1 {
			t.Errorf("generation %d of %v is live", live.info.Number, numbers)
		}
		sink.script(nil, nil)
		r.Resume()
		eventually(t, "the repair", func() bool { return r.Status().Generation == 2 })
		wantDocuments(t, sink, s.documents(view))
	}
}

func TestRollbackAfterAMigrationNamesItsFix(t *testing.T) {
	defs, err := views.Parse("stored", []byte("{view: v, from: orders, fields: [note, weight], cache: {}}"))
	check(t, err)
	d := definitions{projector: &projector{cfg: Config{Compile: func(context.Context, sink.Info) (Definition, error) {
		_, err := views.Compile(defs, schemaList{ordersAgain})
		return Definition{}, err
	}}}}
	_, err = d.compile(t.Context(), sink.Info{Definition: defs[0].Source()})
	const want = `cannot be continued, because its definition no longer fits the tables (column "note" is not in public.orders); undo the migration first`
	if got := refusedDefinition(err); got != want {
		t.Errorf("got %s", got)
	}
}
