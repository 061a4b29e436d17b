package route

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/internal/output"
)

// SecondsBuckets cover the range from a cached read to a long wait.
var SecondsBuckets = append(output.DurationBuckets[:], 30)

// metrics has the metrics of requests.
type metrics struct {
	requests  *prometheus.CounterVec
	durations *prometheus.HistogramVec
}

func newRequestMetrics() *metrics {
	return &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "lanternist_http_requests_total", Help: "Requests answered.",
		}, []string{"route", "status"}),
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "lanternist_http_request_seconds", Help: "Time to answer, waiting included.", Buckets: SecondsBuckets,
		}, []string{"route"}),
	}
}

// Collectors returns the metrics of the requests that the gate has seen.
func (g *Gate) Collectors() []prometheus.Collector {
	return []prometheus.Collector{g.metrics.requests, g.metrics.durations}
}

// NewGauge returns a gauge that is read at each scrape.
func NewGauge(name, help string, read func() float64) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, read)
}
