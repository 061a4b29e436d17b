package deadletter

import (
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/broadcast"
)

// ChangeKind is what happened to a letter.
type ChangeKind string

// What happens to letters.
const (
	Parked    ChangeKind = "parked" // or parked again
	Resolved  ChangeKind = "resolved"
	Discarded ChangeKind = "discarded"
)

// Change is something that happened to a letter.
type Change struct {
	Sequence uint64     `json:"sequence"` // one more each time, since the store was opened
	Kind     ChangeKind `json:"kind"`
	Time     time.Time  `json:"time"`
	Letter   Letter     `json:"letter"` // as it is, or was; without its payload, and with a shortened reason
}

// What is kept of the last changes.
const (
	changesKept       = 1024
	changeReasonBytes = 1 << 10
)

// changes keeps the last changes. Its methods are safe for concurrent use.
type changes struct {
	mu      sync.Mutex
	ring    []Change
	next    uint64 // sequence of the next one
	changed broadcast.Signal
}

func newChanges() changes { return changes{next: 1} }

func (c *changes) add(kind ChangeKind, l *Letter) {
	kept := *l
	kept.Payload, kept.Event = nil, nil
	kept.Reason = clip(kept.Reason, changeReasonBytes)
	c.mu.Lock()
	defer c.mu.Unlock()
	one := Change{Sequence: c.next, Kind: kind, Time: microseconds(time.Now()), Letter: kept}
	if len(c.ring) < changesKept {
		c.ring = append(c.ring, one)
	} else {
		c.ring[(c.next-1)%changesKept] = one
	}
	c.next++
	c.changed.Notify()
}

// Changes returns the changes after the one with a sequence, as far as they are kept. missed reports whether others
// came before them. last is the sequence of the newest change; changed is closed at the next one.
func (s *Store) Changes(after uint64) (some []Change, last uint64, missed bool, changed <-chan struct{}) {
	c := &s.changes
	c.mu.Lock()
	defer c.mu.Unlock()
	last = c.next - 1
	if after >= last {
		return nil, last, false, c.changed.Next()
	}
	first := c.next - uint64(len(c.ring))
	missed = after+1 < first
	for n := max(after+1, first); n < c.next; n++ {
		some = append(some, c.at(n))
	}
	return some, last, missed, c.changed.Next()
}

// strip removes the values of documents from the kept reasons of the chosen letters.
func (c *changes) strip(chosen func(*Letter) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.ring {
		if l := &c.ring[i].Letter; chosen(l) {
			l.Reason = l.ReasonWithoutData()
		}
	}
}

// at returns the change of a sequence that is remembered. The caller holds mu.
func (c *changes) at(sequence uint64) Change { return c.ring[(sequence-1)%changesKept] }
