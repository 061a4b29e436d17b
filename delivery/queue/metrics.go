package queue

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	messagesDesc = prometheus.NewDesc("lanternist_queue_messages",
		"Unacknowledged messages: waiting, leased or held.", []string{"queue", "state"}, nil)
	oldestDesc = prometheus.NewDesc("lanternist_queue_oldest_seconds",
		"Age of the oldest waiting or leased message.", []string{"queue"}, nil)
	attemptsDesc = prometheus.NewDesc("lanternist_queue_attempts_total",
		"Finished attempts: acked, nacked or expired.", []string{"queue", "outcome"}, nil)
)

// Register exports the metrics of the queues that a function returns at each collection.
func Register(registerer prometheus.Registerer, queues func() []*Queue) error {
	if err := registerer.Register(&collector{queues}); err != nil {
		return fmt.Errorf("register metrics of queues: %w", err)
	}
	return nil
}

type collector struct{ queues func() []*Queue }

// Describe implements prometheus.Collector.
func (c *collector) Describe(out chan<- *prometheus.Desc) {
	out <- messagesDesc
	out <- oldestDesc
	out <- attemptsDesc
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(out chan<- prometheus.Metric) {
	for _, q := range c.queues() {
		s := q.Stats()
		out <- prometheus.MustNewConstMetric(oldestDesc, prometheus.GaugeValue, s.OldestSeconds, s.Queue)
		for state, n := range map[string]int{"waiting": s.Waiting, "leased": s.Leased, "held": s.Held} {
			out <- prometheus.MustNewConstMetric(messagesDesc, prometheus.GaugeValue, float64(n), s.Queue, state)
		}
		for outcome, n := range map[string]uint64{"acked": s.Acked, "nacked": s.Nacked, "expired": s.Expired} {
			out <- prometheus.MustNewConstMetric(attemptsDesc, prometheus.CounterValue, float64(n), s.Queue, outcome)
		}
	}
}
