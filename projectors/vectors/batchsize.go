package vectors

import (
	"sync"
	"time"
)

const (
	// growAfter is the number of accepted requests after which a reduced size is doubled.
	growAfter = 16
	// limitLasts is the number of further requests for which the size stays at a limit of the service.
	limitLasts = 1000
	// busyMax is how long a service may be busy before the size is reduced. A quota for one minute is renewed by then.
	busyMax = 2 * time.Minute
)

// batchSize is the number of texts in a request for documents. It is safe for concurrent use.
type batchSize struct {
	configured int

	mu           sync.Mutex
	size         int
	successes    int       // since size has changed; negative while a limit lasts
	mostTexts    int       // of an accepted request
	largestBytes int       // of the texts of an accepted request
	busySince    time.Time // zero unless the last request has failed with errBusy
}

func (b *batchSize) get() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.size
}

// accepted records a request that has returned vectors.
func (b *batchSize) accepted(texts []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.largestBytes, b.busySince = max(b.largestBytes, bytesOf(texts)), time.Time{}
	b.mostTexts = max(b.mostTexts, len(texts))
	if b.successes++; b.successes == growAfter {
		b.size, b.successes = min(2*b.size, b.configured), 0
	}
}

// busy records a request that has failed with errBusy. If the one before has too, it reports whether the request is
// larger than all accepted ones, and whether the service has been busy for busyMax.
func (b *batchSize) busy(texts []string) (largest, overdue bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.busySince.IsZero() {
		b.busySince = time.Now()
		return false, false
	}
	return bytesOf(texts) > b.largestBytes, time.Since(b.busySince) > busyMax
}

// halve limits the size to half of that of a failed request.
func (b *batchSize) halve(failed int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.size, b.successes, b.busySince = min(b.size, (failed+1)/2), 0, time.Time{}
}

// limit records a refused request whose texts were all accepted in smaller ones. Unless the service has ever taken as
// many at once, it reduces the size. It returns the new size, or 0 if that has not changed.
func (b *batchSize) limit(refused int) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.mostTexts >= min(refused, b.size) {
		return 0
	}
	b.size, b.successes = b.mostTexts, -limitLasts
	return b.size
}

func bytesOf(texts []string) (n int) {
	for _, text := range texts {
		n += len(text)
	}
	return n
}
