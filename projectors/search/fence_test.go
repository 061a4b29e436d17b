package search

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views"
)

// AnotherStore returns a store of the same documents that shares no state with s.
func AnotherStore(s *Store, view *views.View) *Store { return s.client.Store(view) }

func fenced(t *testing.T, s *Store, term uint64) *Store {
	t.Helper()
	s.UseTerm(term)
	if err := s.Fence(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestFencedRequests(t *testing.T) {
	CheckFencedRequests(t, newStore(client(t), "orders", orderFields(), nil))
}

// CheckFencedRequests sends the requests of a process that was paused after it had listed the aliases. The server must
// refuse each as a whole.
func CheckFencedRequests(t *testing.T, old *Store) {
	ctx := t.Context()
	lateFence := old.replaceTerms([]uint64{1}, 2)
	g := live(t, fenced(t, fenced(t, old, 1), 2), 1).(*Generation)
	now := fenced(t, newStore(old.client, old.view, nil, nil), 3)
	list := func() string {
		listed, err := now.list(ctx)
		if err != nil {
			t.Fatal(err)
		}
		aliases := map[string]any{}
		for index, state := range listed {
			aliases[index] = state.Aliases
		}
		return fmt.Sprintf("%s", aliases)
	}
	before := list()
	for name, err := range map[string]error{
		"promote": old.change(ctx, removeAlias(old.names.pattern, old.names.alias, false)),
		"open":    old.change(ctx, addAlias(g.names.index, g.names.writer, true)),
		"retire":  old.deleteIndex(ctx, g.names.index),
		"delete":  g.newWrite(1, []views.Document{gone("1")}).run(ctx),
	} {
		if !errors.Is(err, journal.ErrFenced) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := old.client.updateAliases(ctx, lateFence...); !isAbsent(err) {
		t.Errorf("fence: %v", err)
	}
	if after := list(); after != before {
		t.Errorf("indices and aliases were\n%s\nand are\n%s", before, after)
	}
}

func TestFenceAfterLostTerms(t *testing.T) {
	c, ctx := client(t), t.Context()
	s := fenced(t, newStore(c, "orders", orderFields(), nil), 1)
	created(t, s, 1)
	name, exists, err := c.TermsIndex(ctx)
	if err != nil || !exists {
		t.Fatalf("index of terms: %t, %v", exists, err)
	}
	raw(t, c, http.MethodDelete, "/"+name, nil, nil)
	if _, exists, err := c.TermsIndex(ctx); err != nil || exists {
		t.Errorf("deleted index of terms: %t, %v", exists, err)
	}
	if err := s.Promote(ctx, 1); !errors.Is(err, sink.ErrLost) {
		t.Errorf("promote: %v", err)
	}
	if err := fenced(t, s, 1).Promote(ctx, 1); err != nil {
		t.Error(err)
	}
}

// Of several terms that are stored at the same time, only the highest may remain. The views share their requests.
func TestFencesOfManyViews(t *testing.T) {
	const count = 50
	c := client(t)
	var requests int
	send := c.aliases.send
	c.aliases.send = func(ctx context.Context, calls [][]aliasAction) ([][]aliasResult, error) {
		requests++
		return send(ctx, calls)
	}
	fenceAll := func(views int, terms ...uint64) {
		var all sync.WaitGroup
		for view := range views {
			for _, term := range terms {
				all.Go(func() {
					s := newStore(c, fmt.Sprint("view", view), nil, nil)
					s.UseTerm(term)
					if err := s.Fence(t.Context()); err != nil && (term == terms[len(terms)-1] || !errors.Is(err, journal.ErrFenced)) {
						t.Errorf("view %d, term %d: %v", view, term, err)
					}
				})
			}
		}
		all.Wait()
	}
	fenceAll(2, 1, 2, 3)
	s := newStore(c, "view1", nil, nil)
	s.UseTerm(2)
	if err := s.Fence(t.Context()); !errors.Is(err, journal.ErrFenced) {
		t.Errorf("term 2 after term 3: %v", err)
	}
	fenceAll(count, 4)
	requests = 0
	began := time.Now()
	fenceAll(count, 5)
	t.Logf("%d views took %d requests and %s", count, requests, time.Since(began))
	if requests > count/2 {
		t.Errorf("%d views took %d requests", count, requests)
	}
}

func TestDeletionsAreRepeatedAfterTakeOver(t *testing.T) {
	c, ctx := client(t), t.Context()
	old, _ := orders(t, c)
	now := fenced(t, newStore(c, old.view, orderFields(), nil), 2)
	g, err := now.Open(ctx, 1)
	if err != nil {
		t.Fatal(err)
	}
	now.repeats.until = now.repeats.until.Add(time.Hour) // the machine may be slow
	// Elasticsearch has forgotten these deletions, and then applies an old write.
	now.repeats.record(time.Now(), g.(*Generation), 6, []views.Document{gone("1"), gone("2")})
	put(t, g, 5, doc("1", `{"lines":1}`))
	put(t, g, 7, doc("2", `{"lines":2}`), gone("3"))
	if now.repeats.count != 3 {
		t.Errorf("%d deletions are recorded", now.repeats.count)
	}
	for _, c := range []struct {
		at    time.Time
		stays bool
	}{{now.repeats.until, true}, {now.repeats.until.Add(repeatWindow), false}} {
		if err := now.repeatDeletions(ctx, c.at); err != nil {
			t.Fatal(err)
		}
		held, err := g.(*Generation).Documents(ctx, []string{"1", "2"})
		if err != nil || (held[0].Body != nil) != c.stays || held[1].Body == nil {
			t.Errorf("documents %+v, %v", held, err)
		}
	}
}
