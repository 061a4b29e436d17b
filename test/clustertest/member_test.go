package clustertest

import (
	"context"
	"errors"
	"os/exec"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

// The times in these tests are simulated, so they are exact.

const ms = time.Millisecond

func TestSilentHolderPausesAndIsReplaced(t *testing.T) {
	inScene(t, func(s *scene) {
		var evictions atomic.Int32
		a := s.node("a")
		b := s.join(cluster.Config{Node: "b", Evict: func(ctx context.Context, n cluster.Node) error {
			if evictions.Add(1); n.Name != "a" || s.memory.read().Duty(cluster.Source).Node != "a" {
				s.Errorf("node %s is evicted with duties %v", n.Name, s.memory.read().Duties)
			}
			<-ctx.Done()
			return ctx.Err()
		}})
		lease := s.lead(a)
		s.wins(s.campaign(a, "view/v", cluster.Claim{}), 0, 0)
		source, view := s.campaign(b, cluster.Source, cluster.Claim{}), s.campaign(b, "view/v", cluster.Claim{})
		s.waits(source, time.Minute+ms)

		a.cutFor(10 * time.Second)
		pass(1400 * ms)
		s.must(lease.Confirm(ended))
		pass(100 * ms)
		s.wantError(lease.Confirm(ended), context.Canceled, "")
		next := s.wins(source, 1400*ms, 1625*ms) // the timeout, and one heartbeat interval for Evict
		s.must(next.Confirm(ended))
		s.wins(view, 0, 0)
		if n, _ := b.Member.Roster().Node("a"); n.Alive || a.Reachable() || evictions.Load() != 1 {
			s.Errorf("alive: %t, reachable: %t, evictions: %d", n.Alive, a.Reachable(), evictions.Load())
		}
		s.wantError(lease.Confirm(s.Context()), cluster.ErrFenced, `holder "b"`)
		<-lease.Lost()
	})
}

func TestOutageMovesNoDuty(t *testing.T) {
	inScene(t, func(s *scene) {
		a, b := s.node("a"), s.node("b")
		lease, won := s.lead(a), s.campaign(b, cluster.Source, cluster.Claim{})
		for _, d := range []time.Duration{time.Second, 3 * time.Second, time.Minute} {
			a.cutFor(d)
			b.cutFor(d - 200*ms)
			s.waits(won, d+10*time.Second)
			s.must(lease.Confirm(ended))
		}
	})
}

func TestBlockedReportStopsNoHeartbeat(t *testing.T) {
	inScene(t, func(s *scene) {
		var calls atomic.Int32
		a := s.join(cluster.Config{Node: "a", Report: func(n *cluster.Node) {
			if n.Erased = uint64(calls.Add(1)); n.Erased == 3 {
				<-s.Context().Done()
			}
		}})
		s.lead(a)
		b := s.node("b")
		changed := b.Changed()
		s.waits(s.campaign(b, cluster.Source, cluster.Claim{}), time.Minute)
		<-changed
		if n, _ := b.Member.Roster().Node("a"); n.Erased != 2 || !n.Alive {
			s.Errorf("the heartbeat is %+v", n)
		}
	})
}

func TestLongerTimeoutApplies(t *testing.T) {
	inScene(t, func(s *scene) {
		s.lead(s.join(cluster.Config{Node: "a", Timeout: time.Minute}))
		s.waits(s.campaign(s.node("b"), cluster.Source, cluster.Claim{}), 5*time.Minute)
	})
}

func TestClaim(t *testing.T) {
	inScene(t, func(s *scene) {
		var allowed atomic.Bool
		won := s.campaign(s.node("a"), cluster.Source, cluster.Claim{
			Allowed: func(cluster.Roster) bool { return allowed.Load() },
			Delay:   func(cluster.Roster) time.Duration { return 5 * time.Second },
			With:    func() []control.Op { return []control.Op{{Key: "digest"}} },
		})
		s.waits(won, 2*time.Second)
		allowed.Store(true)
		s.wins(won, 3*time.Second, 3125*ms)
		if len(s.memory.changes) != 1 {
			s.Errorf("the swap made the changes %v", s.memory.changes)
		}
		never := cluster.Claim{Allowed: func(cluster.Roster) bool { return false }}
		s.waits(s.campaign(s.node("b"), "view/v", never), time.Minute)
	})
}

func TestReleaseToNext(t *testing.T) {
	inScene(t, func(s *scene) {
		a, b, c := s.node("a"), s.node("b"), s.node("c")
		lease := s.lead(a)
		slow := cluster.Claim{Delay: func(cluster.Roster) time.Duration { return time.Hour }}
		other, next := s.campaign(b, cluster.Source, cluster.Claim{}), s.campaign(c, cluster.Source, slow)
		s.must(lease.Release(s.Context(), "c"))
		s.wantError(lease.Confirm(ended), cluster.ErrFenced, "released")
		lease = s.wins(next, 0, 125*ms)
		s.must(lease.Confirm(ended))

		s.must(lease.Release(s.Context(), "a")) // which does not campaign
		lease = s.wins(other, 2500*ms, 2750*ms)
		won := s.campaign(a, cluster.Source, cluster.Claim{})
		s.must(b.Leave(s.Context()))
		s.wins(won, 0, 125*ms)
		s.must(errors.Join(<-b.ran, lease.Release(s.Context(), ""), a.Refresh(s.Context())))
		if n, _ := a.Member.Roster().Node("b"); !n.Left || n.Alive {
			s.Errorf("the node that has left is %+v", n)
		}
		_, err := b.Campaign(s.Context(), "view/v", cluster.Claim{})
		s.wantError(err, cluster.ErrLeft, "")
	})
}

func TestSwapWithoutAnswer(t *testing.T) {
	inScene(t, func(s *scene) {
		a := s.node("a")
		a.change(func() { a.swapFates = []fate{answerLost, refused, answerLost, requestLate} })
		lease := s.wins(s.campaign(a, cluster.Source, cluster.Claim{}), 0, 2500*ms)
		s.must(lease.Raise(s.Context(), 7))
		s.must(lease.Raise(s.Context(), 7))
		if d := s.memory.read().Duty(cluster.Source); d != lease.Duty() || d.Term != 8 {
			s.Fatalf("the lease has %+v, and the backend %+v", lease.Duty(), d)
		}

		// This swap takes effect after its campaign has ended. The member must not keep the duty.
		ctx, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		_, err := a.Campaign(ctx, "view/v", cluster.Claim{})
		s.wantError(err, context.DeadlineExceeded, "")
		pass(10 * time.Second)
		if d := s.memory.read().Duty("view/v"); d.Term != 2 || d.Node != "" {
			s.Errorf("the duty is %+v", d)
		}
	})
}

func TestOneProcessForEachName(t *testing.T) {
	inScene(t, func(s *scene) {
		first := s.join(cluster.Config{Node: "a", Address: "http://127.0.0.1:1"})
		lease := s.lead(first)
		_, err := cluster.Join(s.Context(), newLink(&s.memory, 0), cluster.Config{Node: "a"}, quiet)
		s.wantError(err, cluster.ErrNameInUse, "at http://127.0.0.1:1")
		s.must(lease.Confirm(ended))

		first.cutFor(10 * time.Second)
		begin := time.Now()
		second := s.node("a")
		lease = s.lead(second)
		s.must(lease.Confirm(ended))
		if d := time.Since(begin); d != 1500*ms {
			s.Errorf("the second process leads after %s", d)
		}
		s.wantError(<-first.ran, cluster.ErrNameInUse, "cluster.node")
		s.must(first.Leave(s.Context()))
		pass(time.Minute)
		s.must(lease.Confirm(ended))
	})
}

func TestRestartOnTheSameMachine(t *testing.T) {
	child := exec.Command("true")
	if err := child.Run(); err != nil {
		t.Fatal(err)
	}
	inScene(t, func(s *scene) {
		first := s.node("a")
		s.lead(first)
		first.kill()
		s.must(<-first.ran)
		last := first.Self()
		last.PID = child.Process.Pid
		s.memory.beat(last)

		begin := time.Now()
		s.must(s.lead(s.node("a")).Confirm(ended))
		if d := time.Since(begin); d != 0 && last.Machine != "" {
			s.Errorf("the second process leads after %s", d)
		}
	})
}

func TestSilentNodeIsForgotten(t *testing.T) {
	inScene(t, func(s *scene) {
		gone := s.join(cluster.Config{Node: "gone"})
		s.lead(gone)
		gone.kill()
		a := s.node("a")
		for _, want := range []int{2, 1} {
			if pass(31 * time.Minute); len(a.Member.Roster().Nodes) != want {
				s.Fatalf("the nodes are %+v, want %d", a.Member.Roster().Nodes, want)
			}
		}
		s.lead(a)
	})
}

func TestAlone(t *testing.T) {
	inScene(t, func(s *scene) {
		alone := func() (*cluster.Lease, func() error, error) {
			return cluster.Alone(s.Context(), newLink(&s.memory, 0), "host", quiet)
		}
		lease, leave, err := alone()
		s.must(err)
		_, _, err = alone()
		s.wantError(err, control.ErrLocked, "add a cluster section")

		a := s.node("host")
		source, view := s.campaign(a, cluster.Source, cluster.Claim{}), s.campaign(a, "view/v", cluster.Claim{})
		s.waits(source, time.Minute)
		s.waits(view, 0)
		s.must(errors.Join(lease.Confirm(ended), leave(), leave()))
		s.must(s.wins(source, 0, 125*ms).Release(s.Context(), ""))
		viewLease := s.wins(view, 0, 125*ms)
		_, _, err = alone()
		s.wantError(err, control.ErrLocked, `node "host"`)

		a.cutFor(10 * time.Second)
		lease, leave, err = alone()
		s.must(err)
		<-viewLease.Lost()
		s.must(errors.Join(lease.Confirm(ended), leave()))
	})
}

func TestOneOfTwoIsAlone(t *testing.T) {
	inScene(t, func(s *scene) {
		results := make(chan error, 2)
		for range 2 {
			s.running.Go(func() {
				l := newLink(&s.memory, 0)
				l.swapFates = []fate{refused} // so that both get past the first check
				_, leave, err := cluster.Alone(s.Context(), l, "host", quiet)
				if results <- err; err == nil {
					pass(time.Minute)
					leave()
				}
			})
		}
		s.must(<-results)
		s.wantError(<-results, control.ErrLocked, "")
		s.running.Wait()
	})
}
