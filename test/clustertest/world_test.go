package clustertest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/lanternist/lanternist/store/cluster"
)

var quiet = slog.New(slog.DiscardHandler)

var simulatedDuties = []string{cluster.Source, cluster.ViewDuty("v")}

const (
	writeEvery   = 400 * time.Millisecond
	restartDelay = 300 * time.Millisecond
)

// removed names the safeguards that a simulation leaves out.
type removed struct{ fence, swapCondition, leaseCheck bool }

// world runs the processes of one schedule, and checks two rules:
//
//   - The backend accepts the writes of one process in each term, and none after one of a later term.
//   - No two processes have a confirmed lease of one duty at the same time.
type world struct {
	memory  memory
	removed removed
	ctx     context.Context
	running sync.WaitGroup

	mu         sync.Mutex
	random     *rand.Rand
	processes  []*process              // the newest of each node
	leases     map[*cluster.Lease]bool // of the processes that were not killed
	twins      bool                    // two running processes have had one name, so only the fence separates them
	written    map[string]cluster.Duty // by duty: the writer of the last accepted write
	writtenAt  map[string]time.Time
	violations []error
}

// process is a daemon that campaigns for all duties and writes under those that it holds.
type process struct {
	*link
	name   string
	ctx    context.Context
	kill   context.CancelFunc
	leave  chan struct{}
	orders map[string]chan order // by duty
}

// order interrupts the work for a duty. lease is nil if it has interrupted the campaign.
type order func(ctx context.Context, lease *cluster.Lease)

func (w *world) violate(format string, args ...any) {
	w.violations = append(w.violations, fmt.Errorf(format, args...))
}

// start starts a process of a node after a delay.
func (w *world) start(node int, delay time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := &process{link: newLink(&w.memory, w.random.Uint64()), name: nodeName(node), leave: make(chan struct{}, 1), orders: map[string]chan order{}}
	p.ctx, p.kill = context.WithCancel(w.ctx)
	p.stopped = time.Now().Add(delay)
	for _, duty := range simulatedDuties {
		p.orders[duty] = make(chan order, 1)
	}
	w.processes[node] = p
	w.running.Go(func() {
		defer p.kill()
		p.awaitRunning()
		w.serve(p)
		if p.ctx.Err() == nil && w.process(node) == p { // a supervisor starts it again
			w.start(node, restartDelay)
		}
	})
}

func nodeName(node int) string { return string(rune('a' + node)) }

func (w *world) process(node int) *process {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.processes[node]
}

func (w *world) serve(p *process) {
	m, err := cluster.Join(p.ctx, p, cluster.Config{Node: p.name, Clock: p.clock, Evict: p.evict}, quiet)
	if err != nil {
		return
	}
	ctx, cancel := context.WithCancel(p.ctx)
	var working sync.WaitGroup
	for _, duty := range simulatedDuties {
		working.Go(func() {
			for ctx.Err() == nil && w.work(ctx, p, m, duty) {
			}
		})
	}
	working.Go(func() {
		select {
		case <-p.leave:
			m.Leave(p.ctx)
		case <-ctx.Done():
		}
	})
	m.Run(p.ctx)
	cancel()
	working.Wait()
}

// evict has the fate of a request, so it can fail or be slow.
func (p *process) evict(ctx context.Context, _ cluster.Node) error {
	_, err := send(ctx, p.link, false, func() bool { return true })
	return err
}

// work campaigns for a duty, and writes until it is lost. It reports false if the member has ended.
func (w *world) work(ctx context.Context, p *process, m *cluster.Member, duty string) bool {
	campaign, interrupt := context.WithCancel(ctx)
	decided := make(chan struct{})
	go func() {
		defer close(decided)
		select {
		case <-p.orders[duty]:
			interrupt()
		case <-campaign.Done():
		}
	}()
	lease, err := m.Campaign(campaign, duty, cluster.Claim{})
	interrupt()
	<-decided
	if err != nil {
		return errors.Is(err, context.Canceled)
	}
	w.track(lease, true)
	defer w.track(lease, false)
	for w.confirm(ctx, lease) == nil {
		w.send(ctx, p, lease.Duty())
		select {
		case do := <-p.orders[duty]:
			do(ctx, lease)
		case <-time.After(writeEvery):
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// send sends a write. Its limit begins when the process runs, so a stopped process still sends it.
func (w *world) send(ctx context.Context, p *process, d cluster.Duty) {
	p.awaitRunning()
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	send(ctx, p.link, false, func() bool { return w.write(d) })
}

func (w *world) track(lease *cluster.Lease, held bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.leases[lease] = true; !held {
		delete(w.leases, lease)
	}
}

// ended makes Confirm return instead of blocking.
var ended = func() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}()

// confirm confirms a lease, and checks that no other process could do so now.
func (w *world) confirm(ctx context.Context, lease *cluster.Lease) error {
	if !w.removed.leaseCheck {
		if err := lease.Confirm(ctx); err != nil {
			return err
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for other := range w.leases {
		if other != lease && other.Duty().Name == lease.Duty().Name && !w.twins && w.confirmed(other) && w.confirmed(lease) {
			w.violate("two confirmed leases: %+v and %+v", lease.Duty(), other.Duty())
		}
	}
	if err := lease.Confirm(ended); errors.Is(err, cluster.ErrFenced) {
		return err
	}
	return nil
}

func (w *world) confirmed(lease *cluster.Lease) bool {
	err := lease.Confirm(ended)
	return err == nil || w.removed.leaseCheck && !errors.Is(err, cluster.ErrFenced)
}

// write is a write of the control store or the journal. It reports whether the fence has accepted it.
func (w *world) write(d cluster.Duty) bool {
	w.memory.mu.Lock()
	defer w.memory.mu.Unlock()
	if w.memory.roster.Duty(d.Name).Term != d.Term && !w.removed.fence {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if last := w.written[d.Name]; d.Instance != last.Instance && d.Term <= last.Term {
		w.violate("two writers: %+v was accepted after %+v", d, last)
	}
	w.written[d.Name], w.writtenAt[d.Name] = d, time.Now()
	return true
}

// settled reports whether each duty has a holder that is writing.
func (w *world) settled() bool {
	roster := w.memory.read()
	w.mu.Lock()
	defer w.mu.Unlock()
	writing := 0
	for lease := range w.leases {
		d := lease.Duty()
		if d == roster.Duty(d.Name) && d == w.written[d.Name] && time.Since(w.writtenAt[d.Name]) <= writeEvery && w.confirmed(lease) {
			writing++
		}
	}
	return writing == len(simulatedDuties)
}
