package reads

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/httpapi/route"
)

// The reasons why a live query ends, as labels of a metric.
const (
	endClient   = "client"    // it has disconnected
	endSlow     = "slow"      // it has not read in time
	endExpired  = "expired"   // the credential or the ticket
	endAccess   = "access"    // its key or its grant has changed
	endReplaced = "replaced"  // another stream uses the ticket
	endView     = "view"      // it was rebuilt, paused, moved or removed
	endTooLarge = "too_large" // the result
	endMemory   = "memory"
	endOverload = "overload"
	endStopping = "stopping"
	endError    = "error"
)

// liveMetrics counts what live queries send, and their ends.
type liveMetrics struct {
	deliveries    *prometheus.CounterVec
	puts, removes prometheus.Counter
	ends          *prometheus.CounterVec
	restarts      prometheus.Counter
	shared        prometheus.Gauge
}

func newLiveMetrics() *liveMetrics {
	m := &liveMetrics{
		deliveries: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "lanternist_live_deliveries_total", Help: "Documents and removals sent to the clients of live queries.",
		}, []string{"event"}),
		ends: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "lanternist_live_ends_total", Help: "Streams of live queries that have ended.",
		}, []string{"reason"}),
		restarts: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "lanternist_live_restarts_total", Help: "New results that open streams have got because their callers' claims changed.",
		}),
		shared: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "lanternist_live_shared_connections", Help: "Open connections that carry several live queries.",
		}),
	}
	m.puts, m.removes = m.deliveries.WithLabelValues("put"), m.deliveries.WithLabelValues("remove")
	for _, reason := range []string{
		endClient, endSlow, endExpired, endAccess, endReplaced, endView, endTooLarge, endMemory, endOverload, endStopping, endError,
	} {
		m.ends.WithLabelValues(reason)
	}
	return m
}

func (s *liveRoutes) collectors() []prometheus.Collector {
	return []prometheus.Collector{
		s.metrics.deliveries, s.metrics.ends, s.metrics.restarts,
		route.NewGauge("lanternist_live_subscriptions", "Live queries that are open.", func() float64 { return float64(s.hubs.Stats().Subscriptions) }),
		route.NewGauge("lanternist_live_tickets", "Tickets of live queries that are valid.", func() float64 { return float64(s.places.ticketCount()) }),
		route.NewGauge("lanternist_live_memory_bytes", "Memory of live queries that counts against http.live_memory.", func() float64 { return float64(s.hubs.Stats().Bytes) }),
	}
}
