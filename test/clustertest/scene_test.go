package clustertest

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/store/cluster"
)

// scene is one test with simulated time.
type scene struct {
	*testing.T
	memory  memory
	running sync.WaitGroup
}

func inScene(t *testing.T, test func(s *scene)) {
	synctest.Test(t, func(t *testing.T) {
		s := &scene{T: t}
		t.Cleanup(s.running.Wait)
		test(s)
	})
}

// node is a running member.
type node struct {
	*cluster.Member
	*link
	kill func()
	ran  chan error
}

func (s *scene) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *scene) join(cfg cluster.Config) *node {
	s.Helper()
	ctx, kill := context.WithCancel(s.Context())
	n := &node{link: newLink(&s.memory, 0), kill: kill, ran: make(chan error, 1)}
	var err error
	cfg.Clock = n.clock
	n.Member, err = cluster.Join(ctx, n.link, cfg, quiet)
	s.must(err)
	s.running.Go(func() { n.ran <- n.Run(ctx) })
	return n
}

func (s *scene) node(name string) *node { return s.join(cluster.Config{Node: name}) }

func (n *node) cutFor(d time.Duration) { n.change(func() { n.cut = time.Now().Add(d) }) }

// campaign returns a channel that gets the lease.
func (s *scene) campaign(n *node, duty string, claim cluster.Claim) <-chan *cluster.Lease {
	won := make(chan *cluster.Lease, 1)
	s.running.Go(func() {
		if lease, err := n.Campaign(s.Context(), duty, claim); err == nil {
			won <- lease
		}
	})
	return won
}

// wins waits for a campaign, which must end between two times from now.
func (s *scene) wins(won <-chan *cluster.Lease, earliest, latest time.Duration) *cluster.Lease {
	s.Helper()
	begin := time.Now()
	select {
	case lease := <-won:
		if d := time.Since(begin); d < earliest {
			s.Fatalf("the duty was taken after %s, before %s", d, earliest)
		}
		return lease
	case <-time.After(latest + 1):
		s.Fatalf("the duty was not taken within %s", latest)
		return nil
	}
}

func (s *scene) waits(won <-chan *cluster.Lease, d time.Duration) {
	s.Helper()
	if pass(d); len(won) > 0 {
		s.Fatal("the duty was taken")
	}
}

func (s *scene) lead(n *node) *cluster.Lease {
	s.Helper()
	return s.wins(s.campaign(n, cluster.Source, cluster.Claim{}), 0, 0)
}

func (s *scene) wantError(err, want error, text string) {
	s.Helper()
	if !errors.Is(err, want) || !strings.Contains(err.Error(), text) {
		s.Fatalf("got %v, want %v with %q", err, want, text)
	}
}
