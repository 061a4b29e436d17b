package clustertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	// faultMax is the longest stop or cut. It exceeds the timeout, so some of them cause a take-over.
	faultMax = 5 * time.Second
	// settleMax is how long after the last fault each duty must have a holder that writes.
	settleMax = 20 * time.Second
)

// schedule causes random faults in a world.
type schedule struct {
	*world
	random   *rand.Rand
	suspends bool      // machines are suspended; otherwise their clocks are set back. Both at once defeat any lease
	calm     time.Time // when all faults have ended
	story    []string
}

// simulate runs one schedule. The seed decides the faults, but not the order of goroutines that are ready together.
func simulate(t *testing.T, seed uint64, without removed) (err error) {
	synctest.Test(t, func(t *testing.T) {
		ctx, end := context.WithCancel(t.Context())
		random := rand.New(rand.NewPCG(seed, 0))
		s := schedule{random: random, suspends: random.IntN(2) == 0, world: &world{
			memory: memory{unconditionalSwap: without.swapCondition}, removed: without, ctx: ctx,
			random: rand.New(rand.NewPCG(seed, 1)), processes: make([]*process, 2+random.IntN(2)),
			leases: map[*cluster.Lease]bool{}, written: map[string]cluster.Duty{}, writtenAt: map[string]time.Time{},
		}}
		settled := s.run()
		end()
		s.running.Wait()
		if !settled {
			s.violate("no holder writes %s after the last fault: %+v", settleMax, s.memory.read().Duties)
		}
		if len(s.violations) > 0 {
			err = fmt.Errorf("seed %d: %w\n%s", seed, errors.Join(s.violations...), strings.Join(s.story, "\n"))
		}
	})
	return err
}

func (s *schedule) run() (settled bool) {
	begin := time.Now()
	for node := range s.processes {
		s.start(node, s.upTo(time.Second))
	}
	for range 3 + s.random.IntN(6) {
		pass(s.upTo(3 * time.Second >> s.random.IntN(3)))
		node := s.victim()
		s.story = append(s.story, fmt.Sprintf("%8s  %s: %s", time.Since(begin), nodeName(node), s.cause(node)))
	}
	pass(time.Until(s.calm))
	for limit := time.Now().Add(settleMax); !s.settled(); pass(writeEvery) {
		if time.Now().After(limit) {
			return false
		}
	}
	return true
}

func (s *schedule) upTo(d time.Duration) time.Duration {
	return time.Duration(s.random.Int64N(d.Milliseconds())) * time.Millisecond
}

// victim returns a node. Half of the time that is the leader.
func (s *schedule) victim() int {
	node := s.random.IntN(len(s.processes))
	if leader := s.memory.read().Duty(cluster.Source).Node; s.random.IntN(2) == 0 && leader != "" {
		return int(leader[0] - 'a')
	}
	return node
}

// cause causes one fault and returns its description.
func (s *schedule) cause(node int) string {
	p, d, other := s.process(node), s.upTo(faultMax), nodeName(s.random.IntN(len(s.processes)+1))
	now, until := time.Now(), time.Now().Add(d)
	s.calm = latest(s.calm, until)
	switch duty := simulatedDuties[s.random.IntN(len(simulatedDuties))]; s.random.IntN(14) {
	case 0, 1:
		p.change(func() { p.killed = true })
		p.kill()
		synctest.Wait()
		s.start(node, d*time.Duration(s.random.IntN(2)))
		return "killed and started again"
	case 2:
		p.change(func() { p.stopped = latest(p.stopped, until) })
		return fmt.Sprint("stopped for ", d)
	case 3:
		p.change(func() { p.cut = until })
		return fmt.Sprint("cut off for ", d)
	case 4, 5:
		p.change(func() { p.flaky = until })
		return fmt.Sprint("loses and delays requests and answers for ", d)
	case 6:
		for node := range s.processes {
			p := s.process(node)
			p.change(func() { p.flaky = until })
		}
		return fmt.Sprint("all nodes lose and delay requests and answers for ", d)
	case 7:
		p.order(duty, func(ctx context.Context, lease *cluster.Lease) { lease.Release(ctx, other) })
		return "releases " + duty + " to " + other + ", or cancels its campaign"
	case 8:
		p.order(duty, func(ctx context.Context, lease *cluster.Lease) { lease.Raise(ctx, lease.Term()+3) })
		return "raises the term of " + duty + ", or cancels its campaign"
	case 9:
		select {
		case p.leave <- struct{}{}:
		default:
		}
		return "leaves and starts again"
	case 10:
		p.order(duty, func(ctx context.Context, lease *cluster.Lease) {
			p.change(func() { p.stopped = latest(p.stopped, until) })
			s.send(ctx, p, lease.Duty())
		})
		return fmt.Sprint("stopped for ", d, " within a write of ", duty, ", or cancels its campaign")
	case 11:
		return s.changeClock(p, now, d)
	case 12:
		if s.random.IntN(4) == 0 {
			p.change(func() { p.stopped = latest(p.stopped, until) })
			s.mu.Lock()
			s.twins = true
			s.mu.Unlock()
			s.start(node, 0)
			return fmt.Sprint("stopped for ", d, ", while a second process starts")
		}
	}
	p.change(func() { p.wall += time.Hour })
	return "its clock is set ahead"
}

// changeClock makes one of a process's clocks miss a time in which it has no heartbeats.
func (s *schedule) changeClock(p *process, now time.Time, d time.Duration) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !s.suspends {
		p.wall, p.cut = p.wall-time.Hour, now.Add(d)
		return fmt.Sprint("its clock is set back, and it is cut off for ", d)
	}
	if now.Before(p.stopped) {
		return "nothing"
	}
	p.stopped, p.suspended = now.Add(d), append(p.suspended, [2]time.Time{now, now.Add(d)})
	return fmt.Sprint("suspended for ", d)
}

func (p *process) order(duty string, do order) {
	select {
	case p.orders[duty] <- do:
	default:
	}
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func numberFrom(t *testing.T, variable string, absent uint64) uint64 {
	text := os.Getenv(variable)
	if text == "" {
		return absent
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", variable, err)
	}
	return n
}

func TestSimulation(t *testing.T) {
	seed, schedules := testplan.Seed(t), numberFrom(t, "LANTERNIST_CLUSTER_SCHEDULES", 300)
	for n := range schedules {
		if err := simulate(t, seed+n, removed{}); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%d schedules accepted one writer at a time, and ended with a holder", schedules)
}

// TestSimulationNeedsSafeguards: without any one of them, some schedule breaks a rule.
func TestSimulationNeedsSafeguards(t *testing.T) {
	for name, test := range map[string]struct {
		without removed
		want    string
	}{
		"fence":             {removed{fence: true}, "two writers"},
		"condition of swap": {removed{swapCondition: true}, "two writers"},
		"lease check":       {removed{leaseCheck: true}, "two confirmed leases"},
	} {
		t.Run(name, func(t *testing.T) {
			seed := testplan.Seed(t)
			for n := range uint64(20_000) {
				if err := simulate(t, seed+n, test.without); err != nil && strings.Contains(err.Error(), test.want) {
					t.Logf("detected by schedule %d", n+1)
					return
				}
			}
			t.Errorf("no schedule found %s", test.want)
		})
	}
}
