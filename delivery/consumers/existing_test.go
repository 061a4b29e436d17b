package consumers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
)

var errRejected = sink.Permanentf("rejected")

func TestRowsFollowTheChangesThatTheyContain(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 5, "a")
	w.commit(w.update(1, "b"))
	w.send()
	w.answerWith("existing 3", errDown)
	w.restart()
	w.expect("update 1=b, existing 1=b, existing 2=a")
	w.awaitRetry()
	w.await(`"rows":2,"total":5`)
	w.commit(w.update(3, "c"), w.update(5, "c"))
	w.answerWith("", nil)
	w.expect("existing 3=a, existing 4=a, update 3=c, update 5=c, existing 5=c")
	w.await(done)
	w.restart()
	w.commit(w.update(2, "d"))
	w.expect("update 2=d")
}

func TestNoRowsComeFromAMirrorThatIsBehindTheConsumer(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 1, "a")
	apply := w.appendOnly(w.update(1, "b"))
	w.send()
	chunk, err := w.Next(t.Context(), w.stores.Journal.Head().Offset)
	apply()
	if chunk != nil || err != nil {
		t.Fatalf("got %+v, %v", chunk, err)
	}
	w.restart()
	w.expect("update 1=b, existing 1=b")
}

func TestIDsSurviveARestartAndDifferInTheNextRun(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 2, "a")
	ids := func() (ids []string) {
		chunk, err := w.Next(t.Context(), 0)
		must(t, err)
		for i := range chunk.Rows {
			ids = append(ids, string(chunk.Rows[i].AppendID(nil, source)))
		}
		return ids
	}
	w.send()
	first := ids()
	w.commit(w.update(2, "b"))
	w.open()
	again := ids()
	must(t, w.Cancel(t.Context()))
	w.send()
	next := ids()
	if first[0] == first[1] || again[0] != first[0] || again[1] == first[1] || next[0] == again[0] || next[1] == again[1] {
		t.Errorf("ids at first %v, after a change of the second row and a restart %v, in the next run %v", first, again, next)
	}
}

func TestARowWaitsBehindTheDeadLetterOfItsKey(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 8, "a")
	w.answerWith("update", errRejected)
	for id := 1; id <= 7; id++ { // each row is read at the offset of its own change
		w.open()
		w.commit(w.update(id, "b"))
		w.send()
		w.restart()
		w.await(done)
		w.expect(strings.Join(slices.Delete([]string{
			"existing 1=a", "existing 2=a", "existing 3=a", "existing 4=a", "existing 5=a", "existing 6=a", "existing 7=a", "existing 8=a",
		}, 0, id), ", "))
	}
	w.restart() // releases what no earlier letter blocks
	w.answerWith("", nil)
	must(t, w.stream.Redrive(t.Context(), w.parked()))
	got, changed := w.received(), map[string]bool{}
	for i := range got {
		if id := string(got[i].After.Column(0).Text); got[i].Op == event.Update {
			changed[id] = true
		} else if !changed[id] {
			t.Errorf("%s came before the change of its row", show(&got[i]))
		}
	}
	if len(got) != 7+7*8/2 || len(w.parked()) > 0 {
		t.Errorf("%d events were redriven, and %d letters are left", len(got), len(w.parked()))
	}
}

func TestARejectedRowIsRedrivenOrDiscarded(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 3, "a")
	w.answerWith("existing", errRejected)
	w.send()
	w.restart()
	w.await(done)
	w.commit(w.update(1, "b"), w.update(2, "b"), event.Event{Op: event.Insert, Schema: w.items, After: rowOf(4, "b")})
	w.expect("insert 4=b")
	w.restart()
	letterOf := func(id string) deadletter.Letter {
		all := w.parked()
		return all[slices.IndexFunc(all, func(l deadletter.Letter) bool { return slices.Contains(l.Keys, "public.items/"+id) })]
	}
	w.answerWith("", nil)
	first := letterOf("1")
	must(t, w.stream.Redrive(t.Context(), []deadletter.Letter{first}))
	if ev := w.expect("existing 1=a, update 1=b")[0]; string(ev.AppendID(nil, source)) != first.DocumentID {
		t.Errorf("%s was parked, and %s is redriven", first.DocumentID, ev.AppendID(nil, source))
	}
	_, err := w.letters.Discard(t.Context(), letterOf("2").ID)
	must(t, err)
	w.expect("update 2=b")
}

func TestATableThatIsNotInTheMirrorDelaysNothingElse(t *testing.T) {
	w := newWorld(t)
	w.load(w.define(102, "notes"), 1, "note")
	w.send()
	w.restart()
	w.expect("existing 1=note")
	w.await(`"table":"public.items","state":"waiting","rows":0,"total":0,"reason":"the table is not loaded yet"`)
	w.commit(w.update(1, "a"))
	w.expect("update 1=a")

	keyless := *w.items
	keyless.Key = nil
	w.locked(func() { w.captured[101] = Table{Schema: &keyless} })
	w.load(w.items, 2, "a")
	w.await("the table has no primary key")
	w.locked(func() { w.captured[101] = Table{Schema: w.items, Problem: "it left the publication"} })
	w.await("it left the publication")
	w.expect("")
	w.define(101, "items")
	w.expect("existing 1=a, existing 2=a")
	w.await(done)
}

func TestATableChangesDuringItsRun(t *testing.T) {
	for name, c := range map[string]struct {
		change      func(w *world)
		want, state string
	}{
		"loaded again": {func(w *world) { w.load(w.items, 3, "b") }, "existing 1=b, existing 2=b, existing 3=b", `"done","rows":3`},
		"truncated":    {func(w *world) { w.commit(event.Event{Op: event.Truncate, Schema: w.items}) }, "truncate =", `"done","rows":2`},
		"removed":      {func(w *world) { delete(w.captured, 101) }, "", `"removed","rows":2`},
		"renamed":      {func(w *world) { w.define(101, "goods") }, "existing 3=a", `"public.goods","state":"done","rows":3`},
		"replaced": {func(w *world) {
			delete(w.captured, 101)
			w.load(w.define(103, "items"), 1, "b")
		}, "existing 1=b", `"done","rows":1`},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.load(w.items, 3, "a")
			w.answerWith("existing 3", errDown)
			w.send()
			w.restart()
			w.expect("existing 1=a, existing 2=a")
			w.awaitRetry()
			w.stop()
			c.change(w)
			w.answerWith("", nil)
			w.restart()
			w.await(done)
			w.await(c.state)
			w.expect(c.want)
		})
	}
}

func TestRowsHaveTheNewestColumns(t *testing.T) {
	w := newWorld(t)
	old := w.define(101, "items", column(3, "secret"))
	w.load(old, 0, "")
	w.commit(event.Event{Op: event.Insert, Schema: old, After: row.Of(new("1"), new("a"), new("hidden"))})
	added := column(4, "color")
	added.Missing = new("red")
	now := w.define(101, "items", added)
	w.send()
	w.restart()
	e := w.expect("insert 1=a, existing 1=a")[1].Envelope(source)
	const data = `{"before":null,"after":{"id":"1","value":"a","color":"red"},"before_complete":false,"changed":null}`
	if string(e.Data) != data || e.Type != "items.existing" || e.Version != now.Version || e.Subject != "public.items/1" {
		t.Errorf("got %s", e.AppendJSON(nil))
	}
}

func TestAnErasureDuringAnOutageAppliesToTheChunk(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 2, "private")
	w.answerWith("existing", errDown)
	w.send()
	w.restart()
	w.awaitRetry()
	w.commit(w.update(1, "erased"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must(t, w.stores.Mirror.Purge(ctx, w.items.OID)) // it would wait for an open snapshot
	w.stores.Journal.Forget()
	w.expect("update 1=erased")
	w.answerWith("", nil)
	w.expect("existing 1=erased, existing 2=private")
}

func TestASecondRequestIsRefusedUntilTheFirstIsCanceled(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 3, "a")
	w.load(w.define(102, "notes"), 1, "note")
	w.answerWith("existing", errDown)
	w.restart()
	w.send("items")
	w.awaitRetry()
	if err := w.Start(t.Context(), []string{"notes"}); !errors.Is(err, ErrRunning) {
		t.Errorf("a second request: %v", err)
	}
	w.commit(w.update(1, "b"))
	must(t, w.Cancel(t.Context()))
	w.expect("update 1=b")
	w.answerWith("", nil)
	w.restart()
	w.await(`"table":"public.items","state":"canceled"`)
	if err := w.Cancel(t.Context()); !errors.Is(err, ErrNotRunning) {
		t.Errorf("a second cancel: %v", err)
	}
	w.send("public.notes")
	w.await(done)
	w.expect("existing 1=note")
}

func TestAChunkIsBoundedByItsSize(t *testing.T) {
	w := newWorld(t)
	w.rows = 1000
	w.open()
	w.load(w.items, 6, strings.Repeat("x", 1<<20))
	w.send()
	chunk, err := w.Next(t.Context(), 0)
	if must(t, err); len(chunk.Rows) != 4 {
		t.Errorf("a chunk has %d rows of 1 MiB", len(chunk.Rows))
	}
}

func TestChoosingTables(t *testing.T) {
	table := func(name string, events bool) Table {
		return Table{Schema: &row.Schema{Namespace: "public", Name: name}, HasEvents: events}
	}
	captured := []Table{table("outbox", true), table("orders", false), table("items", false), table("notes", false)}
	some := Selection{Wants: func(name string) bool { return name != "notes.existing" }}
	for _, c := range []struct {
		selection Selection
		names     []string
		want      string
	}{
		{some, nil, "[items orders]"},
		{some, []string{"orders", "public.orders"}, "[orders]"},
		{some, []string{"ordres", "notes"}, `(did you mean "orders"?)` + "\nthe consumer does not read the rows of public.notes; add notes.existing"},
		{some, []string{"outbox"}, "the rows of public.outbox are events"},
		{Selection{Wants: func(string) bool { return false }}, nil, "add a type such as orders.existing to its types"},
		{Selection{OnlyOutbox: true}, nil, "preset debezium"},
	} {
		chosen, err := c.selection.Choose(captured, c.names)
		var names []string
		for _, s := range chosen {
			names = append(names, s.Name)
		}
		if got := fmt.Sprint(names, err); !strings.Contains(got, c.want) {
			t.Errorf("%v: got %s, want %s", c.names, got, c.want)
		}
	}
}

func TestAStoredRunOfFormat1Continues(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 5, "a")
	stored, err := os.ReadFile("testdata/run-1.json")
	must(t, err)
	must(t, w.stores.Control.Put(t.Context(), "existing/relay.copy", stored))
	must(t, ForgetRun(t.Context(), w.stores.Control, "queue.copy"))
	if names, err := StoredRuns(t.Context(), w.stores.Control); err != nil || len(names) != 1 || names[0] != "relay.copy" {
		t.Errorf("stored are %q, %v", names, err)
	}
	w.restart()
	const id = "0000000000000001-0000000000000064-ebd61b8aea863ad4717694977"
	if got := w.expect("existing 4=a, existing 5=a")[0].AppendID(nil, source); string(got) != id {
		t.Errorf("the id is %s, want %s", got, id)
	}
	w.await(`"rows":12,"total":12`)
	w.stop()

	must(t, w.stores.Control.Put(t.Context(), "existing/relay.copy", []byte(`{"format":2,"tables":{}}`)))
	if _, err := OpenSender(t.Context(), w.cfg, w.stores, quiet); err == nil || !strings.Contains(err.Error(), "has format 2") {
		t.Errorf("a newer format: %v", err)
	}
	must(t, ForgetRun(t.Context(), w.stores.Control, "relay.copy"))
	w.open()
	if status, found := w.Status(); found {
		t.Errorf("a removed consumer has %+v", status)
	}
}
