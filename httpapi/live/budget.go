package live

import (
	"bytes"
	"container/heap"
	"hash/maphash"
)

// Estimates of memory in bytes, besides that of texts and bodies. TestLoad compares them with the heap.
const (
	subscriptionBytes = 1024 // a Subscription with its context, channel and empty maps
	entryBytes        = 160  // an id or a value in a map, with its entry in the index
	memberBytes       = 128  // a document of a result without a window, with its holder
	shownBytes        = 48   // a shownEntry
	bodyBytes         = 48
	valueBytes        = 32 // a value of a condition
)

// Parts of Config.Memory, as divisors.
const (
	queueShare  = 8 // kept for the queues of all hubs
	recentShare = 8 // the most that the recent writes of one hub may use
)

func entrySize(text string) int64 { return entryBytes + int64(len(text)) }

// body is the visible body of a document. Subscriptions share it, and the budget counts it once.
type body struct {
	data       []byte
	hash       uint64 // never 0, which stands for no document
	references int
}

// hashSeed is random, so that a client cannot construct two bodies with one hash.
var hashSeed = maphash.MakeSeed()

func hashOf(data []byte) uint64 { return max(1, maphash.Bytes(hashSeed, data)) }

func newBody(data []byte) *body { return &body{data: data, hash: hashOf(data)} }

// sum returns the hash; that of no body is 0.
func (b *body) sum() uint64 {
	if b == nil {
		return 0
	}
	return b.hash
}

// length returns the number of bytes that a client gets.
func (b *body) length() int64 {
	if b == nil {
		return 0
	}
	return int64(len(b.data))
}

// budget counts the memory of all subscriptions. Hubs.mu guards it.
type budget struct {
	limit, used int64
	backlogs    backlogs
	interned    map[uint64]*body // the bodies that windows keep, by hash
}

// intern returns an equal body that another window keeps, or else its argument. The caller must hold the result.
func (m *budget) intern(b *body) *body {
	if other := m.interned[b.hash]; other != nil && bytes.Equal(other.data, b.data) {
		return other
	}
	m.interned[b.hash] = b
	return b
}

// hold adds a change, or an entry of a window, to the backlog of a subscription.
func (m *budget) hold(s *Subscription, id string, b *body) {
	m.used += entrySize(id)
	if b != nil {
		if b.references++; b.references == 1 {
			m.used += bodyBytes + int64(cap(b.data))
		}
	}
	m.addBacklog(s, entrySize(id)+b.length())
}

// free undoes hold.
func (m *budget) free(s *Subscription, id string, b *body) {
	m.used -= entrySize(id)
	if b != nil {
		if b.references--; b.references == 0 {
			m.used -= bodyBytes + int64(cap(b.data))
			if m.interned[b.hash] == b {
				delete(m.interned, b.hash)
			}
		}
	}
	m.addBacklog(s, -entrySize(id)-b.length())
}

func (m *budget) addBacklog(s *Subscription, bytes int64) {
	s.backlog += bytes
	heap.Fix(&m.backlogs, s.rank)
}

// enforce ends the subscriptions with the largest backlogs until the limit is kept.
func (m *budget) enforce() {
	for m.used > m.limit && len(m.backlogs) > 0 {
		m.backlogs[0].end(ErrMemory)
	}
}

// backlogs is a heap of all subscriptions, with the largest backlog first.
type backlogs []*Subscription

func (b backlogs) Len() int { return len(b) }

func (b backlogs) Less(i, j int) bool { return b[i].backlog > b[j].backlog }

func (b backlogs) Swap(i, j int) {
	b[i], b[j] = b[j], b[i]
	b[i].rank, b[j].rank = i, j
}

func (b *backlogs) Push(x any) {
	s := x.(*Subscription)
	s.rank = len(*b)
	*b = append(*b, s)
}

func (b *backlogs) Pop() any {
	last := len(*b) - 1
	s := (*b)[last]
	(*b)[last] = nil
	*b = (*b)[:last]
	return s
}
