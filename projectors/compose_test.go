package projectors

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views"
)

// followingOrders returns a runner of orderView that follows a generation with order 1.
func followingOrders(t *testing.T) (*source, *memory, *Runner) {
	t.Helper()
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, sink)
	s.run(r)
	s.reach(r, s.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new")))
	following(t, r)
	return s, sink, r
}

// blockWrites commits a change of order 1, and returns when the runner waits for the sink to take it.
func blockWrites(t *testing.T, s *source, sink *memory) {
	t.Helper()
	g := hold(sink, "write")
	t.Cleanup(func() { close(g.open) })
	s.commit(update(orders, "1", "1", "paid"))
	<-g.reached
}

func wantComposed(t *testing.T, r *Runner, want string) {
	t.Helper()
	got, err := r.Compose(t.Context(), []string{"1"})
	check(t, err)
	if body := string(got.Documents[0].Body); body != want {
		t.Errorf("got %s, want %s", body, want)
	}
}

func wantNotComposed(t *testing.T, r *Runner, want error) {
	t.Helper()
	if got, err := r.Compose(t.Context(), []string{"1"}); !errors.Is(err, want) {
		t.Errorf("got %+v and error %v, want %v", got, err, want)
	}
}

func TestComposeWhileTheSinkIsBlocked(t *testing.T) {
	s, sink, r := followingOrders(t)
	blockWrites(t, s, sink)
	s.commit(update(customers, "1", "Bea"), insert(orders, "2", "1", "draft"))
	got, err := r.Compose(t.Context(), []string{"2", "1", "3"})
	check(t, err)
	var bodies []string
	for _, d := range got.Documents {
		bodies = append(bodies, d.ID+"="+string(d.Body))
	}
	if all, want := strings.Join(bodies, " "), `2= 1={"id":"1","status":"paid","customer":{"name":"Bea"}} 3=`; all != want {
		t.Errorf("got %s, want %s", all, want)
	}
	if at, _ := s.mirror.Progress(); got.Progress != at || got.Hash != r.Definition().View.Hash() {
		t.Errorf("at %v with hash %s; the mirror is at %v", got.Progress, got.Hash, at)
	}
}

func TestComposeNeedsAConfirmedGeneration(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	s.commit(insert(customers, "1", "Ada")) // brings the mirror to the journal's head, as the daemon does at its start
	r := s.runner(view, sink)
	asking := hold(sink, "generations")
	stop := s.run(r)
	<-asking.reached
	wantNotComposed(t, r, ErrNotRunning)
	close(asking.open)
	following(t, r)
	wantComposed(t, r, "")
	_ = stop() // the cause is the stop
	wantNotComposed(t, r, ErrNotRunning)
}

func TestComposeUsesTheLiveDefinition(t *testing.T) {
	s, sink, r := followingOrders(t)
	changed := compile(t, changedOrderView)
	creating, redefined := hold(sink, "create"), make(chan error, 1)
	go func() { redefined <- r.Redefine(t.Context(), Definition{View: changed, Store: sink}, nil) }()
	<-creating.reached
	s.commit(update(orders, "1", "1", "paid"))
	wantComposed(t, r, `{"id":"1","status":"paid","customer":{"name":"Ada"}}`)
	promoting := hold(sink, "promote")
	close(creating.open)
	<-promoting.reached
	if got, err := r.Compose(t.Context(), []string{"1"}); err == nil {
		t.Errorf("composed %+v during the promotion", got)
	}
	close(promoting.open)
	check(t, <-redefined)
	wantComposed(t, r, `{"id":"1","state":"paid"}`)
}

func TestComposeRefusesAPausedView(t *testing.T) {
	_, _, r := followingOrders(t)
	r.Pause([]string{"a column is missing"}, "")
	wantNotComposed(t, r, errPaused)
	r.Resume()
	wantComposed(t, r, `{"id":"1","status":"new","customer":{"name":"Ada"}}`)
}

func TestComposeRefusesATableThatIsLoadedAgain(t *testing.T) {
	s, sink, r := followingOrders(t)
	blockWrites(t, s, sink) // so the updater does not notice
	check(t, s.mirror.DropTable(customers.OID))
	wantNotComposed(t, r, errReloaded)
	s.lsn.Add(16)
	s.load(customers, textRow("1", "Bea"))
	wantNotComposed(t, r, errReloaded)
}

func TestComposeWaitsForTheJournalOfTheStart(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, sink)
	stop := s.run(r)
	end := s.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new"))
	s.reach(r, end)
	_ = stop() // the cause is the stop

	// The journal has a transaction that the mirror has lost in a crash.
	part := journal.Part{XID: 9, CommitLSN: end + 8, EndLSN: end + 16, CommitTime: time.Now(), Complete: true}
	parts := []journal.Part{part}
	parts[0].Events = []event.Event{{Transaction: &parts[0].Transaction, Op: event.Update, Schema: orders, After: textRow("1", "1", "paid")}}
	batch := s.mirror.Begin()
	check(t, batch.Apply(&parts[0].Events[0]))
	offset, err := s.journal.Append(t.Context(), parts)
	check(t, err)
	r = s.runner(view, sink)
	s.run(r)
	following(t, r)
	wantNotComposed(t, r, ErrMirrorNotReady)
	check(t, batch.Commit(offset, end+16, true))
	wantComposed(t, r, `{"id":"1","status":"paid","customer":{"name":"Ada"}}`)
}

func TestComposeDoesNotWaitForALargeTransaction(t *testing.T) {
	s, _, r := followingOrders(t)
	at, _ := s.mirror.Progress()
	check(t, s.mirror.Begin().Commit(at.Offset+1, at.LSN+8, false))
	wantNotComposed(t, r, ErrMirrorNotReady)
}

func TestComposeLimits(t *testing.T) {
	view := compile(t, "view: counted\nfrom: public.customers\nsearch: {}\n"+
		"fields: {name: , first: {many: public.orders, on: {customer_id: id}, where: \"row.status == 'paid'\", fields: {id: }}}")
	s := newSource(t, view)
	changes := []change{insert(customers, "many", ""), insert(customers, "long", strings.Repeat("x", composeBytesMax/2))}
	for i := range composeRowsMax/2 - 1 { // with the root row, half of the limit
		changes = append(changes, insert(orders, fmt.Sprint(i), "many", "new"))
	}
	end := s.commit(changes...)
	r := s.runner(view, newMemory())
	s.run(r)
	s.reach(r, end)
	following(t, r)
	for ids, want := range map[string]error{"many many": nil, "many many none": views.ErrTooLarge, "none many many": views.ErrTooLarge, "long": nil, "long long": views.ErrTooLarge} {
		if _, err := r.Compose(t.Context(), strings.Fields(ids)); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", ids, err, want)
		}
	}
}
