package projectors

import (
	"cmp"
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

// Memory limits the memory that the runners of one sink use together. It counts composed documents that are not yet
// written, batches of the journal that were read from disk, and the keys that rounds remember. The runners of one sink
// in a process share one (Config.Memory), so a slow sink takes no memory from other sinks.
//
// Memory only counts; it allocates nothing. A worker reserves what its piece will probably need, estimated from earlier
// documents of the view. If it cannot reserve more, it writes what it has composed. The limit can be exceeded by one
// unusually large document for each worker, and one unusually large batch for each runner. Each runner may also hold
// twice Config.RoundKeys keys beyond it. It is safe for concurrent use.
type Memory struct {
	documents, batches, keys account
	writes                   atomic.Int64 // calls in which the sink took documents
}

// memoryWeight is the memory needed to write a document, as a multiple of its size. There is the composed document, and
// its copy in the request.
const memoryWeight = 2

// Parts of the memory; the rest is for batches.
const (
	documentsShare = 0.6
	keysShare      = 0.2
)

// NewMemory returns a Memory with a limit in bytes.
func NewMemory(bytes int64) *Memory {
	documents, keys := int64(float64(bytes)*documentsShare), int64(float64(bytes)*keysShare)
	return &Memory{documents: newAccount(documents), batches: newAccount(bytes - documents - keys), keys: newAccount(keys)}
}

// MemoryStatus has the limit and the reserved memory at one moment, in bytes.
type MemoryStatus struct {
	Limit     int64 `json:"limit"`
	Documents int64 `json:"documents"`
	Batches   int64 `json:"batches"`
	Keys      int64 `json:"keys"`
	Waiting   int64 `json:"waiting"` // workers and runners that wait for room
}

// Status returns what is reserved now.
func (m *Memory) Status() MemoryStatus {
	return MemoryStatus{
		Limit:     m.documents.size + m.batches.size + m.keys.size,
		Documents: m.documents.held.Load(), Batches: m.batches.held.Load(), Keys: m.keys.held.Load(),
		Waiting: m.documents.waiting.Load() + m.batches.waiting.Load(),
	}
}

// reserveUnlessStalled waits for memory for documents. It returns errStalled if the sink takes no document from any
// runner for the given time. It waits without limit while the sink is only busy. A timeout would cost the caller its
// place in the queue and the work of its round, so many runners would never finish a round.
func (m *Memory) reserveUnlessStalled(ctx context.Context, bytes int64, limit time.Duration) (reservation, error) {
	if r := (reservation{account: m.documents}); r.more(min(bytes, m.documents.size)) {
		return r, nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	watching.Go(func() {
		for before := m.writes.Load(); ; {
			select {
			case <-ctx.Done():
				return
			case <-time.After(limit):
			}
			now := m.writes.Load()
			if now == before {
				cancel(errStalled)
			}
			before = now
		}
	})
	return m.documents.reserve(ctx, bytes)
}

// account is a limited number of bytes. Waiting requests are served in the order in which they came.
type account struct {
	size    int64
	room    *semaphore.Weighted
	held    *atomic.Int64
	waiting *atomic.Int64
}

func newAccount(size int64) account {
	return account{size: size, room: semaphore.NewWeighted(size), held: new(atomic.Int64), waiting: new(atomic.Int64)}
}

// reservation is the part of an account that one worker or runner holds. The zero value holds nothing. It is not safe
// for concurrent use.
type reservation struct {
	account account
	bytes   int64
}

// reserve waits until the bytes are free. A request for more than the size of the account gets the whole account.
func (a account) reserve(ctx context.Context, bytes int64) (reservation, error) {
	bytes = min(max(bytes, 1), a.size)
	if !a.room.TryAcquire(bytes) {
		a.waiting.Add(1)
		err := a.room.Acquire(ctx, bytes)
		a.waiting.Add(-1)
		if err != nil {
			return reservation{}, context.Cause(ctx)
		}
	}
	a.held.Add(bytes)
	return reservation{a, bytes}, nil
}

// grow enlarges the reservation to the wanted size without waiting. It reports whether the reservation now has that
// size or the whole account. If possible it reserves more, up to most bytes, so that it needs to grow less often.
func (r *reservation) grow(wanted, most int64) bool {
	if wanted <= r.bytes || r.bytes >= r.account.size {
		return true
	}
	for _, to := range []int64{min(max(2*r.bytes, wanted), max(most, wanted)), wanted} {
		more := min(to, r.account.size) - r.bytes
		if r.account.room.TryAcquire(more) {
			r.bytes += more
			r.account.held.Add(more)
			return true
		}
	}
	return false
}

// more enlarges the reservation by the given bytes without waiting, and reports whether they were free.
func (r *reservation) more(bytes int64) bool {
	if !r.account.room.TryAcquire(bytes) {
		return false
	}
	r.bytes += bytes
	r.account.held.Add(bytes)
	return true
}

func (r *reservation) release() {
	if r.bytes > 0 {
		r.account.room.Release(r.bytes)
		r.account.held.Add(-r.bytes)
		r.bytes = 0
	}
}

// sizes estimates the size of documents or batches from recent ones. It is safe for concurrent use; its zero value has
// no data.
type sizes struct{ mean, largest atomic.Int64 }

// note adds the size of one item to the mean. The largest size decreases by a sixteenth with each smaller item.
func (s *sizes) note(size int) {
	v := int64(size)
	average := s.mean.Load()
	average = cmp.Or(average, v)
	s.mean.Store(average + (v-average)/delayWeight)
	largest := s.largest.Load()
	s.largest.Store(max(v, largest-largest/16))
}

// expect returns the expected size of n items together: a quarter more than by the mean, and at least the largest size.
func (s *sizes) expect(n int) int64 {
	mean, largest := s.mean.Load(), s.largest.Load()
	if int64(n) > math.MaxInt64/4/max(mean, 1) {
		return math.MaxInt64 / 4
	}
	return max(largest, int64(n)*(mean+mean/4))
}
