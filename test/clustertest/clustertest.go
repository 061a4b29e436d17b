// Package clustertest is the conformance suite of cluster.Backend. A backend's tests also run journaltest on its log.
//
// The tests of this package run cluster.Member on a backend in memory, with simulated time. TestSimulation runs random
// schedules of faults:
//
//	LANTERNIST_CLUSTER_SCHEDULES=100000   how many; default 300
//	LANTERNIST_SEED=N                     the seed of the first one; default random
package clustertest

import (
	"errors"
	"testing"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// Open opens the state at home, which is unique for each test. Each call with the same home stands for another process of
// one deployment. The suite closes the backends.
type Open func(t *testing.T, home string) (cluster.Backend, error)

// Run runs the suite.
func Run(t *testing.T, open Open) {
	for _, test := range []struct {
		name string
		run  func(s *suite)
	}{
		{"heartbeats", heartbeats},
		{"swap", swap},
		{"one of several swaps succeeds", concurrentSwaps},
		{"swap with changes", swapWithChanges},
		{"control store", controlStore},
		{"batches", batches},
		{"control store is fenced", controlIsFenced},
		{"concurrent writes", concurrentWrites},
		{"log is followed", logIsFollowed},
		{"log is fenced", logIsFenced},
		{"log over many terms", logOverManyTerms},
		{"busy writers are fenced", busyWritersAreFenced},
		{"closing", closing},
		{"members hand a duty over", membersHandOver},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := &suite{T: t, open: open, home: t.TempDir()}
			s.a, s.b = s.backend(), s.backend()
			test.run(s)
		})
	}
}

// suite is one test, with two processes.
type suite struct {
	*testing.T
	open Open
	home string
	a, b cluster.Backend
}

func (s *suite) backend() cluster.Backend {
	s.Helper()
	b, err := s.open(s.T, s.home)
	s.must(err)
	s.closeLater(b.Close)
	return b
}

func (s *suite) closeLater(closeIt func() error) {
	s.Cleanup(func() {
		if err := closeIt(); err != nil {
			s.Errorf("close: %v", err)
		}
	})
}

func (s *suite) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// refused fails the test unless an operation has returned an error.
func (s *suite) refused(what string, err, want error) {
	s.Helper()
	if !errors.Is(err, want) {
		s.Fatalf("%s: got %v, want %v", what, err, want)
	}
}

func (s *suite) roster(b cluster.Backend) cluster.Roster {
	s.Helper()
	r, err := b.Roster(s.Context())
	s.must(err)
	return r
}

// take takes a duty from its holder, and returns the fence of the new term.
func (s *suite) take(b cluster.Backend, duty string) cluster.Fence {
	s.Helper()
	seen := s.roster(b).Duty(duty)
	next := cluster.Duty{Name: duty, Term: seen.Term + 1, Node: "node", Instance: "instance"}
	s.must(b.Swap(s.Context(), seen, next))
	return func() cluster.Duty { return next }
}

func (s *suite) control(b cluster.Backend, fence cluster.Fence) control.Store {
	s.Helper()
	store, err := b.Control(s.Context(), fence)
	s.must(err)
	s.closeLater(store.Close)
	return store
}

func (s *suite) log(b cluster.Backend, fence cluster.Fence) journal.Log {
	s.Helper()
	log, err := b.Log(s.Context(), fence)
	s.must(err)
	s.closeLater(log.Close)
	return log
}
