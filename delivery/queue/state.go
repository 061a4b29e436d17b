package queue

import (
	"container/heap"
	"slices"
	"time"

	"github.com/lanternist/lanternist/event"
)

// message refers to an event that is not acknowledged yet.
type message struct {
	Number   uint64       `json:"number"` // ascending within a queue
	Offset   event.Offset `json:"offset"`
	EventID  string       `json:"event_id"`
	Key      string       `json:"key"` // a digest, because the key may be personal data
	Added    time.Time    `json:"added"`
	Failures int          `json:"failures,omitempty"`
	Lease    string       `json:"lease,omitempty"`    // random token of the pull that has the message
	Until    time.Time    `json:"until,omitzero"`     // end of the lease, or of the delay after a nack
	Dead     bool         `json:"dead,omitempty"`     // it has a dead letter
	Unrouted bool         `json:"unrouted,omitempty"` // an expression failed, so a pull must evaluate it again
	Pieces   int          `json:"pieces,omitempty"`   // of the copy of the event; 0 if only the journal has it
	Detached bool         `json:"detached,omitempty"` // the event was copied by Detach, and not because the message is held
	Replaces bool         `json:"replaces,omitempty"` // a dead message of its document was removed for it
	// Digests of what else the message stays in order with: see setOrder.
	Exclusive []string `json:"exclusive,omitempty"`
	Shared    []string `json:"shared,omitempty"`

	unreadable bool     // the event could not be copied, because it is lost
	waiters    []*group // whose blocker it is, or was
}

// group has the messages of one key, in order. The leased ones come first.
type group struct {
	messages []*message
	leased   int      // number of leased messages
	held     int      // number of messages, if the first one is dead or waits for a held group
	blocker  *message // the message of another group that blocks the first message, or nil

	heap  *groupHeap // that has the group; nil if it is held or has a blocker
	index int        // in the heap
	rank  int64      // the heap returns the lowest first
}

// state has the messages of a queue, and records changes for the control store. It does no I/O.
type state struct {
	keys     keys
	cursor   cursor
	messages map[uint64]*message
	dead     map[uint64]*message
	groups   map[string]*group
	lines    map[string]*line // by digest
	ready    groupHeap        // by the number of the first message
	timed    groupHeap        // by the end of the lease or delay
	leased   int
	held     int
	oldest   time.Time // when the oldest message that is not held was added
	uncopied []uint64  // held messages whose events only the journal has
	changes  []change
}

func newState(k keys) *state {
	return &state{keys: k, messages: map[uint64]*message{}, dead: map[uint64]*message{}, groups: map[string]*group{}, lines: map[string]*line{}}
}

// insert appends a message to its group.
func (s *state) insert(m *message) {
	g := s.groups[m.Key]
	if g == nil {
		g = &group{}
		s.groups[m.Key] = g
	}
	g.messages, s.messages[m.Number] = append(g.messages, m), m
	s.enterLines(m)
	s.schedule(m)
}

// save records that a message has changed.
func (s *state) save(m *message) {
	s.changes = append(s.changes, change{s.keys.message(m.Number), *m})
	s.schedule(m)
}

// remove removes a message and the copy of its event.
func (s *state) remove(m *message) {
	g := s.groups[m.Key]
	if i := slices.Index(g.messages, m); i > 0 {
		g.messages = slices.Delete(g.messages, i, i+1)
	} else {
		g.messages[0], g.messages = nil, g.messages[1:]
	}
	s.changes = append(s.changes, change{key: s.keys.message(m.Number)})
	for i := range m.Pieces {
		s.changes = append(s.changes, change{key: s.keys.piece(m.Number, i)})
	}
	s.leaveLines(m)
	s.schedule(m)
	delete(s.messages, m.Number)
	delete(s.dead, m.Number)
	for _, waiter := range m.waiters {
		if waiter.blocker == m {
			s.schedule(waiter.messages[0])
		}
	}
}

// schedule counts the group of a changed message again, and moves it to the right heap.
func (s *state) schedule(m *message) {
	if m.Dead {
		s.dead[m.Number] = m
	} else {
		delete(s.dead, m.Number)
	}
	g := s.groups[m.Key]
	if g.heap != nil {
		heap.Remove(g.heap, g.index)
	}
	s.leased, s.held = s.leased-g.leased, s.held-g.held
	g.leased, g.held = 0, 0
	for g.leased < len(g.messages) && g.messages[g.leased].Lease != "" {
		g.leased++
	}
	s.findBlocker(g)
	switch {
	case len(g.messages) == 0:
		delete(s.groups, m.Key)
	case g.messages[0].Dead:
		g.held = len(g.messages)
	case g.blocker != nil:
		if s.groups[g.blocker.Key].held > 0 {
			g.held = len(g.messages)
		}
	case g.messages[0].Until.IsZero():
		g.rank = int64(g.messages[0].Number)
		heap.Push(&s.ready, g)
	default:
		g.rank = g.messages[0].Until.UnixNano()
		heap.Push(&s.timed, g)
	}
	s.leased, s.held = s.leased+g.leased, s.held+g.held
}

// groupHeap implements heap.Interface.
type groupHeap []*group

func (h *groupHeap) Len() int           { return len(*h) }
func (h *groupHeap) Less(i, j int) bool { return (*h)[i].rank < (*h)[j].rank }

func (h *groupHeap) Swap(i, j int) {
	all := *h
	all[i], all[j] = all[j], all[i]
	all[i].index, all[j].index = i, j
}

func (h *groupHeap) Push(x any) {
	g := x.(*group)
	g.heap, g.index = h, len(*h)
	*h = append(*h, g)
}

func (h *groupHeap) Pop() any {
	last := len(*h) - 1
	g := (*h)[last]
	g.heap, *h = nil, slices.Delete(*h, last, last+1)
	return g
}
