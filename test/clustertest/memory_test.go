package clustertest

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

// memory has the duties and heartbeats of a deployment.
type memory struct {
	mu      sync.Mutex
	roster  cluster.Roster
	changes []control.Op // of all swaps

	unconditionalSwap bool // removes a safeguard
}

func (m *memory) read() cluster.Roster {
	m.mu.Lock()
	defer m.mu.Unlock()
	return cluster.Roster{Duties: slices.Clone(m.roster.Duties), Nodes: slices.Clone(m.roster.Nodes)}
}

// set replaces or inserts the element with a name.
func set[T any](list []T, element T, name func(T) string) []T {
	i, found := slices.BinarySearchFunc(list, element, func(a, b T) int { return cmp.Compare(name(a), name(b)) })
	if !found {
		return slices.Insert(list, i, element)
	}
	list[i] = element
	return list
}

func (m *memory) beat(n cluster.Node) {
	m.mu.Lock()
	defer m.mu.Unlock()
	n.Alive = false
	m.roster.Nodes = set(m.roster.Nodes, n, func(n cluster.Node) string { return n.Name })
}

func (m *memory) swap(seen, next cluster.Duty, with []control.Op) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.roster.Duty(seen.Name).Term != seen.Term && !m.unconditionalSwap {
		return cluster.ErrChanged
	}
	m.roster.Duties = set(m.roster.Duties, next, func(d cluster.Duty) string { return d.Name })
	m.changes = append(m.changes, with...)
	return nil
}

func (m *memory) forget(node string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.roster.Nodes = slices.DeleteFunc(m.roster.Nodes, func(n cluster.Node) bool { return n.Name == node })
}

// fate is what the network does to a request.
type fate int

const (
	delivered fate = iota
	refused
	requestLost
	answerLost
	requestLate // it takes effect after a delay, also if its caller has given up
	answerLate
	fates
)

var errRefused = errors.New("connection refused")

// link is one process's connection to a memory, with the faults of the process and of its network. It implements
// cluster.Duties.
type link struct {
	memory *memory
	start  time.Time

	mu        sync.Mutex
	random    *rand.Rand
	killed    bool
	stopped   time.Time // until then, no request leaves and no answer arrives
	cut       time.Time // until then, all requests are lost
	flaky     time.Time // until then, half of the requests have a random fate
	swapFates []fate    // of the next swaps
	wall      time.Duration
	suspended [][2]time.Time // the running clock stands still between these times
}

func newLink(m *memory, seed uint64) *link {
	return &link{memory: m, start: time.Now(), random: rand.New(rand.NewPCG(seed, 1))}
}

func (l *link) change(do func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	do()
}

func (l *link) clock() cluster.Moment {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	m := cluster.Moment{Wall: time.Duration(now.UnixNano()) + l.wall, Running: now.Sub(l.start)}
	for _, s := range l.suspended {
		m.Running -= min(now.Sub(s[0]), s[1].Sub(s[0]))
	}
	return m
}

// pass lets simulated time pass.
func pass(d time.Duration) {
	if d > 0 {
		<-time.After(d)
	}
}

// awaitRunning blocks while the process is stopped.
func (l *link) awaitRunning() {
	for {
		l.mu.Lock()
		rest := time.Until(l.stopped)
		l.mu.Unlock()
		if rest <= 0 {
			return
		}
		pass(rest)
	}
}

// lateMax is how late a request or an answer can be.
const lateMax = 5 * time.Second

func (l *link) draw(isSwap bool) (f fate, delay time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch now := time.Now(); {
	case l.killed:
		return refused, 0
	case now.Before(l.cut):
		return requestLost, 0
	case isSwap && len(l.swapFates) > 0:
		f, l.swapFates = l.swapFates[0], l.swapFates[1:]
		return f, lateMax
	case now.Before(l.flaky) && l.random.IntN(2) == 0:
		return fate(l.random.IntN(int(fates))), time.Duration(l.random.Int64N(int64(lateMax >> l.random.IntN(5))))
	}
	return delivered, 0
}

// send runs a request on the memory, as its fate allows.
func send[T any](ctx context.Context, l *link, isSwap bool, run func() T) (answer T, err error) {
	l.awaitRunning()
	if ctx.Err() != nil {
		return answer, ctx.Err()
	}
	f, delay := l.draw(isSwap)
	if f == delivered {
		return run(), nil
	}
	defer l.awaitRunning()
	arrived := make(chan T, 1)
	switch f {
	case refused:
		return answer, errRefused
	case answerLost:
		run()
	case requestLate:
		time.AfterFunc(delay, func() { arrived <- run() })
	case answerLate:
		early := run()
		time.AfterFunc(delay, func() { arrived <- early })
	}
	select {
	case answer = <-arrived:
		return answer, nil
	case <-ctx.Done():
		return answer, ctx.Err()
	}
}

func (l *link) Roster(ctx context.Context) (cluster.Roster, error) {
	return send(ctx, l, false, l.memory.read)
}

func (l *link) Beat(ctx context.Context, n cluster.Node) (cluster.Roster, error) {
	return send(ctx, l, false, func() cluster.Roster {
		l.memory.beat(n)
		return l.memory.read()
	})
}

func (l *link) Swap(ctx context.Context, seen, next cluster.Duty, with ...control.Op) error {
	answer, err := send(ctx, l, true, func() error { return l.memory.swap(seen, next, with) })
	return cmp.Or(err, answer)
}

func (l *link) Forget(ctx context.Context, node string) error {
	_, err := send(ctx, l, false, func() bool {
		l.memory.forget(node)
		return true
	})
	return err
}
