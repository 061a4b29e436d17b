package projectors

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// restrictedSource is a runner whose sink refuses "poison", and whose view has rules while rules is true.
type restrictedSource struct {
	*source
	view     *views.View
	sink     *memory
	r        *Runner
	stop     func() error
	rules    atomic.Bool
	refusing *atomic.Bool
}

// newRestrictedSource writes the orders 0 to 9.
func newRestrictedSource(t *testing.T, definition string, rules bool) *restrictedSource {
	s := &restrictedSource{view: compile(t, definition), sink: newMemory()}
	s.source = newSource(t, s.view)
	s.rules.Store(rules)
	s.refusing, _ = poisonous(s.sink)
	s.start()
	s.reach(s.r, s.commit(ordersWith(insert, 10, "1")...))
	return s
}

func (s *restrictedSource) start() {
	s.r = s.runner(s.view, s.sink, func(c *Config) { c.Restricted = s.rules.Load })
	s.stop = s.run(s.r)
}

// set changes the status of the first n orders, each in its own transaction.
func (s *restrictedSource) set(n int, status string) {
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
func (s *restrictedSource) want(t *testing.T, documents, letters int) {
	t.Helper()
	if got, parked := s.sink.documents(), lettersOf(t, s.source, s.r); len(got) != documents || len(parked) != letters {
		t.Fatalf("%d letters and the documents %v; want %d letters and %d documents", len(parked), got, letters, documents)
	}
}

func TestParkedDocumentIsWithdrawn(t *testing.T) {
	for name, definition := range map[string]string{"from a snapshot": orderView, "from rows": plainOrderView} {
		t.Run(name, func(t *testing.T) {
			s := newRestrictedSource(t, definition, true)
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
	s := newRestrictedSource(t, `{view: numbers, from: orders, search: , fields: {n: {cel: "int(row.status)"}}}`, true)
	s.set(1, "no number")
	s.want(t, 9, 1)
	s.set(1, "2")
	s.want(t, 10, 0)
}

func TestAddedRulesWithdrawEarlierLetters(t *testing.T) {
	for name, add := range map[string]func(*restrictedSource){
		"while it runs": func(s *restrictedSource) { s.rules.Store(true); s.r.Recheck() },
		"while it is paused": func(s *restrictedSource) {
			s.r.Pause([]string{"a table has changed"}, "")
			s.rules.Store(true)
			s.r.Recheck()
		},
		"while it is stopped": func(s *restrictedSource) {
			s.stop()
			s.rules.Store(true)
			s.start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRestrictedSource(t, orderView, false)
			s.set(7, "poison") // more than one piece
			s.want(t, 10, 7)
			add(s)
			eventually(t, "the deletions", func() bool { return len(s.sink.documents()) == 3 })
			s.want(t, 3, 7)
			s.r.Resume()
			s.refusing.Store(false)
			eventually(t, "a redrive", func() bool { return s.r.Redrive(t.Context(), lettersOf(t, s.source, s.r)) == nil })
			wantDocuments(t, s.sink, s.documents(s.view))
		})
	}
}

func TestRulesThatReturnWithdrawAgain(t *testing.T) {
	s := newRestrictedSource(t, orderView, true)
	s.rules.Store(false)
	s.set(1, "poison")
	s.want(t, 10, 1)
	s.rules.Store(true)
	s.r.Recheck()
	eventually(t, "the deletion", func() bool { return s.sink.document("0") == "" })
}

// The kept generation has older states of two documents: one was parked before the view had rules, and the other is
// parked while it catches up. Readers must not get either of them, even for a moment.
func TestRollbackWithdrawsBeforeThePromotion(t *testing.T) {
	s := newRestrictedSource(t, orderView, false)
	s.set(1, "poison")
	s.refusing.Store(false)
	check(t, s.r.Rebuild(t.Context(), nil))
	s.reach(s.r, s.commit(update(orders, "1", "1", "poison")))
	s.rules.Store(true)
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
	}{"for a while": {errors.New("busy"), 9}, "for good": {Permanentf("read only"), 10}} {
		t.Run(name, func(t *testing.T) {
			s := newRestrictedSource(t, orderView, true)
			deletions := 0 // guarded by the sink
			s.sink.script(nil, func(d views.Document) error {
				if strings.Contains(string(d.Body), "poison") {
					return Permanentf("mapper_parsing_exception")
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
