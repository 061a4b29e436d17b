package projectors

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views"
)

// refusingSource is a runner whose sink refuses "poison".
type refusingSource struct {
	*source
	view     *views.View
	sink     *memory
	r        *Runner
	stop     func() error
	refusing *atomic.Bool
}

// newRefusingSource writes the orders 0 to 9.
func newRefusingSource(t *testing.T, definition string) *refusingSource {
	s := &refusingSource{view: compile(t, definition), sink: newMemory()}
	s.source = newSource(t, s.view)
	s.refusing, _ = poisonous(s.sink)
	s.start()
	s.reach(s.r, s.commit(ordersWith(insert, 10, "1")...))
	return s
}

func (s *refusingSource) start() {
	s.r = s.runner(s.view, s.sink)
	s.stop = s.run(s.r)
}

// set changes the status of the first n orders, each in its own transaction.
func (s *refusingSource) set(n int, status string) {
	for _, c := range ordersWith(update, n, status) {
		s.reach(s.r, s.commit(c))
	}
}

func ordersWith(op func(*row.Schema, ...string) change, n int, status string) (changes []change) {
	for i := range n {
		changes = append(changes, op(orders, fmt.Sprint(i), "1", status))
	}
	return changes
}

// want checks that the sink has so many documents, and the projector so many letters.
func (s *refusingSource) want(t *testing.T, documents, letters int) {
	t.Helper()
	if got, parked := s.sink.documents(), lettersOf(t, s.source, s.r); len(got) != documents || len(parked) != letters {
		t.Fatalf("%d letters and the documents %v; want %d letters and %d documents", len(parked), got, letters, documents)
	}
}

func TestParkedDocumentIsWithdrawn(t *testing.T) {
	for name, definition := range map[string]string{"from a snapshot": orderView, "from rows": plainOrderView} {
		t.Run(name, func(t *testing.T) {
			s := newRefusingSource(t, definition)
			s.reach(s.r, s.commit(ordersWith(update, 7, "poison")...))
			s.want(t, 3, 7)
			check(t, s.r.Redrive(t.Context(), lettersOf(t, s.source, s.r)))
			s.want(t, 3, 7)
			s.refusing.Store(false)
			check(t, s.r.Redrive(t.Context(), lettersOf(t, s.source, s.r))) // with the version that was refused
			s.want(t, 10, 0)
			wantDocuments(t, s.sink, s.documents(s.view))
		})
	}
}

func TestDocumentThatCannotBeComposedIsWithdrawn(t *testing.T) {
	s := newRefusingSource(t, `{view: numbers, from: orders, search: , fields: {n: {cel: "int(row.status)"}}}`)
	s.set(1, "no number")
	s.want(t, 9, 1)
	s.set(1, "2")
	s.want(t, 10, 0)
}

// keepOlderStates parks the first n orders while the sink refuses to withdraw them.
func (s *refusingSource) keepOlderStates(n int) {
	s.sink.script(nil, func(views.Document) error { return sink.Permanentf("read only") })
	s.set(n, "poison")
	s.refusing, _ = poisonous(s.sink)
}

func TestStartWithdrawsEarlierLetters(t *testing.T) {
	for name, letters := range map[string]int{"parked": 7, "discarded": 0} {
		t.Run(name, func(t *testing.T) {
			s := newRefusingSource(t, orderView)
			s.keepOlderStates(7) // more than one piece
			s.want(t, 10, 7)
			s.stop()
			if letters == 0 {
				_, err := s.letters.DiscardAll(t.Context(), deadletter.Filter{}, nil, nil)
				check(t, err)
			}
			s.start()
			eventually(t, "the deletions", func() bool { return len(s.sink.documents()) == 3 })
			s.want(t, 3, letters)
			if status := s.r.Status(); status.Parked != letters || status.Discarded != 7-letters {
				t.Errorf("%d are parked, and %d discarded", status.Parked, status.Discarded)
			}
			s.set(7, "mended")
			wantDocuments(t, s.sink, s.documents(s.view))
			if status := s.r.Status(); status.Parked+status.Discarded != 0 {
				t.Errorf("%d are still parked, and %d discarded", status.Parked, status.Discarded)
			}
		})
	}
}

// The kept generation has two parked documents: one from when it was live, and one that is parked while it
// catches up. Readers must not get their older states, even for a moment.
func TestRollbackWithdrawsBeforeThePromotion(t *testing.T) {
	s := newRefusingSource(t, orderView)
	s.set(1, "poison")
	s.refusing.Store(false)
	check(t, s.r.Rebuild(t.Context(), nil))
	s.reach(s.r, s.commit(update(orders, "1", "1", "poison")))
	s.refusing.Store(true)
	if err := s.r.Rollback(t.Context(), nil); !isRefusal(err) {
		t.Fatalf("a rollback that loses documents: %v", err)
	}
	s.sink.mu.Lock()
	kept := maps.Clone(s.sink.generations[1].documents)
	s.sink.mu.Unlock()
	if kept["0"].body != nil || kept["1"].body != nil || kept["2"].body == nil {
		t.Errorf("the kept generation has %s, %s and %s", kept["0"].body, kept["1"].body, kept["2"].body)
	}
	check(t, s.r.Rollback(AllowMissing(t.Context()), nil))
	s.want(t, 8, 2)
}

func TestWithdrawalThatFails(t *testing.T) {
	for name, c := range map[string]struct {
		err       error
		documents int
	}{"for a while": {errors.New("busy"), 9}, "for good": {sink.Permanentf("read only"), 10}} {
		t.Run(name, func(t *testing.T) {
			s := newRefusingSource(t, orderView)
			deletions := 0 // guarded by the sink
			s.sink.script(nil, func(d views.Document) error {
				if strings.Contains(string(d.Body), "poison") {
					return sink.Permanentf("mapper_parsing_exception")
				}
				if deletions++; deletions <= 10 {
					return c.err
				}
				return nil
			})
			s.set(1, "poison")
			s.want(t, c.documents, 1)
			if l := lettersOf(t, s.source, s.r)[0]; !strings.Contains(l.Reason, "mapper_parsing_exception") {
				t.Errorf("the letter has the reason %q", l.Reason)
			}
		})
	}
}
