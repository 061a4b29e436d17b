package clustertest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

func heartbeats(s *suite) {
	if r := s.roster(s.a); len(r.Duties)+len(r.Nodes) > 0 {
		s.Fatalf("a new roster is %+v", r)
	}
	first := cluster.Node{Name: "a.example/ü *", Instance: "1", Beat: 1}
	second := cluster.Node{
		Name: "b", Instance: "2", Beat: 1 << 60, Address: "http://127.0.0.1:1", Version: "v", Timeout: time.Second,
		Replaces: []string{"0"}, Ready: true, Waiting: "w", Needs: 1 << 50, Digest: "d", Formats: map[string]int{"f": 2},
		Erased: 3, Unreachable: []string{"source"},
	}
	beat := func(b cluster.Backend, n cluster.Node, want ...cluster.Node) {
		s.Helper()
		r, err := b.Beat(s.Context(), n)
		s.must(err)
		for _, got := range []cluster.Roster{r, s.roster(s.a), s.roster(s.b)} {
			if !reflect.DeepEqual(got.Nodes, want) {
				s.Fatalf("the nodes are %+v, want %+v", got.Nodes, want)
			}
		}
	}
	beat(s.b, second, second)
	beat(s.a, first, first, second)
	second = cluster.Node{Name: "b", Instance: "3", Beat: 1}
	beat(s.b, second, first, second)
	for range 2 {
		s.must(s.a.Forget(s.Context(), "b"))
	}
	beat(s.a, first, first)
	beat(s.b, second, first, second)
}

func swap(s *suite) {
	view := cluster.Duty{Name: cluster.ViewDuty("a.b"), Term: 1, Node: "b", Instance: "2"}
	s.must(s.b.Swap(s.Context(), cluster.Duty{Name: view.Name}, view))
	seen := cluster.Duty{Name: cluster.Source}
	s.refused("swap of a term that never was", s.a.Swap(s.Context(), cluster.Duty{Name: seen.Name, Term: 4}, cluster.Duty{Name: seen.Name, Term: 5}), cluster.ErrChanged)
	for _, next := range []cluster.Duty{
		{Name: cluster.Source, Term: 1, Node: "a", Instance: "1"},
		{Name: cluster.Source, Term: 2, Next: "b"},
		{Name: cluster.Source, Term: 1 << 40, Node: "b", Instance: "2"},
	} {
		s.must(s.a.Swap(s.Context(), seen, next))
		s.refused("second swap of a term", s.b.Swap(s.Context(), seen, cluster.Duty{Name: seen.Name, Term: 1 << 41}), cluster.ErrChanged)
		r, err := s.b.Beat(s.Context(), cluster.Node{Name: "b"})
		s.must(err)
		if want := []cluster.Duty{next, view}; !slices.Equal(r.Duties, want) {
			s.Fatalf("the duties are %+v, want %+v", r.Duties, want)
		}
		seen = next
	}
	if s.a.Swap(s.Context(), seen, seen) == nil {
		s.Error("a swap has kept the term")
	}
	if got := s.roster(s.backend()).Duty(cluster.Source); got != seen {
		s.Errorf("a new process sees %+v, want %+v", got, seen)
	}
}

func concurrentSwaps(s *suite) {
	seen := cluster.Duty{Name: cluster.Source}
	for range 5 {
		results := make([]error, 4)
		var contenders sync.WaitGroup
		for i := range results {
			next := cluster.Duty{Name: seen.Name, Term: seen.Term + 1, Node: fmt.Sprint(i), Instance: "1"}
			contenders.Go(func() { results[i] = []cluster.Backend{s.a, s.b}[i%2].Swap(s.Context(), seen, next) })
		}
		contenders.Wait()
		seen = s.roster(s.a).Duty(seen.Name)
		for i, err := range results {
			if won := seen.Node == fmt.Sprint(i); won && err != nil || !won && !errors.Is(err, cluster.ErrChanged) {
				s.Fatalf("node %s has term %d, and the swaps returned %v", seen.Node, seen.Term, results)
			}
		}
	}
}

func swapWithChanges(s *suite) {
	fence := s.take(s.a, cluster.Source)
	store := s.control(s.a, fence)
	s.must(store.Put(s.Context(), "old", []byte("1")))
	next := cluster.Duty{Name: cluster.Source, Term: 2, Node: "b", Instance: "2"}
	ops := []control.Op{{Key: "old", Delete: true}, {Key: "new", Value: []byte("2")}}

	s.refused("outdated swap", s.b.Swap(s.Context(), cluster.Duty{Name: next.Name}, next, ops...), cluster.ErrChanged)
	tooLarge := control.Op{Key: "large", Value: make([]byte, control.MaxValue+1)}
	s.refused("swap with a large value", s.b.Swap(s.Context(), fence(), next, ops[0], tooLarge), control.ErrTooLarge)
	s.has(store, "old=1")
	s.must(s.b.Swap(s.Context(), fence(), next, ops...))
	s.has(store, "new=2")
}

func membersHandOver(s *suite) {
	join := func(b cluster.Backend, name string) *cluster.Member {
		// No node may seem silent on a busy machine. Refresh makes up for the long interval between rosters.
		m, err := cluster.Join(s.Context(), b, cluster.Config{Node: name, Timeout: time.Minute}, slog.New(slog.DiscardHandler))
		s.must(err)
		ran := make(chan error, 1)
		go func() { ran <- m.Run(s.Context()) }()
		s.closeLater(func() error { return errors.Join(m.Leave(context.WithoutCancel(s.Context())), <-ran) })
		return m
	}
	a, b := join(s.a, "a"), join(s.b, "b")
	first, err := a.Campaign(s.Context(), cluster.Source, cluster.Claim{})
	s.must(err)
	s.must(first.Raise(s.Context(), 10))
	store := s.control(s.a, first.Duty)
	s.must(store.Put(s.Context(), "by", []byte("a")))
	s.must(first.Release(s.Context(), "b"))

	s.must(b.Refresh(s.Context()))
	second, err := b.Campaign(s.Context(), cluster.Source, cluster.Claim{})
	s.must(err)
	s.must(second.Confirm(s.Context()))
	s.must(s.control(s.b, second.Duty).Put(s.Context(), "by", []byte("b")))
	s.refused("write after the release", store.Put(s.Context(), "by", []byte("a")), cluster.ErrFenced)
	s.has(store, "by=b")
	if second.Term() != 13 {
		s.Errorf("the second lease has term %d, want 13", second.Term())
	}
}
