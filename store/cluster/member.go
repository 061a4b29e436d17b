package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/internal/broadcast"
)

// Member is one process of a node. It sends heartbeats, watches the other nodes and takes duties. It is safe for
// concurrent use.
type Member struct {
	duties Duties
	cfg    Config
	times  timing
	log    *slog.Logger

	life context.Context // ends with the heartbeats; its cause is ErrLeft or ErrNameInUse
	stop context.CancelCauseFunc

	turn    chan struct{} // held during Roster and Beat, so that rosters arrive in order
	started atomic.Uint64 // counts these requests
	newest  uint64        // the number of the last one that succeeded; guarded by turn
	report  chan Node     // the answer of a running Config.Report; nil if none runs

	acknowledged atomic.Pointer[Moment] // when the last acknowledged heartbeat was sent
	roster       atomic.Pointer[Roster]

	mu        sync.Mutex
	self      Node
	watch     watch
	failing   bool             // a request has failed since the last acknowledged heartbeat
	observed  broadcast.Signal // at each roster
	changed   broadcast.Signal // at each roster that differs
	leases    map[string]*Lease
	taking    map[string]bool      // duties that a Campaign is swapping
	evictions map[string]*eviction // by instance
}

func newMember(duties Duties, cfg Config, log *slog.Logger) (*Member, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	m := &Member{
		duties: duties, cfg: cfg, times: timing(cfg.Timeout), log: log,
		turn:   make(chan struct{}, 1),
		leases: map[string]*Lease{}, taking: map[string]bool{}, evictions: map[string]*eviction{},
		watch: newWatch(timing(cfg.Timeout)),
		self: Node{
			Name: cfg.Node, Instance: rand.Text(), Address: cfg.Address, Version: cfg.Version, Timeout: cfg.Timeout,
			Machine: machine(), PID: os.Getpid(), Alive: true,
		},
	}
	m.life, m.stop = context.WithCancelCause(context.Background())
	m.roster.Store(&Roster{})
	return m, nil
}

// Run sends heartbeats until ctx ends or Leave is called, and then returns nil. It returns ErrNameInUse if another
// process has taken the node's name. All leases are lost when Run returns, so it must outlast the work under them.
func (m *Member) Run(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { m.end(ErrLeft) })()
	var tidying sync.WaitGroup
	tidying.Go(func() { m.tidy(m.life) })
	m.sendHeartbeats(m.life)
	tidying.Wait()
	if err := context.Cause(m.life); !errors.Is(err, ErrLeft) {
		return err
	}
	return nil
}

// Self returns the last heartbeat of this node.
func (m *Member) Self() Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.self
}

// Roster returns the last roster that was read. It makes no request. The caller must not change its slices and maps.
func (m *Member) Roster() Roster { return *m.roster.Load() }

// Changed returns a channel that is closed at the next change of Roster or Reachable. Each heartbeat of a node is a
// change. Call Changed first, and Roster after it.
func (m *Member) Changed() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.changed.Next()
}

// Reachable reports whether the backend has acknowledged a recent heartbeat. While it is false, all leases are paused
// and Roster may be outdated.
func (m *Member) Reachable() bool {
	sent := m.acknowledged.Load()
	return sent != nil && m.cfg.Clock().since(*sent) < m.times.pause()
}

// Leave ends the heartbeats, releases all duties of this process, and marks the node as Left. The roster keeps it, like
// any silent node, because its disk still has data. Leave may be called before or after Run returns. It gives up after
// twice the timeout; the other nodes then take the duties.
func (m *Member) Leave(ctx context.Context) error {
	m.end(ErrLeft)
	ctx, cancel := context.WithTimeout(ctx, 2*m.times.timeout())
	defer cancel()
	if err := m.leave(ctx); err != nil {
		return fmt.Errorf("leave the cluster: %w", err)
	}
	return nil
}

func (m *Member) leave(ctx context.Context) error {
	if err := m.refreshUntilDone(ctx); err != nil {
		return err
	}
	self, roster := m.Self(), m.Roster()
	for _, d := range roster.Duties {
		if d.Instance != self.Instance {
			continue
		}
		if err := m.release(ctx, d, ""); err != nil {
			return err
		}
	}
	if n, ok := roster.Node(self.Name); !ok || n.Instance != self.Instance {
		return nil
	}
	if self.Alone {
		return m.duties.Forget(ctx, self.Name)
	}
	self.Beat, self.Left, self.Ready = self.Beat+1, true, false
	_, err := m.duties.Beat(ctx, self)
	return err
}

// end stops the heartbeats and loses all leases.
func (m *Member) end(cause error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.endLocked(cause)
}

func (m *Member) endLocked(cause error) {
	for _, l := range m.leases {
		l.lose(cause)
	}
	m.stop(cause)
}
