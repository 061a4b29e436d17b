package cdc

import "sync"

// queue passes received bytes from the goroutine that reads the network to the one that decodes. Reading thus continues
// while a delivery is being made durable. The queue is bounded: when it is full, reading blocks, and eventually so does
// the server.
type queue struct {
	limit int

	mu       sync.Mutex
	segments [][]byte
	bytes    int
	takes    uint64
	closed   error // why nothing more will come

	ready chan struct{} // has a token when there may be something to take
	room  chan struct{} // has a token when there may be room
}

func newQueue(limit int) *queue {
	return &queue{limit: limit, ready: make(chan struct{}, 1), room: make(chan struct{}, 1)}
}

// push appends a segment, waiting for room until stop. An empty queue takes a segment of any size.
func (q *queue) push(stop <-chan struct{}, segment []byte) bool {
	for {
		q.mu.Lock()
		if q.bytes == 0 || q.bytes+len(segment) <= q.limit {
			q.segments = append(q.segments, segment)
			q.bytes += len(segment)
			q.mu.Unlock()
			signal(q.ready)
			return true
		}
		q.mu.Unlock()
		select {
		case <-q.room:
		case <-stop:
			return false
		}
	}
}

// close stores the reason why nothing more will come. What is in the queue can still be taken.
func (q *queue) close(why error) {
	q.mu.Lock()
	q.closed = why
	q.mu.Unlock()
	signal(q.ready)
}

// take returns everything that is waiting, and keeps spare for reuse. If nothing is waiting, err is the reason why
// nothing more will come, or nil if the caller should wait for q.ready.
func (q *queue) take(spare [][]byte) (segments [][]byte, err error) {
	clear(spare)
	q.mu.Lock()
	segments, q.segments, q.bytes = q.segments, spare[:0], 0
	q.takes++
	if len(segments) == 0 {
		err = q.closed
	}
	q.mu.Unlock()
	signal(q.room)
	return segments, err
}

// progress returns how often take was called, and whether something waits to be taken.
func (q *queue) progress() (takes uint64, waiting bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.takes, q.bytes > 0
}

// signal leaves a token in a channel of capacity 1.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
