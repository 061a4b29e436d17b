package reads

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/httpapi/route"
)

// Collectors returns the metrics of reads, without SharedConnections.
func (s *Service) Collectors() []prometheus.Collector {
	return append(s.liveQueries.collectors(), s.wait.waited, s.mirrorReads.attempts,
		route.NewGauge("lanternist_http_composing", "Requests that compose documents from the mirror now.", func() float64 { return float64(len(s.mirrorReads.slots)) }),
		route.NewGauge("lanternist_http_waiting", "Requests that wait for a token now.", func() float64 { return float64(s.Waiting()) }),
	)
}

// SharedConnections returns the gauge of shared connections. In a cluster, it belongs to the port and not to a server.
func (s *Service) SharedConnections() prometheus.Collector { return s.liveQueries.metrics.shared }

func newWaitMetric() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "lanternist_http_wait_seconds", Help: "Time that requests waited for their token. Requests that did not have to wait are not counted.", Buckets: route.SecondsBuckets,
	})
}

func newAttemptsMetric() *prometheus.CounterVec {
	attempts := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "lanternist_http_mirror_reads_total", Help: "Attempts to answer a read by id from the mirror.",
	}, []string{"outcome"})
	for _, outcome := range []string{outcomeComposed, outcomeFailed, outcomeTooLarge, outcomeUnavailable} {
		attempts.WithLabelValues(outcome)
	}
	return attempts
}
