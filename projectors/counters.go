package projectors

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// counters counts what a runner has done since the process started.
type counters struct {
	documents, deletes, batches, rounds, retries, parked atomic.Uint64

	rate   meter
	writes histogram // of the calls of Write that the sink answered
	delays histogram // of live rounds with documents, from the append of their oldest batch
	saves  histogram // of the checkpoints that were saved
}

// wrote counts one answered Write, and returns how many documents it put and deleted.
func (c *counters) wrote(took time.Duration, documents []views.Document, failures []sink.Failure) (puts, deletes int) {
	for i := range documents {
		if documents[i].Body == nil {
			deletes++
		}
	}
	for _, f := range failures {
		if documents[f.Index].Body == nil {
			deletes--
		}
	}
	applied := len(documents) - len(failures)
	c.batches.Add(1)
	c.deletes.Add(uint64(deletes))
	c.documents.Add(uint64(applied - deletes))
	c.rate.add(applied, time.Now())
	c.writes.observe(took)
	return applied - deletes, deletes
}

func (c *counters) fill(s *Status) {
	s.Documents, s.Deletes, s.Batches = c.documents.Load(), c.deletes.Load(), c.batches.Load()
	s.Rounds, s.Retries = c.rounds.Load(), c.retries.Load()
	s.Rate = c.rate.perSecond(time.Now())
}

// meter is a rate over the last meterSeconds.
type meter struct {
	mu      sync.Mutex
	buckets [meterSeconds]struct {
		second int64
		count  int
	}
}

const meterSeconds = 10

func (m *meter) add(n int, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	second := now.Unix()
	b := &m.buckets[second%meterSeconds]
	if b.second != second {
		b.second, b.count = second, 0
	}
	b.count += n
}

// perSecond returns the mean rate of the last full seconds, without the present one.
func (m *meter) perSecond(now time.Time) float64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	second, sum := now.Unix(), 0
	for _, b := range m.buckets {
		if b.second < second && b.second > second-meterSeconds {
			sum += b.count
		}
	}
	return float64(sum) / (meterSeconds - 1)
}

// histogram counts durations in fixed buckets, for Prometheus.
type histogram struct {
	mu     sync.Mutex
	counts [len(output.DurationBuckets)]uint64 // of durations above the previous bound, up to this one
	count  uint64
	sum    float64
}

func (h *histogram) observe(d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	seconds := d.Seconds()
	h.count++
	h.sum += seconds
	if i, _ := slices.BinarySearch(output.DurationBuckets[:], seconds); i < len(h.counts) {
		h.counts[i]++
	}
}

// metric returns the histogram's state. Each bucket counts all durations up to its bound.
func (h *histogram) metric(desc *prometheus.Desc, labels ...string) prometheus.Metric {
	h.mu.Lock()
	defer h.mu.Unlock()
	buckets := make(map[float64]uint64, len(output.DurationBuckets))
	total := uint64(0)
	for i, bound := range output.DurationBuckets {
		total += h.counts[i]
		buckets[bound] = total
	}
	return prometheus.MustNewConstHistogram(desc, h.count, h.sum, buckets, labels...)
}
