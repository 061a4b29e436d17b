package clustertest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// has fails the test unless a store has exactly these entries, each as key=value.
func (s *suite) has(store control.Store, want ...string) {
	s.Helper()
	s.lists(func(visit func(string, []byte) error) error { return store.List(s.Context(), "", visit) }, want...)
}

func (s *suite) lists(list func(visit func(string, []byte) error) error, want ...string) {
	s.Helper()
	var got []string
	s.must(list(func(key string, value []byte) error {
		got = append(got, key+"="+string(value))
		return nil
	}))
	if got, want := strings.Join(got, " "), strings.Join(want, " "); got != want {
		s.Fatalf("the store has %q, want %q", got, want)
	}
}

func controlStore(s *suite) {
	ctx := s.Context()
	writer, reader := s.control(s.a, s.take(s.a, cluster.Source)), s.control(s.b, cluster.ReadOnly)
	_, err := s.a.Beat(ctx, cluster.Node{Name: "a"})
	s.must(err)
	s.has(reader)
	for _, value := range []string{"one", "", "\x00\xff"} {
		s.must(writer.Put(ctx, "a/b", []byte(value)))
		if got, found, err := reader.Get(ctx, "a/b"); err != nil || !found || string(got) != value {
			s.Fatalf("got %q, %t, %v; want %q", got, found, err, value)
		}
	}
	for range 2 {
		s.must(writer.Delete(ctx, "a/b"))
		if got, found, err := reader.Get(ctx, "a/b"); err != nil || found {
			s.Fatalf("got %q, %t, %v after the deletion", got, found, err)
		}
	}
	long := "z" + strings.Repeat("ü", control.MaxKey/2-1)
	for _, key := range []string{"b", "a/ü", "a/B", "a/a.*>", "ab", "a/", long} {
		s.must(writer.Put(ctx, key, []byte("1")))
	}
	s.has(reader, "a/=1", "a/B=1", "a/a.*>=1", "a/ü=1", "ab=1", "b=1", long+"=1")
	s.lists(func(visit func(string, []byte) error) error {
		return control.ListAfter(ctx, reader, "a/", "a/B", visit)
	}, "a/a.*>=1", "a/ü=1")
	s.lists(func(visit func(string, []byte) error) error {
		return control.ListKeys(ctx, reader, "ab", func(key string) error { return visit(key, nil) })
	}, "ab=")

	stop := errors.New("stop")
	s.refused("listing", reader.List(ctx, "", func(string, []byte) error { return stop }), stop)
	s.must(writer.List(ctx, "", func(key string, _ []byte) error { return writer.Delete(ctx, key) }))
	s.has(reader)
}

func batches(s *suite) {
	ctx := s.Context()
	store := s.control(s.a, s.take(s.a, cluster.Source))
	if !control.AllOrNone(store) {
		s.Error("the store does not make all changes or none")
	}
	put := func(key, value string) control.Op { return control.Op{Key: key, Value: []byte(value)} }
	s.must(control.Apply(ctx, store))
	s.must(control.Apply(ctx, store, put("a", "1"), put("b", "1"), control.Op{Key: "c", Delete: true},
		put("a", "2"), control.Op{Key: "b", Delete: true}, put("c", "3"), control.Op{Key: "d"}))
	s.has(store, "a=2", "c=3", "d=")
	s.refused("large value", control.Apply(ctx, store, put("a", "3"), control.Op{Key: "e", Value: make([]byte, control.MaxValue+1)}), control.ErrTooLarge)
	s.refused("long key", control.Apply(ctx, store, put("a", "3"), put(strings.Repeat("k", control.MaxKey+1), "")), control.ErrTooLarge)
	s.has(store, "a=2", "c=3", "d=")

	many := make([]control.Op, 1100)
	for i := range many {
		many[i] = put(fmt.Sprint("many/", i), "")
	}
	s.must(control.Apply(ctx, store, many...))
	count := 0
	s.must(control.ListKeys(ctx, store, "many/", func(string) error { count++; return nil }))
	if count != len(many) {
		s.Errorf("the store has %d of %d keys", count, len(many))
	}
}

func controlIsFenced(s *suite) {
	ctx := s.Context()
	fence := s.take(s.a, cluster.Source)
	store := s.control(s.a, func() cluster.Duty { return fence() })
	view := s.control(s.a, s.take(s.a, cluster.ViewDuty("v")))
	s.must(store.Put(ctx, "a", []byte("1")))
	writes := func(store control.Store, want error) {
		s.Helper()
		s.refused("batch", control.Apply(ctx, store, control.Op{Key: "b"}, control.Op{Key: "a", Delete: true}), want)
		s.refused("put", store.Put(ctx, "a", []byte("2")), want)
		s.refused("delete", store.Delete(ctx, "a"), want)
		s.has(store, "a=1")
	}
	writes(s.control(s.b, cluster.ReadOnly), cluster.ErrNoDuty)
	s.take(s.b, cluster.Source)
	writes(store, cluster.ErrFenced)

	s.must(view.Put(ctx, "v", []byte("1")))
	fence = s.take(s.a, cluster.Source)
	s.must(store.Put(ctx, "a", []byte("3")))
	s.take(s.b, cluster.ViewDuty("v"))
	s.refused("put of a view", view.Put(ctx, "v", []byte("2")), cluster.ErrFenced)
	s.has(store, "a=3", "v=1")
}

func concurrentWrites(s *suite) {
	stores := []control.Store{s.control(s.a, s.take(s.a, cluster.Source)), s.control(s.b, s.take(s.b, cluster.ViewDuty("v")))}
	var writers sync.WaitGroup
	var want []string
	for n := range 6 {
		want = append(want, fmt.Sprint(n, "=9"))
		writers.Go(func() {
			for i := range 10 {
				if err := stores[n%2].Put(s.Context(), fmt.Sprint(n), fmt.Append(nil, i)); err != nil {
					s.Errorf("writer %d: %v", n, err)
				}
			}
		})
	}
	writers.Wait()
	s.has(stores[0], want...)
}

func closing(s *suite) {
	ctx := s.Context()
	fence := s.take(s.a, cluster.Source)
	store, log := s.control(s.a, fence), s.log(s.a, fence)
	ended, cancel := context.WithCancel(ctx)
	cancel()
	s.refused("put with an ended context", store.Put(ended, "a", nil), context.Canceled)
	_, err := s.a.Roster(ended)
	s.refused("roster with an ended context", err, context.Canceled)

	s.must(errors.Join(store.Close(), log.Close()))
	s.refused("put after Close", store.Put(ctx, "a", nil), control.ErrClosed)
	_, _, err = store.Get(ctx, "a")
	s.refused("get after Close", err, control.ErrClosed)
	s.refused("append after Close", log.Append(ctx, 1, []byte("a")), journal.ErrClosed)

	store = s.control(s.a, fence)
	s.must(store.Put(ctx, "b", []byte("1")))
	s.must(s.a.Close())
	s.refused("put after the backend's Close", store.Put(ctx, "a", nil), control.ErrClosed)
	s.has(s.control(s.b, cluster.ReadOnly), "b=1")
}
