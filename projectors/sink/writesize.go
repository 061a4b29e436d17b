package sink

import (
	"sync"
	"time"
)

// WriteSize adapts the size of a sink's requests, in bytes, to what the sink accepts. It is halved after a request that
// was refused for lack of room, got no answer in time, or took long. After a full and fast request it grows by a
// sixteenth of the maximum, or by a quarter of itself if that is less. So independent users of a sink, in one process
// or in many, reach a fair share of its capacity (see pacer). It is safe for concurrent use.
type WriteSize struct {
	mu          sync.Mutex
	least, most int
	bytes       int
}

const (
	writeQuick = 500 * time.Millisecond // a full request that took less may be larger
	writeSlow  = 3 * time.Second        // one that took more should be smaller
	writeGrow  = 16
	// writeGrowSmall limits the growth of small sizes: a sixteenth of the maximum could be many times what the sink
	// accepts.
	writeGrowSmall = 4
)

// NewWriteSize returns a size between least and most that begins with start.
func NewWriteSize(least, start, most int) *WriteSize {
	return &WriteSize{least: min(least, most), most: most, bytes: min(start, most)}
}

// Bytes returns the present size.
func (s *WriteSize) Bytes() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bytes
}

// Accepted adapts the size after a request of the given size that the sink accepted.
func (s *WriteSize) Accepted(size int, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case took > writeSlow:
		s.halve(size)
	case took < writeQuick && size >= s.bytes-s.bytes/4:
		s.bytes = min(s.most, s.bytes+max(1, min(s.most/writeGrow, s.bytes/writeGrowSmall)))
	}
}

// Refused adapts the size after a request that was too large, got no answer in time, or came when the sink had no room.
func (s *WriteSize) Refused(size int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.halve(size)
}

// halve sets the size to at most half of the given one, but at least to the minimum. The caller holds mu.
func (s *WriteSize) halve(size int) { s.bytes = max(s.least, min(s.bytes, size)/2) }
