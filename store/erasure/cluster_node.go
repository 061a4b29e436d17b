package erasure

import (
	"log/slog"
	"sync"
	"time"

	"github.com/lanternist/lanternist/store/cluster"
)

// holdBackLimit is how long missed erasures keep a node from taking duties. Without a limit, a node that cannot finish
// them would leave the cluster without a leader. A leader repeats them, too.
const holdBackLimit = time.Minute

// Node has the erasures that one node has completed. It lasts through changes of the node's role, and is safe for
// concurrent use.
type Node struct {
	name   string
	roster func() cluster.Roster
	log    *slog.Logger

	mu        sync.Mutex
	confirmed uint64
	missed    uint64    // the last erasure when the present role was opened
	opened    time.Time // the present role
}

// NewNode returns a node that has confirmed nothing. It does no I/O.
func NewNode(name string, roster func() cluster.Roster, log *slog.Logger) *Node {
	return &Node{name: name, roster: roster, log: log}
}

// Report adds the confirmed erasure to a heartbeat. A node is not ready before it has repeated the missed ones.
func (n *Node) Report(beat *cluster.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	beat.Erased = n.confirmed
	if n.confirmed < n.missed && beat.Ready {
		beat.Ready, beat.Waiting = false, "it repeats erasures that it has missed"
	}
}

// HoldsBack reports whether the node must take no duty yet, because it repeats missed erasures.
func (n *Node) HoldsBack() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.confirmed < n.missed && time.Since(n.opened) < holdBackLimit
}

// Holds reports whether the node has the duty of a view.
func (n *Node) Holds(view string) bool {
	holder, ok := n.roster().Holder(cluster.ViewDuty(view))
	return ok && holder.Name == n.name
}

func (n *Node) begin(confirmed, last uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.confirmed, n.missed, n.opened = confirmed, last, time.Now()
}

func (n *Node) has(number uint64) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.confirmed >= number
}

// confirm stores that the node has completed an erasure and all earlier ones.
func (n *Node) confirm(dir string, a announcement) error {
	if err := writeConfirmed(dir, a); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.confirmed = max(n.confirmed, a.Number)
	return nil
}
